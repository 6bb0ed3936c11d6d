use serde::{Deserialize, Serialize};

use crate::codes::Code;
use crate::command::Execute;
use crate::ctx::Ctx;
use crate::ids::OrderId;
use crate::money::Money;
use crate::order::record::Draft;
use crate::outcome::Outcome;
use crate::payment::settle::give_back_of_all;
use crate::payment::{self, RefundCause};
use crate::rejection::{Halt, Rejection};

/// Refunds an amount from all payments of an order. Gift cards get what the others cannot take.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RefundOrder {
    pub order: OrderId,
    /// Minor units, at least 1; `None`: all that can be refunded.
    pub amount: Option<i64>,
}

impl Execute for RefundOrder {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        let mut draft = Draft::load(ctx, self.order)?;
        let left = draft.order.captured() - draft.order.refunding();
        let amount = self.amount.unwrap_or(left);
        if !(1..=left).contains(&amount) {
            let detail = format!("of order {}, {} can be refunded", self.order, Money::new(left, draft.order.currency));
            return Err(Rejection::at(Code::AmountExceeded, "/amount", detail).into());
        }
        let last = give_back_of_all(ctx, &mut draft, amount, RefundCause::Requested)?;
        let (_, order) = draft.save(ctx)?;
        Ok(last.map_or(Outcome::Done, |refund| Outcome::Payment(payment::Outcome::Refund(refund, order))))
    }
}
