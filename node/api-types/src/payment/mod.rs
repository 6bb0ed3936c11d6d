//! Payments and refunds in the HTTP API.

pub mod gift_card;
mod input;
mod view;

pub use input::*;
pub use view::*;
