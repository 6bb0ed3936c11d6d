//! The list of stock, by SKU and location. Its rows are so small that filters read them all.

use rusqlite::Connection;
use shop::catalog::Sku;
use shop::ids::LocationId;
use shop::input;
use shopnode_api_types::CountedPage;
use shopnode_api_types::inventory::StockQuery;

use super::parse;
use super::plan::{Keys, List};
use super::search::text_of;
use crate::Error;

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
    for word in text_of(query.q.as_ref())?.unwrap_or_default().split_whitespace() {
        let test = format!("instr(lower(sku), lower({})) > 0", list.bind(word));
        list.filter(test, None);
    }
    Ok(list)
}
