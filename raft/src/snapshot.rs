//! Snapshots for openraft. A snapshot is a handle and has no bytes: the state is already in the engine, and a
//! transfer streams an export of it.

use std::{
    fmt, io,
    sync::{Arc, Mutex, MutexGuard},
    time::Duration,
};

use bytes::Bytes;
use openraft::RaftSnapshotBuilder;
use storage::{Export, Received, Store};
use tokio::time::Instant;

use crate::{
    applier::AppliedState,
    error::{Fault, FaultReporter},
    flusher::Flusher,
    types::{Snapshot, SnapshotMeta, TypeConfig},
};

/// How long an export is kept after its last reader. A peer whose transfer was interrupted can resume it. A
/// peer that has installed the copy can fetch the log after it.
const RESUME_LIMIT: Duration = Duration::from_secs(30);

/// How long an export is kept that no peer has begun to read. A peer that is down must not hold back the
/// purge of the log.
const UNREAD_LIMIT: Duration = Duration::from_secs(3);

/// The age at which new readers get a new export. A peer that already reads an older one continues, however
/// long that takes. The log after that export is kept, because the copy is useless without it.
const AGE_LIMIT: Duration = Duration::from_secs(1800);

/// The most exports that are kept besides the newest. Each export slows down commits, and a store allows few.
/// At this limit new readers share the newest export at any age.
const MAX_EARLIER: usize = 2;

/// The state at one index.
pub enum SnapshotHandle {
    /// The engine itself, made durable. This copies nothing, and allows openraft to purge the log up to
    /// there.
    Durable,
    /// An export of this node's state, to be read.
    Open(Arc<OpenSnapshot>),
    /// A copy that was received from a peer, to be installed.
    Received(Box<Received>),
}

impl fmt::Debug for SnapshotHandle {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            SnapshotHandle::Durable => "durable",
            SnapshotHandle::Open(_) => "open",
            SnapshotHandle::Received(_) => "received",
        })
    }
}

/// An export, with its index and members.
pub struct OpenSnapshot {
    pub(crate) export: Export,
    pub(crate) meta: SnapshotMeta,
    opened: Instant,
    readers: Mutex<Readers>,
}

/// The peers that read an export.
#[derive(Debug, Default)]
struct Readers {
    now: usize,
    /// When the last of them finished or was cut off.
    last: Option<Instant>,
}

/// Counts a peer as a reader of an export until this is dropped.
pub(crate) struct ActiveRead<'a>(&'a OpenSnapshot);

impl Drop for ActiveRead<'_> {
    fn drop(&mut self) {
        let mut readers = self.0.readers();
        *readers = Readers { now: readers.now.saturating_sub(1), last: Some(Instant::now()) };
    }
}

impl OpenSnapshot {
    /// Exports the current state of the store. Returns `None` if nothing is applied yet.
    pub(crate) fn of(store: &Store) -> Result<Option<OpenSnapshot>, Fault> {
        let view = store.view();
        let position = AppliedState::read(&view)?;
        if position.log_id.is_none() {
            return Ok(None);
        }
        let meta = SnapshotMeta { last_log_id: position.log_id, last_membership: position.membership };
        let export = view.export()?;
        let opened = Instant::now();
        Ok(Some(OpenSnapshot { export, meta, opened, readers: Mutex::default() }))
    }

    /// Registers a peer as a reader. The log after this export is kept until the peer has installed the copy,
    /// and for a moment longer.
    pub(crate) fn begin_reading(&self) -> ActiveRead<'_> {
        self.readers().now += 1;
        ActiveRead(self)
    }

    /// Copies the whole export into `store`, for a peer in the same process.
    pub(crate) fn copy_into(&self, store: &Store) -> Result<Received, Fault> {
        let mut incoming = store.receive()?;
        let mut reader = self.export.reader(&[])?;
        while let Some(frame) = reader.next_frame()? {
            incoming.push(&frame)?;
        }
        Ok(incoming.finish()?)
    }

    fn is_being_read(&self) -> bool {
        self.readers().now > 0 || self.was_just_read()
    }

    /// Returns whether the last reader finished or was cut off a moment ago. That peer is most likely the
    /// next reader, and can resume this export.
    fn was_just_read(&self) -> bool {
        let readers = self.readers();
        readers.now == 0 && readers.last.is_some_and(|last| last.elapsed() < RESUME_LIMIT)
    }

    fn index(&self) -> u64 {
        self.meta.last_log_id.map_or(0, |id| id.index)
    }

    fn readers(&self) -> MutexGuard<'_, Readers> {
        self.readers.lock().unwrap_or_else(|poisoned| poisoned.into_inner())
    }
}

