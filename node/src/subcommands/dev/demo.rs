//! The data of the demo shop: the same on every machine.
//!
//! Products, stock, customers and earlier orders are among the first commands of the log. The rest is added through the API.
//!
//! All data is invented. Product names come from word lists. Customers are pioneers of computing at addresses that do
//! not exist. Nothing is random, so two people who compare notes see the same shop.

mod customers;
mod goods;
mod history;
mod images;
mod orders;
mod products;
mod settings;
mod specials;

pub use customers::customers;
pub(crate) use history::{PastClock, play_history};
pub(super) use images::add_images;
pub(super) use orders::place_orders;
pub use products::{Demo, demo};
pub(super) use settings::set_up;
