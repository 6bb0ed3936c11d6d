use serde::{Deserialize, Serialize};
use storage::{Read, Span};

use super::{KEPT_MILLIS, TrafficDay, TrafficDays};
use crate::calendar::UtcOffsets;
use crate::command::Execute;
use crate::{Ctx, Halt, Outcome};

/// A node would commit a day again if it expired here first, in whatever time zone.
const GRACE_MILLIS: u64 = 2 * 24 * 60 * 60 * 1_000;
const MAX_EXPIRED: usize = 20;

/// Stores a node's totals of a day unless later ones are stored, and deletes some expired days.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RecordTraffic {
    pub day: String,
    /// The id of the node's counters.
    pub counters: u64,
    pub totals: TrafficDay,
}

impl Execute for RecordTraffic {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        let first_day = UtcOffsets::default().date(ctx.now.minus_millis(KEPT_MILLIS + GRACE_MILLIS));
        let span = Span::<TrafficDays>::all().until(&(first_day.to_string(), 0));
        let expired = ctx.tx.scan(span).take(MAX_EXPIRED).collect::<Result<Vec<_>, _>>()?;
        for (key, _) in expired {
            ctx.tx.delete::<TrafficDays>(&key)?;
        }
        let key = (self.day.clone(), self.counters);
        if self.totals.is_later_than(&ctx.tx.get::<TrafficDays>(&key)?.unwrap_or_default()) {
            ctx.tx.put::<TrafficDays>(&key, &self.totals)?;
        }
        Ok(Outcome::Done)
    }
}
