//! A cache of limited size whose unused entries expire.

use std::hash::Hash;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use foldhash::fast::RandomState;
use quick_cache::Weighter;
use quick_cache::sync::DefaultLifecycle;

/// The overhead of an entry, in bytes.
const ENTRY_BYTES: usize = 128;
/// An estimate from which the cache chooses its shards. A high one leaves room in each for large entries.
const USUAL_BYTES: usize = 64 << 10;

pub(crate) struct Cache<K, T> {
    entries: quick_cache::sync::Cache<K, Entry<T>, ByBytes, RandomState>,
    /// How often [`Cache::expire`] was called.
    round: AtomicU64,
    weigh: fn(&T) -> usize,
}

struct Entry<T> {
    value: Arc<T>,
    bytes: usize,
    /// The round of its last use.
    used: u64,
}

impl<T> Clone for Entry<T> {
    fn clone(&self) -> Self {
        Entry { value: self.value.clone(), ..*self }
    }
}

#[derive(Clone)]
struct ByBytes;

impl<K, T> Weighter<K, Entry<T>> for ByBytes {
    fn weight(&self, _: &K, entry: &Entry<T>) -> u64 {
        entry.bytes as u64
    }
}

impl<K: Eq + Hash, T> Cache<K, T> {
    pub(crate) fn new(bytes: usize, weigh: fn(&T) -> usize) -> Cache<K, T> {
        let hasher = RandomState::default();
        let lifecycle = DefaultLifecycle::default();
        let entries =
            quick_cache::sync::Cache::with(bytes / USUAL_BYTES, bytes as u64, ByBytes, hasher, lifecycle);
        Cache { entries, round: AtomicU64::new(0), weigh }
    }

    pub(crate) fn get(&self, key: K) -> Option<Arc<T>> {
        let entry = self.entries.get(&key)?;
        let used = self.round.load(Ordering::Relaxed);
        if entry.used != used {
            self.entries.insert(key, Entry { used, ..entry.clone() });
        }
        Some(entry.value)
    }

    pub(crate) fn insert(&self, key: K, value: Arc<T>) {
        let bytes = (self.weigh)(&value) + ENTRY_BYTES;
        self.entries.insert(key, Entry { value, bytes, used: self.round.load(Ordering::Relaxed) });
    }

    /// Drops the entries that were not used since the last call.
    pub(crate) fn expire(&self) {
        let ended = self.round.fetch_add(1, Ordering::Relaxed);
        self.entries.retain(|_, entry| entry.used >= ended);
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use super::Cache;

    #[test]
    fn only_unused_entries_expire() {
        let cache = Cache::new(1 << 20, String::len);
        cache.insert((1, 0), Arc::new("used".to_owned()));
        cache.insert((1, 1), Arc::new("unused".to_owned()));
        for _ in 0..2 {
            assert!(cache.get((1, 0)).is_some());
            cache.expire();
        }
        assert!(cache.get((1, 0)).is_some());
        assert!(cache.get((1, 1)).is_none());
    }
}
