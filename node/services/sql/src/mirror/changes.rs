//! Finds the records whose rows the copy lacks, and turns them into rows.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;

use rusqlite::types::Value;
use storage::{Fault, Raw, ReadBytes, Watch};
use xxhash_rust::xxh3::xxh3_64_with_seed;

use super::statements::{copy_row, tables_of};
use crate::Replica;
use crate::record::{Record, Source};
use crate::tables::{REVISION, SOURCES};

/// The memory for keys that wait. Beyond it, the copy is compared again.
const WATCH_BYTES: usize = 16 << 20;
/// The most changes in one transaction.
const BATCH_KEYS: u64 = 20_000;
const BATCH_BYTES: usize = 16 << 20;

/// A key of the state, with its table's prefix.
pub(super) type Key = Vec<u8>;

pub(super) struct Changes {
    replica: Replica,
    watch: Watch,
    with_personal_data: bool,
}

pub(super) struct Batch {
    pub records: Vec<Copied>,
    /// With these records, the copy has every change up to this index. `None` if more are waiting.
    pub index: Option<u64>,
}

pub(super) struct Copied {
    pub key: Key,
    /// `None` for a record that was deleted.
    pub hash: Option<i64>,
    pub source: &'static Source,
    pub owner: Vec<Value>,
    /// For each of the source's documented tables, in the text format of `COPY`.
    pub rows: Vec<String>,
}

impl Changes {
    pub fn begin(replica: Replica, with_personal_data: bool) -> Self {
        let ids = Vec::from_iter(copied_sources().map(|source| source.id));
        let (_, watch) = replica.store.watch(&ids, WATCH_BYTES);
        Self { replica, watch, with_personal_data }
    }

    /// Returns whether changes were missed since the last call.
    pub fn take_gap(&self) -> bool {
        self.watch.position().has_gap && {
            self.watch.reset();
            true
        }
    }

    /// The hash also changes with everything else that the rows depend on.
    fn hash(&self, value: &[u8]) -> i64 {
        xxh3_64_with_seed(value, u64::from(REVISION) << 1 | u64::from(self.with_personal_data)).cast_signed()
    }

    /// Compares the next records after a key with the hashes in the copy, of which `copied` has the next `page`. Returns
    /// the keys that differ, and the last key that was compared unless this is the end.
    pub fn compare(
        &self,
        after: &[u8],
        mut copied: BTreeMap<Key, i64>,
        page: usize,
    ) -> Result<(Vec<Key>, Option<Key>), Fault> {
        let mut sources = Vec::from_iter(copied_sources().filter(|source| after < source.end().as_slice()));
        sources.sort_by_key(|source| source.id);
        let mut own = BTreeMap::<Key, i64>::new();
        let mut bytes = 0;
        let mut is_full = false;
        for source in sources {
            let mut last = Some(after.to_vec()).filter(|after| after.starts_with(&source.head()));
            while !is_full {
                let records = source.scan(&self.replica.store.view(), last.as_deref())?;
                let Some((key, _)) = records.last() else { break };
                last = Some(key.to_vec());
                own.extend(records.iter().map(|(key, value)| (key.to_vec(), self.hash(value))));
                bytes += records.iter().map(|(_, value)| value.len()).sum::<usize>();
                is_full = own.len() >= page || bytes >= BATCH_BYTES;
            }
        }
        let ends = [(&own, is_full), (&copied, copied.len() >= page)];
        let end = ends
            .iter()
            .filter(|(_, is_full)| *is_full)
            .filter_map(|(keys, _)| keys.keys().next_back())
            .min()
            .cloned();
        own.retain(|key, hash| copied.remove(key) != Some(*hash));
        let stale = own.into_keys().chain(copied.into_keys());
        Ok((stale.filter(|key| end.as_ref().is_none_or(|end| key <= end)).collect(), end))
    }

    /// Reads the records of the `stale` keys, and of those that have changed.
    pub fn read(&self, stale: Vec<Key>) -> Result<Batch, Fault> {
        let (view, start) = self.replica.store.view_with(&self.watch);
        let index = (self.replica.index_of)(&view)?;
        let mut values = BTreeMap::new();
        for key in stale {
            let value = view.get_bytes(&key)?;
            values.insert(key, value);
        }
        let mut bytes = 0;
        for _ in 0..(start.noted - start.taken).min(BATCH_KEYS) {
            let Some(key) = self.watch.take() else { break };
            if let Entry::Vacant(entry) = values.entry(key) {
                let value = view.get_bytes(entry.key())?;
                bytes += entry.insert(value).as_ref().map_or(0, |value| value.len());
            }
            if bytes >= BATCH_BYTES {
                break;
            }
        }
        drop(view);
        let mut records = Vec::new();
        for (key, value) in values {
            records.extend(self.copied(key, value.as_ref())?);
        }
        let end = self.watch.position();
        Ok(Batch { records, index: (end.taken >= start.noted && !end.has_gap).then_some(index) })
    }

    fn copied(&self, key: Key, value: Option<&Raw>) -> Result<Option<Copied>, Fault> {
        let Some(mut record) = Record::of(&key, value)? else { return Ok(None) };
        let rows = tables_of(record.source).map(|table| {
            let mut text = String::new();
            record
                .take(table)
                .iter()
                .for_each(|row| copy_row(&mut text, table, row, self.with_personal_data));
            text
        });
        let rows = rows.collect();
        let hash = value.map(|value| self.hash(value));
        Ok(Some(Copied { key, hash, source: record.source, owner: record.owner, rows }))
    }
}

/// Of the other records, not even the keys and hashes leave the shop.
fn copied_sources() -> impl Iterator<Item = &'static Source> {
    SOURCES.iter().filter(|&source| tables_of(source).next().is_some())
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use shop::order::testing::Desk;
    use shop::storefront::{Redirects, Target};
    use storage::TableId;

    use super::Changes;
    use crate::testing::replica;

    #[test]
    fn a_record_without_documented_rows_is_not_copied() {
        let mut desk = Desk::new();
        let changes = Changes::begin(replica(&desk.harness.store), true);
        desk.write::<Redirects>(&"/old".to_owned(), &Target { url: "/new".into() });
        let (stale, _) = changes.compare(&[], BTreeMap::new(), 1_000).unwrap();
        let records = changes.read(stale).unwrap().records;
        assert!(!records.is_empty());
        assert!(records.iter().all(|record| record.source.id != TableId::of::<Redirects>()));
    }
}
