use serde::{Deserialize, Serialize};

use crate::cart::record::save;
use crate::cart::unpaid::{is_unpaid, last_order};
use crate::cart::{Carts, CheckoutState, Item, ItemInputs, State, queries};
use crate::command::Execute;
use crate::ctx::Ctx;
use crate::ids::{CartId, CartItemId};
use crate::outcome::Outcome;
use crate::private::Private;
use crate::rejection::Halt;

/// Brings a cart in line with its last order. While that is unpaid, the cart is open again. Once it is paid, the cart keeps
/// only what was added since.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ResumeCart {
    pub cart: CartId,
}

impl Execute for ResumeCart {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        let id = self.cart;
        let cart = queries::get(&*ctx.tx, id)?.filter(|cart| cart.owner.is_none());
        let Some((mut cart, (order_id, order))) = cart.zip(last_order(&*ctx.tx, id)?) else {
            return Ok(Outcome::Done);
        };
        let mut checkout = CheckoutState::of(&*ctx.tx, id)?;
        let mut inputs = ItemInputs::of(&*ctx.tx, id)?;
        match (cart.state, is_unpaid(&order)) {
            (State::Placed { .. }, true) => {
                cart.state = State::Open;
                // The order has counted as paid and emptied the cart, and then its debit has failed.
                if cart.items.is_empty() {
                    for line in &order.lines {
                        let id = CartItemId::fresh(&mut ctx.ids);
                        cart.items.push(Item { id, sku: line.sku.clone(), quantity: line.quantity });
                    }
                }
                for ((position, line), item) in (0..).zip(&order.lines).zip(&mut cart.items) {
                    let line = order.line_request(&*ctx.tx, position, line)?;
                    inputs.add(item.id, &line);
                    item.sku = line.sku;
                }
                checkout.earlier_order = Some(order_id);
                // The order has newer input.
                checkout.input = Private::default();
            }
            (State::Open, false) => {
                for (position, line) in (0..=u16::MAX).zip(&order.lines) {
                    let line = order.line_request(&*ctx.tx, position, line)?;
                    for item in cart.items.iter_mut().filter(|item| inputs.is_same(item, &line)) {
                        item.quantity = item.quantity.saturating_sub(line.quantity);
                    }
                }
                cart.items.retain(|item| item.quantity > 0);
                inputs.retain(|known| cart.items.iter().any(|item| item.id == known));
                checkout = CheckoutState { customer: checkout.customer, ..CheckoutState::default() };
            }
            _ => return Ok(Outcome::Done),
        }
        inputs.store(ctx, id)?;
        checkout.store(ctx, id)?;
        if cart.items.is_empty() {
            // A checkout that is still open in another tab then leads to the order.
            ctx.tx.put::<Carts>(&id, &cart.placed_as(order_id, order.created_at))?;
        } else {
            save(ctx, id, cart)?;
        }
        Ok(Outcome::Done)
    }
}
