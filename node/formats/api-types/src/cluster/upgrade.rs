//! The progress of the cluster's upgrade.

use serde::{Deserialize, Serialize};
use shop::cluster::Standing;
use shop::{Timestamp, VersionRange};
use utoipa::ToSchema;

use super::NodeState;

/// The progress of the cluster's upgrade, as this node sees it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct UpgradeView {
    /// The version of the rules that all nodes apply. Releases that do not support it fail to start.
    pub active_version: u32,
    /// When and by which release the active version was last raised; null if never.
    pub raised: Option<RaiseView>,
    /// The highest version that any node supports.
    pub newest_version: u32,
    /// The next step of the upgrade.
    pub step: UpgradeStep,
    /// A description of the next step, with the ids of the nodes involved.
    pub advice: String,
    /// Whether an admin holds the automatic finalization.
    pub is_held: bool,
    /// When the cluster begins to finalize the upgrade by itself. Null while that is held or fails, and until all nodes
    /// are ready on the new release.
    pub finalizes_at: Option<Timestamp>,
    pub nodes: Vec<UpgradeNode>,
}

/// The body that finalizes an upgrade.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields, default)]
pub struct FinalizeUpgradeInput {
    /// Skips the backup with which the previous release could be restored.
    pub without_backup: bool,
}

/// The body that holds the automatic finalization, or ends the hold.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct UpgradeHoldInput {
    pub is_held: bool,
}

/// The most recent increase of the active version.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct RaiseView {
    /// The release that raised the active version. That release and later ones support it.
    pub program: String,
    pub at: Timestamp,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum UpgradeStep {
    /// Nothing to do: no node supports a newer version.
    None,
    /// Some nodes run an older release than others, or are unreachable.
    UpgradeNodes,
    /// Every node supports a newer version. Until the upgrade is finalized, any node can be rolled back.
    Finalize,
}

/// The upgrade status of a node.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct UpgradeNode {
    pub id: u64,
    pub name: String,
    /// The release that the node runs, as last reported.
    pub version: String,
    /// The active versions that the node supports; null if it is unreachable.
    pub levels: Option<VersionRange>,
    /// When the node's process started, by its own clock; null if the node does not report it.
    pub started_at: Option<Timestamp>,
    pub standing: Standing,
    pub state: NodeState,
    pub leads: bool,
    pub applied_index: u64,
    /// The number of committed entries that the node has not applied, as far as the responding node knows.
    pub lag: u64,
}
