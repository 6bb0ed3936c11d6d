//! A cache of frequently read values of the inner engine. A hit costs a hash and a lock instead of a search
//! through a tree of pages.
//!
//! A cached value must never be older than the one in the inner engine. A value may change between the read
//! and its insertion into the cache. So a reader takes a [`Ticket`] before it reads, and the cache rejects
//! the value if a memtable was flushed since. After a flush, the writer first invalidates all tickets, then
//! updates the cached values, and only then removes the memtable. Readers look at the memtables before the
//! cache.
//!
//! Keys that the engine does not have are remembered until the next flush. Most are never read again, so they
//! have a few places of their own and displace no value.

use std::collections::HashMap;
use std::hash::BuildHasher;
use std::sync::{Mutex, MutexGuard, PoisonError};

use foldhash::quality::RandomState;

use crate::engine::Raw;

use super::memtable::Memtable;

/// The approximate memory limit, in bytes.
const LIMIT_BYTES: usize = 32 << 20;
/// Shards with a lock each, so that readers on many threads seldom wait.
const SHARDS: usize = 16;
/// The overhead of an entry, in bytes: two fat pointers, two counters each, and its share of the table.
const ENTRY_BYTES: usize = 80;
/// The absent keys of a shard. Each has one possible place, and replaces the key that was there.
const ABSENT_KEYS: usize = 128;
const MAX_ABSENT_KEY_BYTES: usize = 128;

/// The result of a lookup.
pub(super) enum Lookup {
    Hit(Raw),
    Absent,
    /// The caller reads the engine, and passes the value to [`insert`](ReadCache::insert).
    Miss(Ticket),
}

/// Shows whether a memtable was flushed since a read began.
pub(super) struct Ticket {
    shard: usize,
    /// The place of the key in [`Shard::absent`].
    place: usize,
    flushes: u64,
}

pub(super) struct ReadCache {
    shards: Vec<Mutex<Shard>>,
    shard_bytes: usize,
    hasher: RandomState,
}

/// Two maps approximate a list in order of use. A used entry moves to the recent map. When that is full, it
/// replaces the older map.
#[derive(Default)]
struct Shard {
    recent: HashMap<Raw, Raw, RandomState>,
    recent_bytes: usize,
    older: HashMap<Raw, Raw, RandomState>,
    absent: Vec<Option<Vec<u8>>>,
    /// The number of memtables flushed.
    flushes: u64,
}

impl Shard {
    fn rotate(&mut self) {
        self.older = std::mem::take(&mut self.recent);
        self.recent_bytes = 0;
    }
}

impl Default for ReadCache {
    fn default() -> ReadCache {
        ReadCache::with_limit(LIMIT_BYTES)
    }
}

impl ReadCache {
    fn with_limit(bytes: usize) -> ReadCache {
        let shards = (0..SHARDS).map(|_| Mutex::default()).collect();
        ReadCache { shards, shard_bytes: bytes / SHARDS, hasher: RandomState::default() }
    }

    pub(super) fn get(&self, key: &[u8]) -> Lookup {
        let hash = self.hasher.hash_one(key) as usize;
        let at = hash % SHARDS;
        let place = hash / SHARDS % ABSENT_KEYS;
        let mut shard = self.shard(at);
        if let Some(value) = shard.recent.get(key) {
            return Lookup::Hit(value.clone());
        }
        match shard.older.remove_entry(key) {
            Some((key, value)) => {
                self.add(&mut shard, key, value.clone());
                Lookup::Hit(value)
            }
            None if shard.absent.get(place).is_some_and(|known| known.as_deref() == Some(key)) => {
                Lookup::Absent
            }
            None => Lookup::Miss(Ticket { shard: at, place, flushes: shard.flushes }),
        }
    }

    /// Caches a value that the holder of the ticket has read from the engine.
    pub(super) fn insert(&self, ticket: &Ticket, key: &[u8], value: &Raw) {
        let mut shard = self.shard(ticket.shard);
        if shard.flushes == ticket.flushes {
            self.add(&mut shard, key.into(), value.clone());
        }
    }

    /// Remembers that the holder of the ticket has not found the key in the engine.
    pub(super) fn insert_absent(&self, ticket: &Ticket, key: &[u8]) {
        let mut shard = self.shard(ticket.shard);
        if shard.flushes == ticket.flushes && key.len() <= MAX_ABSENT_KEY_BYTES {
            shard.absent.resize(ABSENT_KEYS, None);
            key.clone_into(shard.absent[ticket.place].get_or_insert_default());
        }
    }

    /// Invalidates all tickets and absent keys. Call it after writing to the inner engine.
    pub(super) fn forget_misses(&self) {
        for at in 0..self.shards.len() {
            let mut shard = self.shard(at);
            shard.flushes += 1;
            shard.absent.clear();
        }
    }

