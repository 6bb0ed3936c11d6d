use serde::{Deserialize, Serialize};

use crate::command::Execute;
use crate::ids::RefundId;
use crate::order::record::Draft;
use crate::payment::{self, Classification, RefundClass, classification};
use crate::{Code, Ctx, Halt, Outcome, Rejection, detail};

/// Records what a refund at the provider was for. Staff can change their answer for the part that no items have used.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ClassifyRefund {
    pub refund: RefundId,
    pub class: RefundClass,
}

impl Execute for ClassifyRefund {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        let mut draft = Draft::load(ctx, self.refund.order())?;
        let position = usize::from(self.refund.ordinal()).wrapping_sub(1);
        let Some(refund) = draft.order.refunds.get_mut(position) else {
            return Err(Rejection::new(Code::NotFound, format!("there is no refund {}", self.refund)).into());
        };
        if refund.is_unassigned() || refund.unused() != 0 {
            let used = refund.classification.map_or(0, |earlier| earlier.used);
            refund.classification = Some(Classification { class: self.class, used });
        } else if self.class == RefundClass::Goodwill && draft.order.is_matched_with_items(position) {
            classification::take_over_match(&mut draft.order, position)?;
        } else {
            let detail =
                detail!("only a refund at the payment provider that has no items yet can be classified");
            return Err(Rejection::new(Code::Conflict, detail).into());
        }
        Ok(Outcome::Payment(payment::Outcome::Refund(self.refund, draft.save(ctx)?.1)))
    }
}
