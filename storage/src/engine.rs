//! The interface of a storage engine: an ordered map of bytes with atomic batches. An engine knows no tables,
//! digests or transactions.

use std::ops::ControlFlow;
use std::sync::Arc;
use std::time::Duration;

use crate::fault::Fault;
use crate::shared_records::SharedRecords;

/// Stored bytes, shared rather than copied.
pub type Raw = Arc<[u8]>;

/// A lazy scan over records in key order. It is `Send`, so that an export can run on any thread.
pub type Scan<'a> = Box<dyn Iterator<Item = Result<(Raw, Raw), Fault>> + Send + 'a>;

/// Is called after each piece of a long task, with the time that the piece took. It can pause or cancel.
pub type Throttle<'a> = &'a mut dyn FnMut(Duration) -> ControlFlow<()>;

/// The keys from `start` (included) to `end` (excluded; `None`: no end).
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct KeyRange {
    /// The first key.
    pub start: Vec<u8>,
    /// The key before which the range ends.
    pub end: Option<Vec<u8>>,
}

impl KeyRange {
    /// The range of all keys.
    pub fn everything() -> KeyRange {
        KeyRange { start: Vec::new(), end: None }
    }

    /// Returns whether the range contains no key.
    pub fn is_empty(&self) -> bool {
        self.end.as_ref().is_some_and(|end| *end <= self.start)
    }
}

/// The order in which a scan returns keys.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Direction {
    /// Smallest first.
    Forward,
    /// Largest first.
    Reverse,
}

impl Direction {
    /// Returns the opposite direction.
    pub fn reversed(self) -> Direction {
        match self {
            Direction::Forward => Direction::Reverse,
            Direction::Reverse => Direction::Forward,
        }
    }
}

/// Changes that become visible and durable together. A key occurs at most once.
#[derive(Debug, Default)]
pub struct Batch {
    writes: Vec<(Raw, Option<Raw>)>,
}

impl Batch {
    /// A batch of one change: a value to set, or `None` to remove the record.
    pub fn of(key: Raw, value: Option<Raw>) -> Batch {
        Batch { writes: vec![(key, value)] }
    }

    /// Sets `key` to `value`.
    pub fn put(&mut self, key: Raw, value: Raw) {
        self.writes.push((key, Some(value)));
    }

    /// Removes `key`.
    pub fn delete(&mut self, key: Raw) {
        self.writes.push((key, None));
    }

    /// Returns the number of keys that the batch changes.
    pub fn len(&self) -> usize {
        self.writes.len()
    }

    /// Returns whether the batch changes nothing.
    pub fn is_empty(&self) -> bool {
        self.writes.is_empty()
    }

    /// The changes, borrowed.
    pub(crate) fn writes(&self) -> &[(Raw, Option<Raw>)] {
        &self.writes
    }

    /// The changes: a value to set, or `None` to remove.
    pub fn into_writes(self) -> impl Iterator<Item = (Raw, Option<Raw>)> {
        self.writes.into_iter()
    }
}

/// An ordered map of bytes, for many readers and exactly one writing thread.
pub trait Engine: Send + Sync + 'static {
    /// Returns the value of a key.
    fn get(&self, key: &[u8]) -> Result<Option<Raw>, Fault>;

    /// Returns `false` only if no key begins with `prefix` and ends with `suffix`. An engine that does not
    /// know returns `true`.
    fn may_contain_suffix(&self, prefix: u8, suffix: &[u8]) -> Result<bool, Fault> {
        let _ = (prefix, suffix);
        Ok(true)
    }

    /// Scans a range. A scan beside commits does not show one moment of the map. Each record it returns
    /// existed at some time during the scan. Keys come in strict order, and a key that does not change during
    /// the scan is returned.
    fn scan<'a>(&'a self, range: KeyRange, direction: Direction) -> Scan<'a>;

    /// Waits while too many committed changes are not yet written. The writer calls it before
    /// [`commit`](Engine::commit), without holding locks.
    fn make_room(&self) -> Result<(), Fault> {
        Ok(())
    }

    /// Sets or removes one record. The change is atomic by itself, not together with changes before or after
    /// it.
    fn write(&self, key: &Raw, value: Option<&Raw>) -> Result<(), Fault> {
        self.commit(Batch::of(key.clone(), value.cloned()))
    }

    /// Sets or removes many records, as [`write`](Engine::write) does. The changes come in ascending order of
    /// their keys.
    fn write_sorted(&self, changes: &[(&Raw, Option<&Raw>)]) -> Result<(), Fault> {
        changes.iter().try_for_each(|(key, value)| self.write(key, *value))
    }

    /// Applies a batch. After a crash the whole batch is there or none of it, and only the latest batches can
    /// be lost.
    fn commit(&self, batch: Batch) -> Result<(), Fault>;

    /// Writes a part of a copy that is not in use yet. Unlike [`commit`](Engine::commit), it need not be
    /// atomic. It must come before any commit. Only the innermost engine caches the records.
    fn load(&self, piece: Batch) -> Result<(), Fault> {
        self.commit(piece)
    }

    /// Returns once everything committed or loaded before is durable.
    fn flush(&self) -> Result<(), Fault>;

    /// Rewrites the segments that have deleted or replaced records, if the engine has segments.
    fn purge(&self, throttle: Throttle<'_>) -> Result<(), Fault> {
        let _ = throttle;
        Ok(())
    }

    /// Drops the cached data that nothing has read since the last call.
    fn expire_caches(&self) {}

    /// Returns the cache of decoded records. The engine only owns it, so that it expires with the other caches.
    fn shared_records(&self) -> Option<&SharedRecords> {
        None
    }

    /// Returns whether the engine has begun to move records into segments.
    fn has_segments(&self) -> bool {
        false
    }

    /// Writes everything that was committed into the engine's own files. No commit may follow.
    fn close(&self) -> Result<(), Fault> {
        self.flush()
    }

    /// Returns the size in bytes: on disk if the engine has files, else in memory (approximately).
    fn size_bytes(&self) -> Result<u64, Fault>;

    /// Returns whether the engine keeps its records in files.
    fn is_durable(&self) -> bool;

    /// Marks the engine as obsolete: its files are removed when the last handle to it is dropped.
    fn retire(&self);
}
