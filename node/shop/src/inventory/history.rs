//! The movements of each stock row. The feed has the recent ones. Its trim keeps those that changed the units on hand, because
//! they explain an inventory.

use serde::{Deserialize, Serialize};
use storage::{Fault, Read, ReadBytes, Span, Txn};

use crate::actor::Actor;
use crate::catalog::Sku;
use crate::event::{Batch, Event};
use crate::ids::{LocationId, OrderId};
use crate::inventory::{self, Levels, Movement, Reason, queries};
use crate::pagination::Found;
use crate::table;
use crate::time::Timestamp;

table!(
    /// The movements that have left the feed, by row and sequence number.
    PastMovements: (Sku, LocationId, u64) => MovementRecord,
    audit: None, secrets: None, files: None, personal: None;
);

/// A movement of a known row, with the command that caused it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct MovementRecord {
    pub index: u64,
    pub at: Timestamp,
    pub actor: Actor,
    pub change: Levels,
    pub after: Levels,
    pub reason: Reason,
    pub order_id: Option<OrderId>,
    pub note: Option<String>,
}

storage::versioned!(MovementRecord, 1);

impl MovementRecord {
    fn of(index: u64, at: Timestamp, actor: Actor, movement: &Movement) -> Self {
        let Movement { change, after, reason, order_id, .. } = *movement;
        Self { index, at, actor, change, after, reason, order_id, note: movement.note.clone() }
    }
}

/// Returns a row's movements with their sequence numbers, newest first. `from` is as in [`queries::movements`].
pub fn list(
    read: &dyn ReadBytes,
    (sku, location): &(Sku, LocationId),
    from: u64,
    limit: usize,
) -> Result<Found<(u64, MovementRecord), u64>, Fault> {
    let recent = queries::movements(read, from, limit)?;
    let before = recent.items.last().map_or(from.saturating_add(1), |(recorded, _)| recorded.seq);
    let recent = recent.map(|(recorded, movement)| {
        (recorded.seq, MovementRecord::of(recorded.index, recorded.at, recorded.actor, &movement))
    });
    if recent.next.is_some() {
        return Ok(recent);
    }
    let row = Span::<PastMovements>::prefix(&(sku.clone(), *location));
    let past = read.scan(row.until(&(sku.clone(), *location, before)).reversed());
    let past = past.map(|entry| entry.map(|((_, _, seq), record)| (seq, record)));
    let found = Found::of(recent.items.into_iter().map(Ok).chain(past), limit)?;
    Ok(Found { items: found.items, next: found.next.map(|last| last.saturating_sub(1)) })
}

/// Keeps up to `most` further movements of a batch that is to leave the feed. Returns how many it has added.
pub(crate) fn keep(tx: &mut Txn<'_>, first: u64, batch: &Batch, most: usize) -> Result<usize, Fault> {
    let mut added = 0;
    for (seq, event) in (first..).zip(&batch.events) {
        let Event::Inventory(inventory::Event::Moved(movement)) = event else { continue };
        let key = (movement.sku.clone(), movement.location_id, seq);
        if added < most && movement.change.on_hand != 0 && !tx.contains::<PastMovements>(&key)? {
            let record = MovementRecord::of(batch.index, batch.at, batch.actor, movement);
            tx.insert::<PastMovements>(&key, &record)?;
            added += 1;
        }
    }
    Ok(added)
}

#[cfg(test)]
mod tests {
    use storage::{Read, Span, Value};

    use super::{PastMovements, list};
    use crate::broker::{CreateTopic, Outcome, TrimEvents};
    use crate::inventory::{AdjustStock, ChangeStock, Stock, StockEdit};
    use crate::order::FulfilOrder;
    use crate::order::testing::{Desk, fence, lines, sku};
    use crate::pagination::each;

    #[test]
    fn old_movements_still_explain_the_units_on_hand() {
        let mut desk = Desk::new();
        desk.harness.active_version = 12;
        let order = desk.place(lines(&[("TEA-1", 2)]));
        desk.pay(order);
        desk.harness.ok(FulfilOrder::new(order, Vec::new()));
        desk.harness.ok(CreateTopic { name: "later".into(), partitions: 1, retention_days: None });
        desk.harness.pass_millis(400 * 24 * 60 * 60 * 1_000);
        desk.harness.ok(TrimEvents { fence: fence(), below: u64::MAX });
        desk.harness.ok(AdjustStock { sku: sku("TEA-1"), location: None, by: -1, reason: None });

        let view = desk.harness.view();
        let place = (sku("TEA-1"), desk.location);
        let last = view.get::<Stock>(&place).unwrap().unwrap().last_movement;
        for limit in [1, 2, 100] {
            let all = each(|from: Option<u64>, _| list(&view, &place, from.unwrap_or(last), limit));
            let changes = Vec::from_iter(all.map(|entry| entry.unwrap().1.change.on_hand));
            assert_eq!(changes, [-1, -2, 10], "pages of {limit}");
        }
        // The manual states what a shipped line adds.
        let mut kept = view.scan::<PastMovements>(Span::all()).map(|entry| entry.unwrap().1);
        let shipped = kept.find(|record| record.order_id.is_some()).unwrap();
        assert_eq!(shipped.encode().unwrap().len(), 37);
    }

    #[test]
    fn a_large_batch_is_kept_whole_by_several_trims() {
        let mut desk = Desk::new();
        desk.harness.active_version = 12;
        let add = StockEdit::Adjust(AdjustStock { sku: sku("CUP-1"), location: None, by: 1, reason: None });
        desk.harness.ok(ChangeStock { changes: vec![add; 1_000] });
        desk.harness.ok(CreateTopic { name: "later".into(), partitions: 1, retention_days: None });
        desk.harness.pass_millis(31 * 24 * 60 * 60 * 1_000);
        let place = (sku("CUP-1"), desk.location);
        // The small batches, 900 movements, the other 100, and the batch itself.
        for expected in [true, true, true, false] {
            let outcome = desk.harness.ok(TrimEvents { fence: fence(), below: u64::MAX });
            assert!(
                matches!(outcome, crate::Outcome::Broker(Outcome::Trimmed { more, .. }) if more == expected)
            );
        }
        let view = desk.harness.view();
        let row = view.get::<Stock>(&place).unwrap().unwrap();
        assert_eq!(row.opening.on_hand, 1_000);
        let all =
            each(|from: Option<u64>, limit| list(&view, &place, from.unwrap_or(row.last_movement), limit));
        let levels = Vec::from_iter(all.map(|entry| entry.unwrap().1.after.on_hand));
        assert_eq!(levels, Vec::from_iter((1..=1_000_i64).rev()));
    }
}
