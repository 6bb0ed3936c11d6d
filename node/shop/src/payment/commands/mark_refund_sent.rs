use serde::{Deserialize, Serialize};

use crate::codes::Code;
use crate::command::Execute;
use crate::ctx::Ctx;
use crate::event::Event;
use crate::ids::RefundId;
use crate::money::Money;
use crate::order::record::Draft;
use crate::outcome::Outcome;
use crate::payment::{self, RefundState, manual_refunds, queries};
use crate::rejection::{Halt, Rejection};

/// Records that staff have sent the refund of a manual payment. A repetition changes nothing.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct MarkRefundSent {
    pub refund: RefundId,
}

impl Execute for MarkRefundSent {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        let (order_id, refund_id) = (self.refund.order(), self.refund);
        let mut draft = Draft::load(ctx, order_id)?;
        let Some(refund) = queries::refund(&draft.order, refund_id) else {
            return Err(Rejection::new(Code::NotFound, format!("there is no refund {refund_id}")).into());
        };
        if !manual_refunds::is_manual(&draft.order, refund) {
            let detail =
                format!("refund {refund_id} is not for a manual payment: the shop sends it automatically");
            return Err(Rejection::new(Code::Conflict, detail).into());
        }
        if refund.state != RefundState::Pending {
            return Ok(Outcome::Payment(payment::Outcome::Refund(refund_id, draft.unchanged().1)));
        }
        let (payment_id, amount) = (refund.payment, Money::new(refund.amount, draft.order.currency));
        let refund = &mut draft.order.refunds[usize::from(refund_id.ordinal()) - 1];
        (refund.state, refund.updated_at) = (RefundState::Succeeded, ctx.now);
        manual_refunds::relist(ctx, order_id, &draft.order)?;
        ctx.emit(Event::Payment(payment::Event::RefundSucceeded { order_id, payment_id, refund_id, amount }));
        Ok(Outcome::Payment(payment::Outcome::Refund(refund_id, draft.save(ctx)?.1)))
    }
}
