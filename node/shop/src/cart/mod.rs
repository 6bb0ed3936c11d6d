//! Carts: the items that a shopper may order. A cart ends as an order, or is deleted.
//!
//! A cart never holds stock. It stores prices only to show when they have changed. Placing the order checks
//! stock and prices.

mod checkout;
mod commands;
mod item_inputs;
mod model;
pub mod queries;
mod record;
#[cfg(test)]
mod tests;
pub mod unpaid;
#[cfg(test)]
mod unpaid_tests;

use serde::{Deserialize, Serialize};

use crate::ids::CartId;

pub use checkout::{CartCheckouts, CartsByEmail, CheckoutInput, CheckoutState, CustomerCarts};
pub(crate) use checkout::{erase, erase_of_customer};
pub use commands::*;
pub use item_inputs::{CartRecipients, ItemInputs};
pub use model::{Cart, CartCustomers, CartPrices, Carts, Item, ItemPrices, MAX_ITEMS, State};

/// The outcomes of the carts' commands. Append-only.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Outcome {
    /// The cart after the command.
    Cart(CartId, Cart),
    /// Carts were trimmed. Continue after `next`, if there is one.
    Trimmed { removed: u32, next: Option<CartId> },
}
