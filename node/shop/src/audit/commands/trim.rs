use serde::{Deserialize, Serialize};
use storage::{Fault, Read, Span, Txn};

use crate::audit::record::further_subject;
use crate::audit::{
    ADDRESS_MILLIS, Changes, Entry, FurtherChanges, Retention, RetentionTable, Subject, Trail,
    TrailBySubject, queries,
};
use crate::command::Execute;
use crate::ctx::Ctx;
use crate::lease::Fence;
use crate::outcome::Outcome;
use crate::rejection::Halt;
use crate::time::Timestamp;
use crate::version::KEPT_DELETIONS_SINCE;

/// The maximum number of entries that one command deletes: each has up to 22 keys.
const MAX_TRIMMED: usize = 100;
/// The maximum number of [`FurtherChanges`] that one command deletes.
const MAX_FURTHER: usize = 2_000;
/// The maximum number of entries whose address one command truncates.
const MAX_CUT: usize = 500;

/// Deletes the oldest entries whose retention period is over, and cuts the addresses that are older than 90
/// days. Log time decides. Repeat it while [`queries::is_due`].
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct TrimTrail {
    pub fence: Fence,
}

impl Execute for TrimTrail {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        self.fence.check(&*ctx.tx)?;
        let before = queries::retention(&*ctx.tx)?;
        let mut after = before;
        let mut room = MAX_FURTHER;
        for (index, entry) in older(ctx.tx, Span::all(), queries::kept_since(before, ctx.now), MAX_TRIMMED)? {
            if ctx.active_version >= KEPT_DELETIONS_SINCE {
                after.trimmed_until = after.trimmed_until.max(Some(entry.until));
            }
            room -= delete_further(ctx.tx, index, room)?;
            // The entry stays, so that the next command finds the rest.
            if room == 0 {
                break;
            }
            delete(ctx.tx, index, entry)?;
        }
        let uncut = Span::after(&before.cut_up_to);
        for (index, mut entry) in older(ctx.tx, uncut, ctx.now.minus_millis(ADDRESS_MILLIS), MAX_CUT)? {
            if entry.address.take().is_some() {
                ctx.tx.put::<Trail>(&index, &entry)?;
            }
            after = Retention { cut_up_to: index, ..after };
        }
        if after != before {
            ctx.tx.put::<RetentionTable>(&(), &after)?;
        }
        Ok(Outcome::Done)
    }
}

/// Returns the first entries of a span that are older than `time`.
fn older(tx: &Txn<'_>, span: Span<Trail>, time: Timestamp, most: usize) -> Result<Vec<(u64, Entry)>, Fault> {
    let mut found = Vec::new();
    for row in tx.scan(span).take(most) {
        let (index, entry) = row?;
        if entry.at >= time {
            break;
        }
        found.push((index, entry));
    }
    Ok(found)
}

/// Deletes up to `most` of an entry's further changes, and returns their number.
fn delete_further(tx: &mut Txn<'_>, index: u64, most: usize) -> Result<usize, Fault> {
    let rows = tx.scan(Span::<FurtherChanges>::prefix(&index)).take(most);
    let mut keys = Vec::new();
    for row in rows {
        let (key, change) = row?;
        keys.push((key, further_subject(index, &change)?));
    }
    for (key, subject) in &keys {
        tx.delete::<FurtherChanges>(key)?;
        if let Some(subject) = subject {
            tx.delete::<TrailBySubject>(subject)?;
        }
    }
    Ok(keys.len())
}

fn delete(tx: &mut Txn<'_>, index: u64, entry: Entry) -> Result<(), Fault> {
    for number in 0..entry.kept() {
        tx.delete::<Changes>(&(index, number))?;
    }
    let objects = entry.objects.into_iter().map(Subject::Object);
    for subject in objects.chain([Subject::Actor(entry.actor.to_string())]) {
        let (kind, name) = subject.key();
        tx.delete::<TrailBySubject>(&(kind, name, index))?;
    }
    tx.delete::<Trail>(&index)?;
    Ok(())
}
