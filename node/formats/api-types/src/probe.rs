//! The response of the liveness and readiness probes.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// The result of a probe.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ProbeView {
    #[schema(example = "ok")]
    pub status: String,
    /// What the node rejects even though it is ready, and why.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub refuses: Option<String>,
}

impl ProbeView {
    pub fn ok() -> ProbeView {
        ProbeView { status: "ok".to_owned(), refuses: None }
    }
}
