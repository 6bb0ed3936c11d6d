use serde::{Deserialize, Serialize};
use storage::Since;

use crate::command::Execute;
use crate::ctx::Ctx;
use crate::guard::{Guard, GuardTable, SaleStart, WaitingRoom, guard};
use crate::rejection::Halt;
use crate::time::Timestamp;

/// Visitors keep their places if the start moves by at most this. After a longer delay, most of them would be gone.
const MAX_MOVE_MILLIS: u64 = 60 * 60 * 1_000;

/// Opens the waiting room, changes it, or closes it.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SetWaitingRoom {
    /// `None` closes it: all visitors may buy.
    pub admitted_per_minute: Option<u32>,
    /// From here on, `None` keeps the setting.
    #[serde(with = "Since::<10>")]
    pub starts_at: Option<Option<Timestamp>>,
    #[serde(with = "Since::<10>")]
    pub one_buyer_per_ticket: Option<bool>,
    #[serde(with = "Since::<10>")]
    pub random_order: Option<bool>,
}

impl Execute for SetWaitingRoom {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<crate::Outcome, Halt> {
        let before = guard(&*ctx.tx)?;
        let after = Guard {
            waiting_room: self.admitted_per_minute.map(|rate| self.room(before.waiting_room, rate, ctx.now)),
            one_buyer_per_ticket: self.one_buyer_per_ticket.unwrap_or(before.one_buyer_per_ticket),
            random_order: self.random_order.unwrap_or(before.random_order),
            updated_at: ctx.now,
            revision: before.revision + 1,
            ..before
        };
        ctx.tx.put::<GuardTable>(&(), &after)?;
        Ok(crate::Outcome::Done)
    }
}

impl SetWaitingRoom {
    fn room(&self, before: Option<WaitingRoom>, admitted_per_minute: u32, now: Timestamp) -> WaitingRoom {
        let old = before.and_then(|room| room.start);
        let wanted = self.starts_at.unwrap_or(old.map(|old| old.at)).map(|at| at.max(now));
        let (start, keeps_queue) = match (old, wanted) {
            (Some(old), Some(at)) if old.at <= now && at == now => (Some(old), true),
            (Some(old), Some(at)) if now < old.at && at.since(old.at) <= MAX_MOVE_MILLIS => {
                (Some(SaleStart { at, admitted_per_minute, ..old }), true)
            }
            (_, Some(at)) => (Some(SaleStart { at, entrants: 0, admitted_per_minute }), false),
            (_, None) => (None, old.is_none()),
        };
        let opened_at = before.filter(|_| keeps_queue).map_or(now, |room| room.opened_at);
        WaitingRoom { admitted_per_minute, opened_at, start }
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
            harness.ok(SetWaitingRoom { admitted_per_minute, ..Default::default() });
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
