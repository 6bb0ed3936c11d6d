use serde::{Deserialize, Serialize};

use crate::command::Execute;
use crate::ids::LabelId;
use crate::label::record::Record;
use crate::label::{Change, ParcelStatus, Reason, State, queries};
use crate::{Code, Ctx, Halt, Outcome, Rejection, detail, order};

/// Asks the carrier to cancel a label, or withdraws the request for one. A repetition changes nothing.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct CancelLabel {
    pub label: LabelId,
    /// Cancels it without the carrier.
    pub force: bool,
}

impl Execute for CancelLabel {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        let mut record = Record::load(ctx, self.label)?;
        let label = record.label();
        let order = &record.draft.order;
        if matches!(
            (label.state, self.force),
            (State::Failed | State::Canceled, _) | (State::Canceling, false)
        ) {
            return Ok(order::Outcome::of(record.draft.unchanged()));
        }
        let is_unsent = label.state == State::Requested
            && label.calls.unanswered_at.is_none()
            && !queries::may_have_lost(&*ctx.tx, order)?;
        let refuse = |detail: &str| Err(Rejection::new(Code::Conflict, detail).into());
        if is_unsent {
            record.change(ctx, Change::Canceled);
        } else if label.parcel == Some(ParcelStatus::Delivered) {
            return refuse(detail!("the parcel is delivered, so its label cannot be canceled"));
        } else if self.force {
            record.explain(Reason::Forced);
            record.change(ctx, Change::Canceled);
            record.unship(ctx)?;
        } else if label.parcel > Some(ParcelStatus::Announced) {
            return refuse(detail!(
                "the carrier already has the parcel: if it has come back, force the cancellation"
            ));
        } else if queries::connection_of(&*ctx.tx, label)?.is_none() {
            return refuse(detail!(
                "the label's account is no longer connected: cancel the label at the carrier, and force the cancellation here"
            ));
        } else {
            record.label_mut().reason = None;
            record.change(ctx, Change::CancelRequested);
        }
        record.save(ctx)
    }
}
