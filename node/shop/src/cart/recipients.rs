//! Who gets the gift cards in a cart. It is personal data, so it is not in the cart's record, which stored responses repeat.

use serde::{Deserialize, Serialize};
use storage::{Fault, Read, ReadBytes};

use crate::ctx::Ctx;
use crate::ids::{CartId, CartItemId};
use crate::order::Recipient;
use crate::private::Private;
use crate::table;

table!(
    /// The recipients of the open carts that have any.
    CartRecipients, CART_RECIPIENTS, CartId => Recipients
);

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Recipients(pub Vec<(CartItemId, Private<Recipient>)>);

storage::versioned!(Recipients, 1);

impl Recipients {
    pub fn of(read: &dyn ReadBytes, cart: CartId) -> Result<Self, Fault> {
        Ok(read.get::<CartRecipients>(&cart)?.unwrap_or_default())
    }

    pub fn get(&self, item: CartItemId) -> Option<&Private<Recipient>> {
        self.0.iter().find(|(known, _)| *known == item).map(|(_, recipient)| recipient)
    }

    pub(crate) fn store(&self, ctx: &mut Ctx<'_, '_>, cart: CartId) -> Result<(), Fault> {
        if !self.0.is_empty() {
            ctx.tx.put::<CartRecipients>(&cart, self)?;
        } else if ctx.tx.contains::<CartRecipients>(&cart)? {
            ctx.tx.delete::<CartRecipients>(&cart)?;
        }
        Ok(())
    }
}
