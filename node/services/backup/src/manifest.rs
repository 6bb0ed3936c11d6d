//! The manifest of a backup, readable without the passphrase. It helps to choose a backup, and shows nothing of
//! the shop's data.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use storage::Digests;

/// The newest version of the file's format.
pub const VERSION: u16 = 2;

/// Describes a backup. Anyone with the file can read it, and encryption binds it to the content.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Manifest {
    /// The name of the cluster.
    pub cluster: String,
    /// The cluster's id in hexadecimal; empty for a cluster that has none.
    pub cluster_id: String,
    /// The node that wrote the backup.
    pub node: u64,
    /// The log index of the state.
    pub index: u64,
    /// The active version of the cluster.
    pub active_version: u32,
    /// The number of records in all tables.
    pub records: u64,
    /// The digest of all tables: 128 bits in hexadecimal.
    pub digest: String,
    /// The digest of each table, by the table's prefix in hexadecimal.
    pub tables: BTreeMap<String, String>,
    /// When the backup started, by the node's clock (RFC 3339).
    pub created_at: String,
    /// The version of the binary that wrote the backup.
    pub shopnode: String,
}

/// Returns the digest of each table, in the form that the cluster view and manifests show.
pub fn tables(digests: &Digests) -> BTreeMap<String, String> {
    digests.tables().map(|(prefix, table)| (format!("{prefix:02x}"), format!("{:032x}", table.sum))).collect()
}
