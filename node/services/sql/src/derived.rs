//! All tables that depend on several records. They are functions of other tables, and change in the same transaction.

use rusqlite::Connection;

use crate::difference::Difference;
use crate::lists::{low_stock, row_counts, sale_counts, sold_out, stock_skus};
use crate::reports::{daily, stock_values};
use crate::schema::{Row, Table};
use crate::search::derived::Written;
use crate::{Error, search};

/// Fills the tables of a new database. The daily sums wait for the time zone.
pub(crate) fn fill(db: &Connection) -> rusqlite::Result<()> {
    search::derived::fill(db)?;
    sold_out::fill(db)?;
    stock_values::fill(db)?;
    sale_counts::fill(db)?;
    low_stock::fill(db)?;
    stock_skus::fill(db)?;
    row_counts::fill(db)
}

/// Returns the number of wrong, missing and extra rows of each table but the daily sums.
pub(crate) fn differences(db: &Connection) -> rusqlite::Result<Vec<(&'static str, u64)>> {
    Ok(vec![
        ("catalog_listings", search::derived::wrong_listings(db)?),
        ("catalog_sales", search::derived::wrong_sales(db)?),
        ("admin_sold_out", sold_out::differences(db)?),
        ("stock_values", stock_values::differences(db)?),
        ("admin_sale_counts", sale_counts::differences(db)?),
        ("admin_low_stock", low_stock::differences(db)?),
        ("admin_stock_skus", stock_skus::differences(db)?),
        ("admin_row_counts", row_counts::differences(db)?),
    ])
}

/// What a batch of records changes in the tables.
#[derive(Default)]
pub(crate) struct Changes {
    /// It also updates the products that are sold out.
    search: search::derived::Changes,
    stock: stock_values::Changes,
    sales: sale_counts::Changes,
    low: low_stock::Changes,
    skus: stock_skus::Changes,
    counts: row_counts::Changes,
    sums: Option<daily::Changes>,
}

impl Changes {
    pub fn new(db: &Connection) -> Result<Self, Error> {
        Ok(Self { sums: daily::Changes::new(db)?, ..Self::default() })
    }

    /// Notes the rows that one record has in one table, before and after the batch.
    pub fn note(
        &mut self,
        table: &Table,
        before: &[Row],
        after: &[Row],
        difference: &Difference<'_>,
    ) -> Result<(), Error> {
        self.search.note(table, before, after);
        self.stock.note(table, difference);
        self.sales.note(table, before, after);
        self.low.note(table, difference);
        self.skus.note(table, difference);
        self.counts.note(table, difference);
        self.sums.iter_mut().try_for_each(|sums| sums.note(table, before, after))
    }

    /// Updates the tables, once all other rows of the batch are written.
    pub fn apply(self, db: &Connection) -> Result<Written, Error> {
        let written = self.search.apply(db)?;
        self.stock.apply(db)?;
        self.sales.apply(db)?;
        self.low.apply(db)?;
        self.skus.apply(db)?;
        self.counts.apply(db)?;
        if let Some(mut sums) = self.sums {
            sums.apply(db)?;
        }
        Ok(written)
    }
}
