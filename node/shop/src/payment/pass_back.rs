//! Passes a refund of an exchange back to the payments of the first order.
//!
//! A shirt for 50.00 was paid by card and exchanged, so the first order has a refund of 50.00 to the new one. If the new
//! order refunds 20.00, that refund falls to 30.00, and a second one sends 20.00 to the card. The first order has refunded
//! as much as before, for the same items, so only the new order gets a credit note.

use storage::{Fault, Read, ReadBytes};

use crate::ctx::Ctx;
use crate::ids::{OrderId, PaymentId};
use crate::money::Money;
use crate::order::record::Draft;
use crate::order::{Order, Orders, Status};
use crate::payment::settle::{give_back, refundable_of};
use crate::payment::{
    Attempt, MAX_REFUNDS, Provider, Purpose, Refund, RefundCause, RefundOrigin, Refundable, assign, purpose,
};
use crate::rejection::Halt;
use crate::version::EXCHANGE_REFUNDS_SINCE;

/// What one payment of the first order gets back.
struct Share {
    /// The position of the refund that paid for the exchange.
    refund: usize,
    /// The position of its attempt.
    payment: usize,
    /// The minor units to send. What a lost dispute has returned already is left out.
    amount: i64,
}

impl Order {
    /// Returns whether a refund of this exchange went back to the first order.
    pub fn has_passed_back(&self, refund: &Refund) -> bool {
        self.exchange_of.is_some_and(|from| refund.to_order() == Some(from.order()))
    }
}

/// Refunds `amount` minor units on the first order, if a return made the payment at `position`. Returns that order.
///
/// It stores the first order, so the caller must not hold a draft of it. Only the command that makes the exchange holds
/// both, and it refunds nothing of the new order.
pub(super) fn pass_back(
    ctx: &mut Ctx<'_, '_>,
    new: &Draft,
    position: usize,
    amount: i64,
) -> Result<Option<OrderId>, Halt> {
    let Some(id) = first_order(&new.order, position, ctx.active_version) else { return Ok(None) };
    let Some(mut first) = Draft::find(ctx, id)? else { return Ok(None) };
    let Some(shares) = lower(&mut first.order, new.id, amount) else { return Ok(None) };
    for share in shares {
        let mut moved =
            first.order.refunds[share.refund].purpose.as_mut().map(|from| split(from, share.amount));
        // Staff may have sent it in the provider's dashboard, which knows only the first order.
        let assigned =
            assign(ctx, &mut first, share.amount, RefundCause::Requested, moved.get_or_insert_default())?;
        let at = first.order.refunds.len();
        if give_back(ctx, &mut first, share.payment, share.amount - assigned, RefundCause::Requested)?
            .is_some()
        {
            first.order.refunds[at].origin = RefundOrigin::Exchange;
        }
        purpose::record(ctx, &mut first.order, at, moved);
    }
    first.save(ctx)?;
    Ok(Some(id))
}

/// Refunds an exchange by what the provider has refunded beyond the first order's own money. Returns whether it did. The
/// first order can then adopt the provider's refund in place of the one that is passed back.
pub(super) fn refund_exchange(
    ctx: &mut Ctx<'_, '_>,
    first: &Order,
    payment: PaymentId,
    refunded: Money,
) -> Result<bool, Halt> {
    let position = usize::from(payment.ordinal()).wrapping_sub(1);
    let is_plain = |attempt: &Attempt| attempt.captured == attempt.authorized && attempt.lost() == 0;
    let missing = refunded.amount - refundable_of(first, position);
    let has_room = |order: &Order| order.refunds.len() + 3 <= MAX_REFUNDS;
    if missing <= 0
        || refunded.currency != first.currency
        || !has_room(first)
        || !first.attempts.get(position).is_some_and(is_plain)
    {
        return Ok(false);
    }
    for id in first.returns.iter().rev().filter_map(|one| one.settlement.as_ref()?.exchange) {
        let paid = first.refunds.iter().find(|refund| refund.to_order() == Some(id) && refund.amount > 0);
        let mut new = Draft::load(ctx, id)?;
        let is_refundable = new.order.status != Status::PendingPayment
            && refundable_of(&new.order, 0) >= missing
            && has_room(&new.order);
        if is_refundable && paid.is_some_and(|paid| paid.payment == payment && paid.amount >= missing) {
            let at = new.order.refunds.len();
            let is_all = missing == new.order.refundable() && new.order.is_paid();
            let purpose = if is_all { Purpose::of_rest(&new.order) } else { Purpose::default() };
            give_back(ctx, &mut new, 0, missing, RefundCause::Requested)?;
            purpose::record(ctx, &mut new.order, at, Some(purpose));
            new.save(ctx)?;
            return Ok(true);
        }
    }
    Ok(false)
}

