//! The writer thread, which writes pending changes to the inner engine, and the state it shares with its
//! callers.

use std::sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError, RwLock, RwLockReadGuard, RwLockWriteGuard};
use std::time::{Duration, Instant};

use crate::engine::{Batch, Engine};
use crate::fault::Fault;
use crate::shared_records::SharedRecords;

use super::key_filter::KeyFilters;
use super::memtable::Memtable;
use super::pending::Pending;
use super::read_cache::ReadCache;
use super::redo::Redo;

/// The changes written before the thread pauses.
const BATCH_CHANGES: usize = 1_024;
/// The thread flushes after this many batches, some 15 MB. More frequent flushes would delay the log, which
/// uses the same disk.
const FLUSH_BATCHES: usize = 16;
/// The longest pause between two batches.
const MAX_PAUSE: Duration = Duration::from_millis(200);

/// The limits that decide when a memtable is written, and when cached data expires.
#[derive(Debug, Clone, Copy)]
pub(super) struct Limits {
    /// The size at which a memtable is written, in bytes. In a larger memtable, a frequently changed record
    /// is written once instead of many times. But more of the log is replayed after a crash.
    pub(super) memtable_bytes: usize,
    /// The size at which commits wait, while the previous memtable is still being written.
    pub(super) max_bytes: usize,
    /// The age at which a memtable is written, so that a quiet shop has little to replay.
    pub(super) max_age: Duration,
    /// Cached data expires after one to two such periods without a read. Otherwise a quiet shop's memory would grow
    /// for hours, like a leak, until old orders have filled every cache.
    pub(super) cache_period: Duration,
}

impl Default for Limits {
    fn default() -> Limits {
        Limits {
            memtable_bytes: 16 << 20,
            max_bytes: 64 << 20,
            max_age: Duration::from_secs(10),
            cache_period: Duration::from_secs(120),
        }
    }
}

/// The state that the thread and the users of the engine share.
pub(super) struct Shared {
    pub(super) engine: Arc<dyn Engine>,
    pub(super) redo: Redo,
    pub(super) read_cache: ReadCache,
    pub(super) records: SharedRecords,
    pub(super) key_filters: KeyFilters,
    limits: Limits,
    pending: RwLock<Pending>,
    state: Mutex<WriterState>,
    /// Notified at every change of `state`.
    changed: Condvar,
}

#[derive(Default)]
struct WriterState {
    /// A caller wants the active memtable written now.
    flush_requested: bool,
    /// The thread must end once everything is written.
    is_stopping: bool,
    /// The thread must end at once.
    is_retired: bool,
    /// The number of the last durable memtable.
    durable: u64,
    /// The number of the last memtable that is in the inner engine.
    written: u64,
    /// The thread has ended.
    has_ended: bool,
    /// The fault that ended the thread, if any.
    failed: Option<Fault>,
}

impl Shared {
    pub(super) fn new(engine: Arc<dyn Engine>, redo: Redo, limits: Limits) -> Shared {
        Shared {
            engine,
            redo,
            limits,
            read_cache: ReadCache::default(),
            records: SharedRecords::default(),
            key_filters: KeyFilters::default(),
            pending: RwLock::default(),
            state: Mutex::default(),
            changed: Condvar::new(),
        }
    }

