//! The records of nodes. A record is retained permanently, so that no id is reused.

use serde::{Deserialize, Serialize};
use storage::{Fault, Read, Span, Txn};

use crate::codes::Code;
use crate::rejection::Rejection;
use crate::table;
use crate::time::Timestamp;

/// The maximum number of nodes that are not removed.
pub const MAX_NODES: usize = 100;
/// The maximum number of nodes that a cluster can ever have had.
const MAX_NODES_EVER: u64 = 10_000;
/// The longest name and zone, in characters.
pub const MAX_NAME_CHARS: usize = 64;
/// The longest address, in bytes: a DNS name and a port.
pub const MAX_ADDRESS_BYTES: usize = 261;
/// The longest version, in bytes.
pub const MAX_VERSION_BYTES: usize = 64;

table!(
    /// All nodes, removed ones included, by id. Ids count up from 1.
    Nodes: u64 => NodeRecord,
    audit: Redacted(crate::audit::kept::node, |node| node.key_sha256 = [0; 32]),
    secrets: OfMachines, files: None, personal: None;
);

/// Whether a node is a member of the cluster. Stored by position: append only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum Standing {
    Active,
    /// The node is a member, but is handing off its work: it receives no leases and no new requests.
    Draining,
    /// The node is permanently removed, and its certificate is rejected.
    Removed,
}

/// What a node reports about itself.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct NodeInfo {
    /// The node's name for people; if it is empty, the name is made from the id.
    pub name: String,
    /// The node's failure domain; may be empty.
    pub zone: String,
    /// The address for its peers: `HOST:PORT`.
    pub cluster: String,
    /// The address of its HTTP API: `HOST:PORT`.
    pub http: String,
    /// The release that the node runs.
    pub version: String,
}

impl NodeInfo {
    /// Rejects with `invalid_value` texts that are too long or have control characters.
    pub fn check(&self) -> Result<(), Rejection> {
        let line = |pointer: &str, text: &str, least: usize, most: usize| {
            if !(least..=most).contains(&text.chars().count()) || text.chars().any(char::is_control) {
                let detail = format!("expected a single line of {least} to {most} characters");
                return Err(Rejection::at(Code::InvalidValue, pointer, detail));
            }
            Ok(())
        };
        line("/name", &self.name, 0, MAX_NAME_CHARS)?;
        line("/zone", &self.zone, 0, MAX_NAME_CHARS)?;
        line("/cluster", &self.cluster, 1, MAX_ADDRESS_BYTES)?;
        line("/http", &self.http, 0, MAX_ADDRESS_BYTES)?;
        line("/version", &self.version, 0, MAX_VERSION_BYTES)
    }
}

/// A node.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct NodeRecord {
    pub name: String,
    pub zone: String,
    /// The address for its peers: `HOST:PORT`.
    pub cluster: String,
    /// The address of its HTTP API: `HOST:PORT`.
    pub http: String,
    /// SHA-256 of the node's SubjectPublicKeyInfo (RFC 5280, section 4.1.2.7).
    pub key_sha256: [u8; 32],
    pub standing: Standing,
    /// The release that the node runs, from the node's last report.
    pub version: String,
    pub joined_at: Timestamp,
    /// When a field of this record last changed.
    pub changed_at: Timestamp,
}

storage::versioned!(NodeRecord, 1);

impl NodeRecord {
    /// Returns whether the node is a member of the cluster.
    pub fn is_member(&self) -> bool {
        self.standing != Standing::Removed
    }
}

/// Stores a new node under the next id, and returns the id.
pub(super) fn add(
    tx: &mut Txn<'_>,
    now: Timestamp,
    info: &NodeInfo,
    key_sha256: [u8; 32],
) -> Result<Result<u64, Rejection>, Fault> {
    if let Err(rejection) = info.check() {
        return Ok(Err(rejection));
    }
    let mut members = 0;
    let mut last = 0;
    for record in tx.scan::<Nodes>(Span::all()) {
        let (id, node) = record?;
        last = id;
        members += usize::from(node.is_member());
        if node.key_sha256 == key_sha256 {
            let detail = format!("node {id} already uses this key: a new node must generate its own key");
            return Ok(Err(Rejection::new(Code::AlreadyExists, detail)));
        }
    }
    if members >= MAX_NODES || last >= MAX_NODES_EVER {
        return Ok(Err(Rejection::new(
            Code::LimitReached,
            format!(
                "the node limit has been reached: the cluster has {members} nodes, and has assigned ids up to {last}"
            ),
        )));
    }
    let id = last + 1;
    let NodeInfo { name, zone, cluster, http, version } = info.clone();
    let name = if name.is_empty() { format!("node-{id}") } else { name };
    let node = NodeRecord {
        name,
        zone,
        cluster,
        http,
        key_sha256,
        standing: Standing::Active,
        version,
        joined_at: now,
        changed_at: now,
    };
    tx.insert::<Nodes>(&id, &node)?;
    Ok(Ok(id))
}
