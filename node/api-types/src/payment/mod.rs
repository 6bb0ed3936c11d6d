//! Payments and refunds in the HTTP API.

pub mod gift_card;
mod input;
mod list;
mod offline;
mod preview;
mod view;

pub(crate) use input::minor;
pub use input::*;
pub use list::*;
pub(crate) use offline::read_offline_methods;
pub use preview::*;
pub use view::*;
