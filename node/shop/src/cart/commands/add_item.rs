use serde::{Deserialize, Serialize};

use crate::actor::Caller;
use crate::cart::record::{check_gift_cards, check_item, check_quantity, load, save};
use crate::cart::{Item, ItemInputs};
use crate::catalog::LineFields;
use crate::codes::Code;
use crate::command::Execute;
use crate::ctx::Ctx;
use crate::ids::{CartId, CartItemId};
use crate::order::{LineRequest, max_lines};
use crate::outcome::Outcome;
use crate::rejection::{Halt, Rejection};

/// Adds units of a SKU to a cart, on top of those that it has with the same input.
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
        let sku = &self.item.sku;
        let quantity = self.item.quantity;
        let record = check_item(ctx, &self.item, "")?;
        let mut inputs = ItemInputs::of(&*ctx.tx, self.cart)?;
        let known = cart.items.iter().position(|item| inputs.is_same(item, &self.item));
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
                LineFields::default().fill(&*ctx.tx, &record, &self.item.fields, None)?.check("/fields")?;
                inputs.check_room(&self.item)?;
                let id = CartItemId::fresh(&mut ctx.ids);
                cart.items.push(Item { id, sku: sku.clone(), quantity });
                inputs.add(id, &self.item);
                inputs.store(ctx, self.cart)?;
            }
        }
        check_gift_cards(ctx, &cart.items, "/quantity")?;
        save(ctx, self.cart, cart)
    }
}
