use serde::{Deserialize, Serialize};

use crate::command::Execute;
use crate::email::{Event, Notification};
use crate::{Ctx, Event as ShopEvent, Halt, Outcome, outbox};

/// Makes a failed notification due again, with its earlier tries counted. Staff use it after a repair, such
/// as that of a mail server that was down for days.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RetryNotification {
    /// The sequence number of the event that it follows from.
    pub seq: u64,
}

impl Execute for RetryNotification {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        let seq = self.seq;
        let Notification { order, kind, .. } = outbox::retry(ctx, seq)?;
        ctx.emit(ShopEvent::Notification(Event::Retried { order, kind, seq }));
        Ok(Outcome::Done)
    }
}

#[cfg(test)]
mod tests {
    use storage::Read;

    use super::RetryNotification;
    use crate::email::{Delivery, Enqueue, Item, Kind, Notification, Notifications, QUEUE, Report, State};
    use crate::ids::OrderId;
    use crate::lease::Fence;
    use crate::testing::Harness;
    use crate::{Code, outbox};

    /// Makes a shop with a pending email, a sent one and a failed one.
    fn harness() -> Harness {
        let mut harness = Harness::new();
        harness.lease(QUEUE);
        let item = |seq| Item { seq, kind: Kind::Shipped(1), order: OrderId([1; 16]) };
        harness.ok(Enqueue { fence: fence(), up_to: 3, items: [1, 2, 3].map(item).to_vec() });
        harness.ok(report(2, Delivery::Sent));
        for _ in 0..11 {
            let at = harness.now();
            harness.ok(report(3, Delivery::Retry { at }));
        }
        harness.ok(report(3, Delivery::Failed { reason: "451".into() }));
        harness
    }

    fn fence() -> Fence {
        Fence { queue: QUEUE.into(), epoch: 1 }
    }

    fn report(seq: u64, delivery: Delivery) -> Report {
        Report { fence: fence(), results: vec![(seq, delivery)] }
    }

    fn due(harness: &Harness) -> Vec<u64> {
        let due = outbox::due::<Notification>(&harness.view(), harness.now(), 9).unwrap();
        due.into_iter().map(|(seq, _)| seq).collect()
    }

    #[test]
    fn what_has_failed_is_due_again_with_all_its_tries() {
        let mut harness = harness();
        harness.pass_millis(1_000_000);
        assert_eq!(due(&harness), [1]);
        let at = harness.now();
        harness.ok(RetryNotification { seq: 3 });
        assert_eq!(due(&harness), [1, 3]);
        let found = harness.view().get::<Notifications>(&3).unwrap().unwrap();
        assert_eq!((found.tries, found.state), (0, State::Pending { next_at: at }));
        assert_eq!(harness.event_kinds().last().unwrap(), "shopnode.notification.retried.v1");
        harness.ok(report(3, Delivery::Sent));
        assert_eq!(due(&harness), [1]);
    }

    #[test]
    fn nothing_else_is_sent_again() {
        let mut harness = harness();
        let check = |harness: &mut Harness, seq, code: Code| {
            assert_eq!(harness.refused(RetryNotification { seq }).code, code, "{seq}");
        };
        check(&mut harness, 1, Code::Conflict);
        check(&mut harness, 2, Code::Conflict);
        check(&mut harness, 4, Code::NotFound);
        harness.ok(RetryNotification { seq: 3 });
        check(&mut harness, 3, Code::Conflict);
    }
}
