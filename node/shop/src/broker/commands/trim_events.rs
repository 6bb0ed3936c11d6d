use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use storage::{Read, Span};

use crate::apply::KEY_KEPT_MILLIS;
use crate::broker::{Events, Outcome, Topics};
use crate::command::Execute;
use crate::ctx::Ctx;
use crate::event::{Batch, Event};
use crate::inventory;
use crate::lease::Fence;
use crate::order::history;
use crate::rejection::Halt;
use crate::settings::settings;
use crate::time::Timestamp;
use crate::version::{ORDER_HISTORY_SINCE, STOCK_HISTORY_SINCE};

/// The number of keys at which a trim takes no further batch. It is below the bound of 1,000 of early active versions.
const MAX_KEYS: usize = 900;
const DAY_MILLIS: u64 = 24 * 60 * 60 * 1_000;

/// Removes the oldest batches of the feed, in order.
///
/// A batch goes if all its events are below `below` and older than their topic's retention, and if no client
/// may still ask for the response stored with it. The feed has one beginning, so the longest retention at its
/// front holds up the rest. The last batch always stays, because it has the counters. What the removed
/// movements did to stock is added to the opening levels of their rows. Orders keep their steps, and stock
/// rows their movements.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct TrimEvents {
    pub fence: Fence,
    /// Only events with a lower sequence number.
    pub below: u64,
}

impl Execute for TrimEvents {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<crate::Outcome, Halt> {
        self.fence.check(&*ctx.tx)?;
        let retention = Retention::read(ctx)?;
        let mut removed = 0;
        let mut more = false;
        let mut oldest = next_batch(ctx, 0)?;
        while let Some((first, batch)) = oldest {
            let Some(following) = next_batch(ctx, first + 1)? else { break };
            if batch.counters.next_seq > self.below || !retention.is_over(&batch, ctx.now) {
                break;
            }
            let mut steps = BTreeMap::new();
            if ctx.active_version >= ORDER_HISTORY_SINCE {
                steps = history::lasting_events(first, &batch);
            }
            let keys = 1 + movements(&batch).count() + steps.len();
            if ctx.tx.changed_keys() + keys > MAX_KEYS && removed > 0 {
                more = true;
                break;
            }
            if ctx.active_version >= STOCK_HISTORY_SINCE {
                let added = inventory::history::keep(ctx.tx, first, &batch, MAX_KEYS)?;
                // A large batch needs all keys of a command for itself, so earlier commands keep its movements.
                if keys > MAX_KEYS && added > 0 {
                    more = true;
                    break;
                }
            }
            for (order, events) in steps {
                history::keep_step(ctx.tx, order, &batch, events)?;
            }
            for movement in movements(&batch) {
                inventory::fold(ctx.tx, movement)?;
            }
            ctx.tx.delete::<Events>(&first)?;
            removed += 1;
            oldest = Some(following);
        }
        Ok(Outcome::Trimmed { removed, more }.into())
    }
}

fn next_batch(ctx: &Ctx<'_, '_>, from: u64) -> Result<Option<(u64, Batch)>, Halt> {
    Ok(ctx.tx.scan::<Events>(Span::from(&from)).next().transpose()?)
}

fn movements(batch: &Batch) -> impl Iterator<Item = &inventory::Movement> {
    batch.events.iter().filter_map(|event| match event {
        Event::Inventory(inventory::Event::Moved(movement)) => Some(movement),
        _ => None,
    })
}

/// The retention of events, by topic.
struct Retention {
    usual_millis: u64,
    longer_millis: BTreeMap<String, u64>,
}

impl Retention {
    fn read(ctx: &Ctx<'_, '_>) -> Result<Self, Halt> {
        let usual_millis = u64::from(settings(&*ctx.tx)?.event_days) * DAY_MILLIS;
        let mut longer_millis = BTreeMap::new();
        for record in ctx.tx.scan::<Topics>(Span::all()) {
            let (name, topic) = record?;
            if let Some(days) = topic.retention_days {
                longer_millis.insert(name, usual_millis.max(u64::from(days) * DAY_MILLIS));
            }
        }
        Ok(Self { usual_millis, longer_millis })
    }

