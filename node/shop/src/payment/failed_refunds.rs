//! The index of orders with a failed refund that no later refund covers. The customer still gets money back,
//! and staff have to decide how. The index is kept from level 8 on.
//!
//! [`IndexFailedRefunds`](super::IndexFailedRefunds) adds orders from before that level, step by step.
//! [`FailedRefundsIndexed`] stores its progress.

use storage::Fault;

use crate::ctx::Ctx;
use crate::ids::OrderId;
use crate::order::{Order, PaymentOrdinal};
use crate::payment::{IndexProgress, Refund, RefundCause, RefundOrigin, RefundState};
use crate::table;
use crate::tables::Present;
use crate::version::FAILED_REFUNDS_SINCE;

table!(
    /// Orders with money that should have been refunded and was not.
    FailedRefunds, FAILED_REFUNDS, OrderId => Present
);

table!(
    /// The progress of the index. None: it has not begun.
    FailedRefundsIndexed, FAILED_REFUNDS_INDEXED, () => IndexProgress
);

/// Returns the minor units of an attempt that should have been refunded and were not.
///
/// A later refund counts as the repetition of a failed one, up to its amount, if staff opened it or if it
/// belongs to the cancellation of the whole order. Refunds do not store which earlier one they repeat.
pub fn not_given_back(order: &Order, position: PaymentOrdinal) -> i64 {
    let is_of_it = |refund: &&Refund| usize::from(refund.payment.ordinal()) == position + 1;
    let of_it = || order.refunds.iter().filter(is_of_it).filter(|refund| !refund.is_replaced());
    let is_failed = |refund: &&Refund| refund.state == RefundState::Failed;
    let repeats = |refund: &&Refund| {
        matches!(refund.cause, RefundCause::Requested | RefundCause::OrderCanceled)
            && refund.origin != RefundOrigin::Exchange
    };
    let opened = of_it().filter(repeats).map(|refund| (refund.created_at, false, refund.amount));
    // A failed refund never changes, so its last change is the failure.
    let failed = of_it().filter(is_failed).map(|refund| (refund.updated_at, true, refund.amount));
    let mut steps: Vec<_> = opened.chain(failed).collect();
    steps.sort_unstable();
    let owed = steps.iter().fold(
        0,
        |owed: i64, (_, has_failed, amount)| {
            if *has_failed { owed + amount } else { (owed - amount).max(0) }
        },
    );
    let returned: i64 = of_it().filter(|refund| !is_failed(refund)).map(|refund| refund.amount).sum();
    // Refunding what a dispute has taken would pay the customer twice.
    let kept = order.attempts.get(position).map_or(0, |attempt| attempt.captured - attempt.withdrawn());
    owed.min(kept - returned).max(0)
}

/// Returns whether the order has money that should have been refunded and was not.
pub fn has_failed_refund(order: &Order) -> bool {
    // Nearly every order has no refund at all.
    !order.refunds.is_empty() && (0..order.attempts.len()).any(|position| not_given_back(order, position) > 0)
}

/// Adds an order to the index, or removes it.
pub(crate) fn relist(ctx: &mut Ctx<'_, '_>, id: OrderId, before: bool, after: bool) -> Result<(), Fault> {
    if ctx.active_version < FAILED_REFUNDS_SINCE || before == after {
        return Ok(());
    }
    if after {
        ctx.tx.put::<FailedRefunds>(&id, &Present)?;
    } else {
        ctx.tx.delete::<FailedRefunds>(&id)?;
    }
    Ok(())
}
