//! The terms that the whole node shares: the store's id, the timeouts of requests, and the consistency of reads.

use std::time::Duration;

use storage::Scope;

/// The store that requests are for: 1, as long as a cluster has one store.
pub const STORE: Scope = Scope(1);

/// How long the node waits for the outcome of a command before it reports it as unknown. Several elections fit into
/// this time. Without a quorum the client still has an answer within two seconds.
pub const SUBMIT_TIMEOUT: Duration = Duration::from_millis(1_800);

/// How long a read may wait until the state is fresh enough.
pub const READ_TIMEOUT: Duration = Duration::from_millis(1_800);

/// How fresh a read has to be (header `Consistency`).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Consistency {
    /// The read sees every command that was acknowledged before it. A majority confirms this.
    Linearizable,
    /// The same guarantee, as long as clocks do not drift by more than the lease allows.
    Lease,
    /// The read sees what this node has applied.
    Local,
}
