//! Records refunds that the provider has made and the order does not know: those from the provider's dashboard, and those
//! that a restore has lost.

use crate::ctx::Ctx;
use crate::event::Event;
use crate::ids::{PaymentId, RefundId};
use crate::money::Money;
use crate::order::record::Draft;
use crate::payment::purpose::{self, Purpose};
use crate::payment::settle::{give_back, refundable, refundable_of_all};
use crate::payment::{self, MAX_REFUNDS, Refund, RefundCause, RefundReport, RefundState, queries};
use crate::rejection::Halt;

/// The failure code of a refund that an adopted one has made too large. A new refund has the rest.
pub const REPLACED: &str = "replaced";

/// Adds the reported refund to the order, and returns its position. Returns `None`, and changes nothing, if the payment has
/// no room for it.
pub(super) fn adopt(
    ctx: &mut Ctx<'_, '_>,
    draft: &mut Draft,
    payment: PaymentId,
    report: &RefundReport,
) -> Result<Option<usize>, Halt> {
    let (amount, first) = (report.amount.amount, draft.order.refunds.len());
    let Some(attempt) = queries::attempt(&draft.order, payment) else { return Ok(None) };
    let position = usize::from(payment.ordinal()) - 1;
    // Before its API version 2025-03-31, Stripe shows the part that was not captured as a refund.
    let is_release = report.refund.is_none() && amount == attempt.authorized - attempt.captured;
    if amount <= 0 || is_release || first + 2 > MAX_REFUNDS || report.amount.currency != draft.order.currency
    {
        return Ok(None);
    }
    let is_made = |refund: &&Refund| {
        refund.payment == payment && refund.object.is_some() && refund.state != RefundState::Failed
    };
    let made: i64 = draft.order.refunds.iter().filter(is_made).map(|refund| refund.amount).sum();
    let left_at_provider = attempt.captured - made - amount;
    // A refund that was sent may still succeed, unless the provider has too little left for it.
    let can_be_replaced = |refund: &Refund| {
        let is_open = refund.payment == payment && refund.object.is_none() && !refund.state.is_final();
        is_open && (refund.state == RefundState::Created || refund.amount > left_at_provider)
    };
    let (mut room, mut replaced) = (refundable(draft, position), Vec::new());
    for (at, refund) in draft.order.refunds.iter().enumerate().rev() {
        if room < amount && can_be_replaced(refund) {
            room += refund.amount;
            replaced.push(at);
        }
    }
    if room < amount {
        return Ok(None);
    }
    for at in &replaced {
        let refund = &mut draft.order.refunds[*at];
        (refund.state, refund.failure, refund.updated_at) =
            (RefundState::Failed, Some(REPLACED.to_owned()), ctx.now);
        ctx.emit(Event::Payment(payment::Event::RefundFailed {
            order_id: draft.id,
            payment_id: payment,
            refund_id: RefundId::of(draft.id, *at as u8 + 1),
            amount: Money::new(refund.amount, report.amount.currency),
            code: REPLACED.to_owned(),
        }));
    }
    let total = if replaced.is_empty() { amount } else { room };
    let purpose = Purpose::of_amount(&draft.order, total, total == refundable_of_all(draft));
    give_back(ctx, draft, position, amount, RefundCause::Requested)?;
    give_back(ctx, draft, position, total - amount, RefundCause::Requested)?;
    purpose::record(ctx, &mut draft.order, first, purpose);
    Ok(Some(first))
}
