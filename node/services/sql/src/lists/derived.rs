//! Tables of the lists that depend on several records. They are functions of other tables, and change in their transaction.

use rusqlite::Connection;

use super::{low_stock, row_counts, stock_skus};
use crate::difference::Difference;
use crate::schema::Table;

/// Fills the tables of a new database.
pub(crate) fn fill(db: &Connection) -> rusqlite::Result<()> {
    low_stock::fill(db)?;
    stock_skus::fill(db)?;
    row_counts::fill(db)
}

/// Returns the number of wrong, missing and extra rows of each table.
pub(crate) fn differences(db: &Connection) -> rusqlite::Result<Vec<(&'static str, u64)>> {
    Ok(vec![
        ("admin_low_stock", low_stock::differences(db)?),
        ("admin_stock_skus", stock_skus::differences(db)?),
        ("admin_row_counts", row_counts::differences(db)?),
    ])
}

/// What a batch of records changes in the tables.
#[derive(Default)]
pub(crate) struct Changes {
    low: low_stock::Changes,
    skus: stock_skus::Changes,
    counts: row_counts::Changes,
}

impl Changes {
    /// Notes how the batch changes the rows of one record in one table.
    pub fn note(&mut self, table: &Table, difference: &Difference<'_>) {
        self.low.note(table, difference);
        self.skus.note(table, difference);
        self.counts.note(table, difference);
    }

    /// Updates the tables, once all other rows of the batch are written.
    pub fn apply(self, db: &Connection) -> rusqlite::Result<()> {
        self.low.apply(db)?;
        self.skus.apply(db)?;
        self.counts.apply(db)
    }
}
