//! How well a node takes part in the cluster, and how many failures the cluster tolerates.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// What a node has observed of its own work. Peers send it by position.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct NodeHealth {
    /// Why the node makes no progress; null if it does, or only waits for its leader.
    pub stuck: Option<String>,
    /// The median time of its last writes to the log, or that of a write that hangs; null after too few writes.
    pub log_write_ms: Option<u64>,
    /// The elections that it has won in the last ten minutes. Transfers of leadership do not count.
    pub elections_won: u32,
    /// How often its leadership has ended in the last hour, for any reason but a restart.
    pub leaderships_ended: u32,
    /// How often it has restarted without a clean shutdown in the last ten minutes.
    pub crashes: u32,
    /// One entry for each member to which it is connected.
    pub round_trips: Vec<RoundTrip>,
}

/// The smoothed round-trip time to another node. Peers send it by position.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct RoundTrip {
    pub node: u64,
    /// In microseconds.
    pub time_us: u64,
}

/// How many further failures leave a majority of the voters working, whichever they hit.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct FailureTolerance {
    pub machines: u32,
    pub zones: u32,
}
