//! Customers, their sessions, and API clients in the HTTP API.

mod address;
mod application;
mod buyer;
mod client;
mod customer;
mod details;
mod email;
mod export;
mod postal_code;
mod session;

pub use address::*;
pub use application::*;
pub use buyer::*;
pub use client::*;
pub use customer::*;
pub use details::has_country_prefix;
pub(crate) use details::read_vat_id;
pub(crate) use details::{check_internal_details, read_buyer_details};
pub use email::*;
pub use export::*;
pub use postal_code::*;
pub use session::*;
