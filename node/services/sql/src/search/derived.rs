//! The two tables of the search that depend on more than one record. Both are functions of the other tables, and change in
//! the same transaction.
//!
//! `catalog_listings` joins each card with its stock, under the `rowid` that the full-text tables use. `catalog_sales` has
//! the units that each product has sold. The list of sold-out products changes with the listings, so it is updated from here.

use std::collections::BTreeSet;

use rusqlite::Connection;
use rusqlite::types::Value;
use xxhash_rust::xxh3::xxh3_64;

use super::ByNumber;
use super::journal::{Change, MAX_CHANGES};
use super::listings::Listing;
use super::matching::FIELDS;
use crate::difference::are_same;
use crate::lists::sold_out;
use crate::schema::{Row, Table};

pub(crate) const CREATE: &str = "
    CREATE VIRTUAL TABLE catalog_titles_words USING fts5vocab(catalog_titles, row);
    CREATE VIRTUAL TABLE catalog_attributes_words USING fts5vocab(catalog_attributes, row);
    CREATE VIRTUAL TABLE catalog_descriptions_words USING fts5vocab(catalog_descriptions, row);
    CREATE VIRTUAL TABLE catalog_fields_words USING fts5vocab(catalog_fields, row);
    CREATE TABLE catalog_listings (product INTEGER PRIMARY KEY, card BLOB, in_stock TEXT, product_id TEXT UNIQUE) STRICT;
    CREATE TABLE catalog_sales (key INTEGER PRIMARY KEY, units INTEGER) STRICT;
    CREATE TABLE catalog_versions (name TEXT PRIMARY KEY, version INTEGER) STRICT, WITHOUT ROWID;
    INSERT INTO catalog_versions VALUES ('catalog_titles', random()), ('catalog_attributes', random()),
        ('catalog_descriptions', random()), ('catalog_fields', random()), ('catalog_sales', random());";

pub(super) const SALES: &str = "catalog_sales";

/// The rows that `catalog_listings` should have. `in_stock` follows `shop::inventory::queries::availability`.
const LISTINGS: &str = "
    SELECT products.rowid, card, (
        SELECT group_concat(
            NOT tracks_stock OR backorder = 'allow'
                OR EXISTS (SELECT 1 FROM stock WHERE stock.sku = variants.sku AND available > 0),
            '' ORDER BY position)
        FROM variants WHERE variants.product_id = products.id
    ), products.id
    FROM products CROSS JOIN catalog_cards ON catalog_cards.product_id = products.id";

/// The statuses of orders that count as sold. Anybody can place an order without paying it.
const SOLD: [&str; 2] = ["open", "completed"];

/// A full-text index of fewer pages is merged after every change.
const SMALL_INDEX: u32 = 64;

/// A hash keeps `catalog_sales` small, so that a batch of orders writes few pages.
pub(super) fn sales_key(product_id: &str) -> i64 {
    xxh3_64(product_id.as_bytes()).cast_signed()
}

/// Fills the tables of a new database.
pub(crate) fn fill(db: &Connection) -> rusqlite::Result<()> {
    // SQLite would otherwise go by the index of titles, and read every table at random.
    db.execute(&format!("INSERT INTO catalog_listings {LISTINGS} ORDER BY products.rowid"), [])?;
    merge_indexes(db, u32::MAX)?;
    add_sales(db, summed_sales(db)?).map(drop)
}

/// Returns a number that changes whenever a full-text table or the sales do.
pub(super) fn version(db: &Connection, table: &str) -> rusqlite::Result<i64> {
    db.prepare_cached("SELECT version FROM catalog_versions WHERE name = ?")?
        .query_one([table], |row| row.get(0))
}

fn renew_version(db: &Connection, table: &str) -> rusqlite::Result<()> {
    db.prepare_cached("UPDATE catalog_versions SET version = random() WHERE name = ?")?
        .execute([table])
        .map(drop)
}

/// Merges each full-text index of fewer than `pages` pages into one segment. A search looks up dozens of words in every
/// segment, and each transaction adds one ("The 'optimize' Command" in sqlite.org/fts5.html).
fn merge_indexes(db: &Connection, pages: u32) -> rusqlite::Result<()> {
    for (table, _) in FIELDS {
        if !db.prepare_cached(&format!("SELECT 1 FROM {table}_data LIMIT 1 OFFSET ?"))?.exists([pages])? {
            db.execute(&format!("INSERT INTO {table} ({table}) VALUES ('optimize')"), [])?;
        }
    }
    Ok(())
}

