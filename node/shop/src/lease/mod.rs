//! Leases: which node does the work of a queue.
//!
//! A worker's command carries the epoch of its lease, the fence. The command is rejected once a newer lease
//! exists. So a worker that was paused cannot act on an outdated state.

mod acquire_lease;
mod take_lease;

use serde::{Deserialize, Serialize};
use storage::{Fault, Read, ReadBytes};

use crate::codes::Code;
use crate::rejection::{Halt, Rejection};
use crate::table;
use crate::time::Timestamp;

pub use acquire_lease::AcquireLease;
pub use take_lease::TakeLease;

table!(
    /// The current lease of each queue, by the queue's name.
    Leases: String => Lease,
    audit: None, secrets: None, files: None, personal: None;
);

/// The node that does the work of a queue.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Lease {
    /// The node's id.
    pub holder: u64,
    /// Counts the leases of this queue from 1. A higher epoch ends all lower ones.
    pub epoch: u64,
    pub acquired_at: Timestamp,
}

storage::versioned!(Lease, 1);

/// The lease under which a worker sends a command.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Fence {
    pub queue: String,
    pub epoch: u64,
}

impl Fence {
    /// Rejects with `stale_epoch` unless this is the queue's current lease.
    pub fn check(&self, read: &dyn ReadBytes) -> Result<(), Halt> {
        let current = read.get::<Leases>(&self.queue)?.map_or(0, |lease| lease.epoch);
        if current == self.epoch && current > 0 || storage::planted!("worker-ignores-fence") {
            return Ok(());
        }
        let detail = format!(
            "queue {} is at epoch {current}, but this command is for epoch {}",
            self.queue, self.epoch
        );
        Err(Rejection::new(Code::StaleEpoch, detail).into())
    }
}

/// Returns the current lease of a queue.
pub fn lease(read: &dyn ReadBytes, queue: &str) -> Result<Option<Lease>, Fault> {
    read.get::<Leases>(&queue.to_owned())
}
