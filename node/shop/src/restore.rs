//! Prepares a restored state for its new cluster, and records the restore. The functions here are no commands: they run once,
//! before the cluster has a log, and every other node receives their changes in its copy of the state.

mod record;

use std::sync::LazyLock;

use storage::{Fault, Txn};

use crate::actor::Actor;
use crate::apply::read_counters;
use crate::broker::{self, Events};
use crate::event::{Batch, Counters, Event};
use crate::ids::RequestId;
use crate::tables;
use crate::time::Timestamp;

pub use record::{LastRestore, PROCESSORS, Reconciliation, Reconciliations, Restore};

crate::commands! {
    "restore":
    "record" => record::RecordRestore { adds_data: false, audited: false, restore: Discard, since: 10 },
    "report_reconciled" => record::ReportReconciled { adds_data: false, audited: false, restore: Discard, since: 10 },
}

/// Returns whether a table belongs to the shop, and not to the machines of the old cluster.
pub fn is_kept(prefix: u8) -> bool {
    // A restore asks for each record.
    static MACHINES: LazyLock<Vec<u8>> = LazyLock::new(|| {
        tables::ALL.iter().filter(|table| table.is_of_machines).map(|table| table.id.prefix).collect()
    });
    storage::key::is_replicated(prefix) && !MACHINES.contains(&prefix)
}

/// Deletes the replicated records that are not [kept](is_kept). A replay needs them until its end.
///
/// # Errors
/// A fault of the store, as in the other functions.
pub fn forget_machines(tx: &mut Txn<'_>) -> Result<(), Fault> {
    let machines = tables::ALL.iter().filter(|table| table.is_of_machines);
    machines
        .filter_map(|table| table.forget_secrets)
        .try_for_each(|forget| forget(tx, Timestamp::from_millis(0)))
}

/// Deletes everything that the seal key protects, for a copy that gets a new one, and revokes the real shop's other
/// credentials. Staff need a new invitation.
///
/// # Errors
/// As [`forget_machines`].
pub fn forget_secrets(tx: &mut Txn<'_>, now: Timestamp) -> Result<(), Fault> {
    let kept = tables::ALL.iter().filter(|table| !table.is_of_machines);
    kept.filter_map(|table| table.forget_secrets).try_for_each(|forget| forget(tx, now))
}

/// Makes order numbers and event numbers continue at `next`, if that is later. The first event there announces the
/// restore. `index` is the one after which the new log begins.
///
/// # Errors
/// As [`forget_machines`].
pub fn continue_at(
    tx: &mut Txn<'_>,
    next: Counters,
    restored_index: u64,
    index: u64,
    (request, at): (RequestId, Timestamp),
) -> Result<(), Fault> {
    let before = read_counters(&*tx)?;
    let seq = next.next_seq.max(before.next_seq);
    let restored = broker::Event::Restored { index: restored_index, last_seq: before.next_seq - 1 };
    let next_order_number = next.next_order_number.max(before.next_order_number);
    let batch = Batch {
        index,
        at,
        request,
        actor: Actor::System,
        trace: None,
        events: vec![Event::Broker(restored)],
        counters: Counters { next_seq: seq + 1, next_order_number },
        answer: None,
        tracestate: None,
    };
    tx.insert::<Events>(&seq, &batch)
}
