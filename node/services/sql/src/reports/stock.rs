//! The units on hand, and their value.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use rusqlite::Connection;
use shop::{Currency, Money};
use shopnode_api_types::report::{StockReport, StockValueRow, StockValueTotals};

use super::too_large;
use crate::Error;

const ON_HAND: &str = "
    SELECT counted.sku, counted.units, products.id, products.title, prices.amount, variants.cost, variants.cost_currency
    FROM (SELECT sku, sum(on_hand) AS units FROM stock WHERE on_hand > 0 GROUP BY sku) AS counted
    LEFT JOIN variants ON variants.sku = counted.sku
    LEFT JOIN products ON products.id = variants.product_id
    LEFT JOIN prices
        ON (prices.product_id, prices.position, prices.currency) = (variants.product_id, variants.position, ?)
    WHERE variants.tracks_stock IS NOT 0
    ORDER BY counted.sku";

/// Returns the value of the stock at the prices in `currency`, with at most `limit` rows.
///
/// # Errors
/// `query_limit_exceeded` if a sum overflows, and when the database cannot be read.
pub fn stock(
    db: &Connection,
    currency: Currency,
    shows_cost: bool,
    limit: usize,
) -> Result<StockReport, Error> {
    let mut data = Vec::new();
    let mut select = db.prepare(ON_HAND)?;
    let mut rows = select.query([currency.as_str()])?;
    while let Some(row) = rows.next()? {
        let units: i64 = row.get(1)?;
        let value = |(amount, currency): (i64, Currency)| {
            amount.checked_mul(units).map(|value| Money::new(value, currency)).ok_or_else(too_large)
        };
        let cost_currency = row.get::<_, Option<String>>(6)?.and_then(|code| code.parse().ok());
        let cost = row.get::<_, Option<i64>>(5)?.zip(cost_currency).filter(|_| shows_cost);
        data.push(StockValueRow {
            sku: row.get(0)?,
            product_id: row.get::<_, Option<String>>(2)?.and_then(|id| id.parse().ok()),
            title: row.get(3)?,
            units,
            value_at_price: row.get::<_, Option<i64>>(4)?.zip(Some(currency)).map(value).transpose()?,
            value_at_cost: cost.map(value).transpose()?,
        });
    }
    let totals = totals(&data, currency, shows_cost).ok_or_else(too_large)?;
    data.sort_by_key(|row| Reverse(row.value_at_price.map(|value| value.amount)));
    let has_more = data.len() > limit;
    data.truncate(limit);
    Ok(StockReport { data, has_more, totals })
}

fn totals(rows: &[StockValueRow], currency: Currency, shows_cost: bool) -> Option<StockValueTotals> {
    let mut costs = BTreeMap::new();
    for cost in rows.iter().filter_map(|row| row.value_at_cost) {
        let sum = costs.entry(cost.currency).or_insert(Money::new(0, cost.currency));
        sum.amount = sum.amount.checked_add(cost.amount)?;
    }
    let mut prices = rows.iter().filter_map(|row| Some(row.value_at_price?.amount));
    Some(StockValueTotals {
        skus: rows.len() as u64,
        units: rows.iter().map(|row| row.units).try_fold(0, i64::checked_add)?,
        value_at_price: Money::new(prices.try_fold(0, i64::checked_add)?, currency),
        skus_without_price: rows.iter().filter(|row| row.value_at_price.is_none()).count() as u64,
        value_at_cost: shows_cost.then(|| costs.into_values().collect()),
        skus_without_cost: shows_cost
            .then(|| rows.iter().filter(|row| row.value_at_cost.is_none()).count() as u64),
    })
}
