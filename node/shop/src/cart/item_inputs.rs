//! What shoppers have entered for the items of a cart: who gets a gift card, and the values of line fields. It is personal
//! data, so it is not in the cart's record, which stored responses repeat.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use storage::{Fault, Read, ReadBytes, Since};

use crate::cart::checkout::hash_of_customer;
use crate::cart::{CartCustomers, CartsByEmail, Item};
use crate::catalog::LineFieldValues;
use crate::codes::Code;
use crate::ctx::Ctx;
use crate::ids::{CartId, CartItemId};
use crate::order::{LineRequest, Recipient};
use crate::private::Private;
use crate::rejection::Rejection;
use crate::table;
use crate::tables::Present;
use crate::version::LISTED_GIFT_CARTS_SINCE;

/// The most bytes of keys and texts in a cart. One command must be able to replace all its items.
const MAX_FIELD_BYTES: usize = 64 << 10;

table!(
    /// The inputs of the open carts that have any.
    CartRecipients: CartId => ItemInputs,
    audit: None, secrets: None, files: None, personal: OfAddress;
);

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ItemInputs {
    pub recipients: Vec<(CartItemId, Private<Recipient>)>,
    #[serde(with = "Since::<10>")]
    pub fields: BTreeMap<CartItemId, LineFieldValues>,
}

storage::versioned!(ItemInputs, 1);

impl ItemInputs {
    pub fn of(read: &dyn ReadBytes, cart: CartId) -> Result<Self, Fault> {
        Ok(read.get::<CartRecipients>(&cart)?.unwrap_or_default())
    }

    pub fn has(&self, item: CartItemId) -> bool {
        self.recipient(item).is_some() || self.fields.contains_key(&item)
    }

    pub(super) fn recipient(&self, item: CartItemId) -> Option<&Private<Recipient>> {
        self.recipients.iter().find(|(known, _)| *known == item).map(|(_, recipient)| recipient)
    }

    pub(super) fn values(&self, item: CartItemId) -> &LineFieldValues {
        static NONE: LineFieldValues = LineFieldValues(BTreeMap::new());
        self.fields.get(&item).unwrap_or(&NONE)
    }

    /// Returns the line that orders an item.
    pub(crate) fn line(&self, item: &Item) -> LineRequest {
        let recipient = self.recipient(item.id).cloned();
        let fields = self.values(item.id).clone();
        LineRequest { sku: item.sku.clone(), quantity: item.quantity, recipient, fields }
    }

    /// Returns whether an item and a line differ in nothing but their quantity.
    pub(super) fn is_same(&self, item: &Item, line: &LineRequest) -> bool {
        item.sku == line.sku
            && self.recipient(item.id) == line.recipient.as_ref()
            && *self.values(item.id) == line.fields
    }

    /// Rejects a line whose values do not fit into the cart.
    pub(super) fn check_room(&self, line: &LineRequest) -> Result<(), Rejection> {
        let values = self.fields.values().chain([&line.fields]).flat_map(|values| &values.0);
        let bytes = values.map(|(key, value)| key.as_str().len() + value.text().map_or(0, str::len));
        if line.fields.is_empty() || bytes.sum::<usize>() <= MAX_FIELD_BYTES {
            return Ok(());
        }
        let detail =
            format!("the fields of a cart can have at most {MAX_FIELD_BYTES} bytes: order its items first");
        Err(Rejection::new(Code::LimitReached, detail))
    }

    pub(super) fn add(&mut self, item: CartItemId, line: &LineRequest) {
        self.recipients.extend(line.recipient.clone().map(|recipient| (item, recipient)));
        if !line.fields.is_empty() {
            self.fields.insert(item, line.fields.clone());
        }
    }

    pub(super) fn retain(&mut self, is_kept: impl Fn(CartItemId) -> bool) {
        self.recipients.retain(|(item, _)| is_kept(*item));
        self.fields.retain(|item, _| is_kept(*item));
    }

    pub(crate) fn store(&self, ctx: &mut Ctx<'_, '_>, cart: CartId) -> Result<(), Fault> {
        let before = Self::of(&*ctx.tx, cart)?;
        // A cart that a customer fills through the API has no checkout by which an erasure could find it.
        if before != *self
            && let Some(customer) = ctx.tx.get::<CartCustomers>(&cart)?
        {
            let key = (hash_of_customer(customer), cart);
            let has_gifts = ctx.active_version >= LISTED_GIFT_CARTS_SINCE && !self.recipients.is_empty();
            match self.fields.is_empty() && !has_gifts {
                true => _ = ctx.tx.delete::<CartsByEmail>(&key)?,
                false => ctx.tx.put::<CartsByEmail>(&key, &Present)?,
            }
        }
        if *self != Self::default() {
            ctx.tx.put::<CartRecipients>(&cart, self)?;
        } else if before != *self {
            ctx.tx.delete::<CartRecipients>(&cart)?;
        }
        Ok(())
    }
}