/// The open exports. New readers share the newest one.
#[derive(Clone, Default)]
pub(crate) struct Exports(Arc<Mutex<State>>);

#[derive(Default)]
struct State {
    open: Option<Arc<OpenSnapshot>>,
    /// The earlier exports that peers still read, at most [`MAX_EARLIER`].
    earlier: Vec<Arc<OpenSnapshot>>,
    /// The log may be purged up to this index, so new readers cannot use an export before it.
    purgeable: u64,
}

impl Exports {
    /// Returns the newest export, or opens one of the current state. Returns `None` if nothing is applied
    /// yet.
    pub(crate) fn current(&self, store: &Store) -> Result<Option<Arc<OpenSnapshot>>, Fault> {
        let mut state = self.lock();
        state.earlier.retain(|open| open.is_being_read());
        if let Some(open) = &state.open
            && (open.opened.elapsed() < AGE_LIMIT
                || open.was_just_read()
                || state.earlier.len() == MAX_EARLIER)
            && open.index() >= state.purgeable
        {
            return Ok(Some(open.clone()));
        }
        let fresh = OpenSnapshot::of(store)?.map(Arc::new);
        let before = std::mem::replace(&mut state.open, fresh.clone());
        state.earlier.extend(before.filter(|before| before.is_being_read()));
        Ok(fresh)
    }

    /// Returns whether a peer reads an export, and therefore needs the log after it.
    pub(crate) fn needs_log(&self) -> bool {
        let state = self.lock();
        state.open.iter().chain(&state.earlier).any(|open| open.is_being_read())
    }

    /// Records that the log may be purged up to `index` from now on.
    pub(crate) fn allow_purge(&self, index: u64) {
        self.lock().purgeable = index;
    }

    /// Closes exports that no peer reads.
    pub(crate) fn expire(&self) {
        let mut state = self.lock();
        state.earlier.retain(|open| open.is_being_read());
        if let Some(open) = &state.open
            && !open.is_being_read()
            && open.opened.elapsed() > UNREAD_LIMIT
        {
            state.open = None;
        }
    }

    /// Drops an export that has failed. The next reader gets another one.
    pub(crate) fn discard(&self, failed: &Arc<OpenSnapshot>) {
        let mut state = self.lock();
        state.open.take_if(|open| Arc::ptr_eq(open, failed));
        state.earlier.retain(|open| !Arc::ptr_eq(open, failed));
    }

    /// Drops all exports, because another state has replaced theirs.
    pub(crate) fn clear(&self) {
        let mut state = self.lock();
        state.open = None;
        state.earlier = Vec::new();
    }

    fn lock(&self) -> MutexGuard<'_, State> {
        // Plain assignments only.
        self.0.lock().unwrap_or_else(|poisoned| poisoned.into_inner())
    }
}

/// "Builds" a snapshot by making the state durable.
pub struct SnapshotBuilder {
    pub(crate) flusher: Flusher,
    pub(crate) exports: Exports,
    pub(crate) fault_reporter: FaultReporter,
}

impl RaftSnapshotBuilder<TypeConfig> for SnapshotBuilder {
    type SnapshotData = SnapshotHandle;

    async fn build_snapshot(&mut self) -> io::Result<Snapshot> {
        let durable =
            self.flusher.flush_off_thread().await.map_err(|fault| self.fault_reporter.report(&fault))?;
        self.exports.allow_purge(durable.log_id.map_or(0, |id| id.index));
        let meta = SnapshotMeta { last_log_id: durable.log_id, last_membership: durable.membership };
        Ok(Snapshot { meta, snapshot: SnapshotHandle::Durable })
    }
}

