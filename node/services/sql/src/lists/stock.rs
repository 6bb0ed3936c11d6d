//! The list of stock, by SKU and location. Its rows are so small that it reads them in order, unless an index has few SKUs for a filter.

use rusqlite::Connection;
use shop::catalog::Sku;
use shop::ids::LocationId;
use shop::input;
use shopnode_api_types::CountedPage;
use shopnode_api_types::catalog::ProductsQuery;
use shopnode_api_types::inventory::StockQuery;

use super::plan::{Keys, List};
use super::search::text_of;
use super::stock_skus::{MATCHING, UNUSED};
use super::{each_product, parse, trigrams};
use crate::Error;

const CLOSED: &str = "SELECT id FROM locations WHERE is_closed";
/// The most SKUs that are looked up. More take longer than reading rows until the page is full. Tests reach it with few rows.
const FEW_SKUS: u32 = if cfg!(test) { 4 } else { 5_000 };

/// Returns a page of stock.
pub fn stock(db: &Connection, query: &StockQuery) -> Result<CountedPage<(Sku, LocationId)>, Error> {
    list(db, query)?.page(db, (query.limit, query.cursor.as_ref(), query.count), key)
}

/// Calls `each` for all stock that matches, in order.
pub fn each_stock(
    db: &Connection,
    query: &StockQuery,
    mut each: impl FnMut((Sku, LocationId)) -> Result<(), Error>,
) -> Result<(), Error> {
    list(db, query)?.each(db, |keys| each(key(keys)?))
}

fn key(keys: &Keys) -> Result<(Sku, LocationId), Error> {
    Ok((parse(keys.first())?, parse(keys.last())?))
}

fn list(db: &Connection, query: &StockQuery) -> Result<List, Error> {
    let mut list =
        List { table: "stock", keys: &["sku", "location_id"], sorted: "stock".into(), ..List::default() };
    if let Some(sku) = &query.sku {
        // A SKU that does not exist as typed means the one in another case.
        let test = if db.prepare_cached("SELECT 1 FROM stock WHERE sku = ?")?.exists([sku.as_str()])? {
            format!("sku = {}", list.bind(sku))
        } else {
            format!("sku = {} COLLATE NOCASE", list.bind(input::code(sku.as_str())))
        };
        list.filter(test, None);
    }
    if let Some(is_low) = query.low {
        list.filter(format!("available {} low_at", if is_low { "<=" } else { ">" }), None);
    }
    let words = Vec::from_iter(text_of(query.q.as_ref())?.unwrap_or_default().split_whitespace());
    for word in &words {
        let test = format!("instr(lower(sku), lower({})) > 0", list.bind(*word));
        list.filter(test, None);
    }
    if let Some(expression) = trigrams::query(&words) {
        let skus = format!("{MATCHING} {}", list.bind(expression));
        narrow(db, &mut list, &skus)?;
    }
    if let Some(location) = query.location_id {
        let test = format!("location_id = {}", list.bind(location));
        list.filter(test, None);
    }
    if let Some(text) = text_of(query.product.as_ref())? {
        let mut ids = Vec::new();
        each_product(db, &ProductsQuery { q: Some(text.to_owned()), ..ProductsQuery::default() }, |id| {
            ids.push(id.to_string());
            Ok(())
        })?;
        let ids = list.bind(serde_json::Value::from(ids).to_string());
        list.filter(
            format!(
                "sku IN (SELECT v.sku FROM json_each({ids}) CROSS JOIN variants AS v ON v.product_id = value)"
            ),
            None,
        );
    }
    if let Some(is_in_use) = query.in_use {
        let test = format!("location_id NOT IN ({CLOSED}) AND NOT EXISTS ({UNUSED} AND sku = stock.sku)");
        list.filter(if is_in_use { test } else { format!("NOT ({test})") }, None);
        if !is_in_use && !db.prepare_cached(CLOSED)?.exists([])? {
            narrow(db, &mut list, UNUSED)?;
        }
    }
    Ok(list)
}

/// Makes the list read only the SKUs that a statement selects, if they are few. No other SKU may pass the list's filters.
fn narrow(db: &Connection, list: &mut List, skus: &str) -> Result<(), Error> {
    let mut beyond = list.prepare(db, &format!("{skus} LIMIT 1 OFFSET {FEW_SKUS}"))?;
    if beyond.raw_query().next()?.is_none() {
        list.filter(format!("sku IN ({skus})"), None);
    }
    Ok(())
}
