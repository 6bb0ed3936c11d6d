//! Which moment of the state the rows reflect. It is stored in the same transaction as the rows.

use storage::View;

use crate::record;

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Position {
    /// The rows reflect every change up to this log index.
    pub index: u64,
    /// They reflect no change after this one.
    pub newest: u64,
    /// The digest of the records, if the rows reflect exactly one moment.
    pub digest: Option<String>,
}

/// When the follower can go on with a stored database.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Start {
    Now,
    /// Once the state has replayed the log up to this index.
    After(u64),
    /// Once it has found the changes that the state has from before the node stopped.
    Behind,
    Never(&'static str),
}

impl Position {
    pub fn exactly(index: u64, view: &View<'_>) -> Position {
        Position { index, newest: index, digest: Some(format!("{:032x}", record::digests(view).overall())) }
    }

    pub fn is_exact(&self) -> bool {
        self.digest.is_some()
    }

    /// Compares a stored position with that of the state at the node's start.
    pub fn start_at(&self, state: &Position) -> Start {
        if self.digest == state.digest {
            Start::Now
        } else if state.index > self.index {
            Start::Behind
        } else if state.index == self.newest {
            Start::Never("it belongs to another state")
        } else {
            Start::After(self.newest)
        }
    }
}
