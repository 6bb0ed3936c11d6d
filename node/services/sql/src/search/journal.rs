//! The recent changes of what searches read. They tell whether a result that a cache keeps is still the same.
//!
//! A result is a sum over products. So a change of one product alters it only if the same search of that product alone gives
//! another result after the change than before. No rule says which kinds of change matter to which kinds of list.

use std::collections::VecDeque;
use std::fmt;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use shop::Timestamp;

use super::facets::Counts;
use super::listings::{Block, Listing};
use super::order::{Order, Rank, Ranking};
use super::selection::Selection;
use crate::Error;

/// A result that is further behind counts as outdated. Checking it would cost as much as making its page again.
pub(super) const MAX_CHANGES: usize = 256;
const MAX_BYTES: usize = 1 << 20;
/// The position of a watch whose result has changed.
const OUTDATED: u64 = u64::MAX;

pub(crate) enum Change {
    /// `None` stands for a product that is not published.
    Listing { before: Option<Listing>, after: Option<Listing> },
    /// The words or codes of a product. They also decide how a query is completed and corrected, so they may alter any
    /// search for words.
    Words,
    /// It may alter every search.
    Anything,
}

/// The follower adds the changes of a batch after its commit, and before it publishes its index.
#[derive(Default)]
pub(crate) struct Journal {
    /// The number of all changes so far. It grows only while `recent` is locked.
    end: AtomicU64,
    recent: Mutex<Recent>,
}

#[derive(Default)]
struct Recent {
    changes: VecDeque<Arc<Change>>,
    bytes: usize,
}

/// A search whose result is kept. [`ReadModel::confirm`](crate::ReadModel::confirm) checks it.
pub struct SearchWatch {
    selection: Selection,
    /// The changes before this position of the journal are part of the result, or do not alter it.
    checked: AtomicU64,
}

/// What one product adds to a result.
#[derive(Default, PartialEq, Eq)]
struct Share {
    ranks: Vec<Rank>,
    counts: Counts,
}

impl Journal {
    pub fn position(&self) -> u64 {
        self.end.load(Ordering::Acquire)
    }

    pub fn add(&self, change: Change) {
        let mut recent = self.recent();
        recent.bytes += change.bytes();
        recent.changes.push_back(Arc::new(change));
        while recent.changes.len() > MAX_CHANGES || recent.bytes > MAX_BYTES {
            let Some(oldest) = recent.changes.pop_front() else { break };
            recent.bytes -= oldest.bytes();
        }
        self.end.fetch_add(1, Ordering::Release);
    }

    /// Returns whether these searches would still give their results. Each checks a change only once, and all share one limit.
    pub fn confirms(&self, watches: &[Arc<SearchWatch>], now: Timestamp) -> bool {
        watches.iter().all(|watch| {
            let checked = watch.checked.load(Ordering::Acquire);
            if checked == self.position() {
                return true;
            }
            let changes = self.since(checked, MAX_CHANGES / watches.len());
            let harmless =
                changes.filter(|changes| !changes.iter().any(|change| watch.is_altered_by(change, now)));
            let position = harmless.map_or(OUTDATED, |changes| checked + changes.len() as u64);
            watch.checked.fetch_max(position, Ordering::AcqRel);
            position != OUTDATED
        })
    }

    /// Returns the changes from a position on, unless some are gone, or they are more than `most`.
    fn since(&self, position: u64, most: usize) -> Option<Vec<Arc<Change>>> {
        let recent = self.recent();
        let count = usize::try_from(self.position().checked_sub(position)?).ok()?;
        let first = recent.changes.len().checked_sub(count).filter(|_| count <= most)?;
        Some(recent.changes.range(first..).cloned().collect())
    }

    fn recent(&self) -> MutexGuard<'_, Recent> {
        self.recent.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Change {
    fn bytes(&self) -> usize {
        match self {
            Change::Listing { before, after } => before.iter().chain(after).map(Listing::bytes).sum(),
            Change::Words | Change::Anything => 0,
        }
    }
}

impl SearchWatch {
    /// `position` is the [`journal_position`](crate::Snapshot::journal_position) of the snapshot that was searched.
    pub fn new(selection: Selection, position: u64) -> SearchWatch {
        SearchWatch { selection, checked: AtomicU64::new(position) }
    }

    /// Returns about how much memory it needs.
    pub fn bytes(&self) -> usize {
        size_of::<SearchWatch>() + self.selection.bytes()
    }

    fn is_altered_by(&self, change: &Change, now: Timestamp) -> bool {
        match change {
            Change::Listing { before, after } => {
                let searched_at = self.selection.now;
                let Ok(was) = self.share(before.as_ref(), searched_at) else { return true };
                // The change may bring a sale that began after the search.
                [searched_at, now]
                    .into_iter()
                    .any(|at| !self.share(after.as_ref(), at).is_ok_and(|is| is == was))
            }
            Change::Words => self.selection.hits.is_some(),
            Change::Anything => true,
        }
    }

    /// It leaves out the product's score, which changes only with words, and its sales, which the journal does not follow.
    fn share(&self, listing: Option<&Listing>, at: Timestamp) -> Result<Share, Error> {
        let selection = &self.selection;
        let Some(listing) = listing else { return Ok(Share::default()) };
        let Some(selected) = selection.select(&Block::single(listing, at))? else {
            return Ok(Share::default());
        };
        let order =
            Order { sort: selection.sort, sales: Arc::default(), collection: selection.collection.as_ref() };
        let mut ranking = Ranking::new(&order, None, 1);
        ranking.add(&selected, &[]);
        let mut counts = Counts::default();
        if selection.has_facets {
            counts.add(&selected);
        }
        Ok(Share { ranks: ranking.into_ranks(), counts })
    }
}

impl fmt::Debug for SearchWatch {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("SearchWatch").field("checked", &self.checked).finish_non_exhaustive()
    }
}

#[cfg(test)]
mod tests {
    use shop::Currency;
    use shopnode_api_types::catalog::SearchQuery;

    use super::{Arc, Change, Journal, MAX_CHANGES, SearchWatch, Selection, Timestamp};

    #[test]
    fn a_result_is_outdated_by_changes_that_cannot_be_checked() {
        let now = Timestamp::default();
        let journal = Journal::default();
        let watch = || {
            let selection = Selection::new(&SearchQuery::default(), None, None, Currency::EUR, now);
            [Arc::new(SearchWatch::new(selection, journal.position()))]
        };
        let [checked, unchecked] = [watch(), watch()];
        for _ in 0..=MAX_CHANGES {
            journal.add(Change::Words);
            assert!(journal.confirms(&checked, now));
        }
        assert!(!journal.confirms(&unchecked, now));
        journal.add(Change::Anything);
        assert!(!journal.confirms(&checked, now) && !journal.confirms(&checked, now));
        assert!(journal.confirms(&watch(), now));
    }
}
