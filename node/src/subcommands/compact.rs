//! `shopnode compact`: rewrites a stopped node's state into new, small files.

use std::ops::ControlFlow;

use anyhow::{Context, Result, bail};
use shopnode_base::data_dir::DataDir;
use shopnode_cluster::replica::compaction::measure::Counted;
use shopnode_cluster::replica::compaction::space;
use storage::Store;

use crate::subcommands::arguments::CompactArguments;

/// The size of the page cache, for the old files and for the new files each.
const CACHE_BYTES: u64 = 64 << 20;

/// Rewrites the state. The old files stay until the new ones are complete.
///
/// # Errors
/// When the node is running, the disk has no room, or the state is damaged or cannot be read.
pub fn compact(arguments: &CompactArguments) -> Result<()> {
    let directory = DataDir::open(&arguments.data)?;
    let state = directory.state();
    let failed = || format!("cannot compact the state in {}", state.display());
    let store = Store::open_dir(&state, CACHE_BYTES).with_context(failed)?;
    let without_rest = |_| ControlFlow::Continue(());
    let (live, files) = (store.live_bytes(without_rest).with_context(failed)?, store.size_bytes()?);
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
