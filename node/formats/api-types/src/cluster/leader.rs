//! The leader, and transfers of leadership.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::NodeId;
use crate::Reference;

/// The body of a leadership transfer.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields, default)]
pub struct TransferInput {
    /// The voter that should become leader: its id, or its name as a string. Default: the voter best able to take over.
    #[schema(value_type = Option<serde_json::Value>, example = 2)]
    pub to: Option<Reference<NodeId>>,
}

/// The current leader.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct LeaderView {
    /// The node id of the leader; null while there is none.
    pub leader: Option<u64>,
    pub term: u64,
    /// A preferred zone to which leadership will move once a voter there is stable; null if it stays.
    pub returns_to_zone: Option<String>,
}

/// The body that replaces the preferred zones.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct PreferredZonesInput {
    /// Values of `node.zone`, the best first. An empty list ends the preference.
    #[schema(max_items = 7)]
    pub zones: Vec<String>,
}

/// The zones in which the leader should be.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct PreferredZonesView {
    /// The best first; empty if the leader may be anywhere.
    pub zones: Vec<String>,
}
