//! The value of each SKU's stock, and the totals, so that the report reads only the rows that it shows. Both tables are
//! functions of the stock and the variants, and change in the same transaction.
//!
//! A SKU has a row for its `units`, one for its `cost`, and one for each `price`. A value that overflows is null. A total
//! is kept as the sums of the high and the low 32 bits, because an overflow in SQL would stop the follower.

use std::collections::BTreeSet;

use rusqlite::Connection;

use crate::difference::{Difference, count_differences};
use crate::schema::{Row, Table};
use crate::search::derived::{number, text};

pub(crate) const CREATE: &str = "
    CREATE TABLE stock_values (sku TEXT, basis TEXT, currency TEXT, value INTEGER, PRIMARY KEY (sku, basis, currency))
        STRICT, WITHOUT ROWID;
    CREATE INDEX stock_values_0 ON stock_values (currency, value DESC, sku) WHERE basis = 'price';
    CREATE TABLE stock_totals (basis TEXT, currency TEXT, skus INTEGER, valued INTEGER, high INTEGER, low INTEGER,
        PRIMARY KEY (basis, currency)) STRICT, WITHOUT ROWID;";

const ALL: &str = "1";
/// The SKUs in a JSON array.
const LISTED: &str = "sku IN (SELECT value FROM json_each(?))";

/// Returns the query for the rows that some SKUs should have. Two variants can have one SKU while the follower is behind.
fn values(skus: &str) -> String {
    format!(
        "WITH counted AS MATERIALIZED (
            SELECT sku, units, product_id, position, cost, cost_currency
            FROM (SELECT sku, sum(on_hand) AS units FROM stock WHERE on_hand > 0 AND {skus} GROUP BY sku)
            LEFT JOIN variants USING (sku) WHERE tracks_stock IS NOT 0)
        SELECT sku, basis, currency, max(CASE typeof(value) WHEN 'integer' THEN value END) FROM (
            SELECT sku, 'units' AS basis, '' AS currency, units AS value FROM counted
            UNION ALL SELECT sku, 'cost', cost_currency, cost * units FROM counted WHERE cost IS NOT NULL
            UNION ALL SELECT counted.sku, 'price', currency, amount * units
                FROM counted CROSS JOIN prices USING (product_id, position))
        GROUP BY sku, basis, currency"
    )
}

/// Returns the query for the totals of some SKUs, times `sign`.
fn totals(skus: &str, sign: i8) -> String {
    format!(
        "SELECT basis, currency, {sign} * count(*), {sign} * count(value),
            {sign} * coalesce(sum(value >> 32), 0), {sign} * coalesce(sum(value & 0xffffffff), 0)
        FROM stock_values WHERE {skus} GROUP BY basis, currency"
    )
}

fn add_to_totals(skus: &str, sign: i8) -> String {
    format!(
        "INSERT INTO stock_totals {} ON CONFLICT DO UPDATE SET skus = skus + excluded.skus,
            valued = valued + excluded.valued, high = high + excluded.high, low = low + excluded.low",
        totals(skus, sign)
    )
}

pub(crate) fn fill(db: &Connection) -> rusqlite::Result<()> {
    db.execute_batch(&format!("INSERT INTO stock_values {}; {}", values(ALL), add_to_totals(ALL, 1)))
}

/// Returns the number of missing and extra rows in both tables.
pub(crate) fn differences(db: &Connection) -> rusqlite::Result<u64> {
    let of_skus = count_differences(db, "SELECT * FROM stock_values", &values(ALL))?;
    Ok(of_skus + count_differences(db, "SELECT * FROM stock_totals WHERE skus != 0", &totals(ALL, 1))?)
}

/// The SKUs whose value a batch of records may change.
#[derive(Default)]
pub(crate) struct Changes(BTreeSet<String>);

impl Changes {
    /// Notes how the batch changes the rows of one record in one table.
    pub fn note(&mut self, table: &Table, Difference { removed, added }: &Difference<'_>) {
        let on_hand = |rows: &[&Row]| rows.first().map(|row| number(table, row, "on_hand"));
        let has_changed = match table.name {
            // An order changes other columns.
            "stock" => on_hand(removed) != on_hand(added),
            "variants" | "prices" => true,
            _ => false,
        };
        if has_changed {
            self.0.extend(removed.iter().chain(added).map(|row| text(table, row, "sku").to_owned()));
        }
    }

    /// Updates the two tables, once all other rows of the batch are written.
    pub fn apply(self, db: &Connection) -> rusqlite::Result<()> {
        if self.0.is_empty() {
            return Ok(());
        }
        let skus = serde_json::Value::from(Vec::from_iter(self.0)).to_string();
        for statement in [
            add_to_totals(LISTED, -1),
            format!("DELETE FROM stock_values WHERE {LISTED}"),
            format!("INSERT INTO stock_values {}", values(LISTED)),
            add_to_totals(LISTED, 1),
        ] {
            db.prepare_cached(&statement)?.execute([skus.as_str()])?;
        }
        Ok(())
    }
}
