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

/// Replaces all items of a cart at once. Items whose SKU was in the cart keep their id.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReplaceItems {
    pub cart: CartId,
    pub caller: Caller,
    /// Rejected with `precondition_failed` unless the cart has this revision.
    pub revision: Option<u64>,
    pub items: Vec<LineRequest>,
}

impl Execute for ReplaceItems {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        let mut cart = load(ctx, self.cart, self.caller, self.revision)?;
        cart.items = items(ctx, self.cart, &cart.items, &self.items)?;
        save(ctx, self.cart, cart)
    }
}

/// Returns the new items, and stores their inputs. Lines with one SKU and input are added up, and keep the id
/// that they have in `before`.
pub(super) fn items(
    ctx: &mut Ctx<'_, '_>,
    cart: CartId,
    before: &[Item],
    wanted: &[LineRequest],
) -> Result<Vec<Item>, Halt> {
    if wanted.len() > max_lines(ctx.active_version) {
        let detail = format!("a cart can have at most {} items", max_lines(ctx.active_version));
        return Err(Rejection::at(Code::InvalidValue, "/items", detail).into());
    }
    let known = ItemInputs::of(&*ctx.tx, cart)?;
    let mut inputs = ItemInputs::default();
    let mut items: Vec<Item> = Vec::with_capacity(wanted.len());
    let mut definitions = LineFields::default();
    for (position, line) in wanted.iter().enumerate() {
        let pointer = format!("/items/{position}");
        let record = check_item(ctx, line, &pointer)?;
        if let Some(item) = items.iter_mut().find(|item| inputs.is_same(item, line)) {
            item.quantity = item.quantity.saturating_add(line.quantity);
            check_quantity(item.quantity, &pointer)?;
            continue;
        }
        let kept = before.iter().find(|item| known.is_same(item, line)).map(|item| item.id);
        // An item stays although its fields have changed since, so that the shopper sees what they have entered.
        if kept.is_none() {
            definitions
                .fill(&*ctx.tx, &record, &line.fields, None)?
                .check(format_args!("{pointer}/fields"))?;
        }
        inputs.check_room(line)?;
        let id = kept.unwrap_or_else(|| CartItemId::fresh(&mut ctx.ids));
        items.push(Item { id, sku: line.sku.clone(), quantity: line.quantity });
        inputs.add(id, line);
    }
    check_gift_cards(ctx, &items, "/items")?;
    inputs.store(ctx, cart)?;
    Ok(items)
}
