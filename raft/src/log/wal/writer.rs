//! The thread that writes the log. It takes all waiting records, writes them, makes them durable with one
//! fsync, and notifies the callers. Records that arrive meanwhile share the next fsync (group commit), so a
//! single append does not wait.
//!
//! The holder of the [`Writer`]'s lock writes. That is this thread, or the caller of an append: see
//! [`super::WalLog::set_alone`].

use std::{
    fs, io,
    path::PathBuf,
    sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError},
    thread::JoinHandle,
    time::{Duration, Instant},
};

use std::os::unix::fs::FileExt;

use super::{
    segment::{SEGMENT_BYTES, Segment, SegmentPreparer, TrackedSegment},
    state::{Batch, State, Waiter},
};
use crate::{
    error::{Fault, FaultReporter},
    log::format::sync_dir,
    observer::Observer,
};

/// After a write that took longer than this, callers leave their writes to the thread. Beside such a write,
/// switching threads costs little.
const QUICK_WRITE: Duration = Duration::from_millis(2);

/// The state that the log's handles and the writer share.
pub(super) struct SharedLog {
    state: Mutex<State>,
    work: Condvar,
    pub fault_reporter: FaultReporter,
    observer: Arc<dyn Observer>,
}

impl SharedLog {
    pub(super) fn new(state: State, fault_reporter: FaultReporter, observer: Arc<dyn Observer>) -> SharedLog {
        SharedLog { state: Mutex::new(state), work: Condvar::new(), fault_reporter, observer }
    }

    pub(super) fn lock(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Changes the log, unless it has failed. Wakes the writer if records are to be written.
    pub(super) fn change(&self, change: impl FnOnce(&mut State) -> io::Result<()>) -> io::Result<()> {
        let changed = self.change_without_waking(change);
        self.wake_writer();
        changed
    }

    pub(super) fn change_without_waking(
        &self,
        change: impl FnOnce(&mut State) -> io::Result<()>,
    ) -> io::Result<()> {
        let mut state = self.lock();
        if let Some(why) = &state.failed {
            return Err(io::Error::other(why.clone()));
        }
        change(&mut state)
    }

    /// Wakes the writer's thread if records are to be written.
    pub(super) fn wake_writer(&self) {
        // The lock is released first. Otherwise the thread would wake only to wait for it.
        let is_due = self.lock().due;
        if is_due {
            self.work.notify_one();
        }
    }

    /// Waits until records are to be written. Returns whether more may follow them.
    fn wait_until_due(&self) -> bool {
        let mut state = self.lock();
        while !state.due && !state.closing {
            state = self.work.wait(state).unwrap_or_else(PoisonError::into_inner);
        }
        !state.closing && state.failed.is_none()
    }

    /// Lets the writer write the waiting records, and end.
    pub(super) fn close(&self) {
        self.lock().closing = true;
        self.work.notify_one();
    }

    pub(super) fn report(&self, doing: &'static str, source: io::Error) -> io::Error {
        self.fault_reporter.report(&Fault::Log { doing, source })
    }

    /// Stops all writes, because the content of the disk is unknown. A failed fsync is not retried. The
    /// kernel may have marked the pages clean, and the next fsync would succeed without writing them. The
    /// next program that opens the log writes them again.
    fn fail(&self, batch: Vec<Waiter>, fault: &Fault) {
        let why = self.fault_reporter.report(fault).to_string();
        let waiting = {
            let mut state = self.lock();
            state.failed = Some(why.clone());
            state.take_waiters()
        };
        for waiter in batch.into_iter().chain(waiting) {
            self.notify(waiter, Err(io::Error::other(why.clone())));
        }
    }

    fn notify(&self, waiter: Waiter, result: io::Result<()>) {
        match waiter {
            Waiter::Append { flushed, entries, bytes, since } => {
                if result.is_ok() {
                    self.observer.durable(entries, bytes, since.elapsed());
                }
                flushed.io_completed(result);
            }
            // A receiver that is gone needs no notification.
            Waiter::Reply(reply) => drop(reply.send(result)),
        }
    }
}

/// The files of the log.
pub(super) struct Writer {
    pub shared: Arc<SharedLog>,
    pub dir: PathBuf,
    /// The segments in order. The last one is the current one.
    pub segments: Vec<TrackedSegment>,
    /// The bytes of batches in the current segment.
    pub used: u64,
    pub preparer: SegmentPreparer,
    /// How long the last batch took to become durable.
    pub last_write: Duration,
}

/// Starts the thread. It ends when the log is closed.
pub(super) fn start(shared: Arc<SharedLog>, writer: Arc<Mutex<Writer>>) -> io::Result<JoinHandle<()>> {
    std::thread::Builder::new().name("wal".into()).spawn(move || {
        let mut is_open = true;
        while is_open {
            is_open = shared.wait_until_due();
            // After a panic the log has failed, and nothing more is written.
            writer.lock().unwrap_or_else(PoisonError::into_inner).write_waiting(SEGMENT_BYTES);
        }
    })
}

impl Writer {
    /// Writes the waiting records on the caller's thread, if the disk is quick.
    pub(super) fn write_if_quick(&mut self) {
        if self.last_write <= QUICK_WRITE {
            self.write_waiting(SEGMENT_BYTES);
        }
    }

