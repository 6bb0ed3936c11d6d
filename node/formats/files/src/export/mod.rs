//! Writes the files that merchants download: CSV that a spreadsheet shows as it is meant, and that the import reads back.

mod collections;
mod customers;
mod fields;
mod orders;
mod products;
pub(crate) mod sheet;
mod stock;
pub mod subscribers;
#[cfg(test)]
mod tests;
mod text;
mod writer;

pub use collections::COLLECTIONS;
pub use customers::CUSTOMERS;
pub use fields::FieldColumns;
pub(crate) use fields::field_text;
pub use orders::{GIFT_CARDS, ORDER_LINES, ORDERS, PAYMENTS, PaymentsExportQuery};
pub use products::PRODUCTS;
pub use sheet::{Context, Sheet};
pub use stock::STOCK;
pub(crate) use stock::on_hand;
pub use text::{protect, unprotect};
pub use writer::{CSV, Cell, Csv};

/// The media type of an SQLite database.
pub const SQLITE: &str = "application/vnd.sqlite3";
