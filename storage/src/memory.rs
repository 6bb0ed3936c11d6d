//! An engine in memory, for tests and simulation. It can lose what was not flushed, as a crash does.

use std::collections::BTreeMap;
use std::ops::Bound;
use std::sync::{Mutex, MutexGuard, PoisonError, RwLock};

use crate::engine::{Batch, Direction, Engine, KeyRange, Raw, Scan};
use crate::fault::Fault;
use crate::shared_records::SharedRecords;

/// How many records a scan copies under the lock at a time.
const CHUNK: usize = 64;

/// The values that one batch replaced.
type Undo = Vec<(Raw, Option<Raw>)>;

/// A map in memory.
#[derive(Debug, Default)]
pub struct MemoryEngine {
    records: RwLock<BTreeMap<Raw, Raw>>,
    /// The batches since the last flush, oldest first; `None` if crashes are not simulated.
    unflushed: Option<Mutex<Vec<Undo>>>,
    shared_records: SharedRecords,
}

impl MemoryEngine {
    /// An empty map that does not simulate crashes.
    pub fn new() -> MemoryEngine {
        MemoryEngine::default()
    }

    /// An empty map that keeps an undo log for [`crash`](MemoryEngine::crash). The undo log grows until the
    /// next flush.
    pub fn with_crashes() -> MemoryEngine {
        MemoryEngine { unflushed: Some(Mutex::default()), ..MemoryEngine::default() }
    }

    /// Simulates a crash: of the batches since the last flush, only the first `survivors` remain. Returns how
    /// many there were.
    pub fn crash(&self, survivors: usize) -> usize {
        let mut records = self.records.write().unwrap_or_else(PoisonError::into_inner);
        let Some(mut unflushed) = self.unflushed() else { return 0 };
        let before = unflushed.len();
        while unflushed.len() > survivors {
            for (key, old) in unflushed.pop().into_iter().flatten() {
                match old {
                    Some(value) => records.insert(key, value),
                    None => records.remove(&key),
                };
            }
        }
        unflushed.clear();
        before
    }

    /// Copies the map. All records of the copy count as flushed.
    pub fn copy(&self) -> MemoryEngine {
        let records = self.records.read().unwrap_or_else(PoisonError::into_inner).clone();
        MemoryEngine { records: RwLock::new(records), ..MemoryEngine::with_crashes() }
    }

    fn unflushed(&self) -> Option<MutexGuard<'_, Vec<Undo>>> {
        self.unflushed.as_ref().map(|undo| undo.lock().unwrap_or_else(PoisonError::into_inner))
    }

    fn chunk(&self, range: &KeyRange, direction: Direction) -> Vec<(Raw, Raw)> {
        if range.is_empty() {
            return Vec::new();
        }
        let records = self.records.read().unwrap_or_else(PoisonError::into_inner);
        let end = range.end.as_deref().map_or(Bound::Unbounded, Bound::Excluded);
        let found = records.range::<[u8], _>((Bound::Included(range.start.as_slice()), end));
        let shared = |(key, value): (&Raw, &Raw)| (key.clone(), value.clone());
        match direction {
            Direction::Forward => found.take(CHUNK).map(shared).collect(),
            Direction::Reverse => found.rev().take(CHUNK).map(shared).collect(),
        }
    }
}

impl Engine for MemoryEngine {
    fn get(&self, key: &[u8]) -> Result<Option<Raw>, Fault> {
        Ok(self.records.read().unwrap_or_else(PoisonError::into_inner).get(key).cloned())
    }

    fn scan<'a>(&'a self, range: KeyRange, direction: Direction) -> Scan<'a> {
        Box::new(ChunkedScan { engine: self, range, direction, chunk: Vec::new().into_iter(), ended: false })
    }

    fn shared_records(&self) -> Option<&SharedRecords> {
        Some(&self.shared_records)
    }

    fn commit(&self, batch: Batch) -> Result<(), Fault> {
        let mut records = self.records.write().unwrap_or_else(PoisonError::into_inner);
        let mut undo = Undo::with_capacity(batch.len());
        for (key, new) in batch.into_writes() {
            let old = match new {
                Some(value) => records.insert(key.clone(), value),
                None => records.remove(&key),
            };
            undo.push((key, old));
        }
        if let Some(mut unflushed) = self.unflushed() {
            unflushed.push(undo);
        }
        Ok(())
    }

    fn flush(&self) -> Result<(), Fault> {
        // Under the records' lock, so that a batch is either wholly before the flush or wholly after it.
        let _records = self.records.write().unwrap_or_else(PoisonError::into_inner);
        if let Some(mut unflushed) = self.unflushed() {
            unflushed.clear();
        }
        Ok(())
    }

    fn size_bytes(&self) -> Result<u64, Fault> {
        let records = self.records.read().unwrap_or_else(PoisonError::into_inner);
        Ok(records.iter().map(|(key, value)| (key.len() + value.len()) as u64).sum())
    }

    fn is_durable(&self) -> bool {
        false
    }

    fn retire(&self) {}
}

/// A scan that copies records in chunks, so that it holds no lock between two records.
struct ChunkedScan<'a> {
    engine: &'a MemoryEngine,
    range: KeyRange,
    direction: Direction,
    chunk: std::vec::IntoIter<(Raw, Raw)>,
    ended: bool,
}

impl Iterator for ChunkedScan<'_> {
    type Item = Result<(Raw, Raw), Fault>;

    fn next(&mut self) -> Option<Self::Item> {
        if self.chunk.len() == 0 && !self.ended {
            let chunk = self.engine.chunk(&self.range, self.direction);
            self.ended = chunk.len() < CHUNK;
            if let Some((last, _)) = chunk.last() {
                match self.direction {
                    Direction::Forward => self.range.start = [last, &[0][..]].concat(),
                    Direction::Reverse => self.range.end = Some(last.to_vec()),
                }
            }
            self.chunk = chunk.into_iter();
        }
        self.chunk.next().map(Ok)
    }
}

#[cfg(test)]
mod tests {
    use crate::engine::{Batch, Engine};

    use super::MemoryEngine;

    fn put(engine: &MemoryEngine, key: &[u8], value: &[u8]) {
        let mut batch = Batch::default();
        batch.put(key.into(), value.into());
        engine.commit(batch).unwrap();
    }

    #[test]
    fn a_crash_keeps_what_was_flushed_and_a_prefix_of_the_rest() {
        let engine = MemoryEngine::with_crashes();
        put(&engine, b"a", b"1");
        engine.flush().unwrap();
        put(&engine, b"a", b"2");
        put(&engine, b"b", b"1");
        put(&engine, b"a", b"3");
        assert_eq!(engine.crash(2), 3);
        assert_eq!(engine.get(b"a").unwrap().as_deref(), Some(&b"2"[..]));
        assert_eq!(engine.get(b"b").unwrap().as_deref(), Some(&b"1"[..]));
        put(&engine, b"b", b"2");
        engine.crash(0);
        assert_eq!(engine.get(b"b").unwrap().as_deref(), Some(&b"1"[..]));
    }
}
