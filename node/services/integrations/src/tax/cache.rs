//! A small map whose entries expire.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use tokio::time::Instant;

const MAX_ENTRIES: usize = 4_096;

pub struct Cache<K, V>(Mutex<BTreeMap<K, (Instant, V)>>);

impl<K: Ord + Clone, V> Cache<K, V> {
    /// Reads or changes an entry that has not expired.
    pub fn with<T>(&self, key: &K, access: impl FnOnce(&mut V) -> T) -> Option<T> {
        self.lock()
            .get_mut(key)
            .filter(|(expires, _)| Instant::now() < *expires)
            .map(|(_, value)| access(value))
    }

    /// Adds an entry. A full cache drops the one that expires first.
    pub fn insert(&self, key: K, value: V, lifetime: Duration) {
        let mut entries = self.lock();
        let now = Instant::now();
        entries.retain(|_, (expires, _)| now < *expires);
        if entries.len() >= MAX_ENTRIES
            && let Some(first) =
                entries.iter().min_by_key(|(_, (expires, _))| *expires).map(|(key, _)| key.clone())
        {
            entries.remove(&first);
        }
        entries.insert(key, (now + lifetime, value));
    }

    fn lock(&self) -> MutexGuard<'_, BTreeMap<K, (Instant, V)>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl<K, V> Default for Cache<K, V> {
    fn default() -> Self {
        Self(Mutex::default())
    }
}

/// The keys may be personal data.
impl<K, V> fmt::Debug for Cache<K, V> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Cache").finish_non_exhaustive()
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::{Cache, MAX_ENTRIES};

    #[tokio::test(start_paused = true)]
    async fn entries_expire_and_their_number_is_limited() {
        let cache = Cache::default();
        for key in 0..=MAX_ENTRIES {
            cache.insert(key, (), Duration::from_secs(1 + key as u64));
        }
        let has = |key| cache.with(&key, |()| ()).is_some();
        assert_eq!([0, 1, 2].map(has), [false, true, true]);
        tokio::time::advance(Duration::from_secs(2)).await;
        assert_eq!([1, 2].map(has), [false, true]);
    }
}
