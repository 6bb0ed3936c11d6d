//! `shopnode rejoin`: moves a damaged state aside, so that the next `run` fetches a copy from the other nodes.

use std::path::{Path, PathBuf};

use anyhow::{Context, Result, bail};
use shopnode_base::data_dir::DataDir;
use shopnode_base::identity::Identity;
use shopnode_base::peers_file::PeersFile;
use shopnode_cluster::replica::fresh_copy::{DAMAGED, remove, request, without_log};

use super::arguments::RejoinArguments;

/// Moves the state aside, and requests a copy for the next start.
///
/// # Errors
/// When the log is damaged too, so that this node cannot keep its id, or when it knows no other node to ask.
pub fn rejoin(arguments: &RejoinArguments) -> Result<()> {
    let root = &arguments.data;
    let directory = DataDir::open(root)?;
    let node = Identity::load(root)?.node;
    if let Err(fault) = raft::check_log(&directory.wal()) {
        bail!("{fault} [{}]. {}", fault.code(), without_log(node, root));
    }
    if !arguments.peers.is_empty() {
        PeersFile::within(root).write(&arguments.peers.iter().cloned().collect())?;
    }
    if PeersFile::within(root).read().is_empty() {
        bail!(
            "this node knows no other node to copy the state from: specify peers with --peer ID=HOST:PORT, \
             or restore a backup (`shopnode restore`) if this was the only node"
        );
    }
    request(root, "requested by `shopnode rejoin`")?;
    put_aside(&directory.state(), &root.join(DAMAGED))?;
    eprintln!(
        "the state of node {node} was moved aside; `shopnode run --data {}` will fetch a copy from the \
         other nodes",
        root.display()
    );
    Ok(())
}

/// Moves the state to `aside`. A state that was moved there earlier is deleted.
fn put_aside(state: &Path, aside: &PathBuf) -> Result<()> {
    remove(aside, |path| std::fs::remove_dir_all(path))?;
    std::fs::rename(state, aside).with_context(|| format!("cannot move {}", state.display()))
}
