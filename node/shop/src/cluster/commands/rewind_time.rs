use serde::{Deserialize, Serialize};

use crate::cluster::{Event, Rewind};
use crate::codes::Code;
use crate::command::Execute;
use crate::ctx::Ctx;
use crate::rejection::{Halt, Rejection};
use crate::time::Timestamp;

/// A smaller error soon disappears by itself, and may be only the time that the command took to arrive.
pub const MIN_REWIND_MS: u64 = 60_000;

/// Sets the shop's time back to the real one, after a clock that was ahead. The log continues from there.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RewindTime {
    pub to: Timestamp,
}

impl Execute for RewindTime {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<crate::Outcome, Halt> {
        let from = ctx.now;
        if from.since(self.to) < MIN_REWIND_MS {
            let detail = format!(
                "the shop's time, {from}, is not ahead of the clock: if both are wrong, correct the clocks and restart \
                 the nodes first"
            );
            return Err(Rejection::new(Code::Conflict, detail).into());
        }
        ctx.now = self.to;
        Rewind { from, to: self.to }.carry_out(ctx)?;
        ctx.emit(crate::Event::Cluster(Event::TimeRewound { from }));
        Ok(crate::Outcome::Done)
    }
}

#[cfg(test)]
mod tests {
    use storage::{Read, Span};

    use super::RewindTime;
    use crate::codes::Code;
    use crate::lease::AcquireLease;
    use crate::order::testing::{Desk, QUEUE, fence, lines};
    use crate::order::{Hold, by_number, payment_id};
    use crate::payment::gift_card::{GiftCode, by_code};
    use crate::payment::gift_card_history::GiftCardHistory;
    use crate::payment::{DisableGiftCard, IssueGiftCard, Operation, PaymentStatus, Step, next_step};
    use crate::version::VERSIONS;
    use crate::{Currency, Money};

    const DAY_MS: u64 = 86_400_000;

    fn desk() -> Desk {
        let mut desk = Desk::new();
        desk.harness.active_version = VERSIONS.most;
        desk
    }

    #[test]
    fn only_a_time_that_is_ahead_is_set_back() {
        let mut desk = desk();
        let to = desk.harness.now();
        assert_eq!(desk.harness.refused(RewindTime { to }).code, Code::Conflict);
        desk.harness.pass_millis(DAY_MS);
        desk.harness.ok(RewindTime { to });
        assert_eq!(desk.harness.now(), to.plus_millis(1));
        assert!(fence().check(&desk.harness.view()).is_err(), "a worker keeps its lease");
        desk.harness.ok(AcquireLease { queue: QUEUE.into(), holder: 1 });
    }

    #[test]
    fn a_call_without_a_response_holds_the_rewind_up() {
        let mut desk = desk();
        let to = desk.harness.now();
        desk.harness.pass_millis(300 * DAY_MS);
        let payment = payment_id(desk.place(lines(&[("TEA-1", 1)])), 0);
        desk.send(payment, Operation::Authorize, 1);
        assert_eq!(desk.harness.refused(RewindTime { to }).code, Code::PaymentInProgress);
        desk.see(payment, PaymentStatus::Captured);
        desk.harness.ok(RewindTime { to });
    }

    #[test]
    fn an_unpaid_order_keeps_its_date_and_is_handled_now() {
        let mut desk = desk();
        let to = desk.harness.now();
        desk.harness.pass_millis(300 * DAY_MS);
        let id = desk.place(lines(&[("TEA-1", 1)]));
        desk.harness.ok(RewindTime { to });
        let order = desk.order(id);
        assert_eq!(order.created_at, to.plus_millis(300 * DAY_MS));
        assert!(matches!(order.hold, Hold::Active { expires_at } if expires_at.since(to) < DAY_MS));
        assert!(matches!(next_step(id, &order, to), Some(Step::Authorize { .. })));
    }

    #[test]
    fn an_unpaid_order_from_before_the_wrong_date_keeps_its_hold() {
        let mut desk = desk();
        let id = desk.place(lines(&[("TEA-1", 1)]));
        let placed = desk.order(id);
        let to = desk.harness.now();
        desk.harness.pass_millis(20 * DAY_MS);
        desk.harness.ok(RewindTime { to });
        assert_eq!(desk.order(id).hold, placed.hold);
    }

    #[test]
    fn an_unpaid_order_that_changed_at_the_wrong_date_does_not_expire_at_the_rewind() {
        let mut desk = desk();
        let id = desk.place(lines(&[("TEA-1", 1)]));
        let payment = payment_id(id, 0);
        desk.send(payment, Operation::Authorize, 1);
        let placed = desk.order(id);
        let to = desk.harness.now();
        desk.harness.pass_millis(20 * DAY_MS);
        desk.see(payment, PaymentStatus::RequiresAction);
        desk.harness.pass_millis(DAY_MS);
        desk.harness.ok(RewindTime { to });
        let order = desk.order(id);
        assert_eq!(order.hold, placed.hold);
        assert_eq!(order.attempts[0].act_until, Some(to.plus_millis(DAY_MS)));
    }

    #[test]
    fn changes_of_a_gift_card_at_the_wrong_date_count_from_the_rewind() {
        let mut desk = desk();
        let code = GiftCode { hash: "card".into(), ending: "card".into() };
        desk.harness.ok(IssueGiftCard { code, amount: Money::new(5_000, Currency::EUR), expires_at: None });
        let (id, _) = by_code(&desk.harness.view(), "card", "").unwrap();
        let to = desk.harness.now();
        for _ in 0..2 {
            desk.harness.pass_millis(100 * DAY_MS);
            desk.harness.ok(DisableGiftCard { id });
        }
        desk.harness.ok(RewindTime { to });
        let view = desk.harness.view();
        let history = view.scan::<GiftCardHistory>(Span::all()).collect::<Result<Vec<_>, _>>().unwrap();
        assert_eq!(history.len(), 1);
        assert_eq!(history[0].0, (id, to));
        assert!(!history[0].1.is_disabled);
    }

    #[test]
    fn orders_are_found_by_number_before_and_after_the_wrong_date() {
        let mut desk = desk();
        let mut ids = vec![desk.place(lines(&[("CUP-1", 1)]))];
        let to = desk.harness.now();
        desk.harness.pass_millis(10 * DAY_MS);
        ids.push(desk.place(lines(&[("CUP-1", 1)])));
        desk.harness.ok(RewindTime { to });
        for _ in 0..5 {
            ids.push(desk.place(lines(&[("CUP-1", 1)])));
            desk.harness.pass_millis(4 * DAY_MS);
            for id in &ids {
                let found = by_number(&desk.harness.view(), desk.order(*id).number).unwrap();
                assert_eq!(found.map(|(id, _)| id), Some(*id));
            }
        }
    }
}
