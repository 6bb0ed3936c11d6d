//! A write-behind engine. It collects commits in memory, and a writer thread writes many of them at once to
//! an inner engine: sorted, and each key once.
//!
//! This is safe because every acknowledged command is durable in the log, and replayed from there. After a
//! crash the state may therefore be older, but it must be consistent. One large batch in the inner engine
//! would block every reader, and single writes are not atomic together. So the writer proceeds in this order,
//! as the double-write buffer of InnoDB does:
//!
//! 1. It writes the changes of a memtable to a *redo file* and syncs it.
//! 2. It writes the changes to the inner engine one by one.
//! 3. When the inner engine has flushed, it removes the redo file.
//!
//! Opening the engine applies a redo file that is left. A copy that is not in use yet needs none of this:
//! [`Engine::load`] writes its records directly to the inner engine.
//!
//! ```text
//! commit ─▶ active ──16 MiB, a flush, or 10 s──▶ flushing ─▶ redo file, fsync ─▶ inner engine ─▶ flush ─▶ file removed
//!           memtable                             memtable              └ durable from here on
//! ```

mod key_filter;
mod memtable;
mod pending;
mod read_cache;
mod redo;
mod scan;
mod writer;

#[cfg(test)]
mod tests;

use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::JoinHandle;

use crate::engine::{Batch, Direction, Engine, KeyRange, Raw, Scan, Throttle};
use crate::fault::Fault;
use crate::shared_records::SharedRecords;

use read_cache::Lookup;
use redo::Redo;
use scan::MergedScan;
use writer::{Limits, Shared};

/// Returns whether a redo file is left, which only this engine can apply.
pub(crate) fn has_redo(directory: &Path) -> bool {
    Redo::in_directory(directory).exists()
}

/// The write-behind engine. Dropping it writes all changes to the inner engine, unless it was retired.
pub(crate) struct WriteBehind {
    shared: Arc<Shared>,
    writer: Option<JoinHandle<()>>,
    /// Whether loaded records are not flushed yet.
    loaded: AtomicBool,
    retired: AtomicBool,
}

impl WriteBehind {
    /// Opens the engine over `engine`. The redo file is in `directory`; one that a crash left is applied.
    pub(crate) fn open(engine: Arc<dyn Engine>, directory: &Path) -> Result<WriteBehind, Fault> {
        WriteBehind::open_with(engine, directory, Limits::default())
    }

    fn open_with(engine: Arc<dyn Engine>, directory: &Path, limits: Limits) -> Result<WriteBehind, Fault> {
        let redo = Redo::in_directory(directory);
        if let Some(changes) = redo.read()? {
            tracing::info!(changes = changes.len(), "applying the redo file left by a crash");
            let changes: Vec<_> = changes.iter().map(|(key, value)| (key, value.as_ref())).collect();
            engine.write_sorted(&changes)?;
            engine.flush()?;
            redo.remove()?;
        }
        let shared = Arc::new(Shared::new(engine, redo, limits));
        let writer = std::thread::Builder::new().name("state-writer".to_owned()).spawn({
            let shared = shared.clone();
            move || shared.run()
        });
        let writer = writer.map_err(|error| Fault::io("start a thread for", directory, error))?;
        let loaded = AtomicBool::new(false);
        let retired = AtomicBool::new(false);
        Ok(WriteBehind { shared, writer: Some(writer), loaded, retired })
    }
}

impl Engine for WriteBehind {
    fn get(&self, key: &[u8]) -> Result<Option<Raw>, Fault> {
        // Look at pending changes first: they stay in memory until the inner engine has them.
        let pending = self.shared.pending().get(key);
        if let Some(change) = pending {
            return Ok(change);
        }
        match self.shared.read_cache.get(key) {
            Lookup::Hit(value) => Ok(Some(value)),
            Lookup::Absent => Ok(None),
            Lookup::Miss(ticket) => {
                let found = self.shared.engine.get(key)?;
                match &found {
                    Some(value) => self.shared.read_cache.insert(&ticket, key, value),
                    None => self.shared.read_cache.insert_absent(&ticket, key),
                }
                Ok(found)
            }
        }
    }

    fn shared_records(&self) -> Option<&SharedRecords> {
        Some(&self.shared.records)
    }

    fn scan<'a>(&'a self, range: KeyRange, direction: Direction) -> Scan<'a> {
        Box::new(MergedScan::new(&self.shared, range, direction))
    }

    fn may_contain_suffix(&self, prefix: u8, suffix: &[u8]) -> Result<bool, Fault> {
        match self.shared.key_filters.may_contain_suffix(prefix, suffix) {
            Some(answer) => Ok(answer),
            None => {
                self.shared.start_key_filter(prefix, suffix.len());
                Ok(true)
            }
        }
    }

    fn make_room(&self) -> Result<(), Fault> {
        self.shared.make_room()
    }

    fn commit(&self, batch: Batch) -> Result<(), Fault> {
        self.shared.commit(batch)
    }

    fn load(&self, piece: Batch) -> Result<(), Fault> {
        // A pending change would hide the loaded record, and only one thread at a time may write to the inner
        // engine.
        if self.shared.pending().is_used() {
            return Err(Fault::Engine { doing: "load", detail: "the store already has commits".to_owned() });
        }
        self.loaded.store(true, Ordering::Release);
        let mut changes: Vec<_> = piece.writes().iter().map(|(key, value)| (key, value.as_ref())).collect();
        changes.sort_unstable();
        let written = self.shared.engine.write_sorted(&changes);
        self.shared.read_cache.forget_misses();
        written
    }

    fn flush(&self) -> Result<(), Fault> {
        if self.loaded.load(Ordering::Acquire) {
            self.shared.engine.flush()?;
            self.loaded.store(false, Ordering::Release);
        }
        self.shared.flush()
    }

    fn close(&self) -> Result<(), Fault> {
        self.shared.stop(false);
        self.shared.wait_until_ended()?;
        self.shared.engine.close()
    }

    fn purge(&self, throttle: Throttle<'_>) -> Result<(), Fault> {
        self.shared.write_through()?;
        self.shared.engine.purge(throttle)
    }

    fn has_segments(&self) -> bool {
        self.shared.engine.has_segments()
    }

    fn size_bytes(&self) -> Result<u64, Fault> {
        Ok(self.shared.engine.size_bytes()? + self.shared.redo.size_bytes())
    }

    fn is_durable(&self) -> bool {
        self.shared.engine.is_durable()
    }

    fn retire(&self) {
        self.retired.store(true, Ordering::Relaxed);
        self.shared.engine.retire();
    }
}

impl Drop for WriteBehind {
    fn drop(&mut self) {
        // The records of a retired engine are obsolete, so its changes need not be written.
        self.shared.stop(self.retired.load(Ordering::Relaxed));
        if self.writer.take().is_some_and(|writer| writer.join().is_err()) {
            tracing::error!(
                "the writer thread of the state has panicked; the log replays the missing changes"
            );
        }
    }
}
