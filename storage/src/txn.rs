//! A transaction: the changes of a run of log entries, over the engine, until they are committed as one
//! batch.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::marker::PhantomData;
use std::ops::Bound;
use std::sync::Arc;

use crate::codec::Value;
use crate::engine::{Direction, Engine, KeyRange, Raw, Scan};
use crate::fault::Fault;
use crate::key::{HEAD_BYTES, Scope, is_replicated};
use crate::overlay::{Merge, WrittenRange};
use crate::read::{ReadBytes, possible_key, table_key};
use crate::shared_records::SharedRecords;
use crate::store::Store;
use crate::table::{Table, TableId, key_of};
use crate::writer_cache::WriterCache;

/// The changes of a transaction, by whole key.
pub(crate) type Written = BTreeMap<Raw, Slot>;

/// The change of one key.
#[derive(Debug, Clone)]
pub(crate) struct Slot {
    /// The value in the engine: digests, views and exports need it.
    pub(crate) old: Option<Raw>,
    /// The new value; `None` deletes the record.
    pub(crate) new: Option<Raw>,
    /// The savepoint after which the key was last changed.
    savepoint: u64,
}

/// A record that changed since the savepoint.
#[derive(Debug, Clone, Copy)]
pub struct Change<'t> {
    /// The prefix of its table.
    pub prefix: u8,
    /// What follows the scope in the whole key: see [`key_of`].
    pub key: &'t [u8],
    /// The stored bytes at the savepoint; `None` if there was no record.
    pub before: Option<&'t Raw>,
    /// The stored bytes now; `None` if the record was deleted.
    pub after: Option<&'t Raw>,
}

/// Changes over the state at which the transaction began.
///
/// One command runs between [`set_savepoint`](Txn::set_savepoint) and
/// [`release_savepoint`](Txn::release_savepoint) or [`rollback`](Txn::rollback). [`Store::commit`] writes all
/// commands of the run as one batch. A transaction holds no lock: the commit checks that no other commit came
/// in between.
pub struct Txn<'s> {
    pub(crate) engine: Arc<dyn Engine>,
    /// The number of the commit after which the transaction began.
    pub(crate) began: u64,
    pub(crate) written: Written,
    /// Records that were read from the engine.
    pub(crate) cache: RefCell<WriterCache>,
    /// The suffixes of written keys, in tables that have a suffix filter. Rolled-back writes stay in the set.
    suffixes: BTreeSet<(u8, Raw)>,
    undo: Vec<(Raw, Option<Slot>)>,
    savepoint: u64,
    scope: Scope,
    store: PhantomData<&'s Store>,
}

