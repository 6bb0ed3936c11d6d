use serde::{Deserialize, Serialize};

use super::of_call::OfAttempt;
use crate::codes::Code;
use crate::command::Execute;
use crate::ctx::Ctx;
use crate::detail;
use crate::ids::PaymentId;
use crate::money::Money;
use crate::outcome::Outcome;
use crate::payment::purpose::{self, Purpose};
use crate::payment::repetition::{self, Repeat};
use crate::payment::settle::{give_back, refundable, refundable_of_all};
use crate::payment::{self, RefundCause};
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
        if self.amount.is_some_and(|amount| draft.order.has_unassigned_refund(amount)) {
            return payment::RefundOrder { order: draft.id, amount: self.amount, items: Default::default() }
                .execute(ctx);
        }
        let left = refundable(&draft, position);
        let amount = self.amount.unwrap_or(left);
        if !(1..=left).contains(&amount) {
            let left = Money::new(left, draft.order.currency);
            let detail = detail!(
                "for payment {payment}, only {left} can be refunded",
                payment = self.payment.to_string(),
                left
            );
            return Err(Rejection::at(Code::AmountExceeded, "/amount", detail).into());
        }
        let purpose = Purpose::of_amount(&draft.order, amount, amount == refundable_of_all(&draft));
        let first = draft.order.refunds.len();
        let refund = give_back(ctx, &mut draft, position, amount, RefundCause::Requested)?;
        purpose::record(ctx, &mut draft.order, first, purpose);
        repetition::record(&mut draft.order, first, Repeat::Amount);
        let (_, order) = draft.save(ctx)?;
        Ok(match refund {
            Some(refund) => Outcome::Payment(payment::Outcome::Refund(refund, order)),
            None => Outcome::Done,
        })
    }
}
