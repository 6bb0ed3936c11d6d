//! The SKUs that have stock: whether each is in use, and an index of their trigrams. An order changes only the numbers of
//! stock, and so neither table.

use std::collections::BTreeSet;

use rusqlite::Connection;

use crate::difference::{Difference, count_differences};
use crate::schema::{Row, Table};
use crate::search::derived::text;

pub(crate) const CREATE: &str = "
    CREATE TABLE admin_stock_skus (id INTEGER PRIMARY KEY, sku TEXT UNIQUE, is_in_use INTEGER) STRICT;
    CREATE INDEX admin_stock_skus_0 ON admin_stock_skus (sku) WHERE NOT is_in_use;
    CREATE VIRTUAL TABLE admin_stock_trigrams USING fts5(sku, tokenize = 'trigram', detail = none, columnsize = 0);";

/// Selects the SKUs that are not a tracked variant of a product that is not archived.
pub(super) const UNUSED: &str =
    "SELECT sku FROM admin_stock_skus INDEXED BY admin_stock_skus_0 WHERE NOT is_in_use";
/// Selects the SKUs that match the [query](super::trigrams::query) in the parameter that follows.
pub(super) const MATCHING: &str = "SELECT sku FROM admin_stock_trigrams WHERE admin_stock_trigrams MATCH";

const ALL: &str = "1";
/// The SKUs in a JSON array.
const LISTED: &str = "sku IN (SELECT value FROM json_each(?))";

/// Returns the query for the rows that some SKUs should have.
fn rows(skus: &str) -> String {
    format!(
        "SELECT sku, EXISTS (
            SELECT 1 FROM variants AS v CROSS JOIN products AS p ON p.id = v.product_id
            WHERE v.sku = stock.sku AND v.tracks_stock AND p.status != 'archived')
        FROM stock WHERE {skus} GROUP BY sku"
    )
}

/// Returns the statements that add or update some SKUs.
fn writes(skus: &str) -> [String; 2] {
    [
        format!(
            "INSERT INTO admin_stock_skus (sku, is_in_use) {} ON CONFLICT (sku) DO UPDATE SET is_in_use = excluded.is_in_use",
            rows(skus)
        ),
        // FTS5 writes a segment whenever a `rowid` is lower than the last.
        format!(
            "INSERT INTO admin_stock_trigrams (rowid, sku) SELECT id, sku FROM admin_stock_skus AS own
            WHERE {skus} AND NOT EXISTS (SELECT 1 FROM admin_stock_trigrams WHERE rowid = own.id) ORDER BY id"
        ),
    ]
}

/// Returns the statements that delete those of the listed SKUs that have no stock any more.
fn deletions() -> [String; 2] {
    let gone = format!(
        "SELECT id FROM admin_stock_skus AS own WHERE {LISTED} AND NOT EXISTS (SELECT 1 FROM stock WHERE stock.sku = own.sku)"
    );
    ["admin_stock_trigrams", "admin_stock_skus"]
        .map(|table| format!("DELETE FROM {table} WHERE rowid IN ({gone})"))
}

pub(crate) fn fill(db: &Connection) -> rusqlite::Result<()> {
    db.execute_batch(&writes(ALL).join(";"))
}

/// Returns the number of missing and extra rows in both tables.
pub(crate) fn differences(db: &Connection) -> rusqlite::Result<u64> {
    let skus = count_differences(db, "SELECT sku, is_in_use FROM admin_stock_skus", &rows(ALL))?;
    let indexed = "SELECT rowid, sku FROM admin_stock_trigrams";
    Ok(skus + count_differences(db, indexed, "SELECT id, sku FROM admin_stock_skus")?)
}

/// What a batch of records may change.
#[derive(Default)]
pub(crate) struct Changes {
    skus: BTreeSet<String>,
    /// The products that have been archived, or are no longer.
    products: BTreeSet<String>,
}

impl Changes {
    pub fn note(&mut self, table: &Table, Difference { removed, added }: &Difference<'_>) {
        let is_archived = |rows: &[&Row]| rows.iter().any(|row| text(table, row, "status") == "archived");
        let cells = |column| removed.iter().chain(added).map(move |row| text(table, row, column).to_owned());
        match table.name {
            "stock" if removed.len() != added.len() => self.skus.extend(cells("sku")),
            "variants" => self.skus.extend(cells("sku")),
            "products" if is_archived(removed) != is_archived(added) => self.products.extend(cells("id")),
            _ => {}
        }
    }

    pub fn apply(mut self, db: &Connection) -> rusqlite::Result<()> {
        for product in &self.products {
            let mut select = db.prepare_cached("SELECT sku FROM variants WHERE product_id = ?")?;
            for sku in select.query_map([product], |row| row.get(0))? {
                self.skus.insert(sku?);
            }
        }
        if self.skus.is_empty() {
            return Ok(());
        }
        let skus = serde_json::Value::from(Vec::from_iter(self.skus)).to_string();
        for statement in deletions().into_iter().chain(writes(LISTED)) {
            db.prepare_cached(&statement)?.execute([skus.as_str()])?;
        }
        Ok(())
    }
}
