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
}
