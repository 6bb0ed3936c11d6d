//! What the storefront keeps with a cart. It has personal data, so it is not in the cart's record, which stored responses repeat.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};
use storage::{Fault, Read, ReadBytes};

use crate::cart::queries::{MAX_ERASED, first_of_person};
use crate::cart::record::delete;
use crate::ctx::Ctx;
use crate::ids::{CartId, CustomerId, OrderId};
use crate::private::Private;
use crate::table;
use crate::tables::Present;
use crate::user::ascii_email;

table!(
    /// The checkouts of the storefront's carts, from active version 10 on.
    CartCheckouts: CartId => CheckoutState,
    audit: None, secrets: Change(|checkout, _| checkout.sealed_codes.clear()),
    files: None, personal: OfOrder + OfCustomer + OfAddress;

    /// Carts by the SHA-256 of the email address in their checkout, for privacy requests. A customer's carts with values of
    /// line fields are also under the SHA-256 of the customer's id.
    CartsByEmail: ([u8; 32], CartId) => Present,
    audit: None, secrets: None, files: None, personal: Index;

    /// The cart that the storefront shows to a customer on every device.
    CustomerCarts: CustomerId => CartId,
    audit: None, secrets: None, files: None, personal: None;
);

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct CheckoutState {
    /// The storefront shows the cart to nobody else.
    pub customer: Option<CustomerId>,
    /// The order that was unpaid when the cart was opened again. The cart's next order replaces it.
    pub earlier_order: Option<OrderId>,
    pub input: Private<CheckoutInput>,
    /// A node seals the codes, because that of a gift card is a secret. Empty without codes.
    pub sealed_codes: Vec<u8>,
}

storage::versioned!(CheckoutState, 1);

/// The checkout's form as it was typed. It may be incomplete or wrong.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct CheckoutInput {
    /// The normalised email address, if the form has a valid one.
    pub email: Option<String>,
    pub fields: BTreeMap<String, String>,
}

impl CheckoutState {
    pub fn of(read: &dyn ReadBytes, cart: CartId) -> Result<Self, Fault> {
        Ok(read.get::<CartCheckouts>(&cart)?.unwrap_or_default())
    }

    /// Stores the state with its index entries. An empty one takes no record.
    pub(super) fn store(&self, ctx: &mut Ctx<'_, '_>, cart: CartId) -> Result<(), Fault> {
        let before = Self::of(&*ctx.tx, cart)?;
        if before == *self {
            return Ok(());
        }
        if let Some(email) = &before.input.reveal().email {
            ctx.tx.delete::<CartsByEmail>(&(hash_of(email), cart))?;
        }
        if let Some(customer) = &before.customer {
            ctx.tx.delete::<CustomerCarts>(customer)?;
        }
        if *self == Self::default() {
            return ctx.tx.delete::<CartCheckouts>(&cart).map(drop);
        }
        if let Some(email) = &self.input.reveal().email {
            ctx.tx.put::<CartsByEmail>(&(hash_of(email), cart), &Present)?;
        }
        if let Some(customer) = &self.customer {
            ctx.tx.put::<CustomerCarts>(customer, &cart)?;
        }
        ctx.tx.put::<CartCheckouts>(&cart, self)
    }
}

pub(super) fn hash_of(email: &str) -> [u8; 32] {
    Sha256::digest(ascii_email(email)).into()
}

pub(super) fn hash_of_customer(customer: CustomerId) -> [u8; 32] {
    Sha256::digest(customer.0).into()
}

/// Deletes a cart if the storefront keeps anything with it.
pub(crate) fn erase(ctx: &mut Ctx<'_, '_>, cart: CartId) -> Result<(), Fault> {
    if ctx.tx.contains::<CartCheckouts>(&cart)? { delete(ctx, cart) } else { Ok(()) }
}

/// Deletes a customer's cart, and those that they have left as a guest. If they are many, the node erases them beforehand.
pub(crate) fn erase_of_customer(
    ctx: &mut Ctx<'_, '_>,
    customer: CustomerId,
    email: Option<&str>,
) -> Result<(), Fault> {
    for cart in first_of_person(&*ctx.tx, &[customer], email, MAX_ERASED)? {
        delete(ctx, cart)?;
    }
    Ok(())
}
