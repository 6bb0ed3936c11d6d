//! The number of products in each sale, so that the list of sales reads one row for each. The table is a function of
//! `admin_sales`, and changes in the same transaction.

use std::collections::{BTreeMap, BTreeSet};

use rusqlite::{Connection, params};

use super::sales::SALES;
use crate::difference::count_differences;
use crate::schema::{Row, Table};
use crate::search::derived::{number, text};

pub(crate) const CREATE: &str = "
    CREATE TABLE admin_sale_counts (list TEXT, starts INTEGER, ends INTEGER, products INTEGER,
        PRIMARY KEY (list, starts, ends)) STRICT, WITHOUT ROWID;";

const COUNTED: &str =
    "SELECT list, starts, ends, count(DISTINCT product_id) FROM admin_sales GROUP BY list, starts, ends";

/// The name, the start and the end of a sale.
type Key = (String, i64, i64);

pub(crate) fn fill(db: &Connection) -> rusqlite::Result<()> {
    db.execute_batch(&format!("INSERT INTO admin_sale_counts {COUNTED}"))
}

/// Returns the number of missing and extra rows.
pub(crate) fn differences(db: &Connection) -> rusqlite::Result<u64> {
    count_differences(db, "SELECT * FROM admin_sale_counts", COUNTED)
}

/// How many products a batch of records adds to each sale.
#[derive(Default)]
pub(crate) struct Changes(BTreeMap<Key, i64>);

impl Changes {
    /// Notes the rows that one record has in one table, before and after the batch.
    pub fn note(&mut self, table: &Table, before: &[Row], after: &[Row]) {
        if table.name != SALES.name {
            return;
        }
        for (rows, change) in [(before, -1), (after, 1)] {
            // A product has a row for each currency.
            for key in BTreeSet::from_iter(rows.iter().map(key_of)) {
                *self.0.entry(key).or_default() += change;
            }
        }
    }

    pub fn apply(self, db: &Connection) -> rusqlite::Result<()> {
        let add = "INSERT INTO admin_sale_counts VALUES (?, ?, ?, ?)
            ON CONFLICT DO UPDATE SET products = products + excluded.products";
        let remove =
            "DELETE FROM admin_sale_counts WHERE list = ? AND starts = ? AND ends = ? AND products = 0";
        for ((list, starts, ends), change) in self.0.into_iter().filter(|(_, change)| *change != 0) {
            db.prepare_cached(add)?.execute(params![list, starts, ends, change])?;
            db.prepare_cached(remove)?.execute(params![list, starts, ends])?;
        }
        Ok(())
    }
}

fn key_of(row: &Row) -> Key {
    (text(&SALES, row, "list").to_owned(), number(&SALES, row, "starts"), number(&SALES, row, "ends"))
}
