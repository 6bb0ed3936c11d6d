use serde::{Deserialize, Serialize};

use crate::command::Execute;
use crate::ids::RefundId;
use crate::order::lifecycle::complete_if_done;
use crate::order::record::Draft;
use crate::payment::{self, RefundClass, outside, queries};
use crate::{Code, Ctx, Halt, Outcome, Rejection};

/// Records what a refund at the provider was for, and sends the money that has waited for that. Staff can change their answer.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ClassifyRefund {
    pub refund: RefundId,
    pub class: RefundClass,
}

impl Execute for ClassifyRefund {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        let mut draft = Draft::load(ctx, self.refund.order())?;
        if draft.order.account.is_none() {
            return self.execute_without_account(ctx, draft);
        }
        if queries::refund(&draft.order, self.refund).is_none() {
            return Err(Rejection::new(Code::NotFound, format!("there is no refund {}", self.refund)).into());
        }
        let beyond_sale = outside::answer(ctx, &mut draft, self.refund, self.class)?;
        payment::ask_for_less(ctx, &mut draft);
        complete_if_done(ctx, &mut draft);
        let (id, mut order) = draft.save(ctx)?;
        if beyond_sale > 0 {
            outside::credit_exchanges(ctx, &order, beyond_sale)?;
            order = Draft::load(ctx, id)?.unchanged().1;
        }
        Ok(Outcome::Payment(payment::Outcome::Refund(self.refund, order)))
    }
}
