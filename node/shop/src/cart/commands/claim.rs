use serde::{Deserialize, Serialize};

use crate::cart::record::{delete, save};
use crate::cart::{CheckoutState, ItemInputs, MAX_ITEMS, ResumeCart, State, queries};
use crate::command::Execute;
use crate::ctx::Ctx;
use crate::ids::{CartId, CustomerId};
use crate::outcome::Outcome;
use crate::rejection::Halt;

/// Makes a guest's cart the one that the storefront shows to a customer. It takes over the customer's previous cart. A cart
/// that is bought, or that has a customer, stays as it is.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ClaimCart {
    pub cart: CartId,
    pub customer: CustomerId,
}

impl Execute for ClaimCart {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        ResumeCart { cart: self.cart }.execute(ctx)?;
        let mut checkout = CheckoutState::of(&*ctx.tx, self.cart)?;
        let is_open = queries::get(&*ctx.tx, self.cart)?
            .is_some_and(|cart| cart.state == State::Open && cart.owner.is_none());
        let is_known = crate::user::customer(&*ctx.tx, self.customer, None)?
            .is_some_and(|found| found.personal.is_some());
        if !is_open || !is_known || checkout.customer.is_some() {
            return Ok(Outcome::Done);
        }
        if let Some(previous) = queries::of_customer(&*ctx.tx, self.customer)? {
            ResumeCart { cart: previous }.execute(ctx)?;
            self.take_over(ctx, previous, &mut checkout)?;
            delete(ctx, previous)?;
        }
        checkout.customer = Some(self.customer);
        checkout.store(ctx, self.cart)?;
        Ok(Outcome::Done)
    }
}

impl ClaimCart {
    fn take_over(&self, ctx: &mut Ctx<'_, '_>, id: CartId, checkout: &mut CheckoutState) -> Result<(), Halt> {
        let previous = queries::get(&*ctx.tx, id)?.filter(|cart| cart.state == State::Open);
        let Some((mut cart, previous)) = queries::get(&*ctx.tx, self.cart)?.zip(previous) else {
            return Ok(());
        };
        let kept = CheckoutState::of(&*ctx.tx, id)?;
        // An order replaces only one other. The items of the second stay in their order, or they could be paid twice.
        if checkout.earlier_order.is_some() && kept.earlier_order.is_some() {
            return Ok(());
        }
        if checkout.input.reveal().fields.is_empty() && checkout.earlier_order.is_none() {
            checkout.input = kept.input;
        }
        if checkout.sealed_codes.is_empty() {
            checkout.sealed_codes = kept.sealed_codes;
        }
        checkout.earlier_order = checkout.earlier_order.or(kept.earlier_order);
        let mut inputs = ItemInputs::of(&*ctx.tx, self.cart)?;
        let theirs = ItemInputs::of(&*ctx.tx, id)?;
        for item in previous.items {
            let line = theirs.line(&item);
            let same = cart.items.iter().position(|own| inputs.is_same(own, &line));
            if let Some(position) = same {
                // Whoever chooses a product on two devices wants it once.
                cart.items[position].quantity = cart.items[position].quantity.max(item.quantity);
            } else if cart.items.len() < MAX_ITEMS && inputs.check_room(&line).is_ok() {
                inputs.add(item.id, &line);
                cart.items.push(item);
            }
        }
        inputs.store(ctx, self.cart)?;
        save(ctx, self.cart, cart).map(drop)
    }
}
