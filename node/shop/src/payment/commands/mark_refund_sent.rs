use serde::{Deserialize, Serialize};

use crate::codes::Code;
use crate::command::Execute;
use crate::ctx::Ctx;
use crate::detail;
use crate::event::Event;
use crate::ids::RefundId;
use crate::money::Money;
use crate::order::record::Draft;
use crate::outcome::Outcome;
use crate::payment::settle::{open_refund, refund_sequence, refundable};
use crate::payment::{
    self, Destination, Refund, RefundCause, RefundState, manual_refunds, payment_of, queries, still_owed,
};
use crate::rejection::{Halt, Rejection};
use crate::version::REPEATED_REFUNDS_SINCE;

/// Records that staff have sent the refund of a manual payment, or the money of a failed refund. A repetition
/// changes nothing.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct MarkRefundSent {
    pub refund: RefundId,
}

impl Execute for MarkRefundSent {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        let order_id = self.refund.order();
        let refund_id = self.refund;
        let mut draft = Draft::load(ctx, order_id)?;
        let Some(refund) = queries::refund(&draft.order, refund_id) else {
            return Err(Rejection::new(Code::NotFound, format!("there is no refund {refund_id}")).into());
        };
        if refund.has_failed() && ctx.active_version >= REPEATED_REFUNDS_SINCE {
            return record_transfer(ctx, draft, refund_id);
        }
        if !manual_refunds::is_manual(&draft.order, refund) {
            let detail =
                format!("refund {refund_id} is not for a manual payment: the shop sends it automatically");
            return Err(Rejection::new(Code::Conflict, detail).into());
        }
        if refund.state != RefundState::Pending {
            return Ok(Outcome::Payment(payment::Outcome::Refund(refund_id, draft.unchanged().1)));
        }
        let payment_id = refund.payment;
        let amount = Money::new(refund.amount, draft.order.currency);
        let refund = &mut draft.order.refunds[usize::from(refund_id.ordinal()) - 1];
        refund.state = RefundState::Succeeded;
        refund.updated_at = ctx.now;
        ctx.emit(Event::Payment(payment::Event::RefundSucceeded { order_id, payment_id, refund_id, amount }));
        Ok(Outcome::Payment(payment::Outcome::Refund(refund_id, draft.save(ctx)?.1)))
    }
}

/// Repeats a failed refund with one that has the same purpose, and has succeeded.
fn record_transfer(ctx: &mut Ctx<'_, '_>, mut draft: Draft, failed: RefundId) -> Result<Outcome, Halt> {
    let at = failed.ordinal() - 1;
    let refund = &draft.order.refunds[usize::from(at)];
    let own_payment = payment_of(refund);
    let has_purpose = refund.purpose.is_some();
    let mut debt = still_owed(&draft.order).swap_remove(usize::from(at));
    let mut owed = debt.total();
    let first = draft.order.refunds.len();
    for position in std::iter::once(own_payment).chain(refund_sequence(&draft.order)) {
        let amount = owed.min(refundable(&draft, position));
        let opened = open_refund(
            ctx,
            &mut draft,
            position,
            amount,
            RefundCause::Requested,
            Some(Destination::Transfer),
        )?;
        if let Some(transfer) = opened.and(draft.order.refunds.last_mut()) {
            let part = debt.take(amount);
            transfer.purpose = has_purpose.then(|| part.clone());
            transfer.repeats = Some(vec![(at, part)]);
            owed -= amount;
        }
    }
    let is_its_transfer = |refund: &Refund| {
        refund.is_by_transfer() && refund.repeats.iter().flatten().any(|(repeated, _)| *repeated == at)
    };
    let Some(transfer) = draft.order.refunds.iter().rposition(is_its_transfer) else {
        let detail = detail!("nothing is owed for this refund: a later refund or a dispute covers it");
        return Err(Rejection::new(Code::Conflict, detail).into());
    };
    let (id, order) = if transfer < first { draft.unchanged() } else { draft.save(ctx)? };
    Ok(Outcome::Payment(payment::Outcome::Refund(RefundId::of(id, transfer as u8 + 1), order)))
}
