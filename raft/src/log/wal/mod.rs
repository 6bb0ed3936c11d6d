//! The log on disk. Its segments are filled with zeros beforehand, and one thread writes batches into them.
//!
//! An append or a vote is acknowledged when it is durable. After a crash, everything acknowledged is there,
//! or the log refuses to open. Two losses cannot be detected, because the log looks as if the records never
//! existed: a missing last file, and a last batch of which only zeros are left. A batch that was not
//! acknowledged is there completely or not at all.

mod format;
mod segment;
mod state;
mod writer;

use std::{
    fmt::Debug,
    fs::{File, TryLockError},
    io,
    ops::RangeBounds,
    os::unix::fs::FileExt,
    path::Path,
    sync::{
        Arc, Mutex, PoisonError,
        atomic::{AtomicBool, Ordering},
    },
    thread::JoinHandle,
    time::{Duration, Instant},
};

use bytes::Bytes;
pub(super) use format::MAGIC;
use format::{End, Record};
use openraft::{
    LogState, OptionalSend, RaftLogReader,
    storage::{IOFlushed, RaftLogStorage},
};
use segment::{SEGMENT_BYTES, Segment, SegmentPreparer, TrackedSegment, invalid};
use state::{RecordLocation, State, Waiter};
use writer::{SharedLog, Writer};

use super::{
    format::sync_dir,
    open::BeforePurge,
    range::{half_open, one_append},
};
use crate::{
    codec,
    error::FaultReporter,
    observer::Observer,
    types::{LogId, RaftEntry, TypeConfig, Vote},
};

/// The name of the file that is locked while the log is open.
const LOCK: &str = "LOCK";

/// The log of one node. Clones share it. It closes when the last clone is dropped.
#[derive(Clone)]
pub(crate) struct WalLog(Arc<Handle>);

struct Handle {
    shared: Arc<SharedLog>,
    before_purge: BeforePurge,
    writer: Arc<Mutex<Writer>>,
    thread: Option<JoinHandle<()>>,
    is_alone: AtomicBool,
    _lock: File,
}

impl Drop for Handle {
    fn drop(&mut self) {
        self.shared.close();
        // A panic in it is already reported.
        let _ = self.thread.take().map(JoinHandle::join);
    }
}

impl WalLog {
    /// Opens the log in `dir`, or creates one. The directory is locked until the last clone is dropped.
    ///
    /// # Errors
    /// The log is in use, cannot be read or written, or is damaged.
    pub(super) fn open(
        dir: &Path,
        fault_reporter: FaultReporter,
        observer: Arc<dyn Observer>,
        before_purge: BeforePurge,
    ) -> io::Result<WalLog> {
        let lock = File::create(dir.join(LOCK))?;
        lock.try_lock().map_err(|error| match error {
            TryLockError::WouldBlock => io::Error::new(io::ErrorKind::WouldBlock, "the log is in use"),
            TryLockError::Error(error) => error,
        })?;
        let mut state = State::default();
        let (segments, used) = read_all(dir, &mut state)?;
        if !state.opened(segments.iter().map(|tracked| tracked.segment.clone()).collect()) {
            return Err(invalid(format!("{}: a segment is missing", dir.display())));
        }
        let shared = Arc::new(SharedLog::new(state, fault_reporter, observer));
        let writer = Arc::new(Mutex::new(Writer {
            shared: shared.clone(),
            dir: dir.to_owned(),
            segments,
            used,
            preparer: SegmentPreparer::default(),
            last_write: Duration::ZERO,
        }));
        let thread = Some(writer::start(shared.clone(), writer.clone())?);
        let is_alone = AtomicBool::new(false);
        Ok(WalLog(Arc::new(Handle { shared, before_purge, writer, thread, is_alone, _lock: lock })))
    }

    /// Tells the log whether this node is the only member. The raft thread then has no heartbeats to send or
    /// answer, so it writes a single entry itself. That saves two switches between threads.
    pub(crate) fn set_alone(&self, is_alone: bool) {
        self.0.is_alone.store(is_alone, Ordering::Relaxed);
    }

    /// Returns the size of the log's files in bytes. Batches that are longer than a segment count as one
    /// segment.
    pub(crate) fn size_bytes(&self) -> u64 {
        self.0.shared.lock().segments.len() as u64 * SEGMENT_BYTES
    }

