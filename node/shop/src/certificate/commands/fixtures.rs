//! What the tests of several commands share.

use crate::certificate::{BeginOrder, QUEUE};
use crate::lease::Fence;
use crate::testing::Bench;

/// Returns a shop whose node 1 holds the lease for certificates.
pub fn bench() -> Bench {
    let mut bench = Bench::new();
    bench.active_version = 8;
    bench.lease(QUEUE);
    bench
}

pub fn fence() -> Fence {
    Fence { queue: QUEUE.into(), epoch: 1 }
}

pub fn begin() -> BeginOrder {
    BeginOrder { fence: fence() }
}
