use serde::{Deserialize, Serialize};
use storage::Read;

use crate::cluster::{Autopilot, ClusterSettings, ClusterSettingsTable, Event, Outcome};
use crate::command::Execute;
use crate::ctx::Ctx;
use crate::rejection::Halt;

/// Replaces the autopilot's settings.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SetAutopilot {
    pub autopilot: Autopilot,
}

impl Execute for SetAutopilot {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<crate::Outcome, Halt> {
        self.autopilot.check()?;
        let before = ctx.tx.get::<ClusterSettingsTable>(&())?.unwrap_or_default();
        if before.autopilot != self.autopilot {
            let after = ClusterSettings { autopilot: self.autopilot, updated_at: ctx.now, ..before };
            ctx.tx.put::<ClusterSettingsTable>(&(), &after)?;
            ctx.emit(crate::Event::Cluster(Event::AutopilotUpdated));
        }
        Ok(Outcome::Autopilot(self.autopilot).into())
    }
}

#[cfg(test)]
mod tests {
    use super::SetAutopilot;
    use crate::cluster::{Autopilot, autopilot};
    use crate::testing::Harness;

    #[test]
    fn it_is_bounded_and_kept() {
        let mut harness = Harness::new();
        assert_eq!(autopilot(&harness.view()).unwrap(), Autopilot::default());
        let three = Autopilot { max_voters: 3, ..Autopilot::default() };
        for _ in 0..2 {
            harness.ok(SetAutopilot { autopilot: three });
        }
        assert_eq!(autopilot(&harness.view()).unwrap(), three);
        assert_eq!(harness.event_kinds(), ["shopnode.autopilot.updated.v1"]);
        let check = |harness: &mut Harness, change: fn(&mut Autopilot), pointer: &str| {
            let mut autopilot = Autopilot::default();
            change(&mut autopilot);
            assert_eq!(harness.refused(SetAutopilot { autopilot }).errors[0].pointer, pointer);
        };
        check(&mut harness, |autopilot| autopilot.max_voters = 0, "/max_voters");
        check(&mut harness, |autopilot| autopilot.max_voters = 8, "/max_voters");
        check(&mut harness, |autopilot| autopilot.stable_ms = 3_600_001, "/stable_ms");
        check(&mut harness, |autopilot| autopilot.max_lag = 1_000_001, "/max_lag");
        check(&mut harness, |autopilot| autopilot.replace_dead_after_ms = 9_999, "/replace_dead_after_ms");
    }
}
