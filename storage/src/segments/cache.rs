//! Caches for the decoded pieces of segments. A segment never changes, so no entry is ever out of date.

use std::collections::HashMap;
use std::sync::{Arc, Mutex};

use super::format::{Block, Index};
use super::lock;
use super::open_files::OpenFiles;

/// Shards with a lock each, so that readers on many threads seldom wait.
const SHARDS: usize = 8;
/// The overhead of an entry, in bytes.
const ENTRY_BYTES: usize = 128;

/// Indexes have their own cache, so that reading many blocks does not evict them.
pub(super) struct Caches {
    pub(super) indexes: Cache<Index>,
    pub(super) blocks: Cache<Block>,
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

pub(super) struct Cache<T> {
    shards: [Mutex<Shard<T>>; SHARDS],
    map_bytes: usize,
    weigh: fn(&T) -> usize,
}

/// Two maps approximate a list in order of use, as in the read cache of `write_behind`.
struct Shard<T> {
    recent: HashMap<Place, Arc<T>>,
    recent_bytes: usize,
    older: HashMap<Place, Arc<T>>,
}

impl<T> Shard<T> {
    fn rotate(&mut self) {
        self.older = std::mem::take(&mut self.recent);
        self.recent_bytes = 0;
    }
}

impl<T> Cache<T> {
    fn new(bytes: usize, weigh: fn(&T) -> usize) -> Cache<T> {
        let shard = |_| Mutex::new(Shard { recent: HashMap::new(), recent_bytes: 0, older: HashMap::new() });
        Cache { shards: std::array::from_fn(shard), map_bytes: bytes / SHARDS / 2, weigh }
    }

    pub(super) fn get(&self, place: Place) -> Option<Arc<T>> {
        let mut shard = lock(self.shard(place));
        if let Some(found) = shard.recent.get(&place) {
            return Some(found.clone());
        }
        let found = shard.older.remove(&place)?;
        self.add(&mut shard, place, found.clone());
        Some(found)
    }

    pub(super) fn insert(&self, place: Place, value: Arc<T>) {
        self.add(&mut lock(self.shard(place)), place, value);
    }

    /// Drops the entries that were not used since the last call, such as those of removed segments.
    pub(super) fn expire(&self) {
        self.shards.iter().for_each(|shard| lock(shard).rotate());
    }

    fn add(&self, shard: &mut Shard<T>, place: Place, value: Arc<T>) {
        if shard.recent_bytes >= self.map_bytes {
            shard.rotate();
        }
        shard.recent_bytes += (self.weigh)(&value) + ENTRY_BYTES;
        shard.recent.insert(place, value);
    }

    fn shard(&self, (segment, offset): Place) -> &Mutex<Shard<T>> {
        &self.shards[(segment ^ offset) as usize % SHARDS]
    }
}