/// Returns the number of products whose listing is wrong, missing or extra.
pub(crate) fn wrong_listings(db: &Connection) -> rusqlite::Result<u64> {
    let stored = "SELECT * FROM catalog_listings";
    let listings = format!(
        "SELECT count(DISTINCT product) FROM (SELECT * FROM ({stored} EXCEPT {LISTINGS})
         UNION ALL SELECT * FROM ({LISTINGS} EXCEPT {stored}))"
    );
    db.query_one(&listings, [], |row| row.get(0))
}

/// Returns the number of products whose units sold are wrong.
pub(crate) fn wrong_sales(db: &Connection) -> rusqlite::Result<u64> {
    let mut sales = summed_sales(db)?;
    for (key, units) in stored_sales(db)? {
        *sales.entry(key).or_default() -= units;
    }
    Ok(sales.values().filter(|units| **units != 0).count() as u64)
}

/// Returns the units sold, by [`sales_key`].
pub(super) fn stored_sales(db: &Connection) -> rusqlite::Result<ByNumber<i64>> {
    let sale = |row: &rusqlite::Row<'_>| Ok((row.get::<_, i64>(0)?.cast_unsigned(), row.get(1)?));
    let mut select = db.prepare_cached("SELECT key, units FROM catalog_sales")?;
    // With a known size, the map is allocated once.
    let sales = select.query_map([], sale)?.collect::<rusqlite::Result<Vec<(u64, i64)>>>()?;
    Ok(sales.into_iter().collect())
}

fn summed_sales(db: &Connection) -> rusqlite::Result<ByNumber<i64>> {
    let mut select = db.prepare(
        "SELECT product_id, quantity - canceled FROM order_lines
         WHERE order_id NOT IN (SELECT id FROM orders WHERE status NOT IN (?, ?))",
    )?;
    let mut rows = select.query(SOLD)?;
    let mut sales = ByNumber::<i64>::default();
    while let Some(row) = rows.next()? {
        let key = sales_key(row.get_ref(0)?.as_str()?).cast_unsigned();
        *sales.entry(key).or_default() += row.get::<_, i64>(1)?;
    }
    Ok(sales)
}

fn add_sales(db: &Connection, mut units: ByNumber<i64>) -> rusqlite::Result<Option<SalesChange>> {
    units.retain(|_, units| *units != 0);
    if units.is_empty() {
        return Ok(None);
    }
    let upsert =
        "INSERT INTO catalog_sales VALUES (?, ?) ON CONFLICT DO UPDATE SET units = units + excluded.units";
    let mut upsert = db.prepare_cached(upsert)?;
    for (key, units) in &units {
        upsert.execute([key.cast_signed(), *units])?;
    }
    let version_before = version(db, SALES)?;
    renew_version(db, SALES)?;
    Ok(Some(SalesChange { version_before, version_after: version(db, SALES)?, units }))
}

/// What a batch has changed, for those who keep something of the search in memory.
#[derive(Default)]
pub(crate) struct Written {
    pub(super) sales: Option<SalesChange>,
    pub(super) changes: Vec<Change>,
}

pub(super) struct SalesChange {
    pub version_before: i64,
    pub version_after: i64,
    /// The further units sold, by [`sales_key`].
    pub units: ByNumber<i64>,
}

/// What a batch of records changes in the two tables.
#[derive(Default)]
pub(crate) struct Changes {
    products: BTreeSet<String>,
    /// Those of them of which more than prices may have changed.
    rewritten: BTreeSet<String>,
    /// The SKUs that have sold out at a location, or are back.
    skus: BTreeSet<String>,
    /// The full-text tables whose words have changed.
    texts: BTreeSet<&'static str>,
    /// Whether codes or languages have changed, which a search for words also reads.
    alters_lookups: bool,
    /// Facets have their titles.
    alters_categories: bool,
    sales: ByNumber<i64>,
    /// Whether the current order counts as sold, before and after. Its row comes before those of its lines.
    is_sold: [bool; 2],
}

