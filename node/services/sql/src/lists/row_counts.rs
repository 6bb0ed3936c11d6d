//! The number of rows in the tables of long lists. SQLite would read every page of an index to count them.

use std::collections::BTreeMap;

use rusqlite::{Connection, params};

use crate::difference::Difference;
use crate::schema::Table;

pub(crate) const CREATE: &str =
    "CREATE TABLE admin_row_counts (name TEXT PRIMARY KEY, number INTEGER) STRICT, WITHOUT ROWID;";

const COUNTED: [&str; 4] = ["customers", "orders", "products", "stock"];

/// Returns the number of rows in a table.
pub(super) fn of(db: &Connection, table: &str) -> rusqlite::Result<u64> {
    if !COUNTED.contains(&table) {
        return count(db, table);
    }
    db.prepare_cached("SELECT number FROM admin_row_counts WHERE name = ?")?
        .query_one([table], |row| row.get(0))
}

fn count(db: &Connection, table: &str) -> rusqlite::Result<u64> {
    db.prepare_cached(&format!("SELECT count(*) FROM {table}"))?.query_one([], |row| row.get(0))
}

pub(crate) fn fill(db: &Connection) -> rusqlite::Result<()> {
    for table in COUNTED {
        db.execute("INSERT INTO admin_row_counts VALUES (?, ?)", params![table, count(db, table)?])?;
    }
    Ok(())
}

/// Returns the number of wrong rows.
pub(crate) fn differences(db: &Connection) -> rusqlite::Result<u64> {
    let mut wrong = 0;
    for table in COUNTED {
        wrong += u64::from(of(db, table)? != count(db, table)?);
    }
    Ok(wrong)
}

/// How many rows a batch of records adds to each table.
#[derive(Default)]
pub(crate) struct Changes(BTreeMap<&'static str, i64>);

impl Changes {
    pub fn note(&mut self, table: &Table, Difference { removed, added }: &Difference<'_>) {
        if added.len() != removed.len() && COUNTED.contains(&table.name) {
            *self.0.entry(table.name).or_default() += added.len() as i64 - removed.len() as i64;
        }
    }

    pub fn apply(self, db: &Connection) -> rusqlite::Result<()> {
        for (table, change) in self.0 {
            db.prepare_cached("UPDATE admin_row_counts SET number = number + ? WHERE name = ?")?
                .execute(params![change, table])?;
        }
        Ok(())
    }
}
