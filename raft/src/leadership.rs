//! The current leader, and how long ago this node last heard from it.

use std::{
    sync::atomic::{AtomicU64, Ordering},
    time::Duration,
};

use net::NodeId;
use openraft::{Instant as _, async_runtime::WatchReceiver, raft::AppendEntriesRequest};
use tokio::time::Instant;

use crate::{host::Host, launch::Inner, types::TypeConfig};

/// The last contact with a leader, and the highest commit index that a leader has sent. Every append updates
/// them, so they are atomic.
#[derive(Debug)]
pub(crate) struct LeaderContact {
    started: Instant,
    /// The milliseconds from `started` to the last contact, plus one. 0 before the first contact.
    after_ms: AtomicU64,
    /// The highest commit index that any leader has sent. If it is beyond the end of this node's log, the log
    /// lacks entries.
    committed: AtomicU64,
    /// The last term whose leader has announced a transfer of leadership.
    transferred_term: AtomicU64,
}

impl LeaderContact {
    pub(crate) fn new() -> LeaderContact {
        LeaderContact {
            started: Instant::now(),
            after_ms: AtomicU64::new(0),
            committed: AtomicU64::new(0),
            transferred_term: AtomicU64::new(0),
        }
    }

    /// Records an append, which has entries or is a heartbeat.
    pub(crate) fn record(&self, request: &AppendEntriesRequest<TypeConfig>) {
        self.record_commit(request.leader_commit.map_or(0, |id| id.index));
    }

    /// Records when a majority last answered this node as its leader. That still counts after the leadership ends.
    pub(crate) fn record_majority(&self, ago: Duration) {
        let after_ms = self.elapsed_ms().saturating_sub(ago.as_millis() as u64);
        self.after_ms.fetch_max(after_ms + 1, Ordering::Release);
    }

    pub(crate) fn record_transfer(&self, from_term: u64) {
        self.transferred_term.fetch_max(from_term, Ordering::Relaxed);
    }

    fn record_commit(&self, committed: u64) {
        // This comes first, so that a reader that sees the contact also sees the commit index.
        self.committed.fetch_max(committed, Ordering::Relaxed);
        self.after_ms.store(self.elapsed_ms() + 1, Ordering::Release);
    }

    /// Returns the highest commit index that this node knows, even if it lacks that entry.
    pub(crate) fn committed(&self) -> u64 {
        self.committed.load(Ordering::Relaxed)
    }

    fn since_last(&self) -> Option<Duration> {
        let after_ms = self.after_ms.load(Ordering::Acquire).checked_sub(1)?;
        Some(Duration::from_millis(self.elapsed_ms().saturating_sub(after_ms)))
    }

    fn elapsed_ms(&self) -> u64 {
        self.started.elapsed().as_millis() as u64
    }
}

impl Host {
    /// Returns the leader, as far as this node knows. That node may have been down for a while: see
    /// [`Host::silence`].
    pub fn leader(&self) -> Option<NodeId> {
        self.inner.leader()
    }

    /// Returns how long ago this node last knew that the cluster works. A follower knows it from its leader,
    /// and a leader from a majority. `None` before the first time.
    pub fn silence(&self) -> Option<Duration> {
        self.inner.silence()
    }

    /// Returns whether this node has heard from its leader, or a leader from a majority, within two election
    /// timeouts and a few round trips. If not, the others or this node have most likely failed or are cut off.
    pub fn is_in_touch(&self) -> bool {
        self.silence().is_some_and(|silence| silence <= self.inner.silence_limit())
    }

    /// Returns when a node other than `known` leads, or when the host has ended.
    pub async fn leader_other_than(&self, known: NodeId) {
        self.inner.leader_other_than(known).await;
    }

    /// Returns true when this node takes the lead after another has had it, and false when the host has ended.
    pub async fn leads_after_another(&self) -> bool {
        let own = self.inner.config.node;
        self.leader_other_than(own).await;
        // Proposals watch the metrics too, so none learns of the election earlier.
        let mut metrics = self.inner.raft.metrics();
        let has_followed = self.inner.leader_changes.has_changed().is_ok();
        while self.inner.leader() != Some(own) {
            if metrics.changed().await.is_err() {
                return false;
            }
        }
        has_followed
    }
}

impl Inner {
    /// Tells the observer if the new leader of `term` is this node, and nobody planned that.
    pub(crate) fn observe_election(&self, term: u64, leader: Option<NodeId>) {
        let is_transfer = self.leader_contact.transferred_term.load(Ordering::Relaxed) + 1 == term;
        if leader == Some(self.config.node) && !is_transfer && !self.is_sole_voter() {
            self.config.observer.elected();
        }
    }

    pub(crate) async fn leader_other_than(&self, known: NodeId) {
        let mut changes = self.leader_changes.clone();
        changes.mark_unchanged();
        while self.leader().is_none_or(|leader| leader == known) {
            if changes.changed().await.is_err() {
                return;
            }
        }
    }

    fn silence(&self) -> Option<Duration> {
        if self.leader() != Some(self.config.node) {
            return self.leader_contact.since_last();
        }
        if self.is_sole_voter() {
            return Some(Duration::ZERO);
        }
        let heard = self.raft.metrics().borrow_watched().last_quorum_acked;
        // A new leader waits a round trip for its first answers.
        heard.map(|at| at.into_inner().elapsed()).or_else(|| self.leader_contact.since_last())
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::LeaderContact;

    #[tokio::test(start_paused = true)]
    async fn silence_counts_from_the_last_contact() {
        let contact = LeaderContact::new();
        assert_eq!(contact.since_last(), None);
        contact.record_commit(0);
        assert_eq!(contact.since_last(), Some(Duration::ZERO));
        tokio::time::advance(Duration::from_millis(700)).await;
        assert_eq!(contact.since_last(), Some(Duration::from_millis(700)));
        contact.record_commit(0);
        assert_eq!(contact.since_last(), Some(Duration::ZERO));
    }
}
