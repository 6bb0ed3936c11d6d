//! Caches responses in bounded memory, keyed by path and query.

use std::collections::HashMap;
use std::hash::{BuildHasher, RandomState};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use shopnode_telemetry::Metrics;

use super::entry::Entry;

/// The number of locks. With several, requests on different threads rarely wait for each other.
const SHARDS: usize = 16;

#[derive(Debug, Default)]
struct Generation {
    entries: HashMap<Box<str>, Arc<Entry>>,
    bytes: usize,
}

impl Generation {
    fn insert(&mut self, key: &str, entry: Arc<Entry>) {
        self.remove(key);
        self.bytes += bytes(key, &entry);
        self.entries.insert(key.into(), entry);
    }

    fn remove(&mut self, key: &str) -> Option<Arc<Entry>> {
        let entry = self.entries.remove(key)?;
        self.bytes -= bytes(key, &entry);
        Some(entry)
    }
}

fn bytes(key: &str, entry: &Entry) -> usize {
    key.len() + entry.bytes()
}

/// Keeps two generations of entries instead of a list in order of use. An entry that is used moves to the recent
/// generation. When that one is full, the earlier generation is dropped.
#[derive(Debug, Default)]
struct Shard {
    recent: Generation,
    earlier: Generation,
}

impl Shard {
    /// Returns the number of entries, and their bytes.
    fn size(&self) -> (usize, usize) {
        let recent = &self.recent;
        let earlier = &self.earlier;
        (recent.entries.len() + earlier.entries.len(), recent.bytes + earlier.bytes)
    }

    fn add(&mut self, key: &str, entry: Arc<Entry>, most_bytes: usize) {
        self.earlier.remove(key);
        if self.recent.bytes + bytes(key, &entry) > most_bytes {
            self.earlier = std::mem::take(&mut self.recent);
            self.earlier.remove(key);
        }
        self.recent.insert(key, entry);
    }
}

#[derive(Debug)]
pub struct Memory {
    shards: Vec<Mutex<Shard>>,
    /// The most bytes of one generation of a shard.
    generation_bytes: usize,
    hasher: RandomState,
    metrics: Metrics,
}

impl Memory {
    pub fn new(bytes: usize, metrics: Metrics) -> Memory {
        let shards = (0..SHARDS).map(|_| Mutex::default()).collect();
        Memory { shards, generation_bytes: bytes / SHARDS / 2, hasher: RandomState::new(), metrics }
    }

    pub fn get(&self, key: &str) -> Option<Arc<Entry>> {
        let mut shard = self.shard(key);
        if let Some(entry) = shard.recent.entries.get(key) {
            return Some(entry.clone());
        }
        let entry = shard.earlier.entries.get(key)?.clone();
        self.change(&mut shard, |shard| shard.add(key, entry.clone(), self.generation_bytes));
        Some(entry)
    }

    /// Keeps an entry, and returns whether it does. One that is larger than a generation is not kept.
    pub fn keep(&self, key: &str, entry: Arc<Entry>) -> bool {
        let fits = bytes(key, &entry) <= self.generation_bytes;
        if fits {
            let mut shard = self.shard(key);
            self.change(&mut shard, |shard| shard.add(key, entry, self.generation_bytes));
        }
        fits
    }

    /// Replaces an entry if it is still there.
    pub fn replace(&self, key: &str, before: &Arc<Entry>, after: Arc<Entry>) {
        if self.get(key).is_some_and(|kept| Arc::ptr_eq(&kept, before)) {
            self.keep(key, after);
        }
    }

    pub fn empty(&self) {
        for shard in &self.shards {
            self.change(&mut lock(shard), |shard| *shard = Shard::default());
        }
    }

    fn change(&self, shard: &mut Shard, change: impl FnOnce(&mut Shard)) {
        let before = shard.size();
        change(shard);
        let after = shard.size();
        self.metrics.cache.entries.add(after.0 as i64 - before.0 as i64);
        self.metrics.cache.bytes.add(after.1 as i64 - before.1 as i64);
    }

    fn shard(&self, key: &str) -> MutexGuard<'_, Shard> {
        lock(&self.shards[self.hasher.hash_one(key) as usize % SHARDS])
    }
}

fn lock(shard: &Mutex<Shard>) -> MutexGuard<'_, Shard> {
    // No code panics between the changes of a shard, so its data is still consistent.
    shard.lock().unwrap_or_else(PoisonError::into_inner)
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use shopnode_telemetry::Metrics;

    use super::{Memory, SHARDS};
    use crate::cache::entry::Entry;

    const LIMIT: usize = 1 << 20;

    fn entry(length: usize) -> Arc<Entry> {
        Arc::new(Entry::example(&"x".repeat(length)))
    }

    #[test]
    fn memory_is_bounded_and_what_is_used_stays() {
        let metrics = Metrics::new().unwrap();
        let memory = Memory::new(LIMIT, metrics.clone());
        memory.keep("/used", entry(200));
        for number in 0..20_000 {
            memory.keep(&format!("/{number}"), entry(200));
            assert!(memory.get("/used").is_some(), "{number}");
            assert!(metrics.cache.bytes.get() <= LIMIT as i64, "{number}: {}", metrics.cache.bytes.get());
        }
        assert!(metrics.cache.entries.get() > SHARDS as i64);
        memory.empty();
        assert_eq!((metrics.cache.entries.get(), metrics.cache.bytes.get()), (0, 0));
        assert!(memory.get("/used").is_none());
    }

    #[test]
    fn what_is_too_large_is_not_kept_and_without_memory_nothing_is() {
        let memory = Memory::new(LIMIT, Metrics::new().unwrap());
        memory.keep("/large", entry(LIMIT / SHARDS / 2));
        assert!(memory.get("/large").is_none());
        let none = Memory::new(0, Metrics::new().unwrap());
        none.keep("/small", entry(1));
        assert!(none.get("/small").is_none());
    }

    #[test]
    fn only_the_same_entry_is_replaced() {
        let memory = Memory::new(LIMIT, Metrics::new().unwrap());
        let first = entry(1);
        let second = entry(2);
        let third = entry(3);
        memory.keep("/", first.clone());
        memory.keep("/", second.clone());
        memory.replace("/", &first, third.clone());
        assert!(Arc::ptr_eq(&memory.get("/").unwrap(), &second));
        memory.replace("/", &second, third.clone());
        assert!(Arc::ptr_eq(&memory.get("/").unwrap(), &third));
    }
}
