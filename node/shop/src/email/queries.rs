//! Reads notifications, for the worker and the admin API.

use storage::{Fault, Read, Span, Table};

use super::{Cursor, Notification, Notifications, NotificationsByStatus, NotificationsDue, Status};
use crate::pagination::Found;
use crate::time::Timestamp;

/// Returns the last event from which notifications were derived.
pub fn cursor(read: &impl Read) -> Result<u64, Fault> {
    Ok(read.get::<Cursor>(&())?.map_or(0, |position| position.0))
}

/// Returns notifications whose next try is due, oldest first.
pub fn due(read: &impl Read, now: Timestamp, limit: usize) -> Result<Vec<(u64, Notification)>, Fault> {
    let mut found = Vec::new();
    for entry in read.scan::<NotificationsDue>(Span::all()).take(limit) {
        let ((at, seq), _) = entry?;
        if at > now {
            break;
        }
        if let Some(notification) = read.get::<Notifications>(&seq)? {
            found.push((seq, notification));
        }
    }
    Ok(found)
}

/// Returns notifications, newest first. `before` is the sequence number of the last one on the previous page.
pub fn list(
    read: &impl Read,
    status: Option<Status>,
    before: Option<u64>,
    limit: usize,
) -> Result<Found<(u64, Notification), u64>, Fault> {
    if let Some(status) = status {
        let key = |seq| (status.key(), seq);
        let span = newest_first(Span::<NotificationsByStatus>::prefix(&status.key()), before.map(key));
        let seqs = read.scan(span).map(|entry| entry.map(|((_, seq), _)| (seq, ())));
        return Found::of(seqs, limit)?.try_map(|(seq, ())| load(read, seq));
    }
    Found::of(read.scan(newest_first(Span::<Notifications>::all(), before)), limit)
}

fn newest_first<T: Table>(span: Span<T>, before: Option<T::Key>) -> Span<T> {
    let span = span.reversed();
    match before {
        Some(before) => span.resume_after(&before),
        None => span,
    }
}

/// Returns the notification of an index entry.
fn load(read: &impl Read, seq: u64) -> Result<(u64, Notification), Fault> {
    let notification = read.get::<Notifications>(&seq)?;
    notification.map(|notification| (seq, notification)).ok_or_else(|| {
        Fault::corrupt(
            "the notifications' index",
            format!("{seq} is in the index, but its record is missing"),
        )
    })
}

/// Returns notifications that ended before a time, oldest first, after `after`. It reads at most `limit`
/// records. The second value is where to continue; `None` at the end.
pub fn ended_before(
    read: &impl Read,
    time: Timestamp,
    after: u64,
    limit: usize,
) -> Result<(Vec<u64>, Option<u64>), Fault> {
    let mut found = Vec::new();
    let mut last = None;
    for (count, entry) in read.scan::<Notifications>(Span::after(&after)).take(limit).enumerate() {
        let (seq, notification) = entry?;
        if let super::State::Sent { at } | super::State::Failed { at, .. } = notification.state
            && at < time
        {
            found.push(seq);
        }
        last = (count + 1 == limit).then_some(seq);
    }
    Ok((found, last))
}
