//! The commits that open views do not see. A view finds the old values of its records here.
//!
//! The writer only appends the changes that it has anyway. Each view sorts out the tables that it reads, on its own thread. So
//! the cost of a commit does not depend on the number or the age of views.

use std::collections::VecDeque;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};

use crate::digest::Digests;
use crate::fault::Fault;
use crate::txn::Written;

/// The approximate memory for commits that views do not see. Beyond it, the oldest views expire.
pub const MAX_HISTORY_BYTES: usize = 128 << 20;
/// The overhead of a changed key, in bytes: three fat pointers, two counters each, and its share of a node.
const ENTRY_BYTES: usize = 128;

/// The state after one commit. The store holds the latest moment, and each view holds its own.
pub(crate) struct Moment {
    /// Counts commits and installs.
    pub(crate) number: u64,
    pub(crate) digests: Digests,
    /// All moments up to the next install share it.
    history: Arc<History>,
}

struct History {
    /// The number of the last commit whose changes may be in the engine.
    latest: AtomicU64,
    kept: Mutex<Kept>,
}

#[derive(Default)]
struct Kept {
    /// Oldest first, without a gap, and up to the latest one.
    commits: VecDeque<Commit>,
    bytes: usize,
}

pub(crate) struct Commit {
    before: Weak<Moment>,
    written: Arc<Written>,
    bytes: usize,
}

impl Moment {
    /// Begins a new history, for a state that was opened or installed.
    pub(crate) fn first(number: u64, digests: Digests) -> Arc<Moment> {
        let history = History { latest: AtomicU64::new(number), kept: Mutex::default() };
        Arc::new(Moment { number, digests, history: Arc::new(history) })
    }

    pub(crate) fn next(&self, digests: Digests) -> Arc<Moment> {
        Arc::new(Moment { number: self.number + 1, digests, history: self.history.clone() })
    }

    /// Records the commit that follows this moment, before its changes reach the engine. No view may be opened meanwhile.
    ///
    /// Returns the commits that are no longer needed, so that the caller can free them outside of its lock.
    pub(crate) fn record(self: &Arc<Self>, written: &Arc<Written>) -> Vec<Commit> {
        let mut kept = self.kept();
        let has_views = Arc::strong_count(self) > 1;
        if has_views || !kept.commits.is_empty() {
            let bytes = size_of_changes(written);
            kept.commits.push_back(Commit { before: Arc::downgrade(self), written: written.clone(), bytes });
            kept.bytes += bytes;
        }
        self.history.latest.store(self.number + 1, Ordering::Release);
        let mut unneeded = Vec::new();
        loop {
            let is_full = kept.bytes > MAX_HISTORY_BYTES;
            // The store still holds this moment itself.
            let is_seen = |commit: &Commit| {
                commit.before.strong_count() > usize::from(commit.before.as_ptr() == Arc::as_ptr(self))
            };
            let Some(commit) = kept.commits.pop_front_if(|commit| is_full || !is_seen(commit)) else {
                return unneeded;
            };
            kept.bytes -= commit.bytes;
            unneeded.push(commit);
        }
    }

    /// Returns the number of the last commit. Ask after reading the engine: then no later commit has changed what was read.
    pub(crate) fn latest(&self) -> u64 {
        self.history.latest.load(Ordering::Acquire)
    }

    /// Returns the changes of the commits after number `known`, oldest first. That is this moment or a later one.
    pub(crate) fn commits_after(&self, known: u64) -> Result<Vec<Arc<Written>>, Fault> {
        let kept = self.kept();
        let oldest = self.latest() - kept.commits.len() as u64;
        if self.number < oldest {
            return Err(Fault::ViewExpired);
        }
        Ok(kept.commits.range((known - oldest) as usize..).map(|commit| commit.written.clone()).collect())
    }

    pub(crate) fn has_same_history(&self, other: &Moment) -> bool {
        Arc::ptr_eq(&self.history, &other.history)
    }

    fn kept(&self) -> MutexGuard<'_, Kept> {
        // No code panics between two changes.
        self.history.kept.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

fn size_of_changes(written: &Written) -> usize {
    let sizes = written.iter().map(|(key, slot)| {
        let values: usize = [&slot.old, &slot.new].into_iter().flatten().map(|value| value.len()).sum();
        ENTRY_BYTES + key.len() + values
    });
    sizes.sum()
}

#[cfg(test)]
mod tests {
    use super::{Arc, Digests, Moment};

    #[test]
    fn commits_are_kept_from_the_oldest_view_on() {
        let mut current = Moment::first(7, Digests::default());
        let mut views = Vec::new();
        let mut kept = Vec::new();
        for step in 0..6 {
            match step {
                1 | 3 => views.push(current.clone()),
                4 | 5 => drop(views.remove(0)),
                _ => {}
            }
            current.record(&Arc::default());
            current = current.next(Digests::default());
            kept.push(current.kept().commits.len());
        }
        assert_eq!(kept, [0, 1, 2, 3, 2, 0]);
    }
}
