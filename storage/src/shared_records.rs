//! Keeps large records decoded, for all views and transactions.

use std::any::Any;
use std::fmt;
use std::sync::Arc;

use crate::cache::Cache;
use crate::engine::Raw;
use crate::fault::Fault;

/// Smaller records are decoded for each read, which takes microseconds.
const MIN_BYTES: usize = 2 << 10;
/// Counts stored bytes. The decoded forms are up to about ten times as large.
const LIMIT_BYTES: usize = 16 << 20;

/// The decoded records by whole key. Each use compares their bytes with those that the reader sees, so none is ever stale.
pub struct SharedRecords(Cache<Vec<u8>, Record>);

struct Record {
    bytes: Raw,
    value: Arc<dyn Any + Send + Sync>,
}

impl Default for SharedRecords {
    fn default() -> SharedRecords {
        SharedRecords(Cache::new(LIMIT_BYTES, |record: &Record| record.bytes.len()))
    }
}

impl fmt::Debug for SharedRecords {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("SharedRecords")
    }
}

impl SharedRecords {
    /// Returns what `decode` makes of the bytes of a record.
    pub(crate) fn get<V: Any + Send + Sync>(
        &self,
        key: Vec<u8>,
        bytes: &Raw,
        decode: impl FnOnce() -> Result<V, Fault>,
    ) -> Result<Arc<V>, Fault> {
        if bytes.len() < MIN_BYTES {
            return decode().map(Arc::new);
        }
        let known = self.0.get(key.clone());
        let is_same_copy = known.as_ref().is_some_and(|known| Arc::ptr_eq(&known.bytes, bytes));
        let known = known.filter(|known| is_same_copy || known.bytes == *bytes);
        let value = match known.and_then(|known| Arc::clone(&known.value).downcast::<V>().ok()) {
            Some(value) if is_same_copy => return Ok(value),
            // With the reader's copy of the bytes, the next use need not compare them.
            Some(value) => value,
            None => Arc::new(decode()?),
        };
        self.0.insert(key, Arc::new(Record { bytes: Arc::clone(bytes), value: Arc::<V>::clone(&value) }));
        Ok(value)
    }

    /// Drops the records that were not used since the last call.
    pub(crate) fn expire(&self) {
        self.0.expire();
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use super::MIN_BYTES;
    use crate::{MemoryDisk, Read, ReadBytes, Store, Table};

    #[derive(serde::Serialize, serde::Deserialize)]
    struct Text(String);
    crate::versioned!(Text, 1);

    struct Texts;

    impl Table for Texts {
        const PREFIX: u8 = 0x20;
        const NAME: &'static str = "texts";
        type Key = ();
        type Value = Text;
    }

    fn large(letter: &str) -> Text {
        Text(letter.repeat(MIN_BYTES))
    }

    fn put(store: &Store, text: &Text) {
        let mut txn = store.begin();
        txn.put::<Texts>(&(), text).unwrap();
        store.commit(txn).unwrap();
    }

    fn shared(read: &dyn ReadBytes) -> Arc<Text> {
        read.shared::<Texts, Text>(&()).unwrap().unwrap()
    }

    #[test]
    fn a_large_record_is_decoded_once_and_a_small_one_is_not_kept() {
        let store = MemoryDisk::new().open().unwrap();
        put(&store, &large("a"));
        let first = shared(&store.view());
        assert!(Arc::ptr_eq(&first, &shared(&store.view())));
        let mut txn = store.begin();
        txn.put::<Texts>(&(), &large("a")).unwrap();
        assert!(Arc::ptr_eq(&first, &shared(&txn)));
        drop(txn);
        put(&store, &Text("a".into()));
        assert!(!Arc::ptr_eq(&shared(&store.view()), &shared(&store.view())));
    }

    #[test]
    fn each_reader_gets_the_record_of_its_own_moment() {
        let store = MemoryDisk::new().open().unwrap();
        put(&store, &large("a"));
        let earlier = store.view();
        put(&store, &large("b"));
        let mut txn = store.begin();
        txn.put::<Texts>(&(), &large("c")).unwrap();
        for _ in 0..2 {
            assert!(shared(&earlier).0.starts_with('a'));
            assert!(shared(&store.view()).0.starts_with('b'));
            assert!(shared(&txn).0.starts_with('c'));
        }
        txn.rollback();
        assert!(shared(&txn).0.starts_with('b'));
    }
}
