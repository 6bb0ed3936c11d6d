//! The floating address.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// What a node reports about the floating address. Peers send it by position.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct FloatingCondition {
    pub node: u64,
    /// Its `floating.addresses`, sorted; empty if it only runs a command.
    pub addresses: Vec<String>,
    pub is_holder: bool,
    /// Whether it is ready, is not draining, and has no problem.
    pub is_eligible: bool,
    /// Why its machine cannot hold the address, or why its command has failed.
    pub problem: Option<String>,
}
