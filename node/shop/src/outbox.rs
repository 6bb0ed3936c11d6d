//! The outbox of a channel, such as email or SMS: the messages that follow from events, until they are sent.
//!
//! A channel stores its messages by sequence number. It has a queue of those that need work, an index by
//! status, and a cursor in the feed. This module keeps them consistent. The channel owns the tables, the
//! stored types, the commands and the transitions between states.

use serde::{Deserialize, Serialize};
use storage::{Fault, Read, ReadBytes, Span, Table, Txn, Value};

use crate::pagination::Found;
use crate::tables::Present;
use crate::version::ORDER_HISTORY_SINCE;
use crate::{Code, Ctx, Halt, Rejection, Timestamp};

/// The maximum number of characters that are stored of the reason why a message failed.
const MAX_REASON_CHARS: usize = 200;

/// The stored message of a channel.
pub trait Record: Value {
    /// The name of one message in errors.
    const NAME: &'static str;
    type Table: Table<Key = u64, Value = Self>;
    /// The worker's queue, by [`Record::due_at`].
    type Due: Table<Key = (Timestamp, u64), Value = Present>;
    /// The index by [`Record::status_key`].
    type ByStatus: Table<Key = (u8, u64), Value = Present>;

    fn status_key(&self) -> u8;

    /// Returns when the worker has to handle the message; `None` once it has ended.
    fn due_at(&self) -> Option<Timestamp>;

    /// Returns when the message was sent or failed.
    fn ended_at(&self) -> Option<Timestamp>;

    /// Returns the message after a retry by staff, or why they cannot retry it: "was already sent".
    fn retried(&self, now: Timestamp) -> Result<Self, &'static str>;
}

/// The last event that a worker has read.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Position(pub u64);

storage::versioned!(Position, 1);

/// Stores the messages for the events after the cursor `C` and up to `up_to`, and moves the cursor there.
pub(crate) fn enqueue<C: Table<Key = (), Value = Position>>(
    ctx: &mut Ctx<'_, '_>,
    up_to: u64,
    records: impl Iterator<Item = (u64, impl Record)>,
) -> Result<(), Fault> {
    let done = cursor::<C>(&*ctx.tx)?.unwrap_or(0);
    for (seq, record) in records.filter(|(seq, _)| *seq > done && *seq <= up_to) {
        store(ctx, seq, &record)?;
    }
    if up_to > done {
        ctx.tx.put::<C>(&(), &Position(up_to))?;
    }
    Ok(())
}

/// Replaces a message, and its entries in the queue and in the index.
pub(crate) fn replace<R: Record>(ctx: &mut Ctx<'_, '_>, seq: u64, old: &R, new: &R) -> Result<(), Fault> {
    unlist(ctx, seq, old)?;
    store(ctx, seq, new)
}

/// Replaces a message by one with the same status. It does not write to the index.
pub(crate) fn reschedule<R: Record>(ctx: &mut Ctx<'_, '_>, seq: u64, old: &R, new: &R) -> Result<(), Fault> {
    dequeue(ctx, seq, old)?;
    store_and_queue(ctx, seq, new)
}

/// Makes a failed message due again, and returns it.
pub(crate) fn retry<R: Record>(ctx: &mut Ctx<'_, '_>, seq: u64) -> Result<R, Halt> {
    let name = R::NAME;
    let Some(old) = ctx.tx.get::<R::Table>(&seq)? else {
        return Err(Rejection::new(Code::NotFound, format!("there is no {name} {seq}")).into());
    };
    let new =
        old.retried(ctx.now).map_err(|why| Rejection::new(Code::Conflict, format!("{name} {seq} {why}")))?;
    replace(ctx, seq, &old, &new)?;
    Ok(new)
}

