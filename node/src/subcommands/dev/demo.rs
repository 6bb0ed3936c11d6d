//! The data of the demo shop: products, stock and customers, the same on every machine.
//!
//! All data is invented. Product names come from word lists. Customers are pioneers of computing at addresses that do
//! not exist. Nothing is random, so two people who compare notes see the same shop.

mod customers;
mod goods;
mod products;

pub use customers::customers;
pub use products::{Demo, demo};
