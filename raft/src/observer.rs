//! Receives measurements. The node exports them, and this crate does not know how.

use std::time::Duration;

/// Receives events on the threads where they happen. Implementations must be quick and must not block.
pub trait Observer: Send + Sync + 'static {
    /// A batch of `entries` was applied and committed to the engine.
    fn applied(&self, _entries: u64, _took: Duration) {}

    /// An append of `entries` and `bytes` is on stable storage. `took` counts from the call of the log, so it
    /// includes the wait for an fsync that was already in progress.
    fn durable(&self, _entries: u64, _bytes: u64, _took: Duration) {}

    /// The state up to `index` is on stable storage.
    fn flushed(&self, _index: u64, _took: Duration) {}

    /// A frame of a snapshot arrived from the leader.
    fn snapshot_frame(&self, _bytes: u64) {}

    /// A transfer that was interrupted continues behind the last received key.
    fn snapshot_resumed(&self) {}

    /// This node has transferred leadership to another one. That increases the term, as an unplanned election
    /// does.
    fn lead_transferred(&self) {}

    /// This node has won an election among several voters that no transfer of leadership caused.
    fn elected(&self) {}

    /// One more entry of a batch was executed. A long batch shows its progress this way.
    fn entry_applied(&self) {}

    /// The log begins a write and its fsync. It makes one at a time.
    fn write_began(&self) {}

    /// That write is on stable storage.
    fn write_ended(&self) {}
}

/// Observes nothing.
#[derive(Debug, Clone, Copy, Default)]
pub struct NoObserver;

impl Observer for NoObserver {}
