//! Restores lost identity files from what the node still has. Its certificate contains the node's id, and the CA
//! in its state can sign another certificate. This gives no new rights: a process with the state and the seal key can
//! do it anyway.

use std::path::Path;

use anyhow::{Context, Result};
use net::Identity as Proof;
use shopnode_base::clock::SystemClock;
use shopnode_base::data_dir::DataDir;
use shopnode_base::identity::{Identity, IdentityError};
use shopnode_base::peers_file::PeersFile;
use shopnode_base::secrets::SealKey;
use shopnode_base::terms::STORE;
use storage::Store;

use super::authorities::{node_validity, signing_authority};
use super::credentials::Credentials;
use crate::replica::fresh_copy;

/// Returns the identity of a directory. If `identity.toml` is lost or damaged, it is written again from the
/// certificate.
///
/// # Errors
/// When neither the file nor the certificate can be read.
pub fn identity_of(directory: &DataDir) -> Result<Identity, IdentityError> {
    let lost = match Identity::load(directory.root()) {
        Ok(identity) => return Ok(identity),
        Err(lost) => lost,
    };
    let Some((cluster, node)) = Credentials::within(&directory.secrets()).names() else { return Err(lost) };
    // A node is never in its own list of peers. If it is, the certificate was copied from a peer.
    if PeersFile::within(directory.root()).read().contains_key(&node) {
        return Err(lost);
    }
    let identity = Identity { node, cluster: Some(cluster) };
    identity.store(directory.root())?;
    tracing::warn!(%lost, node, "identity.toml was regenerated from this node's certificate");
    Ok(identity)
}

/// Issues another certificate for this directory's node, whose own is lost or damaged. Creates a new key if that is
/// lost too. Returns `None` if the state has no authority that can sign. The node must not be open.
///
/// # Errors
/// When the state cannot be read, or a file cannot be written.
pub fn certify(directory: &DataDir, node: u64, seal: &SealKey, clock: &SystemClock) -> Result<Option<Proof>> {
    // If this node is in its own list of peers, `identity.toml` was copied from a peer.
    if PeersFile::within(directory.root()).read().contains_key(&node) {
        return Ok(None);
    }
    let state: &Path = &directory.state();
    // The smallest cache is enough, because only one record is read.
    let store = Store::open_dir(state, 0)?;
    let signer = signing_authority(&store.view().in_scope(STORE), seal);
    let Some((_, authority)) = signer.with_context(fresh_copy::without_seal_key)? else {
        return Ok(None);
    };
    let credentials = Credentials::within(&directory.secrets());
    let key = credentials.key().or_else(|_| credentials.new_key())?;
    let proof = authority.issue_for_key(node, &key, node_validity(clock))?;
    credentials.keep(&proof)?;
    Ok(Some(proof))
}
