//! `shopnode compact`: rewrites a stopped node's state into new, small files.

use std::ops::ControlFlow;

use anyhow::{Context, Result, bail};
use shopnode_base::config::ConfigFile;
use shopnode_base::data_dir::DataDir;
use shopnode_cluster::replica::compaction::measure::Counted;
use shopnode_cluster::replica::compaction::segments::open_state;
use shopnode_cluster::replica::compaction::space;

use crate::subcommands::arguments::CompactArguments;

/// Rewrites the state. The old files stay until the new ones are complete.
///
/// # Errors
/// When the node is running, the disk has no room, or the state is damaged or cannot be read.
pub fn compact(arguments: &CompactArguments) -> Result<()> {
    let directory = DataDir::open(&arguments.data)?;
    let state = directory.state();
    let failed = || format!("cannot compact the state in {}", state.display());
    // The configuration may be elsewhere, and the defaults suit any state.
    let config = ConfigFile::load(&directory.config_file(), std::env::vars())
        .and_then(|file| file.local())
        .unwrap_or_default();
    let store = open_state(&state, &config.storage).with_context(failed)?;
    let without_rest = |_| ControlFlow::Continue(());
    let live = store.live_bytes(without_rest).with_context(failed)?;
    let files = store.size_bytes()?;
    if let Some(lacks) = space::lacking(&state, Counted::now(live, 0, files, None)) {
        bail!("{}: {lacks}", failed());
    }
    let rebuilt = store.rebuild(without_rest).with_context(failed)?;
    // A running node removes the old files little by little. Here no request waits, so they are removed at once.
    drop(store);
    storage::finish_removal(&state)?;
    eprintln!(
        "compacted {} records ({} bytes): file size went from {} to {} bytes",
        rebuilt.records, rebuilt.bytes, rebuilt.size_before, rebuilt.size_after
    );
    Ok(())
}
