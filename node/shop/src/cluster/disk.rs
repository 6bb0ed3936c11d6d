//! The free space on a node's disks, as the node reports it.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// How much free space a node's disks have. Peers send it by position: append only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "lowercase")]
pub enum Room {
    Enough,
    /// Below `storage.disk_warning_mb`.
    Low,
    /// Below `storage.disk_reserve_mb`.
    Short,
}

/// The disk space that a node reports. Peers send it by position.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct DiskSpace {
    /// The free bytes on the disk of the log or of the state, whichever has less.
    pub free_bytes: u64,
    pub room: Room,
    /// Whether the shop rejects commands that add data, as far as this node knows.
    pub refuses: bool,
}
