//! Committed changes that are not in the inner engine yet.

use std::iter::Peekable;
use std::sync::Arc;

use crate::engine::{Batch, Direction, KeyRange, Raw};

use super::memtable::{Entry, Memtable};

/// A value to set, or `None` to remove the record.
pub(super) type Change = (Raw, Option<Raw>);

/// The overhead of an entry, in bytes: two fat pointers, two counters each, the head of the key, and its
/// share of a node.
const ENTRY_BYTES: usize = 112;

/// Two memtables: commits go to the active one, and the writer writes the flushing one to the inner engine.
#[derive(Default)]
pub(super) struct Pending {
    active: Memtable,
    active_bytes: usize,
    flushing: Option<Arc<Memtable>>,
    /// The number of times that the active memtable has become the flushing one.
    pub(super) rotations: u64,
}

impl Pending {
    /// Returns the latest change of a key, if any.
    pub(super) fn get(&self, key: &[u8]) -> Option<Option<Raw>> {
        let flushing = || self.flushing.as_ref().and_then(|flushing| flushing.get(key));
        self.active.get(key).or_else(flushing).cloned()
    }

    pub(super) fn add(&mut self, batch: Batch) {
        let size = |value: &Option<Raw>| value.as_ref().map_or(0, |value| value.len());
        for (key, value) in batch.into_writes() {
            let key_bytes = key.len();
            let value_bytes = size(&value);
            match self.active.insert(key, value) {
                Some(before) => self.active_bytes -= size(&before),
                None => self.active_bytes += key_bytes + ENTRY_BYTES,
            }
            self.active_bytes += value_bytes;
        }
    }

    /// Returns the keys of both memtables that begin with this byte. A key in both comes twice.
    pub(super) fn keys_with_prefix(&self, prefix: u8) -> impl Iterator<Item = &Raw> {
        let flushing = self.flushing.iter().flat_map(move |flushing| flushing.keys_with_prefix(prefix));
        self.active.keys_with_prefix(prefix).chain(flushing)
    }

    /// Returns the approximate memory of the active memtable, in bytes.
    pub(super) fn active_bytes(&self) -> usize {
        self.active_bytes
    }

    pub(super) fn has_changes(&self) -> bool {
        !self.active.is_empty()
    }

    /// Returns whether anything was ever committed.
    pub(super) fn is_used(&self) -> bool {
        self.has_changes() || self.rotations > 0
    }

    /// Makes the active memtable the flushing one. The active one must have changes, and no other may be
    /// flushing.
    pub(super) fn rotate(&mut self) -> Arc<Memtable> {
        let flushing = Arc::new(std::mem::take(&mut self.active));
        self.active_bytes = 0;
        self.rotations += 1;
        self.flushing = Some(flushing.clone());
        flushing
    }

    /// Removes the flushing memtable, after the inner engine has its changes.
    pub(super) fn remove_flushed(&mut self) -> Option<Arc<Memtable>> {
        self.flushing.take()
    }

    /// Returns the first changes of a range in scan order, at most `limit`.
    pub(super) fn chunk(&self, range: &KeyRange, direction: Direction, limit: usize) -> Vec<Change> {
        if range.is_empty() {
            return Vec::new();
        }
        let active = self.active.range(range);
        let flushing = self.flushing.iter().flat_map(|flushing| flushing.range(range));
        match direction {
            Direction::Forward => MergedChanges::new(active, flushing, direction).take(limit).collect(),
            Direction::Reverse => {
                MergedChanges::new(active.rev(), flushing.rev(), direction).take(limit).collect()
            }
        }
    }
}

/// Merges both memtables in scan order. For a key in both, the active one wins.
struct MergedChanges<A: Iterator, F: Iterator> {
    active: Peekable<A>,
    flushing: Peekable<F>,
    direction: Direction,
}

impl<'a, A: Iterator<Item = Entry<'a>>, F: Iterator<Item = Entry<'a>>> MergedChanges<A, F> {
    fn new(active: A, flushing: F, direction: Direction) -> MergedChanges<A, F> {
        MergedChanges { active: active.peekable(), flushing: flushing.peekable(), direction }
    }
}

impl<'a, A: Iterator<Item = Entry<'a>>, F: Iterator<Item = Entry<'a>>> Iterator for MergedChanges<A, F> {
    type Item = Change;

    fn next(&mut self) -> Option<Self::Item> {
        let active_first = match (self.active.peek(), self.flushing.peek()) {
            (active, None) => active.is_some(),
            (None, Some(_)) => false,
            (Some((active, _)), Some((flushing, _))) => {
                if active == flushing {
                    self.flushing.next();
                    true
                } else {
                    (active < flushing) == (self.direction == Direction::Forward)
                }
            }
        };
        let (key, change) = if active_first { self.active.next() } else { self.flushing.next() }?;
        Some((key.clone(), change.clone()))
    }
}