    /// Returns those of the entries `from..to` that the log has. It reads them from the disk one by one.
    pub(crate) fn entries(&self, from: u64, to: u64) -> impl Iterator<Item = io::Result<RaftEntry>> + use<> {
        let entries = self.0.shared.lock().read(from, to);
        entries.into_iter().map(|entry| entry.or_else(|location| read_entry(&location)))
    }

    /// Begins a new segment, and returns the largest index in the earlier ones. The call blocks on the disk.
    pub(crate) fn roll(&self) -> u64 {
        self.0.writer.lock().unwrap_or_else(PoisonError::into_inner).roll()
    }

    /// Returns when all earlier changes are durable.
    async fn sync(&self) -> io::Result<()> {
        let (reply, done) = tokio::sync::oneshot::channel();
        self.0.shared.change(|state| {
            state.wait(Waiter::Reply(reply));
            Ok(())
        })?;
        done.await.unwrap_or_else(|_| Err(io::Error::other("the log writer exited")))
    }
}

/// Reads the whole log in `dir`, or creates one. Returns its segments, and the bytes used in the last one.
fn read_all(dir: &Path, state: &mut State) -> io::Result<(Vec<TrackedSegment>, u64)> {
    let mut read = Vec::new();
    let mut used = 0;
    let mut end = 0;
    let mut segments = Segment::all(dir)?.into_iter().peekable();
    while let Some(mut segment) = segments.next() {
        // The log begins with the first segment, or anew behind a gap. Purged segments can reappear before a
        // gap, if a crash came before their removal was durable.
        let mut begins = read.is_empty() || segment.start != end;
        let content = content(&segment.path)?;
        let mut largest = 0;
        let (bytes, ends) = format::read_segment(&content, segment.start, |at, bytes, record| {
            if let Record::Entry(id, _) = &record {
                largest = largest.max(id.index);
            }
            state.replay(segment.start + at as u64, bytes, record, std::mem::take(&mut begins))
        });
        match ends {
            End::Damaged(why) => return Err(damaged(&segment, bytes, why)),
            End::Clean | End::Torn if bytes == 0 && segment.start != end => {
                return Err(damaged(
                    &segment,
                    0,
                    "the segment is empty, and the segments before it are missing",
                ));
            }
            End::Torn if segments.peek().is_some() => {
                return Err(damaged(&segment, bytes, "a batch is torn, and a segment follows"));
            }
            End::Torn => {
                let file = segment.path.display();
                tracing::warn!(%file, at = bytes, "dropped a batch that was torn by a crash and never acknowledged");
                segment = segment.replace(dir, &content[..bytes])?;
            }
            End::Clean if segments.peek().is_none() => segment.rewrite(&content)?,
            End::Clean => {}
        }
        used = bytes as u64;
        end = segment.start + used;
        read.push(TrackedSegment { segment: Arc::new(segment), largest });
    }
    if read.is_empty() {
        let first = Segment::begin(dir, 0, segment::prepare(dir)?)?;
        read.push(TrackedSegment { segment: Arc::new(first), largest: 0 });
    }
    // This makes the names of the files durable, too.
    sync_dir(dir)?;
    Ok((read, used))
}

/// Reads a file without the zeros at its end. The entries share this memory, so it holds no more than they
/// need.
fn content(path: &Path) -> io::Result<Bytes> {
    static PAGE: [u8; 4096] = [0; 4096];
    let file = File::open(path)?;
    let mut end = file.metadata()?.len() as usize;
    let mut buffer = vec![0; 32 * PAGE.len()];
    // Most of a segment can be zeros. They are skipped piece by piece, so that they take no memory.
    while end > 0 {
        let start = end.saturating_sub(buffer.len());
        let piece = &mut buffer[..end - start];
        file.read_exact_at(piece, start as u64)?;
        let zeros = piece.rchunks(PAGE.len()).take_while(|page| *page == PAGE.as_slice()).count();
        let rest = &piece[..piece.len() - zeros * PAGE.len()];
        if let Some(last) = rest.iter().rposition(|byte| *byte != 0) {
            end = start + last + 1;
            break;
        }
        end = start;
    }
    let mut used = vec![0; end];
    file.read_exact_at(&mut used, 0)?;
    Ok(used.into())
}

