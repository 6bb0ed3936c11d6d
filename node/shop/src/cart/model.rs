//! The records of carts.

use serde::{Deserialize, Serialize};

use crate::catalog::Sku;
use crate::ids::{CartId, CartItemId, ClientId, CustomerId, OrderId};
use crate::money::Currency;
use crate::table;
use crate::time::Timestamp;

/// The maximum number of items of a cart: as many as an order has lines.
pub const MAX_ITEMS: usize = crate::order::MAX_LINES;

table!(
    /// Carts.
    Carts: CartId => Cart,
    audit: None, secrets: None, files: None, personal: None;

    /// The unit prices of a cart's items when they were put in, from active version 8 on.
    CartPrices: CartId => ItemPrices,
    audit: None, secrets: None, files: None, personal: None;

    /// The customer who created a cart while signed in. This customer needs no cart token. From active version 8 on.
    CartCustomers: CartId => CustomerId,
    audit: None, secrets: None, files: None, personal: None;
);

/// The unit prices of a cart's items, in the cart's currency. An item that had no price is missing.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ItemPrices {
    pub prices: Vec<(CartItemId, i64)>,
}

storage::versioned!(ItemPrices, 1);

/// A cart. Its prices are read each time it is shown, and when the order is placed.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Cart {
    /// The client that created the cart; `None`: a guest, who has the cart's token.
    pub owner: Option<ClientId>,
    pub currency: Currency,
    /// The items, one for each SKU and input, in the order in which they were added.
    pub items: Vec<Item>,
    pub state: State,
    /// Counts the changes from 1: the cart's entity tag.
    pub revision: u64,
    pub created_at: Timestamp,
    pub updated_at: Timestamp,
}

storage::versioned!(Cart, 1);

/// An item: units of a SKU.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Item {
    pub id: CartItemId,
    pub sku: Sku,
    /// `1..=MAX_QUANTITY`.
    pub quantity: u32,
}

/// The state of a cart. Append-only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum State {
    Open,
    /// The cart became an order; only [`ResumeCart`](super::ResumeCart) opens it again.
    Placed {
        order: OrderId,
        at: Timestamp,
    },
}

impl Cart {
    /// Returns the cart in the state after its order was placed.
    pub(crate) fn placed_as(mut self, order: OrderId, at: Timestamp) -> Self {
        self.state = State::Placed { order, at };
        self.revision += 1;
        self.updated_at = at;
        self
    }
}
