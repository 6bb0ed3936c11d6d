//! A cart whose order is not paid. The storefront opens it again, and its next order replaces that one.
//!
//! The earlier order stays payable until the command that places the next one cancels it. That command is rejected while a
//! payment is in flight, and after one has succeeded. So at most one of the two is paid, and nobody else gets the stock.

use storage::{Fault, Patched, Read, ReadBytes};

use crate::cart::{CheckoutState, queries};
use crate::codes::Code;
use crate::ctx::Ctx;
use crate::ids::{CartId, GiftCardId, OrderId};
use crate::inventory::Stock;
use crate::order::customer_units::{self, CustomerUnits};
use crate::order::record::Draft;
use crate::order::{self, Order, Orders, Status, lifecycle};
use crate::payment::gift_card::GiftCards;
use crate::payment::{self, Attempt, Provider};
use crate::pricing::promotion::uses::PromotionUses;
use crate::rejection::{Halt, Rejection};

/// Returns whether the shopper has neither paid for an order nor arranged to, as with a bank transfer or a debit.
pub fn is_unpaid(order: &Order) -> bool {
    let was_arranged = |attempt: &Attempt| {
        attempt.provider == Provider::Manual || (attempt.authorized > 0 && !attempt.is_store_credit())
    };
    match order.status {
        Status::PendingPayment => !order.attempts.iter().any(Attempt::is_clearing),
        Status::Expired => true,
        Status::Canceled => !order.is_paid() && !order.attempts.iter().any(was_arranged),
        Status::Open | Status::Completed => false,
    }
}

/// Returns the order that a cart has become, or that its next order would replace. An erased order has left its cart.
pub fn last_order(read: &dyn ReadBytes, cart: CartId) -> Result<Option<(OrderId, Order)>, Fault> {
    let id = match queries::get(read, cart)?.map(|cart| cart.state) {
        Some(super::State::Placed { order, .. }) => Some(order),
        _ => CheckoutState::of(read, cart)?.earlier_order,
    };
    let Some(id) = id else { return Ok(None) };
    Ok(read.get::<Orders>(&id)?.filter(|order| order.personal.is_some()).map(|order| (id, order)))
}

/// Returns the state as the cart's next order will find it: with the stock, the promotions and the gift cards that its
/// earlier order holds.
pub fn without_holds(read: &dyn ReadBytes, cart: Option<CartId>) -> Result<Patched<'_>, Fault> {
    let mut patched = Patched::new(read);
    let Some(cart) = cart else { return Ok(patched) };
    let Some(id) = CheckoutState::of(read, cart)?.earlier_order else { return Ok(patched) };
    let Some(order) = read.get::<Orders>(&id)?.filter(|order| order.status == Status::PendingPayment) else {
        return Ok(patched);
    };
    for line in &order.lines {
        for held in &line.allocations {
            let key = (line.current_sku(read)?, held.location);
            patched.update::<Stock>(&key, |row| row.levels.held -= i64::from(held.outstanding()))?;
        }
    }
    for (key, held) in customer_units::share(&order) {
        patched.update::<CustomerUnits>(&key, |units| units.0 = units.0.saturating_sub(held))?;
    }
    for counter in &order.promotion_uses {
        patched.update::<PromotionUses>(counter, |uses| uses.held = uses.held.saturating_sub(1))?;
    }
    for attempt in order.attempts.iter().filter(|attempt| attempt.provider == Provider::GiftCard) {
        if let Ok(card) = attempt.method.parse::<GiftCardId>() {
            patched.update::<GiftCards>(&card, |card| card.balance.amount += attempt.captured)?;
        }
    }
    Ok(patched)
}

/// Cancels the cart's earlier order, within the command that places the next one.
pub(crate) fn replace_order(ctx: &mut Ctx<'_, '_>, cart: CartId) -> Result<(), Halt> {
    let Some(id) = CheckoutState::of(&*ctx.tx, cart)?.earlier_order else { return Ok(()) };
    let mut draft = Draft::load(ctx, id)?;
    if !is_unpaid(&draft.order) {
        let detail = format!("cart {cart} was already bought in order {id}");
        return Err(Rejection::new(Code::CartChanged, detail).into());
    }
    if draft.order.is_pinned() {
        let detail =
            format!("a payment for the cart's earlier order {id} is in progress: wait for its result");
        return Err(Rejection::new(Code::PaymentInProgress, detail).into());
    }
    // An expired order needs this too: late money would otherwise reopen it, instead of being refunded.
    if !draft.order.cancel_wanted {
        draft.order.cancel_wanted = true;
        payment::undo(ctx, &mut draft)?;
        if draft.order.status != Status::Canceled {
            lifecycle::emit(ctx, &draft, order::Event::CancelRequested);
        }
        draft.save(ctx)?;
    }
    Ok(())
}
