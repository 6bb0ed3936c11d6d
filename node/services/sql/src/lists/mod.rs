//! The lists for staff: searching, filtering, sorting and counting. They yield keys, and the records come from the state.
//!
//! Each list has a function for one page, and an `each_` function for all matches, which ignores `limit`, `cursor` and `count`.
//! All fail with `invalid_parameter` if the query makes no sense.

mod buyers;
mod candidates;
mod credit_notes;
mod customers;
mod erasures;
pub(crate) mod held;
pub(crate) mod low_stock;
mod orders;
mod plan;
mod products;
pub(crate) mod row_counts;
pub(crate) mod sale_counts;
pub(crate) mod sales;
mod search;
pub(crate) mod sold_out;
mod stock;
pub(crate) mod stock_skus;
#[cfg(test)]
mod tests;
pub(crate) mod tokens;
mod trigrams;
pub(crate) mod unpriced;

use std::str::FromStr;

use rusqlite::types::Value;
use shop::{Code, input};

pub use self::buyers::{guest, guests, orders_for_recipient, orders_with_email, purchases};
pub use self::candidates::{Criteria, candidates};
pub use self::credit_notes::credit_notes;
pub use self::customers::{customers, each_customer};
pub use self::erasures::last_erasure;
pub use self::held::held_orders;
pub use self::orders::{each_order, orders};
pub use self::products::{each_product, products};
pub use self::sales::{Sale, SalesQuery, sales};
pub use self::stock::{each_stock, stock};
pub use self::unpriced::{Unpriced, unpriced};
use crate::Error;

fn invalid(parameter: &str, cause: impl std::fmt::Display) -> Error {
    Error::rejected(Code::InvalidParameter, format!("{parameter}: {cause}"))
}

/// Reads a country as people type it.
fn country(typed: &str) -> Result<&'static str, Error> {
    let expected = "expected an ISO 3166-1 country code, such as DE";
    input::country(typed).ok_or_else(|| invalid("country", input::refused(typed, expected)))
}

/// Reads a stored id or SKU.
fn parse<T: FromStr>(value: Option<&Value>) -> Result<T, Error> {
    let parsed = if let Some(Value::Text(text)) = value { text.parse().ok() } else { None };
    parsed.ok_or_else(|| Error::rejected(Code::Internal, "the read model has a malformed key"))
}
