//! The units on hand, and their value.

use rusqlite::{Connection, params};
use shop::{Currency, Money};
use shopnode_api_types::report::{StockReport, StockValueRow, StockValueTotals};

use super::too_large;
use crate::Error;
use crate::schema::Cell;

/// Up to `?2` SKUs with a price in the currency `?1`, and then up to `?3` without one.
const ROWS: &str = "
    SELECT page.sku, units.value, products.id, products.title, page.value, cost.value, cost.currency
    FROM (
        SELECT * FROM (
            SELECT sku, value FROM stock_values INDEXED BY stock_values_0 WHERE basis = 'price' AND currency = ?1
            ORDER BY value DESC, sku LIMIT ?2)
        UNION ALL SELECT * FROM (
            SELECT sku, NULL FROM stock_values AS own WHERE basis = 'units'
            AND NOT EXISTS (SELECT 1 FROM stock_values WHERE sku = own.sku AND basis = 'price' AND currency = ?1)
            ORDER BY sku LIMIT ?3)
    ) AS page
    CROSS JOIN stock_values AS units ON units.sku = page.sku AND units.basis = 'units'
    LEFT JOIN stock_values AS cost ON cost.sku = page.sku AND cost.basis = 'cost'
    LEFT JOIN variants ON variants.sku = page.sku
    LEFT JOIN products ON products.id = variants.product_id
    ORDER BY page.value DESC, page.sku";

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
    let totals = totals(db, currency, shows_cost)?;
    let limit = limit as u64;
    let with_price = limit.min(totals.skus - totals.skus_without_price);
    let without_price = (limit - with_price).min(totals.skus_without_price);
    let mut data = Vec::new();
    let mut select = db.prepare_cached(ROWS)?;
    let mut rows = select.query(params![currency.as_str(), with_price.cell(), without_price.cell()])?;
    while let Some(row) = rows.next()? {
        let cost_currency: Option<Currency> =
            row.get::<_, Option<String>>(6)?.and_then(|code| code.parse().ok());
        let cost = row.get::<_, Option<i64>>(5)?.zip(cost_currency).filter(|_| shows_cost);
        data.push(StockValueRow {
            sku: row.get(0)?,
            product_id: row.get::<_, Option<String>>(2)?.and_then(|id| id.parse().ok()),
            title: row.get(3)?,
            units: row.get(1)?,
            value_at_price: row.get::<_, Option<i64>>(4)?.map(|amount| Money::new(amount, currency)),
            value_at_cost: cost.map(|(amount, currency)| Money::new(amount, currency)),
        });
    }
    Ok(StockReport { data, has_more: totals.skus > limit, totals })
}

fn totals(db: &Connection, currency: Currency, shows_cost: bool) -> Result<StockValueTotals, Error> {
    let (skus, units) = total(db, "units", "")?;
    let (with_price, at_price) = total(db, "price", currency.as_str())?;
    let mut with_cost = 0;
    let mut costs = Vec::new();
    let select =
        "SELECT currency FROM stock_totals WHERE basis = 'cost' AND skus > 0 AND ? ORDER BY currency";
    let mut select = db.prepare_cached(select)?;
    for code in select.query_map([shows_cost], |row| row.get::<_, String>(0))? {
        let code = code?;
        let Ok(currency) = code.parse::<Currency>() else { continue };
        let (count, amount) = total(db, "cost", &code)?;
        with_cost += count;
        costs.push(Money::new(amount, currency));
    }
    Ok(StockValueTotals {
        skus,
        units,
        value_at_price: Money::new(at_price, currency),
        skus_without_price: skus.saturating_sub(with_price),
        value_at_cost: shows_cost.then_some(costs),
        skus_without_cost: shows_cost.then_some(skus.saturating_sub(with_cost)),
    })
}

/// Returns how many SKUs have a value of this kind, and the sum of those values.
fn total(db: &Connection, basis: &str, currency: &str) -> Result<(u64, i64), Error> {
    let select = "SELECT skus, valued, high, low FROM stock_totals WHERE basis = ? AND currency = ?";
    let mut select = db.prepare_cached(select)?;
    let mut rows = select.query([basis, currency])?;
    let Some(row) = rows.next()? else { return Ok((0, 0)) };
    let skus: u64 = row.get(0)?;
    let valued: u64 = row.get(1)?;
    let high: i64 = row.get(2)?;
    let low: i64 = row.get(3)?;
    let sum = i64::try_from((i128::from(high) << 32) + i128::from(low)).ok().filter(|_| valued == skus);
    Ok((skus, sum.ok_or_else(too_large)?))
}