/// Returns where planned refunds of an order arrive. `exchanged` is what pays for a further exchange before them.
pub fn final_refunds(
    read: &dyn ReadBytes,
    (id, order): (OrderId, &Order),
    planned: &[(Provider, i64)],
    exchanged: i64,
    active_version: u32,
) -> Result<Vec<(Provider, i64)>, Fault> {
    // The value of a return is an order's first payment, and is refunded first.
    let [(_, amount), others @ ..] = planned else { return Ok(Vec::new()) };
    if refundable_of(order, 0) <= exchanged {
        return Ok(planned.to_vec());
    }
    let mut found =
        follow(read, (id, order), 0, *amount, active_version)?.unwrap_or_else(|| vec![planned[0]]);
    found.extend_from_slice(others);
    Ok(found)
}

/// Returns the refunds that [`pass_back`] would send.
fn follow(
    read: &dyn ReadBytes,
    (new, order): (OrderId, &Order),
    position: usize,
    amount: i64,
    active_version: u32,
) -> Result<Option<Vec<(Provider, i64)>>, Fault> {
    let Some(id) = first_order(order, position, active_version) else { return Ok(None) };
    let Some(mut first) = read.get::<Orders>(&id)? else { return Ok(None) };
    let Some(shares) = lower(&mut first, new, amount) else { return Ok(None) };
    let mut found = Vec::new();
    let mut adopted = Refundable::of(&first, active_version);
    for Share { refund, payment, amount } in shares {
        let moved = first.refunds[refund].purpose.as_mut().map(|from| split(from, amount));
        let amount = adopted.after_assigning(amount, &moved.unwrap_or_default());
        if amount == 0 {
            continue;
        }
        let further = follow(read, (id, &first), payment, amount, active_version)?;
        found.extend(further.unwrap_or_else(|| vec![(first.attempts[payment].provider, amount)]));
    }
    Ok(Some(found))
}

fn first_order(new: &Order, position: usize, active_version: u32) -> Option<OrderId> {
    let from = new.attempts.get(position).and_then(Attempt::of_return)?;
    (active_version >= EXCHANGE_REFUNDS_SINCE && new.exchange_of == Some(from)).then(|| from.order())
}

/// Takes `owed` minor units off the refunds that paid for the order `new`. Returns `None` if the first order cannot
/// refund them. Then staff send the money, because an expiry must not be rejected.
fn lower(first: &mut Order, new: OrderId, mut owed: i64) -> Option<Vec<Share>> {
    let mut shares = Vec::new();
    while owed > 0 {
        let refund = first.refunds.iter().position(|it| it.to_order() == Some(new) && it.amount > 0)?;
        let paid = &mut first.refunds[refund];
        let part = owed.min(paid.amount);
        let payment = usize::from(paid.payment.ordinal()).wrapping_sub(1);
        paid.amount -= part;
        owed -= part;
        let amount = part.min(refundable_of(first, payment));
        shares.extend((amount > 0).then_some(Share { refund, payment, amount }));
    }
    (first.refunds.len() + shares.len() <= MAX_REFUNDS).then_some(shares)
}

/// Takes an amount out of a purpose. The units stay with their return, even if the new refund fails.
fn split(from: &mut Purpose, amount: i64) -> Purpose {
    let units = Vec::from_iter(from.lines.iter_mut().map(|line| std::mem::take(&mut line.quantity)));
    let taken = from.take(amount);
    from.lines.iter_mut().zip(units).for_each(|(line, units)| line.quantity = units);
    taken
}
