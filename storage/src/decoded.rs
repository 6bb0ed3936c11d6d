//! Keeps the decoded form of a record that many commands read and few change.

use std::sync::Arc;

use crate::codec::Value;
use crate::engine::Raw;
use crate::fault::Fault;
use crate::read::{Read, ReadBytes};
use crate::table::Table;

/// The record that was read last. Each use compares its bytes with the stored ones, so it is never stale.
#[derive(Debug, Default)]
pub struct Decoded<V> {
    bytes: Option<Raw>,
    value: Arc<V>,
}

impl<V: Value + Default> Decoded<V> {
    /// Returns the only record of a table, or the default if there is none.
    pub fn get<T: Table<Key = (), Value = V>>(&mut self, read: &dyn ReadBytes) -> Result<Arc<V>, Fault> {
        let bytes = read.stored::<T>(&())?.map(|stored| stored.bytes().clone());
        if bytes != self.bytes {
            self.value = Arc::new(bytes.as_deref().map(V::decode).transpose()?.unwrap_or_default());
            self.bytes = bytes;
        }
        Ok(Arc::clone(&self.value))
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use super::Decoded;
    use crate::{MemoryDisk, Table};

    #[derive(Default, serde::Serialize, serde::Deserialize)]
    struct Number(u64);
    crate::versioned!(Number, 1);

    struct Numbers;

    impl Table for Numbers {
        const PREFIX: u8 = 0x20;
        const NAME: &'static str = "numbers";
        type Key = ();
        type Value = Number;
    }

    #[test]
    fn a_record_is_decoded_once_and_follows_changes_and_rollbacks() {
        let store = MemoryDisk::new().open().unwrap();
        let mut txn = store.begin();
        let mut decoded = Decoded::<Number>::default();
        for number in [1, 2] {
            txn.put::<Numbers>(&(), &Number(number)).unwrap();
            let first = decoded.get::<Numbers>(&txn).unwrap();
            assert_eq!(first.0, number);
            assert!(Arc::ptr_eq(&first, &decoded.get::<Numbers>(&txn).unwrap()));
        }
        txn.rollback();
        assert_eq!(decoded.get::<Numbers>(&txn).unwrap().0, 0);
    }
}
