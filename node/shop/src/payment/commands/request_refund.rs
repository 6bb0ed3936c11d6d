use serde::{Deserialize, Serialize};

use super::of_call::OfAttempt;
use crate::codes::Code;
use crate::command::Execute;
use crate::ctx::Ctx;
use crate::detail;
use crate::ids::PaymentId;
use crate::money::Money;
use crate::outcome::Outcome;
use crate::payment::request::Request;
use crate::payment::settle::refundable;
use crate::payment::{self, RefundOrder};
use crate::rejection::{Halt, Rejection};

/// Records the decision to refund a payment, in whole or in part. A worker makes the call.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RequestRefund {
    pub payment: PaymentId,
    /// Minor units, at least 1; `None`: all that can be refunded.
    pub amount: Option<i64>,
}

impl Execute for RequestRefund {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        let OfAttempt { mut draft, position } = OfAttempt::load(ctx, self.payment)?;
        if draft.order.account.is_none() {
            return self.execute_without_account(ctx, draft, position);
        }
        let left = refundable(&draft, position);
        let amount = self.amount.unwrap_or(left);
        if !(1..=left + draft.order.paid_in_advance()).contains(&amount) {
            let left = Money::new(left, draft.order.currency);
            let detail = detail!(
                "for payment {payment}, only {left} can be refunded",
                payment = self.payment.to_string(),
                left
            );
            return Err(Rejection::at(Code::AmountExceeded, "/amount", detail).into());
        }
        let is_all = self.amount.is_none() && left == draft.order.refundable();
        let refund =
            RefundOrder { order: draft.id, amount: (!is_all).then_some(amount), items: Default::default() };
        let mut request = Request::of(&draft.order, &refund, None)?;
        request.payment = Some(position);
        let earlier = draft.order.refunds.len();
        request.send(ctx, &mut draft)?;
        Ok(payment::Outcome::of_refund(draft.save(ctx)?, earlier))
    }
}
