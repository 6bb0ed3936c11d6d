use serde::{Deserialize, Serialize};

use crate::command::Execute;
use crate::ids::LabelId;
use crate::label::Label;
use crate::label::record::Record;
use crate::{Ctx, Halt, Outcome, Timestamp};

/// The shortest time between two calls that refreshing causes.
const GAP_MILLIS: u64 = 2_000;

/// Brings the next call for a label forward.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RefreshLabel {
    pub label: LabelId,
}

impl Execute for RefreshLabel {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        let mut record = Record::load(ctx, self.label)?;
        let Some(at) = record.label().refresh_at(ctx.now, ctx.active_version) else {
            return Ok(Outcome::Done);
        };
        let calls = &mut record.label_mut().calls;
        calls.due_at = Some(at);
        calls.refreshed_at = Some(at);
        record.save(ctx)
    }
}

impl Label {
    /// Returns when refreshing would have the carrier called, unless it would change nothing.
    pub fn refresh_at(&self, now: Timestamp, active_version: u32) -> Option<Timestamp> {
        let at = self.calls.refreshed_at.map_or(now, |last| now.max(last.plus_millis(GAP_MILLIS)));
        let may_change = !self.is_final() || self.may_still_return(active_version);
        (may_change && self.calls.due_at.is_none_or(|due| at < due)).then_some(at)
    }
}
