//! Reads the feed, and the broker's other records.

mod feed;
mod records;

pub use feed::{FeedFilter, FeedPage, MAX_EXAMINED, Recorded, event_at, feed, first_seq, first_since, lag};
pub use records::{assignment, group, groups, kafka_groups, members, offsets, topic, topics};

use storage::{Fault, Read, ReadBytes, Span};

use crate::event::Batch;
use crate::ids::RequestId;

use super::Events;

/// Returns the sequence number of the last event; 0 before the first.
pub fn last_seq(read: &dyn ReadBytes) -> Result<u64, Fault> {
    let last = read.scan::<Events>(Span::all().reversed()).next().transpose()?;
    Ok(last.map_or(0, |(_, batch)| batch.counters.next_seq.saturating_sub(1)))
}

/// Returns the batches with events after `seq`, in order. The first batch may begin before `seq`: batches are
/// stored under their first event's number, so the search goes back to the one that holds `seq + 1`.
pub fn batches_after(
    read: &dyn ReadBytes,
    seq: u64,
) -> Result<impl Iterator<Item = Result<(u64, Batch), Fault>>, Fault> {
    let next = seq.saturating_add(1);
    let holding =
        read.scan::<Events>(Span::all().until(&next.saturating_add(1)).reversed()).next().transpose()?;
    let from = holding.as_ref().map_or(next, |(base, _)| base.saturating_add(1));
    Ok(holding.into_iter().map(Ok).chain(read.scan::<Events>(Span::from(&from))))
}

/// Returns the request behind the log entry at `index`. It searches the last 4,096 commands with events, and
/// returns `None` if the entry is not among them.
///
/// # Errors
/// A fault of storage.
pub fn request_at(read: &dyn ReadBytes, index: u64) -> Result<Option<RequestId>, Fault> {
    for entry in read.scan::<Events>(Span::all().reversed()).take(4_096) {
        let (_, batch) = entry?;
        if batch.index <= index {
            return Ok((batch.index == index).then_some(batch.request));
        }
    }
    Ok(None)
}
