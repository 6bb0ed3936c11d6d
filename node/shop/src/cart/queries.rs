//! Reads carts.

use std::collections::BTreeSet;

use storage::{Fault, Read, ReadBytes, Span};

use crate::calendar::UtcOffsets;
use crate::cart::checkout::{hash_of, hash_of_customer};
use crate::cart::{
    Cart, CartCustomers, CartPrices, Carts, CartsByEmail, CustomerCarts, Item, ItemInputs, State,
};
use crate::catalog::{Filled, LineFields, SkuRecord, Skus, sku_history};
use crate::ids::{CartId, CustomerId};
use crate::inventory::queries::{Availability, availability};
use crate::order::Recipient;
use crate::private::Private;
use crate::time::Timestamp;

/// The most carts of one address, or of one customer, that one command erases.
pub const MAX_ERASED: usize = 100;

/// Returns one cart. The items of an open one have the SKUs that their variants have today.
pub fn get(read: &dyn ReadBytes, id: CartId) -> Result<Option<Cart>, Fault> {
    let Some(mut cart) = read.get::<Carts>(&id)? else { return Ok(None) };
    if cart.state == State::Open {
        for item in &mut cart.items {
            if let Some(sku) = sku_history::changed_since(read, &item.sku, cart.updated_at)? {
                item.sku = sku;
            }
        }
    }
    Ok(Some(cart))
}

/// Returns the customer who created a cart while signed in.
pub fn customer(read: &dyn ReadBytes, id: CartId) -> Result<Option<CustomerId>, Fault> {
    read.get::<CartCustomers>(&id)
}

/// Returns the cart that the storefront shows to a customer.
pub fn of_customer(read: &dyn ReadBytes, customer: CustomerId) -> Result<Option<CartId>, Fault> {
    read.get::<CustomerCarts>(&customer)
}

/// Returns the carts with personal data of these customers, and those whose checkout has this normalised email address.
pub fn of_person(
    read: &dyn ReadBytes,
    customers: &[CustomerId],
    email: Option<&str>,
) -> Result<Vec<CartId>, Fault> {
    first_of_person(read, customers, email, usize::MAX)
}

/// As [`of_person`], with up to `most` of the address and of each customer.
pub(super) fn first_of_person(
    read: &dyn ReadBytes,
    customers: &[CustomerId],
    email: Option<&str>,
    most: usize,
) -> Result<Vec<CartId>, Fault> {
    let mut carts = Vec::new();
    for hash in email.map(hash_of).into_iter().chain(customers.iter().copied().map(hash_of_customer)) {
        for entry in read.scan(Span::<CartsByEmail>::prefix(&hash)).take(most) {
            carts.push(entry?.0.1);
        }
    }
    for customer in customers {
        carts.extend(of_customer(read, *customer)?);
    }
    let mut seen = BTreeSet::new();
    carts.retain(|cart| seen.insert(*cart));
    Ok(carts)
}

/// The current offer for an item in a cart.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Offer {
    pub sku: Option<SkuRecord>,
    /// What is available now; `None` if the SKU is not for sale.
    pub availability: Option<Availability>,
    /// When the product stops being a pre-order.
    pub pre_order_until: Option<Timestamp>,
    /// The unit price when the item was put into the cart, if it is known.
    pub price_then: Option<i64>,
    pub recipient: Option<Private<Recipient>>,
    /// The values of its line fields, checked against today's definitions.
    pub filled: Filled,
    /// The units of all items with this SKU.
    pub units_in_cart: u32,
}

/// Returns the current offers for a cart's items, in the order of the items.
pub fn offers(read: &dyn ReadBytes, id: CartId, cart: &Cart) -> Result<Vec<Offer>, Fault> {
    let then = read.get::<CartPrices>(&id)?.unwrap_or_default();
    let inputs = ItemInputs::of(read, id)?;
    let mut definitions = LineFields::default();
    let offer = |item: &Item| {
        let sku = read.get::<Skus>(&item.sku)?;
        let pre_order_until = match sku.as_ref().and_then(|sku| sku.terms.ships_from) {
            Some(date) => Some(UtcOffsets::read(read)?.start_of(date)),
            None => None,
        };
        let fields = match &sku {
            Some(record) => definitions.of(read, record)?,
            None => &[],
        };
        let same = cart.items.iter().filter(|other| other.sku == item.sku);
        Ok(Offer {
            recipient: inputs.recipient(item.id).cloned(),
            filled: Filled::of(fields, inputs.values(item.id), Some(cart.currency)),
            units_in_cart: same.map(|other| other.quantity).sum(),
            sku,
            pre_order_until,
            availability: availability(read, &item.sku)?,
            price_then: then.prices.iter().find(|(known, _)| *known == item.id).map(|(_, price)| *price),
        })
    };
    cart.items.iter().map(offer).collect()
}
