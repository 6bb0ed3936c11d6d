//! The list of products of every status. Their ids are in the order of their creation.

use rusqlite::Connection;
use shop::ids::ProductId;
use shopnode_api_types::CountedPage;
use shopnode_api_types::catalog::{ProductSort, ProductsQuery};

use super::parse;
use super::plan::{JOINED, List, SCATTERED, Source, all_of, indexed};
use super::search::{Index, rowids, text_of};
use crate::Error;
use crate::words::fold;

/// The indexes of `products`, which are named by their position.
const BY_ID: &str = "sqlite_autoindex_products_1";
const BY_STATUS: &str = "products_0";
const BY_VENDOR: &str = "products_1";
const BY_TITLE: &str = "products_2";
const BY_UPDATE: &str = "products_3";
const JOIN: &str = "CROSS JOIN products NOT INDEXED ON products.rowid = at";

const WORDS: Index = Index {
    words: "admin_product_words",
    terms: "admin_product_terms",
    join: JOIN,
    identify: |db, word| rowids(db, "SELECT rowid FROM products WHERE id = lower(?)", word),
};

/// Whether a product has a variant that is low at a location, and the products that do.
const IS_LOW: &str = "(SELECT 1 FROM variants AS v CROSS JOIN stock AS s ON s.sku = v.sku
    WHERE v.product_id = (SELECT id FROM products WHERE rowid = at) AND v.tracks_stock AND s.available <= s.low_at)";
const LOW: &str = "(SELECT DISTINCT p.rowid AS at FROM stock AS s INDEXED BY stock_0 CROSS JOIN variants AS v ON v.sku = s.sku
    CROSS JOIN products AS p ON p.id = v.product_id WHERE v.tracks_stock AND s.available <= s.low_at)";

/// Whether a product is sold out, and the products that are.
const IS_SOLD_OUT: &str = "(SELECT 1 FROM admin_sold_out WHERE product_id = id)";
const SOLD_OUT: &str =
    "(SELECT p.rowid AS at FROM admin_sold_out CROSS JOIN products AS p ON p.id = product_id)";

/// Returns a page of products.
pub fn products(db: &Connection, query: &ProductsQuery) -> Result<CountedPage<ProductId>, Error> {
    list(db, query)?.page(db, (query.limit, query.cursor.as_ref(), query.count), |keys| parse(keys.last()))
}

/// Calls `each` for all products that match, in order.
pub fn each_product(
    db: &Connection,
    query: &ProductsQuery,
    mut each: impl FnMut(ProductId) -> Result<(), Error>,
) -> Result<(), Error> {
    list(db, query)?.each(db, |keys| each(parse(keys.last())?))
}

fn list(db: &Connection, query: &ProductsQuery) -> Result<List, Error> {
    let sort = query.sort.unwrap_or_default();
    let (index, keys): (&str, &[&str]) = match sort {
        ProductSort::OldestFirst | ProductSort::NewestFirst => (BY_ID, &["id"]),
        // A cursor has no room for a whole title.
        ProductSort::Title | ProductSort::TitleReversed => {
            (BY_TITLE, &["lower(substr(title, 1, 100))", "id"])
        }
        ProductSort::LeastRecentlyUpdated | ProductSort::MostRecentlyUpdated => {
            (BY_UPDATE, &["updated_at", "id"])
        }
    };
    let by_id = index == BY_ID;
    let mut list = List { table: "products", keys, is_descending: sort.is_descending(), ..List::default() };
    let joined = |rows| Some(Source { rows, join: JOIN, cost: SCATTERED, is_sorted: false });

    if let Some(vendor) = &query.vendor {
        let test = format!("vendor = {} COLLATE NOCASE", list.bind(vendor.trim()));
        list.filter_by(BY_VENDOR, test, JOINED, by_id);
    }
    if let Some(status) = query.status {
        let test = format!("status = {}", list.bind(status.as_str()));
        list.filter_by(BY_STATUS, test, JOINED, by_id);
    }
    let from = query.created_from.map(ProductId::least_at);
    let until = query.created_before.map(ProductId::least_at);
    let period = list.compare([("id >=", from), ("id <", until)]);
    if !period.is_empty() {
        list.filter_by(BY_ID, all_of(&period), JOINED, by_id);
    }
    if let Some(category) = &query.category {
        let slug = list.bind(category);
        let rows = format!(
            "(SELECT p.rowid AS at FROM product_categories CROSS JOIN products AS p ON p.id = product_id
             WHERE product_categories.category = {slug})"
        );
        let test =
            format!("(SELECT 1 FROM product_categories AS c WHERE product_id = id AND c.category = {slug})");
        list.filter(test, joined(rows));
    }
    if let Some(tag) = &query.tag {
        let tag = list.bind(fold(tag.trim()));
        let rows = format!(
            "(SELECT p.rowid AS at FROM admin_product_tags CROSS JOIN products AS p ON p.id = product_id WHERE tag = {tag})"
        );
        let test = format!("(SELECT 1 FROM admin_product_tags WHERE product_id = id AND tag = {tag})");
        list.filter(test, joined(rows));
    }
    match query.out_of_stock {
        Some(true) => list.filter(IS_SOLD_OUT.to_owned(), joined(SOLD_OUT.to_owned())),
        Some(false) => list.filter(format!("{IS_SOLD_OUT} IS NULL"), None),
        None => {}
    }
    match query.low_stock {
        Some(true) => list.filter(IS_LOW.to_owned(), joined(LOW.to_owned())),
        Some(false) => list.filter(format!("{IS_LOW} IS NULL"), None),
        None => {}
    }
    if let Some(text) = text_of(query.q.as_ref())? {
        WORDS.search(db, &mut list, text, false)?;
    }
    list.sorted = indexed("products", index, &all_of(period.iter().filter(|_| by_id)));
    list.filter_by_update(BY_UPDATE, query.updated_from, query.updated_before);
    Ok(list)
}
