//! An engine that keeps only recent changes in sled, and older records in immutable, compressed files. sled's
//! memory and its recovery after a crash grow with its files, so this bounds both. The design is that of a
//! log-structured merge tree (O'Neil et al., 1996), with one tree for each table.
//!
//! ```text
//! write ─▶ active sled ──full──▶ frozen sled ──"state-mover"──▶ one run for each table ──"state-merger"──▶ fewer runs
//! ```
//!
//! A read takes the newest layer that has the key. An empty value is a *tombstone*, which hides the older
//! record. No real value is empty, because it begins with its version.
//!
//! Each step writes new files, replaces the manifest, and only then removes old files. No step changes what
//! a read returns. Until its sled is full for the first time, a generation has no manifest and no threads.

mod cache;
mod files;
mod format;
mod gaps;
mod layers;
mod merge;
mod open_files;
mod run;
mod scan;
mod segment;
mod tree;

#[cfg(test)]
mod tests;

use std::ops::ControlFlow;
use std::path::Path;
use std::sync::atomic::Ordering;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::thread::JoinHandle;
use std::time::Duration;

use crate::engine::{Batch, Direction, Engine, KeyRange, Raw, Scan, Throttle};
use crate::fault::Fault;
use crate::key::Scope;
use crate::read::ReadBytes;

pub(crate) use files::{Announce, has_segments};
use scan::ChunkedScan;
use tree::Tree;

/// The pause after new files could not be written.
const RETRY_AFTER: Duration = Duration::from_secs(30);
/// The longest pause between two pieces of background work.
const MAX_PAUSE: Duration = Duration::from_millis(50);

/// Decides when a store moves records from sled into segments.
#[derive(Debug, Clone, Copy)]
pub struct SegmentPolicy {
    /// The size of sled's files at which their records move, in bytes.
    pub recent_bytes: u64,
    /// Returns whether a state with these records may get its first segments. Older programs cannot open it
    /// afterwards.
    pub is_allowed: fn(&Records<'_>) -> Result<bool, Fault>,
    /// Returns whether the disk of a directory has room for the given number of further bytes. If not, the work waits.
    pub has_room: fn(&Path, u64) -> bool,
}

/// The records that a generation has written so far. They may include only a part of a commit or a copy.
pub struct Records<'a>(&'a dyn Engine);

impl ReadBytes for Records<'_> {
    fn scope(&self) -> Scope {
        Scope::NODE
    }

    fn get_bytes(&self, key: &[u8]) -> Result<Option<Raw>, Fault> {
        self.0.get(key)
    }

    fn may_contain_suffix_bytes(&self, prefix: u8, suffix: &[u8]) -> Result<bool, Fault> {
        self.0.may_contain_suffix(prefix, suffix)
    }

    fn scan_bytes<'a>(&'a self, range: KeyRange, direction: Direction) -> Scan<'a> {
        self.0.scan(range, direction)
    }
}

/// The engine of a generation in blocks. Like [`Blocks`](crate::Blocks), it works only below `write_behind`.
pub(crate) struct Segmented {
    tree: Arc<Tree>,
    /// Without a policy, existing segments are read and no others are written.
    policy: Option<SegmentPolicy>,
    threads: Mutex<Vec<JoinHandle<()>>>,
}

