//! The list of products of every status. Their ids are in the order of their creation.

use rusqlite::Connection;
use shop::ids::ProductId;
use shopnode_api_types::CountedPage;
use shopnode_api_types::catalog::{CollectionMembers, ProductSort, ProductsQuery};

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
const JOIN_BY_ID: &str = "CROSS JOIN (SELECT rowid AS at, * FROM products) USING (id)";

const WORDS: Index = Index {
    words: "admin_product_words",
    terms: "admin_product_terms",
    join: JOIN,
    identify: |db, word| rowids(db, "SELECT rowid FROM products WHERE id = lower(?)", word),
};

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
        let condition = format!("product_categories.category = {}", list.bind(category));
        filter_by_table(&mut list, "product_categories", &condition, true);
    }
    if let Some(members) = &query.members {
        filter_by_members(&mut list, members);
    }
    if let Some(tag) = &query.tag {
        let condition = format!("tag = {}", list.bind(fold(tag.trim())));
        filter_by_table(&mut list, "admin_product_tags", &condition, true);
    }
    for (table, is_listed) in [("admin_sold_out", query.out_of_stock), ("admin_low_stock", query.low_stock)] {
        if let Some(is_listed) = is_listed {
            filter_by_table(&mut list, table, "1", is_listed);
        }
    }
    if let Some(text) = text_of(query.q.as_ref())? {
        WORDS.search(db, &mut list, text, false)?;
    }
    list.sorted = indexed("products", index, &all_of(period.iter().filter(|_| by_id)));
    list.filter_by_update(BY_UPDATE, query.updated_from, query.updated_before);
    Ok(list)
}

fn filter_by_members(list: &mut List, members: &CollectionMembers) {
    let categories = list.bind(serde_json::json!(members.categories).to_string());
    let products = list.bind(serde_json::json!(members.products).to_string());
    // A picked product may have been deleted.
    let rows = format!(
        "(SELECT product_id AS id FROM product_categories WHERE category IN (SELECT value FROM json_each({categories}))
          UNION SELECT id FROM products WHERE id IN (SELECT value FROM json_each({products})))"
    );
    let test = format!("+id IN {rows}");
    list.filter(test, Some(Source { rows, join: JOIN_BY_ID.to_owned(), cost: SCATTERED, is_sorted: false }));
}

/// Adds the filter for the products that have a row with this condition in another table, or that have none. An index of that
/// table has those rows in the order of `product_id`.
fn filter_by_table(list: &mut List, table: &str, condition: &str, has_row: bool) {
    let test = format!("(SELECT 1 FROM {table} WHERE product_id = id AND {condition})");
    if !has_row {
        return list.filter(format!("{test} IS NULL"), None);
    }
    let rows = format!("(SELECT product_id AS id FROM {table} WHERE {condition})");
    let is_sorted = list.keys == ["id"];
    list.filter(test, Some(Source { rows, join: JOIN_BY_ID.to_owned(), cost: SCATTERED, is_sorted }));
}