    pub(super) fn pending(&self) -> RwLockReadGuard<'_, Pending> {
        // A batch is added whole. A panic ends the process, so no partial batch is ever used.
        self.pending.read().unwrap_or_else(PoisonError::into_inner)
    }

    pub(super) fn commit(&self, batch: Batch) -> Result<(), Fault> {
        let (before, after) = {
            let mut pending = self.pending_mut();
            let before = pending.active_bytes();
            self.key_filters.record(batch.writes());
            pending.add(batch);
            self.key_filters.rebuild_stale(|prefix| pending.keys_with_prefix(prefix));
            (before, pending.active_bytes())
        };
        let full = self.limits.memtable_bytes;
        if before < full && after >= full {
            self.state().flush_requested = true;
            self.changed.notify_all();
        }
        Ok(())
    }

    /// Creates the key filter of a table.
    pub(super) fn start_key_filter(&self, prefix: u8, suffix_bytes: usize) {
        // The lock prevents commits meanwhile.
        let pending = self.pending();
        self.key_filters.add_table(prefix, suffix_bytes, pending.keys_with_prefix(prefix));
        drop(pending);
        // Wakes the thread, which scans the table.
        self.state().flush_requested = true;
        self.changed.notify_all();
    }

    /// Waits while too many changes are pending.
    pub(super) fn make_room(&self) -> Result<(), Fault> {
        let mut state = self.state();
        loop {
            check_not_failed(&state)?;
            if state.is_stopping {
                return Err(closed("accept changes"));
            }
            // The writer thread never takes the state lock while it holds the lock of the pending changes, so
            // this order cannot deadlock.
            if self.pending().active_bytes() < self.limits.max_bytes {
                return Ok(());
            }
            state.flush_requested = true;
            self.changed.notify_all();
            state = self.wait(state);
        }
    }

    /// Returns once everything committed before is durable.
    pub(super) fn flush(&self) -> Result<(), Fault> {
        let mut state = self.state();
        let target = {
            let pending = self.pending();
            pending.rotations + u64::from(pending.has_changes())
        };
        while state.durable < target {
            check_not_failed(&state)?;
            // The thread has ended, so these changes will never be written.
            if state.has_ended {
                return Err(closed("flush"));
            }
            // Notify only once: otherwise waiting callers would wake each other again and again.
            if !std::mem::replace(&mut state.flush_requested, true) {
                self.changed.notify_all();
            }
            state = self.wait(state);
        }
        check_not_failed(&state)
    }

    /// Returns once everything committed before is in the inner engine.
    pub(super) fn write_through(&self) -> Result<(), Fault> {
        self.flush()?;
        let mut state = self.state();
        let target = state.durable;
        while state.written < target && !state.has_ended {
            state = self.wait(state);
        }
        check_not_failed(&state)
    }

    /// Tells the thread to end, at once or after everything is written.
    pub(super) fn stop(&self, at_once: bool) {
        let mut state = self.state();
        state.is_stopping = true;
        state.is_retired = at_once;
        self.changed.notify_all();
    }

    /// Waits until the thread has ended.
    pub(super) fn wait_until_ended(&self) -> Result<(), Fault> {
        let mut state = self.state();
        while !state.has_ended {
            state = self.wait(state);
        }
        check_not_failed(&state)
    }

    /// Runs the writer thread.
    pub(super) fn run(&self) {
        // The guard also runs on a panic, so that no caller waits forever.
        let _guard = ExitGuard(self);
        let mut failed = None;
        let mut expired_at = Instant::now();
        while failed.is_none() {
            failed = match self.wait_for_work(&mut expired_at) {
                Ok(true) => self.flush_memtable().err(),
                Ok(false) => break,
                Err(fault) => Some(fault),
            };
        }
        if let Some(fault) = &failed {
            tracing::error!(%fault, code = fault.code(), "could not write the state");
        }
        self.state().failed = failed;
    }

    /// Waits until there are changes to write, and builds key filters and expires caches meanwhile. Returns
    /// `false` when the thread must end.
    fn wait_for_work(&self, expired_at: &mut Instant) -> Result<bool, Fault> {
        let mut state = self.state();
        loop {
            if state.is_retired {
                return Ok(false);
            }
            let has_changes = self.pending().has_changes();
            if state.is_stopping {
                return Ok(has_changes);
            }
            if std::mem::take(&mut state.flush_requested) && has_changes {
                return Ok(true);
            }
            drop(state);
            if expired_at.elapsed() >= self.limits.cache_period {
                self.read_cache.expire();
                self.records.expire();
                self.engine.expire_caches();
                *expired_at = Instant::now();
            }
            // The scan does not pause: until it ends, every new key costs lookups, also in the replay after a crash.
            if self.key_filters.scan_step(&*self.engine)? {
                state = self.state();
                continue;
            }
            state = self.state();
            // A request came in meanwhile.
            if state.flush_requested || state.is_stopping {
                continue;
            }
            let waited = self.changed.wait_timeout(state, self.limits.max_age);
            let (next, waited) = waited.unwrap_or_else(PoisonError::into_inner);
            state = next;
            state.flush_requested |= waited.timed_out();
        }
    }

    fn flush_memtable(&self) -> Result<(), Fault> {
        let (changes, number) = {
            let mut pending = self.pending_mut();
            (pending.rotate(), pending.rotations)
        };
        self.redo.write(&changes)?;
        self.state().durable = number;
        self.changed.notify_all();
        self.write_to_engine(&changes)?;
        self.redo.remove()?;
        self.read_cache.apply(&changes);
        // Free the memory without holding the lock.
        let flushed = self.pending_mut().remove_flushed();
        drop((changes, flushed));
        self.state().written = number;
        self.changed.notify_all();
        Ok(())
    }

    /// Writes the changes in batches. After each batch the thread pauses for as long as the batch took, so
    /// that requests get the processor half of the time. It flushes every few batches: one large flush at the
    /// end would delay the log, which is on the same disk.
    fn write_to_engine(&self, changes: &Memtable) -> Result<(), Fault> {
        let changes: Vec<_> = changes.iter().map(|(key, value)| (key, value.as_ref())).collect();
        for (number, batch) in (1..).zip(changes.chunks(BATCH_CHANGES)) {
            let began = Instant::now();
            self.engine.write_sorted(batch)?;
            if number % FLUSH_BATCHES == 0 {
                self.engine.flush()?;
            }
            self.throttle(began.elapsed().min(MAX_PAUSE))?;
        }
        self.engine.flush()
    }

    /// Spends a pause on building key filters, or sleeps if all are complete. Until a filter is complete,
    /// each new key costs a lookup in the engine.
    fn throttle(&self, duration: Duration) -> Result<(), Fault> {
        let began = Instant::now();
        while self.key_filters.scan_step(&*self.engine)? {
            if began.elapsed() >= duration || self.state().is_stopping {
                return Ok(());
            }
        }
        self.pause(duration.saturating_sub(began.elapsed()));
        Ok(())
    }

    /// Sleeps for `duration`. It returns early when a caller waits for the thread, or when the active
    /// memtable is full.
    fn pause(&self, duration: Duration) {
        let until = Instant::now() + duration;
        let mut state = self.state();
        loop {
            let left = until.saturating_duration_since(Instant::now());
            let is_behind = self.pending().active_bytes() >= self.limits.memtable_bytes;
            if left.is_zero() || state.flush_requested || state.is_stopping || is_behind {
                return;
            }
            let waited = self.changed.wait_timeout(state, left);
            state = waited.unwrap_or_else(PoisonError::into_inner).0;
        }
    }

    fn pending_mut(&self) -> RwLockWriteGuard<'_, Pending> {
        self.pending.write().unwrap_or_else(PoisonError::into_inner)
    }

    fn state(&self) -> MutexGuard<'_, WriterState> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn wait<'s>(&self, state: MutexGuard<'s, WriterState>) -> MutexGuard<'s, WriterState> {
        self.changed.wait(state).unwrap_or_else(PoisonError::into_inner)
    }
}

/// Records that the thread has ended, and wakes all callers.
struct ExitGuard<'a>(&'a Shared);

impl Drop for ExitGuard<'_> {
    fn drop(&mut self) {
        let mut state = self.0.state();
        state.has_ended = true;
        if std::thread::panicking() {
            state.failed = Some(closed("continue: its writer thread has panicked"));
        }
        drop(state);
        self.0.changed.notify_all();
    }
}

fn closed(doing: &'static str) -> Fault {
    Fault::Engine { doing, detail: "the store is closed".to_owned() }
}

fn check_not_failed(state: &WriterState) -> Result<(), Fault> {
    match &state.failed {
        None => Ok(()),
        Some(fault) => Err(fault.duplicate("write committed records")),
    }
}
