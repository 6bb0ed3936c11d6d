//! The result of a test alert.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// The response to `POST /admin/v1/cluster/alerts/test`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct TestAlertResult {
    /// One for each destination of the responding node. Empty if it has none.
    pub deliveries: Vec<AlertDelivery>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct AlertDelivery {
    /// An email address, `chat`, `pager` or `heartbeat`. A caller without `staff:write` gets an owner's id instead of
    /// the address.
    pub destination: String,
    /// Null if the destination's server accepted the alert.
    pub error: Option<String>,
}
