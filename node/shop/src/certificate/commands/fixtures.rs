//! What the tests of several commands share.

use crate::certificate::{BeginOrder, QUEUE};
use crate::lease::Fence;
use crate::testing::Harness;

/// Returns a shop whose node 1 holds the lease for certificates.
pub fn harness() -> Harness {
    let mut harness = Harness::new();
    harness.active_version = 8;
    harness.lease(QUEUE);
    harness
}

pub fn fence() -> Fence {
    Fence { queue: QUEUE.into(), epoch: 1 }
}

pub fn begin() -> BeginOrder {
    BeginOrder { fence: fence() }
}
