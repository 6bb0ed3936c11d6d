//! The in-memory response cache, with LRU eviction.

use std::collections::{BTreeMap, HashMap, HashSet};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use http::HeaderMap;

use crate::policy::Stored;

/// The responses of one address that differ by the fields of `Vary`.
const VARIANTS: usize = 16;
/// For how long, and of how many addresses, the store remembers that waiting for their responses is in vain.
const UNSHARED_FOR: Duration = Duration::from_secs(60);
const MAX_UNSHARED: usize = 1_024;

/// A bounded store of responses. The key is the address.
#[derive(Debug)]
pub struct Store {
    most_bytes: usize,
    most_entries: usize,
    inner: Mutex<Inner>,
}

#[derive(Debug, Default)]
struct Inner {
    entries: HashMap<String, Entry>,
    /// The keys by their last use.
    order: BTreeMap<u64, String>,
    uses: u64,
    bytes: usize,
    /// The keys that are revalidated in the background.
    refreshing: HashSet<String>,
    /// The keys whose response was of no use to other requests, and when.
    unshared: HashMap<String, Instant>,
}

#[derive(Debug)]
struct Entry {
    /// The newest last.
    variants: Vec<Arc<Stored>>,
    used: u64,
}

impl Store {
    pub fn new(most_bytes: usize, most_entries: usize) -> Store {
        Store { most_bytes, most_entries, inner: Mutex::default() }
    }

    /// Returns the newest answer for a request with these fields.
    pub fn find(&self, key: &str, request: &HeaderMap) -> Option<Arc<Stored>> {
        let mut inner = self.lock();
        let inner = &mut *inner;
        let entry = inner.entries.get_mut(key)?;
        let found = entry.variants.iter().rev().find(|stored| stored.fits(request))?.clone();
        inner.uses += 1;
        inner.order.remove(&entry.used);
        inner.order.insert(inner.uses, key.to_owned());
        entry.used = inner.uses;
        Some(found)
    }

    /// Stores a response in place of those that the same request would find.
    pub fn put(&self, key: &str, request: &HeaderMap, stored: Stored) {
        let bytes = stored.bytes() + key.len();
        if bytes > self.most_bytes {
            return self.remove(key);
        }
        let mut inner = self.lock();
        let mut variants = inner.take(key);
        variants.retain(|known| !known.fits(request));
        if variants.len() >= VARIANTS {
            variants.remove(0);
        }
        variants.push(Arc::new(stored));
        inner.uses += 1;
        let used = inner.uses;
        inner.bytes += size(key, &variants);
        inner.order.insert(used, key.to_owned());
        inner.entries.insert(key.to_owned(), Entry { variants, used });
        while inner.bytes > self.most_bytes || inner.entries.len() > self.most_entries {
            let Some((_, oldest)) = inner.order.first_key_value() else { break };
            let oldest = oldest.clone();
            inner.take(&oldest);
        }
    }

    /// Forgets all responses of an address.
    pub fn remove(&self, key: &str) {
        self.lock().take(key);
    }

    /// Forgets all responses.
    pub fn empty(&self) {
        *self.lock() = Inner::default();
    }

    /// Returns whether the caller is to revalidate the address: nobody else does.
    pub fn begin_refresh(&self, key: &str) -> bool {
        self.lock().refreshing.insert(key.to_owned())
    }

    pub fn end_refresh(&self, key: &str) {
        self.lock().refreshing.remove(key);
    }

    /// Notes that the response for an address is of no use to other requests, such as a private page.
    pub fn note_unshared(&self, key: &str) {
        let unshared = &mut self.lock().unshared;
        if unshared.len() >= MAX_UNSHARED {
            unshared.clear();
        }
        unshared.insert(key.to_owned(), Instant::now());
    }

    /// Returns whether requests for this address should not wait for each other.
    pub fn is_unshared(&self, key: &str) -> bool {
        self.lock().unshared.get(key).is_some_and(|since| since.elapsed() < UNSHARED_FOR)
    }

    /// Returns the bytes and the addresses in the store.
    pub fn size(&self) -> (usize, usize) {
        let inner = self.lock();
        (inner.bytes, inner.entries.len())
    }

    fn lock(&self) -> MutexGuard<'_, Inner> {
        self.inner.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Inner {
    fn take(&mut self, key: &str) -> Vec<Arc<Stored>> {
        let Some(entry) = self.entries.remove(key) else { return Vec::new() };
        self.order.remove(&entry.used);
        self.bytes -= size(key, &entry.variants);
        entry.variants
    }
}

fn size(key: &str, variants: &[Arc<Stored>]) -> usize {
    variants.iter().map(|stored| stored.bytes() + key.len()).sum()
}

#[cfg(test)]
mod tests {
    use std::time::SystemTime;

    use bytes::Bytes;
    use http::{HeaderMap, StatusCode};

    use super::Store;
    use crate::policy::Stored;

    fn answer(bytes: usize) -> Stored {
        let now = SystemTime::UNIX_EPOCH;
        let headers = HeaderMap::new();
        let body = Bytes::from(vec![0; bytes]);
        Stored {
            status: StatusCode::OK,
            headers,
            body,
            compressed: Vec::new(),
            varies: Vec::new(),
            requested: now,
            received: now,
        }
    }

    #[test]
    fn the_least_recently_used_makes_room() {
        let store = Store::new(10_000, 2);
        let none = HeaderMap::new();
        store.put("a", &none, answer(10));
        store.put("b", &none, answer(10));
        assert!(store.find("a", &none).is_some());
        store.put("c", &none, answer(10));
        assert!(store.find("b", &none).is_none());
        assert!(store.find("a", &none).is_some());
        store.put("d", &none, answer(9_700));
        assert_eq!(store.size().1, 1);
        store.put("d", &none, answer(20_000));
        assert_eq!(store.size(), (0, 0));
    }
}
