use serde::{Deserialize, Serialize};

use crate::actor::Caller;
use crate::codes::Code;
use crate::command::Execute;
use crate::ctx::Ctx;
use crate::ids::OrderId;
use crate::order::record::Draft;
use crate::order::{self, Status, lifecycle};
use crate::outcome::Outcome;
use crate::payment;
use crate::rejection::{Halt, Rejection};
use crate::version::CANCEL_UNITS_SINCE;

/// Cancels an order of which nothing has shipped, and refunds what was paid. While a payment is in flight the
/// order only stores the request; it is canceled when the payment's result is known. Canceling a canceled
/// order changes nothing.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct CancelOrder {
    pub order: OrderId,
    pub caller: Caller,
}

impl Execute for CancelOrder {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        let mut draft = Draft::load_for(ctx, self.order, self.caller)?;
        let status = draft.order.status;
        if status == Status::Canceled || draft.order.cancel_wanted {
            return Ok(order::Outcome::of(draft.unchanged()));
        }
        if !matches!(status, Status::PendingPayment | Status::Open) {
            let detail = format!("order {} is {}", self.order, status.as_str());
            return Err(Rejection::new(Code::Conflict, detail).into());
        }
        if self.caller != Caller::Staff && draft.order.has_delivered_files() {
            let detail =
                format!("the files of order {} are delivered: ask the shop to cancel it", self.order);
            return Err(Rejection::new(Code::Conflict, detail).into());
        }
        // It may have shipped, or been paid, after the moment that was restored.
        if self.caller != Caller::Staff && order::notes::hold(&*ctx.tx, self.order)?.is_some() {
            let detail = format!("order {} is on hold: ask the shop to cancel it", self.order);
            return Err(Rejection::new(Code::Conflict, detail).into());
        }
        if draft.order.is_partly_delivered() {
            let how = if draft.order.any_goods_shipped() { "has shipped" } else { "is a delivered download" };
            let mut detail = format!("part of order {} {how}", self.order);
            if self.caller == Caller::Staff && ctx.active_version >= CANCEL_UNITS_SINCE {
                detail.push_str(": use `\"rest\": true` to cancel the unshipped units ");
                detail.push_str(&format!("(`shopctl order cancel {} --rest`)", self.order));
            }
            return Err(Rejection::new(Code::Conflict, detail).into());
        }
        if self.caller != Caller::Staff && draft.order.requested_label().is_some() {
            let detail = format!("order {} is being shipped: ask the shop to cancel it", self.order);
            return Err(Rejection::new(Code::Conflict, detail).into());
        }
        draft.order.check_no_label_requested()?;
        draft.order.cancel_wanted = true;
        payment::undo(ctx, &mut draft)?;
        if draft.order.status != Status::Canceled {
            lifecycle::emit(ctx, &draft, order::Event::CancelRequested);
        }
        Ok(order::Outcome::of(draft.save(ctx)?))
    }
}