/// One step of a background thread. Returns `false` if there was nothing to do.
type Step = fn(&Tree, &SegmentPolicy, Throttle<'_>) -> Result<bool, Fault>;

impl Segmented {
    /// Opens the generation in `directory`, or creates it.
    pub(crate) fn open(
        directory: &Path,
        cache_bytes: u64,
        policy: Option<SegmentPolicy>,
        announce: Announce,
    ) -> Result<Segmented, Fault> {
        let tree = Arc::new(Tree::open(directory, cache_bytes, announce)?);
        let engine = Segmented { tree, policy, threads: Mutex::default() };
        if let Some(policy) = policy.filter(|_| engine.has_segments()) {
            engine.start_threads(policy)?;
        }
        Ok(engine)
    }

    fn start_threads(&self, policy: SegmentPolicy) -> Result<(), Fault> {
        let mut threads = lock(&self.threads);
        let steps: [(&str, Step); 2] =
            [("state-mover", Tree::move_frozen), ("state-merger", Tree::merge_next)];
        for (name, step) in steps.into_iter().skip(threads.len()) {
            let tree = self.tree.clone();
            let thread = std::thread::Builder::new().name(name.to_owned());
            let thread = thread.spawn(move || work(&tree, &policy, step));
            threads.push(
                thread.map_err(|error| Fault::io("start a thread for", self.tree.files.path(), error))?,
            );
        }
        Ok(())
    }

    fn stop_threads(&self) {
        self.tree.signals.stop();
        for thread in std::mem::take(&mut *lock(&self.threads)) {
            if thread.join().is_err() {
                tracing::error!("a thread that writes segments has panicked; no records were lost");
            }
        }
    }
}

/// Runs a background thread. It pauses for as long as it works, unless sled is full again.
fn work(tree: &Tree, policy: &SegmentPolicy, step: Step) {
    let mut throttle = |took: Duration| {
        let is_behind = tree.is_behind.load(Ordering::Relaxed);
        tree.signals.sleep(if is_behind { Duration::ZERO } else { took.min(MAX_PAUSE) })
    };
    loop {
        let seen = tree.signals.changes();
        let next = match step(tree, policy, &mut throttle) {
            Ok(true) => tree.signals.sleep(Duration::ZERO),
            Ok(false) => tree.signals.wait_for_change(seen),
            Err(Fault::BrokenOff) => ControlFlow::Break(()),
            Err(fault @ Fault::NotRebuilt { .. }) => {
                tracing::warn!(%fault, code = fault.code(), "could not write segments, will retry");
                tree.signals.sleep(RETRY_AFTER)
            }
            Err(fault) => {
                tracing::error!(%fault, code = fault.code(), "could not write segments");
                return tree.signals.fail(fault);
            }
        };
        if next.is_break() {
            return;
        }
    }
}

impl Engine for Segmented {
    fn get(&self, key: &[u8]) -> Result<Option<Raw>, Fault> {
        self.tree.layers().get(key)
    }

    fn scan<'a>(&'a self, range: KeyRange, direction: Direction) -> Scan<'a> {
        Box::new(ChunkedScan::new(&self.tree, range, direction))
    }

    fn write_sorted(&self, changes: &[(&Raw, Option<&Raw>)]) -> Result<(), Fault> {
        self.tree.write_sorted(changes)
    }

    /// Applies a batch. It is not atomic.
    fn commit(&self, batch: Batch) -> Result<(), Fault> {
        let mut changes: Vec<_> = batch.writes().iter().map(|(key, value)| (key, value.as_ref())).collect();
        changes.sort_unstable();
        self.write_sorted(&changes)
    }

    /// Also freezes sled if it is full, and returns the fault of a background thread.
    fn flush(&self) -> Result<(), Fault> {
        self.tree.signals.check_not_failed()?;
        let recent_bytes = self.tree.flush()?;
        if let Some(policy) = self.policy
            && recent_bytes >= policy.recent_bytes
            && (self.has_segments() || (policy.is_allowed)(&Records(self))?)
        {
            self.tree.freeze()?;
            self.start_threads(policy)?;
        }
        Ok(())
    }

    fn purge(&self, throttle: Throttle<'_>) -> Result<(), Fault> {
        let Some(policy) = self.policy.filter(|_| self.has_segments()) else { return Ok(()) };
        self.tree.purge(&policy, &mut |took| {
            self.tree.signals.sleep(Duration::ZERO)?;
            throttle(took)
        })
    }

    fn expire_caches(&self) {
        self.tree.files.caches.indexes.expire();
        self.tree.files.caches.blocks.expire();
    }

    fn close(&self) -> Result<(), Fault> {
        self.stop_threads();
        self.tree.flush().map(drop)
    }

    fn size_bytes(&self) -> Result<u64, Fault> {
        self.tree.layers().size_bytes()
    }

    fn has_segments(&self) -> bool {
        self.tree.layers().is_segmented()
    }

    fn is_durable(&self) -> bool {
        true
    }

    fn retire(&self) {
        self.tree.files.retire();
        self.tree.signals.stop();
    }
}

impl Drop for Segmented {
    fn drop(&mut self) {
        self.stop_threads();
    }
}

/// Locks a mutex. A panic ends the process, so no half-changed value is ever used.
fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