/// The frames of one export, read without blocking the runtime.
pub(crate) struct Frames {
    reader: Option<storage::ExportReader>,
    off_thread: bool,
}

impl Frames {
    /// Starts at the beginning, or behind `after`, the last key that the peer has received.
    pub(crate) fn new(open: &OpenSnapshot, after: Option<&[u8]>, off_thread: bool) -> Result<Frames, Fault> {
        let reader = match after {
            Some(key) => open.export.reader_after(key),
            None => open.export.reader(&[])?,
        };
        Ok(Frames { reader: Some(reader), off_thread })
    }

    pub(crate) async fn next(&mut self) -> Result<Option<Bytes>, Fault> {
        let Some(mut reader) = self.reader.take() else { return Ok(None) };
        let (reader, frame) = run_blocking(self.off_thread, move || {
            let frame = reader.next_frame();
            (reader, frame)
        })
        .await?;
        self.reader = Some(reader);
        Ok(frame?.map(Bytes::from))
    }
}

/// Runs blocking work on the blocking pool, or in a simulation on the caller's thread.
pub(crate) async fn run_blocking<T: Send + 'static>(
    off_thread: bool,
    work: impl FnOnce() -> T + Send + 'static,
) -> Result<T, Fault> {
    if !off_thread {
        return Ok(work());
    }
    tokio::task::spawn_blocking(work).await.map_err(|_| Fault::Thread("snapshot"))
}

#[cfg(test)]
mod tests {
    use std::{sync::Arc, time::Duration};

    use openraft::vote::RaftLeaderId;
    use storage::{MemoryEngine, Store};
    use tokio::time::advance;

    use super::{AGE_LIMIT, Exports, RESUME_LIMIT, UNREAD_LIMIT};
    use crate::{
        applier::write_position,
        types::{LeaderId, LogId, StoredMembership},
    };

    const MOMENT: Duration = Duration::from_millis(1);

    fn store() -> Store {
        let store = Store::open(Arc::new(MemoryEngine::new())).unwrap();
        let mut txn = store.begin();
        let id = LogId::new(LeaderId::new(1, 1), 7);
        write_position(&mut txn, &id, &StoredMembership::default()).unwrap();
        store.commit(txn).unwrap();
        store
    }

    #[tokio::test(start_paused = true)]
    async fn a_long_reader_keeps_the_log_even_when_another_reader_begins() {
        let store = store();
        let exports = Exports::default();
        let first = exports.current(&store).unwrap().unwrap();
        let copying = first.begin_reading();
        advance(AGE_LIMIT + MOMENT).await;
        let second = exports.current(&store).unwrap().unwrap();
        assert!(!Arc::ptr_eq(&first, &second));
        advance(UNREAD_LIMIT + MOMENT).await;
        exports.expire();
        assert!(exports.needs_log());
        drop(copying);
        advance(RESUME_LIMIT + MOMENT).await;
        exports.expire();
        assert!(!exports.needs_log());
        drop((first, second));
        assert_eq!(store.open_exports(), 0);
    }

    #[tokio::test(start_paused = true)]
    async fn a_reader_that_is_cut_off_late_resumes_the_same_export() {
        let store = store();
        let exports = Exports::default();
        let first = exports.current(&store).unwrap().unwrap();
        let copying = first.begin_reading();
        advance(AGE_LIMIT + MOMENT).await;
        drop(copying);
        assert!(Arc::ptr_eq(&first, &exports.current(&store).unwrap().unwrap()));
        advance(RESUME_LIMIT + MOMENT).await;
        assert!(!Arc::ptr_eq(&first, &exports.current(&store).unwrap().unwrap()));
    }

    #[tokio::test(start_paused = true)]
    async fn only_the_export_that_failed_is_discarded() {
        let store = store();
        let exports = Exports::default();
        let first = exports.current(&store).unwrap().unwrap();
        let _copying = first.begin_reading();
        advance(AGE_LIMIT + MOMENT).await;
        let second = exports.current(&store).unwrap().unwrap();
        exports.discard(&second);
        assert!(exports.needs_log());
        assert!(!Arc::ptr_eq(&second, &exports.current(&store).unwrap().unwrap()));
    }
}