    /// Writes a batch as if the current segment were full. Returns the largest index that was written before.
    pub(super) fn roll(&mut self) -> u64 {
        let largest = self.segments.iter().map(|tracked| tracked.largest).max().unwrap_or(0);
        self.shared.lock().due = true;
        self.write_waiting(0);
        largest
    }

    /// Begins a new segment if the current one would exceed `max_bytes`.
    fn write_waiting(&mut self, max_bytes: u64) {
        let _report_panic = ReportPanic(self.shared.clone());
        let Some((mut batch, begins)) = self.take(max_bytes) else { return };
        let began = Instant::now();
        self.shared.observer.write_began();
        if let Err(source) = self.write(&batch, begins) {
            self.shared.fail(batch.waiters, &Fault::Log { doing: "making an append durable", source });
            return;
        }
        self.last_write = began.elapsed();
        self.shared.observer.write_ended();
        self.shared.lock().written(&mut batch);
        for waiter in std::mem::take(&mut batch.waiters) {
            self.shared.notify(waiter, Ok(()));
        }
        if let Err(source) = self.remove_purged(batch.purged) {
            self.shared.fail(Vec::new(), &Fault::Log { doing: "removing purged entries", source });
        }
    }

    /// Returns the batch that is due. Also returns where its segment begins, if the batch needs a new one.
    fn take(&mut self, max_bytes: u64) -> Option<(Batch, Option<u64>)> {
        let mut state = self.shared.lock();
        // Before the log closes, the records that no caller waits for are written too.
        let is_due = state.due || state.closing && state.has_records();
        if !is_due || state.failed.is_some() {
            return None;
        }
        let end = self.current().start + self.used;
        let is_full = self.used > 0 && self.used + state.batch_bytes() > max_bytes;
        let offset = if is_full { 0 } else { self.used };
        Some((state.take(end, offset, offset == 0), is_full.then_some(end)))
    }

    fn write(&mut self, batch: &Batch, begins: Option<u64>) -> io::Result<()> {
        if let Some(start) = begins {
            let segment = Arc::new(Segment::begin(&self.dir, start, self.preparer.take(&self.dir)?)?);
            self.shared.lock().segments.push(segment.clone());
            self.segments.push(TrackedSegment { segment, largest: 0 });
            self.used = 0;
        }
        let at = self.used;
        self.used += batch.bytes.len() as u64;
        if self.used > SEGMENT_BYTES / 2 {
            self.preparer.begin(&self.dir);
        }
        if let Some(tracked) = self.segments.last_mut() {
            tracked.largest = tracked.largest.max(batch.largest);
        }
        let file = &self.current().file;
        file.write_all_at(&batch.bytes, at)?;
        if storage::planted!("ack-before-fsync") { Ok(()) } else { file.sync_data() }
    }

    fn current(&self) -> &Segment {
        // There is always a segment: see `read_all` and `remove_purged`.
        &self.segments[self.segments.len() - 1].segment
    }

    /// Removes the segments whose entries are all purged, durably and in order.
    fn remove_purged(&mut self, purged: Option<u64>) -> io::Result<()> {
        let Some(purged) = purged else { return Ok(()) };
        let is_needed = |tracked: &TrackedSegment| tracked.largest > purged;
        let others = self.segments.len() - 1;
        let gone = self.segments[..others].iter().position(is_needed).unwrap_or(others);
        for tracked in self.segments.drain(..gone) {
            fs::remove_file(&tracked.segment.path)?;
        }
        if gone > 0 {
            self.shared.lock().segments.drain(..gone);
            sync_dir(&self.dir)?;
        }
        Ok(())
    }
}

/// Reports a panic during a write, and notifies the callers that wait for it.
struct ReportPanic(Arc<SharedLog>);

impl Drop for ReportPanic {
    fn drop(&mut self) {
        if std::thread::panicking() {
            self.0.fail(Vec::new(), &Fault::Thread("wal"));
        }
    }
}
