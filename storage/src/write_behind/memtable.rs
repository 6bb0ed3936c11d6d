//! A memtable: changes in memory, sorted by key.

use std::borrow::Borrow;
use std::cmp::Ordering;
use std::collections::BTreeMap;
use std::ops::Bound;

use crate::engine::{KeyRange, Raw};

/// A change of a key: the value to set, or `None` to remove the record.
pub(super) type Entry<'a> = (&'a Raw, &'a Option<Raw>);

/// A key with its first 16 bytes stored beside the pointer. Most comparisons need only these, and so avoid a
/// cache miss.
#[derive(Debug)]
struct HeadedKey {
    head: u128,
    key: Raw,
}

/// The parts that are compared, of a stored key or of a key to look up.
trait Comparable {
    fn parts(&self) -> (u128, &[u8]);
}

impl Comparable for HeadedKey {
    fn parts(&self) -> (u128, &[u8]) {
        (self.head, &self.key)
    }
}

impl Comparable for (u128, &[u8]) {
    fn parts(&self) -> (u128, &[u8]) {
        *self
    }
}

impl<'a> Borrow<dyn Comparable + 'a> for HeadedKey {
    fn borrow(&self) -> &(dyn Comparable + 'a) {
        self
    }
}

impl Ord for dyn Comparable + '_ {
    fn cmp(&self, other: &Self) -> Ordering {
        self.parts().cmp(&other.parts())
    }
}

impl PartialOrd for dyn Comparable + '_ {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl PartialEq for dyn Comparable + '_ {
    fn eq(&self, other: &Self) -> bool {
        self.parts() == other.parts()
    }
}

impl Eq for dyn Comparable + '_ {}

impl Ord for HeadedKey {
    fn cmp(&self, other: &Self) -> Ordering {
        self.parts().cmp(&other.parts())
    }
}

impl PartialOrd for HeadedKey {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl PartialEq for HeadedKey {
    fn eq(&self, other: &Self) -> bool {
        self.parts() == other.parts()
    }
}

impl Eq for HeadedKey {}

/// Returns the first 16 bytes of a key, and the key. A shorter key is padded with zeros, so that different
/// heads sort as their keys do.
fn head_of(key: &[u8]) -> (u128, &[u8]) {
    let mut head = [0; 16];
    let length = key.len().min(head.len());
    head[..length].copy_from_slice(&key[..length]);
    (u128::from_be_bytes(head), key)
}

/// The changes, in one map per table, by the first byte of the keys. Most lookups are in tables that are
/// seldom written. They end at an empty map, without comparing any key.
#[derive(Debug, Default)]
pub(super) struct Memtable {
    tables: BTreeMap<u8, BTreeMap<HeadedKey, Option<Raw>>>,
    len: usize,
}

impl Memtable {
    /// Sets the change of a key. Returns its previous change, if any.
    pub(super) fn insert(&mut self, key: Raw, value: Option<Raw>) -> Option<Option<Raw>> {
        let table = self.tables.entry(table_of(&key)).or_default();
        let before = table.insert(HeadedKey { head: head_of(&key).0, key }, value);
        self.len += usize::from(before.is_none());
        before
    }

    pub(super) fn get(&self, key: &[u8]) -> Option<&Option<Raw>> {
        self.tables.get(&table_of(key))?.get(&head_of(key) as &dyn Comparable)
    }

    pub(super) fn len(&self) -> usize {
        self.len
    }

    pub(super) fn is_empty(&self) -> bool {
        self.len == 0
    }

    /// Returns all changes in key order.
    pub(super) fn iter(&self) -> impl Iterator<Item = Entry<'_>> {
        self.tables.values().flatten().map(|(HeadedKey { key, .. }, value)| (key, value))
    }

    /// Returns the keys that begin with this byte.
    pub(super) fn keys_with_prefix(&self, prefix: u8) -> impl Iterator<Item = &Raw> {
        self.tables.get(&prefix).into_iter().flat_map(BTreeMap::keys).map(|HeadedKey { key, .. }| key)
    }

    /// Returns the changes of a non-empty range, in key order.
    pub(super) fn range(&self, range: &KeyRange) -> impl DoubleEndedIterator<Item = Entry<'_>> {
        let start = range.start.as_slice();
        let end = range.end.as_deref();
        let tables = table_of(start)..=end.map_or(u8::MAX, table_of);
        let start = head_of(start);
        let end = end.map(head_of);
        let changes = self.tables.range(tables).flat_map(move |(_, table)| {
            let end = end.as_ref().map_or(Bound::Unbounded, |end| Bound::Excluded(end as &dyn Comparable));
            table.range::<dyn Comparable, _>((Bound::Included(&start as &dyn Comparable), end))
        });
        changes.map(|(HeadedKey { key, .. }, value)| (key, value))
    }
}

/// The empty key sorts before all others.
fn table_of(key: &[u8]) -> u8 {
    key.first().copied().unwrap_or_default()
}

#[cfg(test)]
impl FromIterator<(Raw, Option<Raw>)> for Memtable {
    fn from_iter<I: IntoIterator<Item = (Raw, Option<Raw>)>>(entries: I) -> Memtable {
        let mut changes = Memtable::default();
        for (key, value) in entries {
            changes.insert(key, value);
        }
        changes
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use proptest::prelude::{any, prop_assert_eq, proptest};

    use super::{KeyRange, Memtable, Raw};

    proptest! {
        /// The tables together behave as a single map.
        #[test]
        fn ranges_cross_tables(
            keys in proptest::collection::vec((proptest::collection::vec(0u8..4, 0..4), any::<bool>()), 0..40),
            start in proptest::collection::vec(0u8..4, 0..3),
            end in any::<Option<[u8; 2]>>(),
        ) {
            // Some keys differ only after the first 16 bytes.
            let long = |(key, is_long): (Vec<u8>, bool)| match key.split_first() {
                Some((first, behind)) if is_long => [[*first].as_slice(), &[0; 16], behind].concat(),
                _ => key,
            };
            let keys: Vec<Vec<u8>> = keys.into_iter().map(long).collect();
            let entries: Vec<(Raw, Option<Raw>)> = keys
                .iter()
                .enumerate()
                .map(|(at, key)| (key.as_slice().into(), (at % 3 > 0).then(|| [at as u8].as_slice().into())))
                .collect();
            let (one, changes) = (
                entries.iter().cloned().collect::<BTreeMap<_, _>>(),
                entries.into_iter().collect::<Memtable>(),
            );
            prop_assert_eq!(changes.len(), one.len());
            prop_assert_eq!(changes.iter().collect::<Vec<_>>(), one.iter().collect::<Vec<_>>());
            for key in &keys {
                prop_assert_eq!(changes.get(key), one.get(key.as_slice()));
            }
            let end = end.map(|end| end.map(|byte| byte % 5).to_vec());
            let range = KeyRange { start, end };
            if !range.is_empty() {
                let inside = |key: &Raw| **key >= *range.start && range.end.as_ref().is_none_or(|end| **key < **end);
                let expect: Vec<_> = one.iter().filter(|(key, _)| inside(key)).collect();
                prop_assert_eq!(changes.range(&range).collect::<Vec<_>>(), expect.clone());
                prop_assert_eq!(changes.range(&range).rev().collect::<Vec<_>>(), expect.into_iter().rev().collect::<Vec<_>>());
            }
        }
    }
}
