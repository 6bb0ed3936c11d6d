//! The list of sales. A sale has no record of its own: it is the public price rules that share a name and a period.

use std::collections::BTreeMap;

use rusqlite::types::Value;
use rusqlite::{Connection, params};
use shop::catalog::{Product, Slug};
use shop::ids::ProductId;
use shop::{Currency, Money, Timestamp};
use shopnode_api_types::pricing::PromotionState;

use super::parse;
use crate::Error;
use crate::schema::{Cell, Rows, table};

/// A key cannot be null, so these stand for a period without a start or an end.
const EVER: i64 = -1;
const NEVER: i64 = i64::MAX;

table! {
    /// The range of each product's prices in each sale and currency.
    SALES {
        name: "admin_sales",
        owner: &["product_id"],
        key: &["list", "starts", "ends", "product_id", "currency"],
        indexes: &["(product_id)", "(list, starts, ends, currency, lowest)", "(list, starts, ends, currency, highest)"],
    }
    fn add_sale(id: ProductId, key: (&Slug, i64, i64, Currency), range: (i64, i64)) {
        list TEXT = key.0,
        starts INTEGER = key.1,
        ends INTEGER = key.2,
        product_id TEXT = id,
        currency TEXT = key.3,
        lowest INTEGER = range.0,
        highest INTEGER = range.1,
    }
}

#[derive(Debug)]
pub struct Sale {
    pub list: Slug,
    pub from: Option<Timestamp>,
    pub until: Option<Timestamp>,
    pub lowest: Money,
    /// The highest price, in the currency of the lowest.
    pub highest: i64,
    pub product_count: u64,
    /// The oldest of those products.
    pub products: Vec<ProductId>,
}

#[derive(Debug)]
pub struct SalesQuery {
    /// A part of the name.
    pub name: String,
    pub state: Option<PromotionState>,
    pub now: Timestamp,
    /// The currency of the prices, for a sale that has it.
    pub currency: Currency,
    pub most_sales: usize,
    pub most_products: usize,
}

pub(crate) fn add_sales(rows: &mut Rows, id: ProductId, product: &Product) {
    let mut ranges: BTreeMap<(&Slug, i64, i64, Currency), (i64, i64)> = BTreeMap::new();
    let rules = product.variants.iter().flat_map(|variant| &variant.details.price_rules);
    for rule in rules.filter(|rule| rule.is_public()) {
        let starts = rule.from.map_or(EVER, millis);
        let ends = rule.until.map_or(NEVER, millis);
        let amount = rule.price.amount;
        let range = ranges.entry((&rule.list, starts, ends, rule.price.currency)).or_insert((amount, amount));
        range.0 = range.0.min(amount);
        range.1 = range.1.max(amount);
    }
    for (key, range) in ranges {
        add_sale(rows, id, key, range);
    }
}

/// Returns sales by name and period.
pub fn sales(db: &Connection, query: &SalesQuery) -> Result<Vec<Sale>, Error> {
    let now = millis(query.now);
    let has_state = match query.state {
        None => "1".to_owned(),
        Some(PromotionState::Active) => format!("starts <= {now} AND {now} < ends"),
        Some(PromotionState::Scheduled) => format!("{now} < starts AND {now} < ends"),
        Some(PromotionState::Ended) => format!("ends <= {now}"),
        Some(PromotionState::Paused) => return Ok(Vec::new()),
    };
    let mut select = db.prepare(&format!(
        "SELECT list, starts, ends, products FROM admin_sale_counts WHERE instr(list, ?) > 0 AND {has_state}
         ORDER BY list, starts, ends LIMIT ?"
    ))?;
    let mut rows = select.query(params![query.name, query.most_sales.cell()])?;
    let mut found = Vec::new();
    while let Some(row) = rows.next()? {
        let list: Value = row.get(0)?;
        let list: Slug = parse(Some(&list))?;
        found.push(sale(db, query, (list, row.get(1)?, row.get(2)?), row.get(3)?)?);
    }
    Ok(found)
}

fn sale(
    db: &Connection,
    query: &SalesQuery,
    (list, starts, ends): (Slug, i64, i64),
    product_count: u64,
) -> Result<Sale, Error> {
    const OF_SALE: &str = "FROM admin_sales WHERE list = ?1 AND starts = ?2 AND ends = ?3";
    // Each subquery reads one entry of an index.
    let select = format!(
        "SELECT chosen, (SELECT min(lowest) {OF_SALE} AND currency = chosen), (SELECT max(highest) {OF_SALE} AND currency = chosen)
         FROM (SELECT coalesce((SELECT currency {OF_SALE} AND currency = ?4), (SELECT min(currency) {OF_SALE})) AS chosen)"
    );
    let (currency, lowest, highest): (Value, i64, i64) = db
        .prepare_cached(&select)?
        .query_one(params![list.as_str(), starts, ends, query.currency.as_str()], |row| {
            Ok((row.get(0)?, row.get(1)?, row.get(2)?))
        })?;
    let select = format!("SELECT DISTINCT product_id {OF_SALE} ORDER BY product_id LIMIT ?4");
    let mut select = db.prepare_cached(&select)?;
    let mut rows = select.query(params![list.as_str(), starts, ends, query.most_products.cell()])?;
    let mut products: Vec<ProductId> = Vec::new();
    while let Some(row) = rows.next()? {
        let id: Value = row.get(0)?;
        products.push(parse(Some(&id))?);
    }
    let lowest = Money::new(lowest, parse(Some(&currency))?);
    Ok(Sale { list, from: time(starts), until: time(ends), lowest, highest, product_count, products })
}

fn millis(time: Timestamp) -> i64 {
    i64::try_from(time.millis()).unwrap_or(NEVER)
}

fn time(millis: i64) -> Option<Timestamp> {
    (millis != EVER && millis != NEVER).then(|| Timestamp::from_millis(millis.cast_unsigned()))
}
