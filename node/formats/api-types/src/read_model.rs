//! Checks and rebuilds of one node's read model.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::Problem;

/// One line of the response to `POST /admin/v1/sql/check`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ReadModelCheckView {
    /// The node whose read model is checked.
    pub node: u64,
    pub status: ReadModelCheckStatus,
    /// The number of records compared so far.
    pub records: u64,
    /// The number of records when the check started.
    pub total: u64,
    /// The number of records that changed during the check, and were therefore not compared.
    pub changed: u64,
    /// The number of records whose rows differ, plus the number of rows without a record.
    pub differences: u64,
    /// The first differences. They name tables and keys, never values.
    pub examples: Vec<String>,
    /// Why the check could not finish. Present only if `status` is `failed`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub error: Option<Problem>,
}

/// `running` on every line but the last. A check that finds differences is `completed` too.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "lowercase")]
pub enum ReadModelCheckStatus {
    Running,
    Completed,
    Failed,
}

/// The response to `POST /admin/v1/sql/rebuild`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ReadModelRebuildView {
    /// The node that rebuilds its read model.
    pub node: u64,
}
