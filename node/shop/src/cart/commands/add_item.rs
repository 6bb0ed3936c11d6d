use serde::{Deserialize, Serialize};

use crate::actor::Caller;
use crate::cart::record::{check_gift_cards, check_item, check_quantity, load, save};
use crate::cart::{Item, Recipients};
use crate::codes::Code;
use crate::command::Execute;
use crate::ctx::Ctx;
use crate::ids::{CartId, CartItemId};
use crate::order::{LineRequest, max_lines};
use crate::outcome::Outcome;
use crate::rejection::{Halt, Rejection};

/// Adds units of a SKU to a cart, on top of those that it has for the same recipient.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct AddItem {
    pub cart: CartId,
    pub caller: Caller,
    /// Rejected with `precondition_failed` unless the cart has this revision.
    pub revision: Option<u64>,
    pub item: LineRequest,
}

impl Execute for AddItem {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        let mut cart = load(ctx, self.cart, self.caller, self.revision)?;
        let (sku, quantity) = (&self.item.sku, self.item.quantity);
        check_item(ctx, &self.item, "")?;
        let (mut recipients, recipient) =
            (Recipients::of(&*ctx.tx, self.cart)?, self.item.recipient.as_ref());
        let known =
            cart.items.iter().position(|item| item.sku == *sku && recipients.get(item.id) == recipient);
        match known {
            Some(position) => {
                let item = &mut cart.items[position];
                item.quantity = item.quantity.saturating_add(quantity);
                check_quantity(item.quantity, "")?;
            }
            None if cart.items.len() >= max_lines(ctx.active_version) => {
                let detail = format!("a cart can have at most {} items", max_lines(ctx.active_version));
                return Err(Rejection::new(Code::LimitReached, detail).into());
            }
            None => {
                let id = CartItemId::fresh(&mut ctx.ids);
                cart.items.push(Item { id, sku: sku.clone(), quantity });
                recipients.0.extend(recipient.map(|recipient| (id, recipient.clone())));
                recipients.store(ctx, self.cart)?;
            }
        }
        check_gift_cards(ctx, &cart.items, "/quantity")?;
        save(ctx, self.cart, cart)
    }
}
