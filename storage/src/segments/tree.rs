//! The state that the engine shares with its threads, and the steps that change the layers.

use std::collections::BTreeMap;
use std::ops::ControlFlow;
use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Condvar, Mutex, PoisonError, RwLock};
use std::time::Duration;

use crate::blocks::Blocks;
use crate::directory::sync_all_in;
use crate::engine::{Engine, Raw};
use crate::fault::Fault;
use crate::sled::SledEngine;
use crate::store::DIGESTS_KEY;

use super::cache::Caches;
use super::files::{Announce, Files};
use super::gaps::Gaps;
use super::layers::{Layers, Recent};
use super::lock;
use super::run::Run;
use super::segment::Segment;

pub(super) struct Tree {
    layers: RwLock<Arc<Layers>>,
    pub(super) gaps: Mutex<Gaps>,
    /// Held to write, flush or freeze the active sled.
    writing: Mutex<()>,
    /// Held to replace the manifest and the layers.
    updating: Mutex<()>,
    /// Held while the frozen sled moves into segments. Only its holder adds runs.
    pub(super) moving: Mutex<()>,
    /// Held during a merge. Only its holder removes runs.
    pub(super) merging: Mutex<()>,
    /// Whether the active sled is full while another one is still frozen.
    pub(super) is_behind: AtomicBool,
    pub(super) signals: Signals,
    cache_bytes: u64,
    // Last, because the sleds must be closed before their files are removed.
    pub(super) files: Files,
}

impl Tree {
    pub(super) fn open(directory: &Path, cache_bytes: u64, announce: Announce) -> Result<Tree, Fault> {
        let files = Files::new(directory, Caches::new(cache_bytes as usize / 2), announce);
        let layers = match files.read_manifest()? {
            None => {
                Layers { active: open_sled(&files, 0, cache_bytes)?, frozen: None, tables: BTreeMap::new() }
            }
            Some(manifest) => {
                let open = |number| open_listed_sled(&files, number, cache_bytes);
                let active = open(manifest.active)?;
                let frozen = manifest.frozen.map(open).transpose()?;
                let mut tables = BTreeMap::<u8, Vec<Run>>::new();
                for run in &manifest.runs {
                    let open = |(number, summary): &_| Segment::open(&files, *number, *summary).map(Arc::new);
                    let segments = run.segments.iter().map(open).collect::<Result<_, _>>()?;
                    tables.entry(run.table).or_default().push(Run { segments, hides: run.hides });
                }
                files.remove_unlisted(&manifest)?;
                Layers { active, frozen, tables }
            }
        };
        let (gaps, writing, updating, moving, merging, is_behind, signals) = Default::default();
        let layers = RwLock::new(Arc::new(layers));
        Ok(Tree { layers, gaps, writing, updating, moving, merging, is_behind, signals, cache_bytes, files })
    }

    /// Returns the current layers. Release them quickly: the files of a frozen sled wait for that.
    pub(super) fn layers(&self) -> Arc<Layers> {
        self.layers.read().unwrap_or_else(PoisonError::into_inner).clone()
    }

    pub(super) fn write_sorted(&self, changes: &[(&Raw, Option<&Raw>)]) -> Result<(), Fault> {
        let _writing = lock(&self.writing);
        let layers = self.layers();
        let tombstone = Raw::default();
        let mut stored = Vec::with_capacity(changes.len());
        for &(key, value) in changes {
            stored.push(match value {
                Some(value) if value.is_empty() => {
                    return Err(Fault::corrupt("a value", "it has no version"));
                }
                None if layers.get_older(key)?.is_some() => (key, Some(&tombstone)),
                _ => (key, value),
            });
        }
        lock(&self.gaps).begin_write(changes);
        let written = layers.active.engine.write_sorted(&stored);
        lock(&self.gaps).end_write();
        written
    }

    /// Flushes the active sled, and returns its size in bytes.
    pub(super) fn flush(&self) -> Result<u64, Fault> {
        let _writing = lock(&self.writing);
        let active = self.layers().active.clone();
        active.engine.flush()?;
        active.engine.size_bytes()
    }