/// Deletes those of the given messages that ended before a time. `keep` adds each to its order's history.
pub(crate) fn trim<R: Record>(
    ctx: &mut Ctx<'_, '_>,
    seqs: &[u64],
    before: Timestamp,
    keep: fn(&mut Txn<'_>, u64, R) -> Result<(), Fault>,
) -> Result<(), Fault> {
    for seq in seqs {
        let Some(record) = ctx.tx.get::<R::Table>(seq)? else { continue };
        if record.ended_at().is_some_and(|at| at < before) {
            delete(ctx, *seq, &record)?;
            if ctx.active_version >= ORDER_HISTORY_SINCE {
                keep(ctx.tx, *seq, record)?;
            }
        }
    }
    Ok(())
}

/// Deletes a message with its entries.
pub(crate) fn delete<R: Record>(ctx: &mut Ctx<'_, '_>, seq: u64, record: &R) -> Result<(), Fault> {
    unlist(ctx, seq, record)?;
    ctx.tx.delete::<R::Table>(&seq)?;
    Ok(())
}

/// Returns the part of a failure's reason that is stored.
pub(crate) fn truncate_reason(reason: &str) -> String {
    reason.chars().take(MAX_REASON_CHARS).collect()
}

/// Stores a message that has no entries yet.
pub(crate) fn store<R: Record>(ctx: &mut Ctx<'_, '_>, seq: u64, record: &R) -> Result<(), Fault> {
    ctx.tx.put::<R::ByStatus>(&(record.status_key(), seq), &Present)?;
    store_and_queue(ctx, seq, record)
}

fn store_and_queue<R: Record>(ctx: &mut Ctx<'_, '_>, seq: u64, record: &R) -> Result<(), Fault> {
    if let Some(at) = record.due_at() {
        ctx.tx.put::<R::Due>(&(at, seq), &Present)?;
    }
    ctx.tx.put::<R::Table>(&seq, record)
}

/// Deletes a message's entries in the queue and in the index.
fn unlist<R: Record>(ctx: &mut Ctx<'_, '_>, seq: u64, record: &R) -> Result<(), Fault> {
    dequeue(ctx, seq, record)?;
    ctx.tx.delete::<R::ByStatus>(&(record.status_key(), seq))?;
    Ok(())
}

fn dequeue<R: Record>(ctx: &mut Ctx<'_, '_>, seq: u64, record: &R) -> Result<(), Fault> {
    if let Some(at) = record.due_at() {
        ctx.tx.delete::<R::Due>(&(at, seq))?;
    }
    Ok(())
}

/// Returns the last event from which messages were derived; `None` before the first.
pub fn cursor<C: Table<Key = (), Value = Position>>(read: &dyn ReadBytes) -> Result<Option<u64>, Fault> {
    Ok(read.get::<C>(&())?.map(|position| position.0))
}

/// Returns messages that are due, longest waiting first.
pub fn due<R: Record>(read: &dyn ReadBytes, now: Timestamp, limit: usize) -> Result<Vec<(u64, R)>, Fault> {
    let mut found = Vec::new();
    for entry in read.scan::<R::Due>(Span::all()).take(limit) {
        let ((at, seq), _) = entry?;
        if at > now {
            break;
        }
        found.extend(read.get::<R::Table>(&seq)?.map(|record| (seq, record)));
    }
    Ok(found)
}

/// Returns messages, newest first. `before` is the sequence number of the last one on the previous page.
pub(crate) fn list<R: Record>(
    read: &dyn ReadBytes,
    status_key: Option<u8>,
    before: Option<u64>,
    limit: usize,
) -> Result<Found<(u64, R), u64>, Fault> {
    let Some(status) = status_key else {
        return Found::of(read.scan(newest_first(Span::<R::Table>::all(), before)), limit);
    };
    let span = newest_first(Span::<R::ByStatus>::prefix(&status), before.map(|seq| (status, seq)));
    let seqs = read.scan(span).map(|entry| entry.map(|((_, seq), _)| (seq, ())));
    Found::of(seqs, limit)?.try_map(|(seq, ())| {
        let record = read.get::<R::Table>(&seq)?.ok_or_else(|| {
            let detail = format!("{} {seq} is in the index, but its record is missing", R::NAME);
            Fault::corrupt("the index of messages by status", detail)
        })?;
        Ok((seq, record))
    })
}

fn newest_first<T: Table>(span: Span<T>, before: Option<T::Key>) -> Span<T> {
    let span = span.reversed();
    match before {
        Some(before) => span.resume_after(&before),
        None => span,
    }
}

/// Returns messages that ended before a time, oldest first, after `after`. It reads at most `limit` records.
/// The second value is where to continue; `None` at the end.
pub fn ended_before<R: Record>(
    read: &dyn ReadBytes,
    time: Timestamp,
    after: u64,
    limit: usize,
) -> Result<(Vec<u64>, Option<u64>), Fault> {
    let mut found = Vec::new();
    let mut last = None;
    for (count, entry) in read.scan::<R::Table>(Span::after(&after)).take(limit).enumerate() {
        let (seq, record) = entry?;
        if record.ended_at().is_some_and(|at| at < time) {
            found.push(seq);
        }
        last = (count + 1 == limit).then_some(seq);
    }
    Ok((found, last))
}