    /// Updates cached values after these changes were written to the inner engine.
    pub(super) fn apply(&self, changes: &Memtable) {
        self.forget_misses();
        for (key, change) in changes.iter() {
            let mut shard = self.shard(self.shard_of(key));
            let shard = &mut *shard;
            shard.older.remove(key);
            let Some(kept) = shard.recent.get_mut(key) else { continue };
            shard.recent_bytes -= kept.len();
            match change {
                Some(value) => {
                    shard.recent_bytes += value.len();
                    *kept = value.clone();
                }
                None => {
                    shard.recent.remove(key);
                    shard.recent_bytes -= key.len() + ENTRY_BYTES;
                }
            }
        }
    }

    /// Drops the values that were not used since the last call.
    pub(super) fn expire(&self) {
        (0..self.shards.len()).for_each(|at| self.shard(at).rotate());
    }

    fn add(&self, shard: &mut Shard, key: Raw, value: Raw) {
        if shard.recent_bytes >= self.shard_bytes / 2 {
            shard.rotate();
        }
        let key_bytes = key.len();
        shard.recent_bytes += value.len();
        match shard.recent.insert(key, value) {
            Some(before) => shard.recent_bytes -= before.len(),
            None => shard.recent_bytes += key_bytes + ENTRY_BYTES,
        }
    }

    fn shard_of(&self, key: &[u8]) -> usize {
        self.hasher.hash_one(key) as usize % SHARDS
    }

    fn shard(&self, at: usize) -> MutexGuard<'_, Shard> {
        // A panic leaves counts and maps consistent.
        self.shards[at].lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use super::{Lookup, ReadCache, SHARDS, Ticket};
    use crate::engine::Raw;
    use crate::write_behind::memtable::Memtable;

    fn raw(text: &str) -> Raw {
        text.as_bytes().into()
    }

    fn miss(cache: &ReadCache, key: &str) -> Ticket {
        match cache.get(key.as_bytes()) {
            Lookup::Miss(ticket) => ticket,
            Lookup::Hit(value) => panic!("{key} is cached: {value:?}"),
            Lookup::Absent => panic!("{key} is known to be absent"),
        }
    }

    fn hit(cache: &ReadCache, key: &str) -> Option<Raw> {
        match cache.get(key.as_bytes()) {
            Lookup::Miss(_) | Lookup::Absent => None,
            Lookup::Hit(value) => Some(value),
        }
    }

    fn flush(cache: &ReadCache, key: &str, value: Option<&str>) {
        cache.apply(&Memtable::from_iter([(raw(key), value.map(raw))]));
    }

    #[test]
    fn a_flush_updates_cached_values() {
        let cache = ReadCache::default();
        cache.insert(&miss(&cache, "a"), b"a", &raw("one"));
        assert_eq!(hit(&cache, "a"), Some(raw("one")));
        flush(&cache, "a", Some("two"));
        assert_eq!(hit(&cache, "a"), Some(raw("two")));
        flush(&cache, "a", None);
        assert_eq!(hit(&cache, "a"), None);
        flush(&cache, "b", Some("never asked for"));
        assert_eq!(hit(&cache, "b"), None);
    }

    #[test]
    fn a_flush_invalidates_tickets() {
        let cache = ReadCache::default();
        let early = miss(&cache, "a");
        let other = miss(&cache, "b");
        flush(&cache, "a", Some("new"));
        cache.insert(&early, b"a", &raw("old"));
        assert_eq!(hit(&cache, "a"), None);
        cache.insert(&other, b"b", &raw("old"));
        assert_eq!(hit(&cache, "b"), None);
    }

    #[test]
    fn an_absent_key_is_remembered_until_a_flush() {
        let cache = ReadCache::default();
        let early = miss(&cache, "a");
        cache.insert_absent(&early, b"a");
        assert!(matches!(cache.get(b"a"), Lookup::Absent));
        flush(&cache, "a", Some("new"));
        cache.insert_absent(&early, b"a");
        assert!(matches!(cache.get(b"a"), Lookup::Miss(_)));
    }

    #[test]
    fn only_unused_values_expire() {
        let cache = ReadCache::default();
        for key in ["used", "unused"] {
            cache.insert(&miss(&cache, key), key.as_bytes(), &raw("one"));
        }
        for _ in 0..2 {
            cache.expire();
            assert_eq!(hit(&cache, "used"), Some(raw("one")));
        }
        assert_eq!(hit(&cache, "unused"), None);
    }

    #[test]
    fn memory_is_bounded_and_what_is_used_stays() {
        let bytes = 64 << 10;
        let cache = ReadCache::with_limit(bytes);
        let value = raw(&"x".repeat(200));
        let used = "used";
        cache.insert(&miss(&cache, used), used.as_bytes(), &value);
        for number in 0..10_000 {
            let key = number.to_string();
            cache.insert(&miss(&cache, &key), key.as_bytes(), &value);
            assert!(hit(&cache, used).is_some(), "{number}");
        }
        let count = |shard: usize| {
            let shard = cache.shard(shard);
            shard.recent.len() + shard.older.len()
        };
        let entries: usize = (0..SHARDS).map(count).sum();
        assert!((50..=bytes / 200).contains(&entries), "{entries}");
    }
}
