//! The setup checklist.

use serde::{Deserialize, Serialize};
use shop::Detail;
use shop::settings::SetupStep;
use utoipa::ToSchema;

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct SetupView {
    pub steps: Vec<SetupStepView>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct SetupStepView {
    pub step: SetupStep,
    pub status: SetupStatus,
    /// The path of the step's page in the console.
    pub path: String,
    /// Empty if the step is done.
    pub missing: Vec<SetupGap>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum SetupStatus {
    Done,
    Incomplete,
    /// The step is incomplete, and in the setting `skipped_setup_steps`.
    Skipped,
}

/// Something that a step lacks.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct SetupGap {
    #[schema(value_type = String)]
    pub detail: Detail,
    /// The path of the page in the console that fixes it.
    pub path: String,
}
