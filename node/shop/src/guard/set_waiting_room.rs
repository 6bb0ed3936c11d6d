use serde::{Deserialize, Serialize};

use crate::command::Execute;
use crate::ctx::Ctx;
use crate::guard::{Guard, GuardTable, WaitingRoom, guard};
use crate::rejection::Halt;

/// Opens the waiting room, changes how many visitors it admits, or closes it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SetWaitingRoom {
    /// `None` closes it: all visitors may buy.
    pub admitted_per_minute: Option<u32>,
}

impl Execute for SetWaitingRoom {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<crate::Outcome, Halt> {
        let before = guard(&*ctx.tx)?;
        let opened_at = before.waiting_room.map_or(ctx.now, |room| room.opened_at);
        let room = |admitted_per_minute| WaitingRoom { admitted_per_minute, opened_at };
        let waiting_room = self.admitted_per_minute.map(room);
        let after = Guard { waiting_room, updated_at: ctx.now, revision: before.revision + 1, ..before };
        ctx.tx.put::<GuardTable>(&(), &after)?;
        Ok(crate::Outcome::Done)
    }
}

#[cfg(test)]
mod tests {
    use super::SetWaitingRoom;
    use crate::guard::{SetGuardRules, guard};
    use crate::testing::Harness;

    #[test]
    fn a_room_keeps_its_begin_until_it_closes() {
        let mut harness = Harness::new();
        harness.active_version = 8;
        let mut set = |admitted_per_minute| {
            harness.pass_millis(1_000);
            harness.ok(SetWaitingRoom { admitted_per_minute });
            guard(&harness.view()).unwrap()
        };
        let first = set(Some(60)).waiting_room.unwrap();
        let faster = set(Some(600)).waiting_room.unwrap();
        assert_eq!((faster.admitted_per_minute, faster.opened_at), (600, first.opened_at));
        assert_eq!(set(None).waiting_room, None);
        let again = set(Some(60));
        assert!(again.waiting_room.unwrap().opened_at > first.opened_at);
        harness.ok(SetGuardRules { if_revision: again.revision, rules: Vec::new() });
        assert_eq!(guard(&harness.view()).unwrap().waiting_room, again.waiting_room);
    }
}