fn read_entry(location: &RecordLocation) -> io::Result<RaftEntry> {
    let why = || invalid(format!("entry {} is not readable", location.id.index));
    let segment = location.segment.as_ref().ok_or_else(why)?;
    let mut bytes = vec![0; location.bytes];
    segment.file.read_exact_at(&mut bytes, location.at - segment.start)?;
    match format::read_record(&bytes.into()) {
        Ok((Record::Entry(log_id, payload), _)) if log_id == location.id => Ok(RaftEntry { log_id, payload }),
        _ => Err(why()),
    }
}

fn damaged(segment: &Segment, at: usize, why: &str) -> io::Error {
    invalid(format!("{} at byte {at}: {why}", segment.path.display()))
}

impl RaftLogReader<TypeConfig> for WalLog {
    async fn try_get_log_entries<RB: RangeBounds<u64> + Clone + Debug + OptionalSend>(
        &mut self,
        range: RB,
    ) -> io::Result<Vec<RaftEntry>> {
        let (from, to) = half_open(&range);
        let read: io::Result<Vec<_>> = self.entries(from, to).collect();
        read.map_err(|error| self.0.shared.report("reading entries", error))
    }

    async fn limited_get_log_entries(&mut self, from: u64, to: u64) -> io::Result<Vec<RaftEntry>> {
        one_append(self.entries(from, to)).map_err(|error| self.0.shared.report("reading entries", error))
    }

    async fn read_vote(&mut self) -> io::Result<Option<Vote>> {
        Ok(self.0.shared.lock().bounds().vote)
    }
}

impl RaftLogStorage<TypeConfig> for WalLog {
    type LogReader = Self;

    async fn get_log_state(&mut self) -> io::Result<LogState<TypeConfig>> {
        Ok(self.0.shared.lock().bounds().state())
    }

    async fn get_log_reader(&mut self) -> Self {
        self.clone()
    }

    async fn save_vote(&mut self, vote: &Vote) -> io::Result<()> {
        self.0.shared.change(|state| {
            state.save_vote(*vote);
            Ok(())
        })?;
        self.sync().await
    }

    async fn save_committed(&mut self, committed: Option<LogId>) -> io::Result<()> {
        let Some(id) = committed else { return Ok(()) };
        // No caller waits for this record, so the next append writes it. Its loss costs a longer replay, but
        // no entry.
        self.0.shared.change(|state| {
            state.save_committed(id);
            Ok(())
        })
    }

    async fn read_committed(&mut self) -> io::Result<Option<LogId>> {
        Ok(self.0.shared.lock().bounds().committed)
    }

    async fn append<I>(&mut self, entries: I, flushed: IOFlushed<TypeConfig>) -> io::Result<()>
    where
        I: IntoIterator<Item = RaftEntry> + OptionalSend,
        I::IntoIter: OptionalSend,
    {
        let since = Instant::now();
        let mut count = 0;
        let mut bytes = 0;
        let appended = self.0.shared.change_without_waking(|state| {
            for entry in entries {
                count += 1;
                bytes += codec::payload_size(&entry.payload) as u64;
                state.append(entry)?;
            }
            state.wait(Waiter::Append { flushed, entries: count, bytes, since });
            Ok(())
        });
        if count == 1
            && self.0.is_alone.load(Ordering::Relaxed)
            && let Ok(mut writer) = self.0.writer.try_lock()
        {
            writer.write_if_quick();
        }
        self.0.shared.wake_writer();
        appended.map_err(|error| self.0.shared.report("appending", error))
    }

    async fn truncate_after(&mut self, last: Option<LogId>) -> io::Result<()> {
        self.0.shared.change(|state| {
            state.truncate(last.map_or(0, |id| id.index + 1));
            Ok(())
        })?;
        // Later appends become durable after this in any case. But a snapshot of the leader may follow. After
        // a crash, the entries that it replaces must not reappear.
        self.sync().await
    }

    async fn purge(&mut self, upto: LogId) -> io::Result<()> {
        (self.0.before_purge)(upto.index).map_err(|fault| self.0.shared.fault_reporter.report(&fault))?;
        self.0.shared.change(|state| {
            state.purge(upto);
            state.due = true;
            Ok(())
        })
    }
}

#[cfg(test)]
mod tests;