    /// Freezes the active sled and begins a new one, unless another is still frozen. This may happen in the
    /// middle of a memtable: after a crash, its redo file is applied to the new sled.
    pub(super) fn freeze(&self) -> Result<(), Fault> {
        let _writing = lock(&self.writing);
        let layers = self.layers();
        self.is_behind.store(layers.frozen.is_some(), Ordering::Relaxed);
        if layers.frozen.is_some() || self.signals.sleep(Duration::ZERO).is_break() {
            return Ok(());
        }
        layers.active.engine.flush()?;
        self.files.create_directory()?;
        let next = open_sled(&self.files, self.files.next_number(), self.cache_bytes)?;
        // sled takes missing files for an empty database, so each one has the digests from the start.
        next.engine.write(&Raw::from(DIGESTS_KEY), layers.get(&DIGESTS_KEY)?.as_ref())?;
        next.engine.flush()?;
        sync_all_in(&self.files.sled(next.number))?;
        self.update(|layers| layers.frozen = Some(std::mem::replace(&mut layers.active, next)))
    }

    /// Changes the layers, first on disk and then for readers.
    pub(super) fn update(&self, change: impl FnOnce(&mut Layers)) -> Result<(), Fault> {
        let _updating = lock(&self.updating);
        // After a failed write, either manifest may be on disk. No further one may follow.
        self.signals.check_not_failed()?;
        let before = self.layers();
        let mut layers = Layers::clone(&before);
        change(&mut layers);
        let written = self.files.write_manifest(&layers.manifest());
        written.inspect_err(|fault| self.signals.fail(fault.duplicate("write its manifest")))?;
        *self.layers.write().unwrap_or_else(PoisonError::into_inner) = Arc::new(layers);
        self.signals.notify_change();
        Ok(())
    }
}

fn open_sled(files: &Files, number: u64, cache_bytes: u64) -> Result<Arc<Recent>, Fault> {
    // Two later sleds and the segments share the cache.
    let cache_bytes = if number == 0 { cache_bytes } else { cache_bytes / 4 };
    Ok(Arc::new(Recent { number, engine: Blocks::new(SledEngine::open(&files.sled(number), cache_bytes)?) }))
}

fn open_listed_sled(files: &Files, number: u64, cache_bytes: u64) -> Result<Arc<Recent>, Fault> {
    let sled = open_sled(files, number, cache_bytes)?;
    if sled.engine.get(&DIGESTS_KEY)?.is_none() {
        let detail = format!("the files in {} are missing", files.sled(number).display());
        return Err(Fault::corrupt("the state", detail));
    }
    Ok(sled)
}

/// Wakes and stops the background threads, and keeps their fault.
#[derive(Default)]
pub(super) struct Signals {
    state: Mutex<SignalState>,
    changed: Condvar,
}

#[derive(Default)]
struct SignalState {
    /// How often the layers have changed.
    changes: u64,
    is_stopping: bool,
    failed: Option<Fault>,
}

impl Signals {
    pub(super) fn changes(&self) -> u64 {
        lock(&self.state).changes
    }

    fn notify_change(&self) {
        lock(&self.state).changes += 1;
        self.changed.notify_all();
    }

    pub(super) fn stop(&self) {
        lock(&self.state).is_stopping = true;
        self.changed.notify_all();
    }

    pub(super) fn fail(&self, fault: Fault) {
        lock(&self.state).failed.get_or_insert(fault);
    }

    pub(super) fn check_not_failed(&self) -> Result<(), Fault> {
        lock(&self.state).failed.as_ref().map_or(Ok(()), |fault| Err(fault.duplicate("write segments")))
    }

    /// Waits until the layers have changed more than `seen` times. Breaks when the engine stops.
    pub(super) fn wait_for_change(&self, seen: u64) -> ControlFlow<()> {
        let waited =
            self.changed.wait_while(lock(&self.state), |state| state.changes == seen && !state.is_stopping);
        waited.unwrap_or_else(PoisonError::into_inner).flow()
    }

    /// Sleeps. Breaks when the engine stops.
    pub(super) fn sleep(&self, duration: Duration) -> ControlFlow<()> {
        let waited = self.changed.wait_timeout_while(lock(&self.state), duration, |state| !state.is_stopping);
        waited.unwrap_or_else(PoisonError::into_inner).0.flow()
    }
}

impl SignalState {
    fn flow(&self) -> ControlFlow<()> {
        if self.is_stopping { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
    }
}
