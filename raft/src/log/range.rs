//! Index ranges, as openraft asks for them.

use std::{
    io,
    ops::{Bound, RangeBounds},
};

use openraft::EntryPayload;

use crate::types::{Action, Command, RaftEntry};

/// Returns the first entries, as many as make one append. That is at least one.
pub(super) fn one_append(entries: impl Iterator<Item = io::Result<RaftEntry>>) -> io::Result<Vec<RaftEntry>> {
    let mut taken = Vec::with_capacity(entries.size_hint().0);
    let mut bytes = 0;
    for entry in entries {
        let entry = entry?;
        if let EntryPayload::Normal(Command { action: Action::Apply(payload), .. }) = &entry.payload {
            bytes += payload.len();
        }
        if bytes > net::STEP_BYTES && !taken.is_empty() {
            break;
        }
        taken.push(entry);
    }
    Ok(taken)
}

/// The half-open range `from..to` that `range` means.
pub(super) fn half_open(range: &impl RangeBounds<u64>) -> (u64, u64) {
    let from = match range.start_bound() {
        Bound::Included(&index) => index,
        Bound::Excluded(&index) => index.saturating_add(1),
        Bound::Unbounded => 0,
    };
    let to = match range.end_bound() {
        Bound::Included(&index) => index.saturating_add(1),
        Bound::Excluded(&index) => index,
        Bound::Unbounded => u64::MAX,
    };
    (from, to.max(from))
}