impl<'s> Txn<'s> {
    pub(crate) fn new(engine: Arc<dyn Engine>, began: u64, cache: WriterCache) -> Txn<'s> {
        Txn {
            engine,
            began,
            written: BTreeMap::new(),
            cache: RefCell::new(cache),
            suffixes: BTreeSet::new(),
            undo: Vec::new(),
            savepoint: 0,
            scope: Scope::NODE,
            store: PhantomData,
        }
    }

    /// Sets the scope of all later operations. A transaction begins in [`Scope::NODE`].
    pub fn set_scope(&mut self, scope: Scope) {
        self.scope = scope;
    }

    /// Sets a savepoint before a command. Earlier changes are kept.
    pub fn set_savepoint(&mut self) {
        self.undo.clear();
        self.savepoint += 1;
    }

    /// Undoes every change since the savepoint.
    pub fn rollback(&mut self) {
        while let Some((key, before)) = self.undo.pop() {
            match before {
                Some(slot) => self.written.insert(key, slot),
                None => self.written.remove(&key),
            };
        }
        self.savepoint += 1;
    }

    /// Keeps every change since the savepoint, after a command has succeeded.
    pub fn release_savepoint(&mut self) {
        self.set_savepoint();
    }

    /// Returns the size of all keys and values that the transaction writes.
    pub fn written_bytes(&self) -> usize {
        self.written.iter().map(|(key, slot)| key.len() + slot.new.as_ref().map_or(0, |new| new.len())).sum()
    }

    /// Returns the number of keys that changed since the savepoint.
    pub fn changed_keys(&self) -> usize {
        self.undo.len()
    }

    /// Returns the records of replicated tables that changed since the savepoint, in the order of their first
    /// change.
    pub fn changes(&self) -> impl Iterator<Item = Change<'_>> {
        self.undo.iter().filter_map(|(key, before)| {
            let now = self.written.get(key)?;
            let before = before.as_ref().map_or(&now.old, |before| &before.new);
            let prefix = *key.first()?;
            let key = key.get(HEAD_BYTES..)?;
            let change = Change { prefix, key, before: before.as_ref(), after: now.new.as_ref() };
            is_replicated(prefix).then_some(change)
        })
    }

    /// Returns the keys of one table that any command of the transaction has set or deleted, in the current scope.
    pub fn written_keys<T: Table>(&self) -> Result<Vec<T::Key>, Fault> {
        let head = TableId::of::<T>().head(self.scope);
        let from_head = self.written.range::<[u8], _>((Bound::Included(head.as_slice()), Bound::Unbounded));
        let keys = from_head.map(|(key, _)| key).take_while(|key| key.starts_with(&head));
        keys.map(|key| key_of::<T>(&key[HEAD_BYTES..])).collect()
    }

    /// Sets a record, whether it exists or not. It reads the old value once.
    pub fn put<T: Table>(&mut self, key: &T::Key, value: &T::Value) -> Result<(), Fault> {
        let key = table_key::<T>(self.scope, key)?;
        let new = Raw::from(value.encode()?);
        self.note_suffix::<T>(&key);
        if let Some((key, slot)) = self.slot(&key) {
            self.change(key, slot.old, Some(new));
        } else {
            let old = self.stored(&key)?;
            self.change(key.into(), old, Some(new));
        }
        Ok(())
    }

    /// Inserts a record under a new key, without reading the engine. An existing key is a defect of the
    /// caller. It is found at once if this run wrote the key, if the writer has cached it, and always with
    /// debug assertions. Otherwise the digest is wrong from here on, and the next scrub reports it.
    pub fn insert<T: Table>(&mut self, key: &T::Key, value: &T::Value) -> Result<(), Fault> {
        let key = table_key::<T>(self.scope, key)?;
        let new = Raw::from(value.encode()?);
        self.note_suffix::<T>(&key);
        let (key, old) = match self.slot(&key) {
            Some((_, Slot { new: Some(_), .. })) => return Err(Fault::KeyExists { table: T::PREFIX }),
            Some((key, slot)) => (key, slot.old),
            None => {
                let is_cached = self.cache.borrow().get(&key).is_some_and(Option::is_some);
                if is_cached || (cfg!(debug_assertions) && self.engine.get(&key)?.is_some()) {
                    return Err(Fault::KeyExists { table: T::PREFIX });
                }
                (Raw::from(key), None)
            }
        };
        self.change(key, old, Some(new));
        Ok(())
    }

    /// Deletes a record. Returns whether it existed.
    pub fn delete<T: Table>(&mut self, key: &T::Key) -> Result<bool, Fault> {
        let Some(key) = possible_key::<T>(self.scope, key) else { return Ok(false) };
        if let Some((key, slot)) = self.slot(&key) {
            let was_there = slot.new.is_some();
            if was_there {
                self.change(key, slot.old, None);
            }
            return Ok(was_there);
        }
        let Some(old) = self.stored(&key)? else { return Ok(false) };
        self.change(key.into(), Some(old), None);
        Ok(true)
    }

    /// Notes the suffix of a key that is being written.
    fn note_suffix<T: Table>(&mut self, key: &[u8]) {
        if T::FILTER_SUFFIX_BYTES > 0 {
            let suffix = &key[key.len().saturating_sub(T::FILTER_SUFFIX_BYTES)..];
            self.suffixes.insert((T::PREFIX, suffix.into()));
        }
    }

    fn slot(&self, key: &[u8]) -> Option<(Raw, Slot)> {
        self.written.get_key_value(key).map(|(key, slot)| (key.clone(), slot.clone()))
    }

    /// Returns the value in the engine.
    fn stored(&self, key: &[u8]) -> Result<Option<Raw>, Fault> {
        if let Some(cached) = self.cache.borrow().get(key) {
            return Ok(cached.clone());
        }
        self.engine.get(key)
    }

    fn change(&mut self, key: Raw, old: Option<Raw>, new: Option<Raw>) {
        let slot = Slot { old, new, savepoint: self.savepoint };
        let before = self.written.insert(key.clone(), slot);
        // Only the first change since the savepoint goes into the undo log: a rollback restores the value
        // before it.
        if before.as_ref().is_none_or(|before| before.savepoint != self.savepoint) {
            self.undo.push((key, before));
        }
    }
}

impl ReadBytes for Txn<'_> {
    fn scope(&self) -> Scope {
        self.scope
    }

    fn get_bytes(&self, key: &[u8]) -> Result<Option<Raw>, Fault> {
        if let Some(slot) = self.written.get(key) {
            return Ok(slot.new.clone());
        }
        if let Some(cached) = self.cache.borrow().get(key) {
            return Ok(cached.clone());
        }
        let found = self.engine.get(key)?;
        self.cache.borrow_mut().insert(key, found.clone());
        Ok(found)
    }

    fn may_contain_suffix_bytes(&self, prefix: u8, suffix: &[u8]) -> Result<bool, Fault> {
        Ok(self.suffixes.contains(&(prefix, suffix.into()))
            || self.engine.may_contain_suffix(prefix, suffix)?)
    }

    fn shared_records(&self) -> Option<&SharedRecords> {
        self.engine.shared_records()
    }

    fn scan_bytes<'a>(&'a self, range: KeyRange, direction: Direction) -> Scan<'a> {
        if self.written.is_empty() {
            return self.engine.scan(range, direction);
        }
        let written = WrittenRange::new(&self.written, &range, direction);
        Box::new(Merge::new(written, direction, self.engine.scan(range, direction)))
    }
}
