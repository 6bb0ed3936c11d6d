use serde::{Deserialize, Serialize};
use shop::Timestamp;
use utoipa::{IntoParams, ToSchema};

use crate::{Cursor, Limit};

/// A backup stored on a node.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct BackupView {
    pub name: String,
    /// The node that stores the backup, which is the node that served this request.
    pub node: u64,
    pub bytes: u64,
    /// The manifest in the backup file, or null if it cannot be read. Verify the backup to confirm that the
    /// manifest is correct.
    pub manifest: Option<BackupManifest>,
    /// Whether another cluster wrote it: another shop, or this one on the other side of a restore.
    #[serde(default)]
    pub is_other_cluster: bool,
}

/// The metadata that a backup file contains.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct BackupManifest {
    pub cluster: String,
    /// The cluster id, in hexadecimal.
    pub cluster_id: String,
    /// The log index at which the state was copied.
    pub index: u64,
    /// The number of records in all tables.
    pub records: u64,
    /// The digest of all tables: 128 bits in hexadecimal.
    pub digest: String,
    /// The time of the backup, by the clock of the node that wrote it (RFC 3339).
    pub created_at: String,
    /// The release of `shopnode` that wrote the backup.
    pub shopnode: String,
}

/// The points that the archive can restore.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct BackupSpansView {
    /// Newest first.
    pub data: Vec<BackupSpanView>,
}

/// A scheduled backup and the archived log that follows it. Every point in between can be restored.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct BackupSpanView {
    /// One history of the shop. Every restore begins a new one.
    pub timeline: String,
    pub from: Timestamp,
    pub from_index: u64,
    pub to: Timestamp,
    pub to_index: u64,
    /// The number of scheduled backups in the span.
    pub backups: u32,
    /// Whether another cluster wrote it: another shop, or this one on the other side of a restore.
    #[serde(default)]
    pub is_other_cluster: bool,
}

/// The last restore of the shop.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct RestoreView {
    pub restored_at: Timestamp,
    /// The moment that was restored.
    pub moment: Timestamp,
    /// What was discarded and repeated, as text. Long sections are cut; `restore-report.txt` on the first node has all lines.
    pub report: String,
}

/// The query of `GET /admin/v1/backups`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, IntoParams, ToSchema)]
#[serde(deny_unknown_fields, default)]
#[into_params(parameter_in = Query)]
pub struct BackupsQuery {
    #[serde(skip_serializing_if = "Option::is_none")]
    pub limit: Option<Limit>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub cursor: Option<Cursor>,
}