impl Changes {
    /// Notes the rows that one record has in one table, before and after the batch.
    pub fn note(&mut self, table: &Table, before: &[Row], after: &[Row]) {
        let any = before.first().or(after.first());
        match table.name {
            "products" => self.products.extend(any.map(|row| text(table, row, "id").to_owned())),
            "admin_product_hashes" => {
                self.rewritten.extend(any.map(|row| text(table, row, "product_id").to_owned()))
            }
            "catalog_titles" | "catalog_attributes" | "catalog_descriptions" | "catalog_fields"
                if !are_same(before, after) =>
            {
                self.texts.insert(table.name);
            }
            "catalog_codes" | "catalog_languages" => self.alters_lookups |= !are_same(before, after),
            "categories" => self.alters_categories |= !are_same(before, after),
            "stock" => {
                let [was, is] =
                    [before, after].map(|rows| rows.iter().any(|row| number(table, row, "available") > 0));
                self.skus.extend(any.filter(|_| was != is).map(|row| text(table, row, "sku").to_owned()));
            }
            "orders" => {
                self.is_sold = [before, after]
                    .map(|rows| rows.iter().any(|row| SOLD.contains(&text(table, row, "status"))));
            }
            "order_lines" => {
                for (rows, sign, is_sold) in [(before, -1, self.is_sold[0]), (after, 1, self.is_sold[1])] {
                    for row in rows.iter().filter(|_| is_sold) {
                        let units =
                            self.sales.entry(sales_key(text(table, row, "product_id")).cast_unsigned());
                        *units.or_default() +=
                            sign * (number(table, row, "quantity") - number(table, row, "canceled"));
                    }
                }
            }
            _ => {}
        }
    }

    /// Updates the two tables, once all other rows of the batch are written.
    pub fn apply(mut self, db: &Connection) -> rusqlite::Result<Written> {
        if !self.texts.is_empty() {
            merge_indexes(db, SMALL_INDEX)?;
        }
        self.texts.iter().try_for_each(|table| renew_version(db, table))?;
        let mut select = db.prepare_cached("SELECT product_id FROM variants WHERE sku = ?")?;
        for sku in &self.skus {
            for product in select.query_map([sku], |row| row.get(0))? {
                self.rewritten.insert(product?);
            }
        }
        self.products.extend(self.rewritten.iter().cloned());
        let changes = self.write_listings(db)?;
        sold_out::update(db, &self.rewritten)?;
        Ok(Written { sales: add_sales(db, self.sales)?, changes })
    }

    /// Returns the batch's entries for the journal.
    fn write_listings(&self, db: &Connection) -> rusqlite::Result<Vec<Change>> {
        if self.alters_categories || self.products.len() > MAX_CHANGES {
            self.replace_listings(db)?;
            return Ok(vec![Change::Anything]);
        }
        let before = self.products.iter().map(|product| Listing::of_product(db, product));
        let before = before.collect::<rusqlite::Result<Vec<_>>>()?;
        self.replace_listings(db)?;
        let mut changes = Vec::new();
        if self.alters_lookups || !self.texts.is_empty() {
            changes.push(Change::Words);
        }
        for (product, before) in self.products.iter().zip(before) {
            let after = Listing::of_product(db, product)?;
            if before != after {
                changes.push(Change::Listing { before, after });
            }
        }
        Ok(changes)
    }

    fn replace_listings(&self, db: &Connection) -> rusqlite::Result<()> {
        // All deletions come first, because a new product may have the `rowid` of a deleted one.
        let insert = format!("INSERT INTO catalog_listings {LISTINGS} WHERE products.id = ?");
        for statement in ["DELETE FROM catalog_listings WHERE product_id = ?", insert.as_str()] {
            let mut statement = db.prepare_cached(statement)?;
            self.rewritten.iter().try_for_each(|product| statement.execute([product]).map(drop))?;
        }
        // New prices need no look at the stock of each variant.
        let mut update = db.prepare_cached(
            "UPDATE catalog_listings SET card = (SELECT card FROM catalog_cards WHERE product_id = ?1) WHERE product_id = ?1",
        )?;
        self.products.difference(&self.rewritten).try_for_each(|product| update.execute([product]).map(drop))
    }
}

fn cell<'a>(table: &Table, row: &'a Row, name: &str) -> Option<&'a Value> {
    row.get(table.columns.iter().position(|column| column.name == name)?)
}

pub(crate) fn text<'a>(table: &Table, row: &'a Row, name: &str) -> &'a str {
    if let Some(Value::Text(text)) = cell(table, row, name) { text } else { "" }
}

pub(crate) fn number(table: &Table, row: &Row, name: &str) -> i64 {
    if let Some(Value::Integer(number)) = cell(table, row, name) { *number } else { 0 }
}
