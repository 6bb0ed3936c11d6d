//! Replaces a wrong, damaged or lost state by a copy from another node. The node keeps its id.
//!
//! ```text
//! DIR/rejoin.toml   why = "..."                      there while the node needs a copy; `run` takes it before it serves
//! DIR/peers.toml    2 = "10.0.0.2:7080"              where the others were when this node last ran (`peers_file`)
//! state.damaged/    the state that was put aside, until the copy is there
//! ```
//!
//! Only `state/` can be fetched again, and only while `wal/` is intact. The log holds this node's vote and the
//! entries that it has acknowledged, and the other nodes rely on both. Without the log the node must join again under
//! a new id.

use std::path::Path;
use std::time::Duration;

use anyhow::{Result, bail};
use raft::Refetch;
use serde::{Deserialize, Serialize};
use shop::Timestamp;
use shopnode_base::data_dir::{DataDirError, write_private};
use shopnode_base::exit_error::ExitError;
use shopnode_base::peers_file::PeersFile;

use crate::replica::ReplicaError;

const REQUEST: &str = "rejoin.toml";
pub const DAMAGED: &str = "state.damaged";
/// How long a start searches for a leader that sends a copy.
const LIMIT: Duration = Duration::from_secs(600);

#[derive(Debug, Serialize, Deserialize)]
struct Request {
    why: String,
}

/// Records on disk that this node needs a fresh copy of the state before it serves again.
///
/// # Errors
/// The record cannot be made durable.
pub fn request(root: &Path, why: &str) -> Result<(), DataDirError> {
    let text = toml::to_string(&Request { why: why.to_owned() }).unwrap_or_default();
    write_private(&root.join(REQUEST), text.as_bytes())
}

/// Returns whether this node needs a copy before it takes part.
pub fn is_requested(root: &Path) -> bool {
    root.join(REQUEST).exists()
}

/// Returns the request for a copy, if this node needs one before it takes part.
///
/// # Errors
/// The node needs a copy and knows no other node.
pub fn pending(root: &Path) -> Result<Option<Refetch>> {
    let file = root.join(REQUEST);
    let Ok(text) = std::fs::read_to_string(&file) else { return Ok(None) };
    let why = toml::from_str::<Request>(&text).map(|request| request.why).unwrap_or_default();
    let peers = PeersFile::within(root).read();
    if peers.is_empty() {
        bail!(
            "this node needs a copy of the state ({why}) and knows no other node; restore a backup instead"
        );
    }
    tracing::warn!(%why, peers = peers.len(), "fetching a copy of the leader's state before serving");
    Ok(Some(Refetch { peers: peers.into_iter().collect(), limit: LIMIT }))
}

/// Removes the request and the old state after the copy has arrived.
///
/// # Errors
/// The request cannot be removed.
pub fn done(root: &Path) -> Result<(), DataDirError> {
    // It was derived from the damaged state.
    remove(&root.join(shopnode_base::data_dir::READ_MODEL), |path| std::fs::remove_dir_all(path))?;
    remove(&root.join(REQUEST), |path| std::fs::remove_file(path))?;
    remove(&root.join(DAMAGED), |path| std::fs::remove_dir_all(path))
}

pub fn remove(path: &Path, how: impl FnOnce(&Path) -> std::io::Result<()>) -> Result<(), DataDirError> {
    match how(path) {
        Err(source) if source.kind() != std::io::ErrorKind::NotFound => {
            Err(DataDirError::Io { action: "remove", path: path.to_path_buf(), source })
        }
        _ => Ok(()),
    }
}

/// Describes an error, and what the operator can do about it.
pub fn advice(error: &ReplicaError, node: u64, root: &Path) -> String {
    if error.is_log_lost() {
        return format!(
            "the log in {} is missing. {}; if this was the only node, restore a backup (`shopnode restore`)",
            root.display(),
            without_log(node, root)
        );
    }
    let root = root.display();
    if error.is_damage() {
        format!(
            "cannot open the state in {root}: fetch a fresh copy from the other nodes with `shopnode \
             rejoin --data {root}`, or restore a backup if this is the only node"
        )
    } else {
        format!("cannot open the state in {root}")
    }
}

/// Explains why a node without its log is lost, and how its machine can join as another node.
pub fn without_log(node: u64, root: &Path) -> String {
    format!(
        "The log holds this node's vote, so node {node} cannot rejoin under the same id without it: {}",
        as_another(node, root)
    )
}

/// Advises what to do when the certificate of a node has expired and its state has no authority to sign another. No
/// other node accepts its connection, so it cannot fetch what it lacks.
pub fn without_certificate(expired_at: Timestamp, node: u64, root: &Path) -> ExitError {
    let text = format!(
        "the certificate of node {node} expired on {} and its state has no CA to issue a new one, so the \
         other nodes reject its connections: {}",
        expired_at,
        as_another(node, root)
    );
    ExitError { code: "certificate_expired", text }
}

/// What to do about a node that has lost its certificate or key, and has no state to sign another with.
pub fn without_credentials(node: u64, root: &Path) -> ExitError {
    let text = format!("node {node} cannot prove its identity: {}", as_another(node, root));
    ExitError { code: "credentials_lost", text }
}

/// Advises what to do when a directory has files of two nodes. Started as the wrong node, it would cast the vote of
/// the other.
pub fn of_two_nodes(identity: u64, certificate: u64) -> ExitError {
    let text = format!(
        "identity.toml says that this is node {identity}, but the certificate in secrets/ belongs to node \
         {certificate}: if this machine is node {certificate}, move identity.toml away and start the node, \
         which regenerates the file; otherwise restore the secrets/ directory of node {identity}"
    );
    ExitError { code: "identity_mixed", text }
}

/// Advises where to find the seal key when it is lost or does not open the state.
pub fn without_seal_key() -> ExitError {
    let text = "the seal key in secrets/seal.key is missing or wrong: copy that file from another node of this \
         cluster (all nodes have the same key), or restore a backup into another directory (`shopnode \
         restore`) and copy it from there; then restart this node";
    ExitError { code: "seal_key_lost", text: text.to_owned() }
}

/// Explains how the machine of a lost node can join as another node.
fn as_another(node: u64, root: &Path) -> String {
    format!(
        "remove the node (`shopctl member remove {node}` on another node), move {} away, and join under a \
         new id (`shopctl token create`, then `shopnode join`)",
        root.display()
    )
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::{DAMAGED, PeersFile, done, pending, request};

    #[test]
    fn a_request_lasts_until_it_is_done() {
        let home = tempfile::tempdir().unwrap();
        let root = home.path();
        assert_eq!(pending(root).unwrap(), None);
        request(root, "tests \"say\" so").unwrap();
        assert!(pending(root).unwrap_err().to_string().contains("knows no other node"));
        let others = BTreeMap::from([(2, "127.0.0.1:7".to_owned())]);
        PeersFile::within(root).write(&others).unwrap();
        assert_eq!(pending(root).unwrap().unwrap().peers, [(2, "127.0.0.1:7".to_owned())]);
        std::fs::create_dir(root.join(DAMAGED)).unwrap();
        done(root).unwrap();
        assert_eq!(pending(root).unwrap(), None);
        assert!(!root.join(DAMAGED).exists());
        done(root).unwrap();
    }
}
