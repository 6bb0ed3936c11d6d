//! The table of the products that are sold out. It depends on products and on stock, and changes in their transaction.

use std::collections::BTreeSet;

use rusqlite::Connection;

use crate::difference::count_differences;

pub(crate) const CREATE: &str =
    "CREATE TABLE admin_sold_out (product_id TEXT PRIMARY KEY) STRICT, WITHOUT ROWID;";

/// The products whose variants are all tracked, and have no units available.
const SOLD_OUT: &str = "
    SELECT id FROM products WHERE NOT EXISTS (
        SELECT 1 FROM variants AS v WHERE v.product_id = products.id
        AND (NOT v.tracks_stock OR EXISTS (SELECT 1 FROM stock AS s WHERE s.sku = v.sku AND +s.available > 0)))";

pub(crate) fn fill(db: &Connection) -> rusqlite::Result<()> {
    db.execute(&format!("INSERT INTO admin_sold_out {SOLD_OUT}"), []).map(drop)
}

/// Decides again about these products.
pub(crate) fn update(db: &Connection, products: &BTreeSet<String>) -> rusqlite::Result<()> {
    let insert = format!("INSERT INTO admin_sold_out {SOLD_OUT} AND products.id = ?");
    for statement in ["DELETE FROM admin_sold_out WHERE product_id = ?", insert.as_str()] {
        let mut statement = db.prepare_cached(statement)?;
        products.iter().try_for_each(|product| statement.execute([product]).map(drop))?;
    }
    Ok(())
}

/// Returns the number of missing and extra rows.
pub(crate) fn differences(db: &Connection) -> rusqlite::Result<u64> {
    count_differences(db, "SELECT * FROM admin_sold_out", SOLD_OUT)
}
