//! Caches for the decoded pieces of segments. A segment never changes, so no entry is ever out of date.

use super::format::{Block, Index};
use super::open_files::OpenFiles;
use crate::cache::Cache;

/// Indexes have their own cache, so that reading many blocks does not evict them.
pub(super) struct Caches {
    pub(super) indexes: Cache<Place, Index>,
    pub(super) blocks: Cache<Place, Block>,
    pub(super) files: OpenFiles,
}

impl Caches {
    pub(super) fn new(bytes: usize) -> Caches {
        Caches {
            indexes: Cache::new(bytes / 2, Index::memory_bytes),
            blocks: Cache::new(bytes / 2, Block::memory_bytes),
            files: OpenFiles::default(),
        }
    }
}

/// The number of a segment, and an offset in it.
type Place = (u64, u64);
