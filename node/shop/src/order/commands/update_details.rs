use serde::{Deserialize, Serialize};
use storage::Since;

use crate::codes::Code;
use crate::command::Execute;
use crate::ctx::Ctx;
use crate::ids::OrderId;
use crate::metadata::{self, Holder};
use crate::order::record::Draft;
use crate::outcome::Outcome;
use crate::private::Private;
use crate::rejection::{Halt, Rejection};
use crate::user::{BuyerDetails, InternalDetails};

/// Replaces an order's details with the result of a merge patch. Its amounts stay.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct UpdateDetails {
    pub order: OrderId,
    /// The revision that the patch was applied to.
    pub if_revision: u64,
    pub details: Private<BuyerDetails>,
    #[serde(with = "Since::<9>")]
    pub internal: Private<InternalDetails>,
}

impl Execute for UpdateDetails {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        let mut draft = Draft::load(ctx, self.order)?;
        if draft.order.revision != self.if_revision {
            let detail = format!("order {} is at revision {}", self.order, draft.order.revision);
            return Err(Rejection::new(Code::PreconditionFailed, detail).into());
        }
        let Some(Private(personal)) = &mut draft.order.personal else {
            return Err(Rejection::new(Code::Conflict, format!("order {} is erased", self.order)).into());
        };
        let before = &mut personal.details;
        let after = self.details.reveal();
        if before.vat_id != after.vat_id
            && draft.order.pricing.as_ref().is_some_and(|pricing| pricing.vat_check.is_some())
        {
            return Err(Rejection::at(
                Code::Conflict,
                "/details/vat_id",
                "the VAT id cannot be changed, because the order's tax is based on it",
            )
            .into());
        }
        let internal = self.internal.reveal();
        if before != after || personal.internal != *internal {
            for (holder, old, new) in [
                (Holder::Order, &before.metadata, &after.metadata),
                (Holder::InternalOrder, &personal.internal.metadata, &internal.metadata),
            ] {
                metadata::relist(ctx.tx, holder, self.order.0, Some(old), Some(new))?;
            }
            before.clone_from(after);
            personal.internal.clone_from(internal);
            personal.follow_purchase_order()?;
            draft.save(ctx)?;
        }
        Ok(Outcome::Done)
    }
}
