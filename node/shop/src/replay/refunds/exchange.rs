//! Passes a refund of an exchange back to the payments of the first order.

use super::{Refundable, assign, record_purpose};
use crate::ids::{OrderId, PaymentId};
use crate::order::record::Draft;
use crate::order::{Order, Status};
use crate::payment::pass_back::split;
use crate::payment::settle::{give_back, refundable_of};
use crate::payment::{Attempt, MAX_REFUNDS, Purpose, RefundCause, RefundOrigin};
use crate::{Ctx, Halt, Money};

/// What one payment of the first order gets back.
struct Share {
    /// The position of the refund that paid for the exchange.
    refund: usize,
    /// The position of its attempt.
    payment: usize,
    /// The minor units to send. What a lost dispute has returned already is left out.
    amount: i64,
}

/// Refunds `amount` minor units of the order `new` on the first order, and stores that. Returns whether it could.
pub(crate) fn pass_back(
    ctx: &mut Ctx<'_, '_>,
    mut first: Draft,
    new: OrderId,
    amount: i64,
) -> Result<bool, Halt> {
    let Some(shares) = lower(&mut first.order, new, amount) else { return Ok(false) };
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
        record_purpose(ctx, &mut first.order, at, moved);
    }
    first.save(ctx)?;
    Ok(true)
}

/// Returns the position of each payment that [`pass_back`] would refund, and the minor units.
pub(crate) fn plan(
    first: &mut Order,
    new: OrderId,
    amount: i64,
    active_version: u32,
) -> Option<Vec<(usize, i64)>> {
    let shares = lower(first, new, amount)?;
    let mut adopted = Refundable::of(first, active_version);
    let mut found = Vec::new();
    for Share { refund, payment, amount } in shares {
        let moved = first.refunds[refund].purpose.as_mut().map(|from| split(from, amount));
        let amount = adopted.after_assigning(amount, &moved.unwrap_or_default());
        found.extend((amount > 0).then_some((payment, amount)));
    }
    Some(found)
}

/// Refunds an exchange by what the provider has refunded beyond the first order's own money. Returns whether it did. The
/// first order can then adopt the provider's refund in place of the one that is passed back.
pub(crate) fn refund_exchange(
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
            record_purpose(ctx, &mut new.order, at, Some(purpose));
            new.save(ctx)?;
            return Ok(true);
        }
    }
    Ok(false)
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
