//! The thread that writes the log. It takes all waiting records, writes them, makes them durable with one
//! fsync, and notifies the callers. Records that arrive meanwhile share the next fsync (group commit), so a
//! single append does not wait.

use std::{
    fs, io,
    path::PathBuf,
    sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError},
    thread::JoinHandle,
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
        let mut state = self.lock();
        if let Some(why) = &state.failed {
            return Err(io::Error::other(why.clone()));
        }
        let changed = change(&mut state);
        if state.due {
            self.work.notify_one();
        }
        changed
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

/// The state of the writer thread.
pub(super) struct Writer {
    pub shared: Arc<SharedLog>,
    pub dir: PathBuf,
    /// The segments in order. The last one is the current one.
    pub segments: Vec<TrackedSegment>,
    /// The bytes of batches in the current segment.
    pub used: u64,
    pub preparer: SegmentPreparer,
}

impl Writer {
    pub(super) fn start(self) -> io::Result<JoinHandle<()>> {
        std::thread::Builder::new().name("wal".into()).spawn(move || self.run())
    }

    fn run(mut self) {
        let report_panic = ReportPanic(self.shared.clone());
        while let Some((mut batch, begins)) = self.next() {
            if let Err(source) = self.write(&batch, begins) {
                self.shared.fail(batch.waiters, &Fault::Log { doing: "making an append durable", source });
                break;
            }
            self.shared.lock().written(&mut batch);
            for waiter in std::mem::take(&mut batch.waiters) {
                self.shared.notify(waiter, Ok(()));
            }
            if let Err(source) = self.remove_purged(batch.purged) {
                self.shared.fail(Vec::new(), &Fault::Log { doing: "removing purged entries", source });
                break;
            }
        }
        drop(report_panic);
    }

    /// Waits for the next batch. Also returns where its segment begins, if the batch needs a new one.
    fn next(&mut self) -> Option<(Batch, Option<u64>)> {
        let mut state = self.shared.lock();
        while !state.due && !state.closing {
            state = self.shared.work.wait(state).unwrap_or_else(PoisonError::into_inner);
        }
        // Before it ends, the writer also writes the records that no caller waits for.
        if !state.due && !state.has_records() {
            return None;
        }
        let end = self.current().start + self.used;
        let is_full = self.used > 0 && self.used + state.batch_bytes() > SEGMENT_BYTES;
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
        file.sync_data()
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

/// Reports a panic of the writer thread, and notifies the callers that wait for it.
struct ReportPanic(Arc<SharedLog>);

impl Drop for ReportPanic {
    fn drop(&mut self) {
        if std::thread::panicking() {
            self.0.fail(Vec::new(), &Fault::Thread("wal"));
        }
    }
}
