//! What a node reports about its copy in PostgreSQL, its backups, its read model and its certificates.

use serde::{Deserialize, Serialize};
use shop::Timestamp;
use utoipa::ToSchema;

/// A node's work on the copy in PostgreSQL. All fields are null while another node writes it. Peers send it by position.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct MirrorCondition {
    /// The copy has every change up to this index; null until this node has compared all rows.
    pub log_index: Option<u64>,
    pub failing_since: Option<Timestamp>,
    pub error: Option<String>,
}

/// A node that makes backups by itself. Peers send it by position.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct BackupCondition {
    /// Equal on nodes that write to the same place; null until the node has read it.
    pub destination: Option<String>,
    /// The progress of the archive; null unless this node writes it now.
    pub archive: Option<ArchiveCondition>,
}

/// What a node knows of its destination for backups. All but the fingerprint come from the node that writes the archive.
/// Peers send it by position.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct DestinationCondition {
    /// Equal on nodes with the same passphrase; null if the node cannot read its own.
    pub passphrase_fingerprint: Option<String>,
    /// Whether the bucket keeps the files that the shop removes, unless a lifecycle rule expires them.
    pub is_versioned: bool,
    /// A timeline of another shop in the destination.
    pub other_shop: Option<String>,
    /// A timeline to which another cluster of this shop has written in the last hour.
    pub other_cluster: Option<String>,
    /// A timeline that this cluster has left, because it has changes that the cluster lacks.
    pub abandoned_timeline: Option<String>,
}

/// The progress of the archive. Peers send it by position.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ArchiveCondition {
    /// The last index of the archived log.
    pub archived_index: u64,
    /// The time of the oldest change that a restore would lose now; null if it would lose none.
    pub unsaved_since: Option<Timestamp>,
    /// Whether that is longer ago than the configuration intends.
    pub is_behind: bool,
    /// The moment that the last scheduled backup contains; null if none can be restored.
    pub backup_at: Option<Timestamp>,
    /// When a test restore last had the cluster's digest.
    pub proven_at: Option<Timestamp>,
    /// Why the node cannot use the destination, or what it is repairing there. What a restore would lose is then unknown.
    pub error: Option<String>,
    /// Why the last test restore failed.
    pub proof_error: Option<String>,
}

/// The database from which a node serves search, reports and SQL. Peers send it by position.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ReadModelCondition {
    pub state: ReadModelState,
    /// The age of the oldest change that it lacks, in milliseconds.
    pub lag_ms: u64,
    /// The progress of a rebuild; 100 when the read model is ready.
    pub percent_built: u8,
}

// Peers send it by position, so another variant needs another version.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "lowercase")]
pub enum ReadModelState {
    Ready,
    Rebuilding,
    /// The node cannot write the database, and keeps trying.
    Failed,
}

/// When a node's certificates expire; null for one that it lacks or does not report. Peers send it by position.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct CertificateExpiry {
    /// The certificate that identifies this node to the other nodes.
    pub cluster: Option<Timestamp>,
    /// The certificate that clients see.
    pub https: Option<Timestamp>,
}
