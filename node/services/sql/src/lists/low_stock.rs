//! The table of the products with a tracked variant that is low at a location. An order changes it only when it makes
//! stock low.

use std::collections::BTreeSet;

use rusqlite::Connection;

use crate::difference::{Difference, count_differences};
use crate::schema::{Row, Table};
use crate::search::derived::{number, text};

pub(crate) const CREATE: &str =
    "CREATE TABLE admin_low_stock (product_id TEXT PRIMARY KEY) STRICT, WITHOUT ROWID;";

const LOW: &str = "
    SELECT DISTINCT v.product_id FROM variants AS v CROSS JOIN stock AS s ON s.sku = v.sku
    WHERE v.tracks_stock AND s.available <= s.low_at";

pub(crate) fn fill(db: &Connection) -> rusqlite::Result<()> {
    db.execute_batch(&format!("INSERT INTO admin_low_stock {LOW}"))
}

/// Returns the number of missing and extra rows.
pub(crate) fn differences(db: &Connection) -> rusqlite::Result<u64> {
    count_differences(db, "SELECT * FROM admin_low_stock", LOW)
}

/// What a batch of records may change.
#[derive(Default)]
pub(crate) struct Changes {
    products: BTreeSet<String>,
    /// The SKUs that have become low at a location, or are no longer low there.
    skus: BTreeSet<String>,
}

impl Changes {
    pub fn note(&mut self, table: &Table, Difference { removed, added }: &Difference<'_>) {
        let is_low = |rows: &[&Row]| {
            rows.iter().any(|row| number(table, row, "available") <= number(table, row, "low_at"))
        };
        let cells = |column| removed.iter().chain(added).map(move |row| text(table, row, column).to_owned());
        match table.name {
            "stock" if is_low(removed) != is_low(added) => self.skus.extend(cells("sku")),
            "variants" => self.products.extend(cells("product_id")),
            _ => {}
        }
    }

    pub fn apply(mut self, db: &Connection) -> rusqlite::Result<()> {
        for sku in &self.skus {
            let mut select = db.prepare_cached("SELECT product_id FROM variants WHERE sku = ?")?;
            for product in select.query_map([sku], |row| row.get(0))? {
                self.products.insert(product?);
            }
        }
        let insert = format!("INSERT INTO admin_low_stock {LOW} AND v.product_id = ?");
        for product in &self.products {
            db.prepare_cached("DELETE FROM admin_low_stock WHERE product_id = ?")?.execute([product])?;
            db.prepare_cached(&insert)?.execute([product])?;
        }
        Ok(())
    }
}