    fn is_over(&self, batch: &Batch, now: Timestamp) -> bool {
        // The response's age decides, not its presence: an expired response may still be here, although its
        // key has been used again since.
        if batch.answer.is_some() && now.since(batch.at) < KEY_KEPT_MILLIS {
            return false;
        }
        let kept =
            |event: &Event| *self.longer_millis.get(event.describe().topic()).unwrap_or(&self.usual_millis);
        let kept_millis = batch.events.iter().map(kept).max().unwrap_or(self.usual_millis);
        now.since(batch.at) >= kept_millis
    }
}

#[cfg(test)]
mod tests {
    use storage::Read;

    use super::{DAY_MILLIS, TrimEvents};
    use crate::broker::{CreateTopic, Outcome, PublishEvent, queries};
    use crate::inventory::{AdjustStock, CreateLocation, Stock};
    use crate::lease::{AcquireLease, Fence};
    use crate::testing::Harness;

    fn shop() -> (Harness, Fence) {
        let mut harness = Harness::new();
        harness.ok(AcquireLease { queue: "retention".into(), holder: 1 });
        harness.ok(CreateTopic { name: "acme".into(), partitions: 1, retention_days: Some(100) });
        (harness, Fence { queue: "retention".into(), epoch: 1 })
    }

    fn publish(harness: &mut Harness) {
        let topic = "acme".to_owned();
        let kind = "acme.seen.v1".to_owned();
        let key = "k".to_owned();
        harness.ok(PublishEvent { topic, kind, key, data: "1".into() });
    }

    fn trim(harness: &mut Harness, fence: &Fence, below: u64) -> (u32, bool) {
        match harness.ok(TrimEvents { fence: fence.clone(), below }) {
            crate::Outcome::Broker(Outcome::Trimmed { removed, more }) => (removed, more),
            other => panic!("{other:?}"),
        }
    }

    #[test]
    fn only_what_is_old_and_below_goes_and_never_the_last() {
        let (mut harness, fence) = shop();
        publish(&mut harness);
        publish(&mut harness);
        assert_eq!(trim(&mut harness, &fence, u64::MAX), (0, false), "all is young");
        harness.pass_millis(30 * DAY_MILLIS);
        assert_eq!(trim(&mut harness, &fence, 2), (1, false), "the topic's creation, kept 30 days");
        assert_eq!(
            trim(&mut harness, &fence, u64::MAX),
            (0, false),
            "the topic's own events are kept 100 days"
        );
        harness.pass_millis(70 * DAY_MILLIS);
        assert_eq!(trim(&mut harness, &fence, u64::MAX), (1, false), "the last batch stays");
        assert_eq!(queries::first_seq(&harness.view()).unwrap(), 3);
        harness.shop.forget();
        publish(&mut harness);
        assert_eq!(queries::last_seq(&harness.view()).unwrap(), 4, "a restarted node goes on counting");
        harness.ok(AcquireLease { queue: "retention".into(), holder: 2 });
        assert_eq!(harness.refused(TrimEvents { fence, below: 9 }).code.as_str(), "stale_epoch");
    }

    #[test]
    fn steps_are_bounded_and_stock_stays_the_sum_of_its_movements() {
        let (mut harness, fence) = shop();
        harness.ok(CreateLocation { name: "here".into() });
        crate::catalog::commands::fixtures::create(
            &mut harness,
            crate::catalog::commands::fixtures::tea("tea", "TEA-1"),
        );
        for _ in 0..1_000 {
            harness.ok(AdjustStock { sku: "TEA-1".parse().unwrap(), location: None, by: 2, reason: None });
        }
        harness.pass_millis(100 * DAY_MILLIS);
        assert_eq!(trim(&mut harness, &fence, u64::MAX), (898, true));
        let row =
            |harness: &Harness| harness.view().scan::<Stock>(storage::Span::all()).next().unwrap().unwrap().1;
        let opening = row(&harness).opening.on_hand;
        let kept = 2_000 - opening;
        let page_of = |harness: &Harness| {
            let events = harness.events();
            let moved = events.iter().filter_map(|event| match event {
                crate::Event::Inventory(crate::inventory::Event::Moved(movement)) => {
                    Some(movement.change.on_hand)
                }
                _ => None,
            });
            moved.sum::<i64>()
        };
        assert_eq!(page_of(&harness), kept);
        assert!(trim(&mut harness, &fence, u64::MAX).0 > 0);
        assert_eq!(row(&harness).opening.on_hand + page_of(&harness), row(&harness).levels.on_hand);
    }
}
