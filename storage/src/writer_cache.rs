//! The writer's cache: records that it has read, with its own changes applied. Only the writer changes the
//! state, so the cache is never stale.

use std::collections::HashMap;

use foldhash::fast::RandomState;

use crate::engine::Raw;
use crate::txn::Written;

/// The approximate memory limit, in bytes. A full cache is emptied.
const LIMIT_BYTES: usize = 16 << 20;
/// The cache is also emptied after this many commits, so that a quiet shop's old orders do not fill it.
const MAX_COMMITS: u64 = 4_096;
/// The overhead of an entry, in bytes: two fat pointers, two counters each, and its share of the table.
const ENTRY_BYTES: usize = 80;

/// Passes from one transaction to the next. A value of `None` caches that the key does not exist.
#[derive(Debug, Default)]
pub(crate) struct WriterCache {
    values: HashMap<Raw, Option<Raw>, RandomState>,
    bytes: usize,
    /// The number of the commit for which the cache is valid.
    as_of: u64,
}

impl WriterCache {
    /// Returns the cache if it is valid after `commit`, else an empty one.
    pub(crate) fn valid_at(self, commit: u64) -> WriterCache {
        let is_kept = self.as_of == commit && !commit.is_multiple_of(MAX_COMMITS);
        if is_kept { self } else { WriterCache { as_of: commit, ..WriterCache::default() } }
    }

    pub(crate) fn get(&self, key: &[u8]) -> Option<&Option<Raw>> {
        self.values.get(key)
    }

    pub(crate) fn insert(&mut self, key: &[u8], value: Option<Raw>) {
        if self.bytes >= LIMIT_BYTES {
            *self = WriterCache { as_of: self.as_of, ..WriterCache::default() };
        }
        self.bytes += ENTRY_BYTES + key.len() + length(&value);
        self.values.insert(key.into(), value);
    }

    /// Applies the changes of commit number `commit` to cached keys. Other written keys are not added,
    /// because most of them are never read.
    pub(crate) fn apply(&mut self, written: &Written, commit: u64) {
        for (key, slot) in written {
            if let Some(value) = self.values.get_mut(key) {
                self.bytes = self.bytes + length(&slot.new) - length(value);
                value.clone_from(&slot.new);
            }
        }
        self.as_of = commit;
    }
}

fn length(value: &Option<Raw>) -> usize {
    value.as_ref().map_or(0, |value| value.len())
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use proptest::prelude::{any, prop_assert_eq, proptest};

    use super::{LIMIT_BYTES, MAX_COMMITS, WriterCache};
    use crate::txn::Txn;
    use crate::{Engine, Fault, MemoryEngine, Read, Store, Table};

    struct Numbers;

    impl Table for Numbers {
        const PREFIX: u8 = 0x20;
        const NAME: &'static str = "numbers";
        type Key = u8;
        type Value = Number;
    }

    #[derive(Debug, Clone, PartialEq, serde::Serialize, serde::Deserialize)]
    struct Number(u64);
    crate::versioned!(Number, 1);

    fn change(txn: &mut Txn<'_>, key: u8, value: Option<u64>) -> Result<(), Fault> {
        match value {
            Some(value) => txn.put::<Numbers>(&key, &Number(value)),
            None => txn.delete::<Numbers>(&key).map(drop),
        }
    }

    proptest! {
        /// Transactions read what the engine has, whatever was read, written, rolled back or abandoned
        /// before.
        #[test]
        fn cached_values_match_the_engine(steps in proptest::collection::vec(any::<(u8, Option<u64>, u8)>(), 1..60)) {
            let engine = Arc::new(MemoryEngine::new());
            let store = Store::open(engine.clone()).unwrap();
            for (key, value, kind) in steps {
                let key = key % 8;
                let mut txn = store.begin();
                let raw = crate::read::table_key::<Numbers>(crate::Scope::NODE, &key).unwrap();
                let stored = engine.get(&raw).unwrap().map(|bytes| <Number as crate::Value>::decode(&bytes).unwrap());
                prop_assert_eq!(txn.get::<Numbers>(&key).unwrap(), stored);
                txn.set_savepoint();
                change(&mut txn, key, value).unwrap();
                change(&mut txn, (key + 1) % 8, Some(1)).unwrap();
                if kind % 4 == 0 {
                    txn.rollback();
                }
                if kind % 5 != 0 {
                    store.commit(txn).unwrap();
                }
            }
        }
    }

    #[test]
    fn a_cache_that_is_not_full_is_emptied_after_many_commits() {
        let mut cache = WriterCache::default();
        cache.insert(b"old", None);
        for commit in 1..=MAX_COMMITS {
            assert!(cache.get(b"old").is_some());
            cache.as_of = commit;
            cache = cache.valid_at(commit);
        }
        assert!(cache.get(b"old").is_none());
    }

    #[test]
    fn an_install_invalidates_the_cache() {
        let stored = |value: u64| {
            let store = Store::open(Arc::new(MemoryEngine::new())).unwrap();
            let mut txn = store.begin();
            change(&mut txn, 1, Some(value)).unwrap();
            store.commit(txn).unwrap();
            store
        };
        let store = stored(1);
        let other = stored(2);
        let read = || {
            let txn = store.begin();
            let value = txn.get::<Numbers>(&1).unwrap();
            store.commit(txn).unwrap();
            value
        };
        assert_eq!((read(), read()), (Some(Number(1)), Some(Number(1))));
        let mut incoming = store.receive().unwrap();
        let export = other.export().unwrap();
        let mut reader = export.reader(&[]).unwrap();
        while let Some(frame) = reader.next_frame().unwrap() {
            incoming.push(&frame).unwrap();
        }
        store.install(incoming.finish().unwrap(), |_| Ok(())).unwrap();
        assert_eq!(read(), Some(Number(2)));
    }

    #[test]
    fn the_cache_is_bounded() {
        let mut cache = WriterCache::default();
        let value = Some(vec![0; 1_000].into());
        for number in 0..100_000u32 {
            cache.insert(&number.to_be_bytes(), value.clone());
            assert!(cache.get(&number.to_be_bytes()).is_some());
            assert!(cache.bytes <= LIMIT_BYTES + 2_000);
        }
        assert!(cache.values.len() < 20_000);
    }
}
