//! Keeps what searches have derived from the database.
//!
//! Each value has the random version that its source had. A writer changes that version in the same transaction as the source, and
//! a search uses a value only if its own snapshot has the same. So nothing has to be invalidated, not even by a rebuild.

use std::any::Any;
use std::hash::{Hash, RandomState};
use std::sync::Arc;
#[cfg(test)]
use std::sync::atomic::{AtomicUsize, Ordering};

use quick_cache::Weighter;
use quick_cache::sync::{Cache, DefaultLifecycle};

/// What an entry takes besides the contents of its key and its value, roughly.
const ENTRY_BYTES: usize = 256;
/// With so low an estimate, the cache has one shard, and so room for a large value.
const ESTIMATED_ENTRIES: usize = 32;

pub(super) struct Memory<K> {
    /// Shoppers choose some keys, so the hasher must resist collisions.
    entries: Cache<K, Entry, ByBytes, RandomState>,
    #[cfg(test)]
    derived: AtomicUsize,
}

#[derive(Clone)]
struct Entry {
    version: i64,
    bytes: usize,
    value: Arc<dyn Any + Send + Sync>,
}

#[derive(Clone)]
struct ByBytes;

impl<K> Weighter<K, Entry> for ByBytes {
    fn weight(&self, _: &K, entry: &Entry) -> u64 {
        (entry.bytes + ENTRY_BYTES) as u64
    }
}

impl<K: Eq + Hash + Clone> Memory<K> {
    pub fn new(bytes: usize) -> Memory<K> {
        let lifecycle = DefaultLifecycle::default();
        Memory {
            entries: Cache::with(ESTIMATED_ENTRIES, bytes as u64, ByBytes, RandomState::new(), lifecycle),
            #[cfg(test)]
            derived: AtomicUsize::new(0),
        }
    }

    pub fn find<T: Any + Send + Sync>(&self, key: &K, version: i64) -> Option<Arc<T>> {
        self.entries.get(key).filter(|entry| entry.version == version)?.value.downcast::<T>().ok()
    }

    /// Keeps a value in place of other versions, if it fits. Rarely used ones make room.
    pub fn keep<T: Any + Send + Sync>(&self, key: K, version: i64, bytes: usize, value: T) -> Arc<T> {
        #[cfg(test)]
        self.derived.fetch_add(1, Ordering::Relaxed);
        let value = Arc::new(value);
        self.entries.insert(key, Entry { version, bytes, value: value.clone() });
        value
    }

    /// Returns how many values were derived since the last call.
    #[cfg(test)]
    pub fn take_derived(&self) -> usize {
        self.derived.swap(0, Ordering::Relaxed)
    }
}

#[cfg(test)]
mod tests {
    use super::Memory;

    #[test]
    fn a_value_is_kept_for_its_version_while_there_is_room() {
        let memory = Memory::<u8>::new(100_000);
        let find = |key: u8, version: i64| memory.find::<u8>(&key, version).map(|value| *value);
        memory.keep(0, 1, 30_000, 7_u8);
        assert_eq!([find(0, 1), find(0, 2), find(1, 1)], [Some(7), None, None]);
        memory.keep(0, 2, 30_000, 8_u8);
        assert_eq!([find(0, 1), find(0, 2)], [None, Some(8)]);
        for key in 1..10 {
            memory.keep(key, 2, 30_000, key);
        }
        assert!((0..10).filter_map(|key| find(key, 2)).count() <= 3);
    }
}
