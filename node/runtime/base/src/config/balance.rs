//! `[balance]`: when a busy node passes a read on to another node, and what a cut-off node does.

use serde::{Deserialize, Serialize};

use super::problems::Problems;

/// The settings by which a node passes reads on.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Balance {
    /// Whether this node passes reads on. It answers other nodes' reads in any case.
    pub spill_reads: bool,
    /// The load from which a node counts as busy: requests in flight, in thousandths of its limit. 0: always.
    pub busy_per_mille: u32,
    /// By how much less busy the other node must be.
    pub margin_per_mille: u32,
    /// How long the other node may take. After that, this node answers the read itself.
    pub timeout_ms: u64,
    /// The number of consecutive failures after which a node is set aside.
    pub outlier_failures: u32,
    /// For how long a node is set aside at first. Each further time is twice as long, up to 32 times this value.
    pub set_aside_ms: u64,
    /// Whether a cut-off node that reaches no ready peer refuses connections. Otherwise it serves the catalogue.
    pub refuse_when_cut_off: bool,
}

impl Default for Balance {
    fn default() -> Balance {
        Balance {
            spill_reads: true,
            busy_per_mille: 250,
            margin_per_mille: 50,
            timeout_ms: 500,
            outlier_failures: 5,
            set_aside_ms: 5_000,
            refuse_when_cut_off: false,
        }
    }
}

impl Balance {
    pub(super) fn check(&self, problems: &mut Problems<'_>) {
        problems.range("balance.busy_per_mille", self.busy_per_mille, 0..=1000);
        problems.range("balance.margin_per_mille", self.margin_per_mille, 0..=1000);
        problems.range("balance.timeout_ms", self.timeout_ms, 10..=10_000);
        problems.range("balance.outlier_failures", self.outlier_failures, 1..=1000);
        problems.range("balance.set_aside_ms", self.set_aside_ms, 100..=600_000);
    }
}
