//! The list of customers. Their ids are in the order of their creation.

use rusqlite::Connection;
use shop::ids::CustomerId;
use shop::user::{normalize_email, spellings};
use shopnode_api_types::CountedPage;
use shopnode_api_types::user::CustomersQuery;

use super::plan::{JOINED, List, all_of, indexed};
use super::search::{Index, rowids, text_of};
use super::{country, invalid, parse};
use crate::Error;

/// The indexes of `customers`, which are named by their position.
const BY_ID: &str = "sqlite_autoindex_customers_1";
const BY_EMAIL: &str = "customers_0";
const BY_CLIENT: &str = "customers_1";
const BY_COUNTRY: &str = "customers_2";
const BY_UPDATE: &str = "customers_3";

const WORDS: Index = Index {
    words: "customer_words",
    terms: "customer_terms",
    join: "CROSS JOIN customers NOT INDEXED ON customers.rowid = at",
    identify: |db, word| rowids(db, "SELECT rowid FROM customers WHERE id = lower(?)", word),
};

/// Returns a page of customers.
pub fn customers(db: &Connection, query: &CustomersQuery) -> Result<CountedPage<CustomerId>, Error> {
    list(db, query)?.page(db, (query.limit, query.cursor.as_ref(), query.count), |keys| parse(keys.last()))
}

/// Calls `each` for all customers that match, in order.
pub fn each_customer(
    db: &Connection,
    query: &CustomersQuery,
    mut each: impl FnMut(CustomerId) -> Result<(), Error>,
) -> Result<(), Error> {
    list(db, query)?.each(db, |keys| each(parse(keys.last())?))
}

fn list(db: &Connection, query: &CustomersQuery) -> Result<List, Error> {
    let sort = query.sort.unwrap_or_default();
    let by_id = !sort.is_by_update();
    let keys: &[&str] = if by_id { &["id"] } else { &["updated_at", "id"] };
    let mut list = List { table: "customers", keys, is_descending: sort.is_descending(), ..List::default() };
    if let Some(typed) = &query.email {
        let email = normalize_email(typed.reveal()).map_err(|error| invalid("email", error))?;
        let any = Vec::from_iter(spellings(&email).into_iter().map(|spelling| list.bind(spelling)));
        let test = format!("email IN ({})", any.join(", "));
        list.filter_by(BY_EMAIL, test, JOINED, false);
    }
    if let Some(client) = query.client_id {
        let test = format!("client_id = {}", list.bind(client));
        list.filter_by(BY_CLIENT, test, JOINED, by_id);
    }
    if let Some(typed) = &query.country {
        let test = format!("country = {}", list.bind(country(typed)?));
        list.filter_by(BY_COUNTRY, test, JOINED, by_id);
    }
    let from = query.created_from.map(CustomerId::least_at);
    let until = query.created_before.map(CustomerId::least_at);
    let period = list.compare([("id >=", from), ("id <", until)]);
    if !period.is_empty() {
        list.filter_by(BY_ID, all_of(&period), JOINED, by_id);
    }
    if let Some(text) = text_of(query.q.as_ref().map(|q| q.reveal()))? {
        WORDS.search(db, &mut list, text, false)?;
    }
    list.sorted = indexed("customers", BY_ID, &all_of(&period));
    list.filter_by_update(BY_UPDATE, query.updated_from, query.updated_before);
    Ok(list)
}
