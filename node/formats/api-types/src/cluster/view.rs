//! The status of the cluster for its operators.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use shop::cluster::{DiskSpace, Standing};
use shop::{Detail, Timestamp, VersionRange};
use utoipa::ToSchema;

use super::{
    ArchiveCondition, BackupCondition, CertificateExpiry, DestinationCondition, FailureTolerance,
    FloatingCondition, MirrorCondition, NodeHealth, ReadModelCondition,
};

/// The cluster, as this node sees it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ClusterView {
    pub name: String,
    /// The node id of the leader; null while there is none.
    pub leader: Option<u64>,
    pub term: u64,
    pub commit_index: u64,
    /// The version of the rules that every node supports.
    pub active_version: u32,
    pub nodes: Vec<NodeView>,
    /// Whether this is a copy from `shopnode restore --rehearse`.
    #[serde(default)]
    pub is_rehearsal: bool,
    /// Null if no majority of the voters is known to work.
    pub failure_tolerance: Option<FailureTolerance>,
    /// The zones in which the leader should be, the best first.
    #[serde(default)]
    pub preferred_zones: Vec<String>,
    /// The nodes that respond and are configured for a floating address.
    #[serde(default)]
    pub floating: Vec<FloatingCondition>,
}

impl ClusterView {
    /// Returns the node that writes the archive, and its progress.
    pub fn archive(&self) -> Option<(u64, &ArchiveCondition)> {
        let all =
            self.nodes.iter().filter_map(|node| Some((node.id, node.backup.as_ref()?.archive.as_ref()?)));
        all.max_by_key(|(_, archive)| archive.archived_index)
    }

    /// Returns what that node knows of the destination.
    pub fn backup_destination(&self) -> Option<&DestinationCondition> {
        let (id, _) = self.archive()?;
        self.nodes.iter().find(|node| node.id == id)?.backup_destination.as_ref()
    }
}

/// One node that belongs to the cluster.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct NodeView {
    pub id: u64,
    pub name: String,
    pub role: NodeRole,
    /// The administrative status, set by operators.
    pub standing: Standing,
    /// The state as this node sees it.
    pub state: NodeState,
    pub zone: String,
    /// The address at which it serves HTTP.
    pub http: String,
    /// The address at which its peers reach it.
    pub cluster: String,
    pub version: String,
    /// The active versions that its binary supports; null if the node does not respond.
    pub levels: Option<VersionRange>,
    /// When its process started, by its own clock; null when the node does not report it.
    pub started_at: Option<Timestamp>,
    pub applied_index: u64,
    /// Committed entries that it has not applied, as far as this node knows.
    pub lag: u64,
    /// Requests in flight in its gateway, in thousandths of its limit; null when the node does not respond.
    pub load_per_mille: Option<u32>,
    /// The reasons why it cannot serve, as it reports them; empty when it can.
    pub unready: Vec<String>,
    /// The free space of its disks; null when the node does not report it.
    pub disk: Option<DiskSpace>,
    /// When its certificates expire.
    pub certificates: CertificateExpiry,
    /// The condition of its read model; null when the node does not report it.
    pub read_model: Option<ReadModelCondition>,
    /// Null when the node makes no backups by itself, or does not respond.
    pub backup: Option<BackupCondition>,
    /// Null like `backup`.
    pub backup_destination: Option<DestinationCondition>,
    /// Its address for Kafka consumers; null when that port is closed, or the node does not respond.
    pub kafka: Option<String>,
    /// Null when the node is not configured for a copy in PostgreSQL, or does not respond.
    pub mirror: Option<MirrorCondition>,
    /// Null when the node does not report it.
    pub health: Option<NodeHealth>,
    /// The images and pieces of files that the node has yet to copy from others; null if unknown.
    pub files_to_copy: Option<u64>,
    /// The images and pieces of files that the archive still lacks; null unless this node is archiving.
    pub files_to_archive: Option<u64>,
    /// The digest of its state, with the index.
    pub digest: Option<DigestView>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "lowercase")]
pub enum NodeRole {
    Voter,
    /// Receives the log and does not vote.
    Learner,
    /// Enrolled, but not yet a member of the Raft group.
    Joining,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "lowercase")]
pub enum NodeState {
    Alive,
    /// The node does not respond to this node, but other nodes have heard from it recently.
    Suspect,
    Down,
    Draining,
    Fenced,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct DigestView {
    pub index: u64,
    /// 128 bits in hexadecimal. If two nodes differ at the same index, one of them is wrong.
    pub value: String,
    /// The digest of each table with records, by the table's prefix in hexadecimal. It shows which table differs.
    /// Tables below 20 belong to the log; one of them is its clock, which changes with every entry, also with rejected
    /// ones. It can be empty for a node whose digest differs at an old index.
    pub tables: BTreeMap<String, String>,
}

/// All clocks of the cluster at one moment.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ClocksView {
    /// The time of the last command. The shop's time continues from it.
    pub shop_time: Timestamp,
    /// The node id of the leader, whose clock sets the shop's time; null while there is none.
    pub leader: Option<u64>,
    pub clocks: Vec<ClockView>,
}

/// The clock of one node.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ClockView {
    pub node: u64,
    pub votes: bool,
    /// The time that the clock shows; null when the node does not respond.
    pub time: Option<Timestamp>,
    /// How far the clock is ahead of `shop_time`, in milliseconds.
    pub ahead_ms: Option<i64>,
    /// Whether the clock agrees with those of a majority of the voters, within an hour; null if only one node votes.
    pub agreed: Option<bool>,
    /// Whether a time service agrees with the clock. This and the following fields are null if the node does not
    /// report them.
    pub synchronized: Option<bool>,
    /// Whether the clock is so far ahead that the node rejects all changes while it leads.
    pub refused: Option<bool>,
    /// Whether the node doubts a leap of the time, and so cancels and deletes nothing for its age.
    pub doubted: Option<bool>,
    /// How far the machine's clock is ahead of the node's, in milliseconds. A node reads it only when it starts.
    pub stepped_ms: Option<i64>,
}

/// A problem that needs an operator's attention.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct FindingView {
    /// A stable code, documented by `shopctl explain`.
    #[schema(example = "node_unreachable")]
    pub code: String,
    /// The affected node; null if the finding concerns the whole cluster.
    pub node: Option<u64>,
    /// The affected consumer group or certificate, if a code and a node can have several findings.
    #[serde(default)]
    pub subject: Option<String>,
    /// A human-readable description of the problem.
    #[schema(value_type = String)]
    pub cause: Detail,
    /// When the problem started; null if unknown.
    pub since: Option<Timestamp>,
    /// The command that fixes the problem or, if none can, shows its cause. Commands other than `shopctl` run on the
    /// node's machine.
    #[schema(example = "systemctl start shopnode")]
    pub command: String,
}

/// Problems that need an operator's attention.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct FindingsView {
    /// Empty if no problems were found.
    pub data: Vec<FindingView>,
    /// What a restore would lose now, and when one was last proven. Absent if no node is archiving.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub archive: Option<ArchiveCondition>,
    /// The images and pieces of files that the archive still lacks.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub files_to_archive: Option<u64>,
    /// What the node that is archiving knows of the destination.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub backup_destination: Option<DestinationCondition>,
}
