use serde::{Deserialize, Serialize};

use crate::audit::{Retention, RetentionTable, queries};
use crate::codes::Code;
use crate::command::Execute;
use crate::ctx::Ctx;
use crate::outcome::Outcome;
use crate::rejection::{Halt, Rejection};

/// The days that staff can choose. The lower bound keeps staff from deleting the trail of a recent change.
const DAYS: std::ops::RangeInclusive<u32> = 90..=3_650;

/// Sets how long the trail is kept.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SetRetention {
    pub days: u32,
}

impl Execute for SetRetention {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        if !DAYS.contains(&self.days) {
            let detail = format!("the retention period must be {} to {} days", DAYS.start(), DAYS.end());
            return Err(Rejection::at(Code::InvalidValue, "/days", detail).into());
        }
        let before = queries::retention(&*ctx.tx)?;
        if before.days != self.days {
            ctx.tx.put::<RetentionTable>(&(), &Retention { days: self.days, ..before })?;
        }
        Ok(Outcome::Done)
    }
}
