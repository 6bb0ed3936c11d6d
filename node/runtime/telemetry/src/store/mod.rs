//! Stores this node's logs, spans and samples on its disk. None of it goes through the replicated log.
//!
//! A record is a line of JSON that begins with `{"time_us":`. Callers append it to bounded memory, and never wait for
//! the disk. One thread compresses the records into blocks (`block.rs`) and appends these to files (`segments.rs`),
//! without `fsync`. What finds no room is dropped and counted. `search.rs` answers a [`Query`].

mod block;
mod query;
mod search;
mod segments;
#[cfg(test)]
pub(crate) mod tests;

use core::fmt::NumBuffer;
use std::io;
use std::path::Path;
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError, mpsc};
use std::thread::Thread;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use tokio::sync::Semaphore;

pub use self::query::{Condition, Count, Found, LIST_SEPARATOR, Query, Test, Wanted, text_of};
pub use self::search::SEARCH_LIMIT;
use shop::cluster::Room;
use shopnode_base::clock::wall_us;
use shopnode_base::config::{Storage, Telemetry};
use shopnode_base::disk_space::FileSystem;

use self::segments::{Limits, Segments};
use super::Metrics;

/// How long a record waits in memory. A node that is killed loses the records of this period.
const WRITE_EVERY: Duration = Duration::from_millis(250);
/// The most bytes of one kind that wait.
const WAITING_BYTES: usize = 4 << 20;
/// At this size, nearly two blocks, the writer wakes early. The records are then still in the processor's
/// cache, and compressing them keeps a core from requests only briefly.
const WAKING_BYTES: usize = 240 << 10;
/// How long a node that ends waits for its last records.
const CLOSE_LIMIT: Duration = Duration::from_secs(1);
const MAX_CONCURRENT_SEARCHES: usize = 2;
/// The bound for each kind of samples. Their ages end them at a fraction of it.
const SAMPLES_BYTES: u64 = 16 << 20;
pub const DAY_US: u64 = 24 * 60 * 60 * 1_000_000;

/// Each kind has files and bounds of its own, so a flood of requests displaces no log line.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Kind {
    Logs,
    Spans,
    /// The metrics of 10 seconds.
    Samples,
    /// The metrics of 5 minutes.
    Rollups,
}

impl Kind {
    const ALL: [Kind; 4] = [Kind::Logs, Kind::Spans, Kind::Samples, Kind::Rollups];

    fn name(self) -> &'static str {
        ["logs", "spans", "samples", "rollups"][self as usize]
    }

    fn limits(self, settings: &Telemetry) -> Limits {
        let (bytes, days) = match self {
            Kind::Logs | Kind::Spans => ((settings.keep_mb << 20) / 2, settings.keep_days),
            Kind::Samples => (SAMPLES_BYTES, 1),
            Kind::Rollups => (SAMPLES_BYTES, 30),
        };
        Limits { bytes, age_us: days * DAY_US }
    }
}

pub struct Store {
    waiting: [Mutex<Vec<u8>>; 4],
    /// Changes places with `waiting`. Fresh memory each time would cost requests a page fault for every few records.
    writing: [Mutex<Vec<u8>>; 4],
    segments: [Mutex<Segments>; 4],
    writer: OnceLock<Thread>,
    searches: Arc<Semaphore>,
    metrics: Metrics,
}

/// The thread that writes. When this is dropped, it writes what waits and ends.
pub struct Writer {
    thread: Thread,
    stop: mpsc::Sender<()>,
    stopped: mpsc::Receiver<()>,
}

impl Store {
    /// Makes the store of a data directory; `None` if the node keeps nothing. It touches no file yet.
    pub fn new(root: &Path, settings: &Telemetry, metrics: Metrics) -> Option<Arc<Store>> {
        let segments =
            |kind: Kind| Segments::new(root.join("telemetry").join(kind.name()), kind.limits(settings));
        (settings.keep_mb > 0).then(|| {
            Arc::new(Store {
                waiting: Default::default(),
                writing: Default::default(),
                segments: Kind::ALL.map(segments).map(Mutex::new),
                writer: OnceLock::new(),
                searches: Arc::new(Semaphore::new(MAX_CONCURRENT_SEARCHES)),
                metrics,
            })
        })
    }

    /// Starts to write. The caller holds the lock of the data directory `root`.
    ///
    /// # Errors
    /// When the thread does not start.
    pub fn start_writer(self: &Arc<Self>, root: &Path, storage: &Storage) -> io::Result<Writer> {
        let (stop, is_told) = mpsc::channel();
        let (tell, stopped) = mpsc::channel();
        let store = self.clone();
        let root = root.to_owned();
        let storage = storage.clone();
        let write = move || {
            let mut is_last = false;
            let mut has_failed = false;
            while !is_last {
                std::thread::park_timeout(WRITE_EVERY);
                is_last = is_told.try_recv().is_ok();
                // Records stop before the shop's reserve is reached, so they never make it refuse an order.
                let is_short =
                    FileSystem::of(&root).is_ok_and(|disk| disk.room(&storage, Room::Short) == Room::Short);
                let written = store.write_waiting(!is_short, wall_us());
                if let (Err(error), false) = (&written, has_failed) {
                    tracing::warn!(%error, "logs and traces are not being stored: the directory `telemetry` is not writable");
                }
                has_failed |= written.is_err();
            }
            let _ = tell.send(());
        };
        let thread = std::thread::Builder::new().name("telemetry".into()).spawn(write)?.thread().clone();
        self.writer.get_or_init(|| thread.clone());
        Ok(Writer { thread, stop, stopped })
    }

    /// Appends a record with these members of a JSON object, each of which has a comma before it.
    pub fn append(&self, kind: Kind, time_us: u64, members: &[u8]) {
        let mut digits = NumBuffer::new();
        let time = time_us.format_into(&mut digits).as_bytes();
        let mut waiting = lock(&self.waiting[kind as usize]);
        let before = waiting.len();
        if before + members.len() > WAITING_BYTES {
            drop(waiting);
            return self.count_dropped(kind, "flood", 1);
        }
        for part in [block::RECORD_BEGINS, time, members, b"}\n"] {
            waiting.extend_from_slice(part);
        }
        let wakes = before < WAKING_BYTES && waiting.len() >= WAKING_BYTES;
        // The writer may take this thread's core. The applier must not wait for the lock meanwhile.
        drop(waiting);
        if wakes && let Some(writer) = self.writer.get() {
            writer.unpark();
        }
    }

    /// Appends a record with the members of this object.
    pub fn append_object(&self, kind: Kind, time_us: u64, object: &impl Serialize) {
        let mut text = serde_json::to_vec(object).unwrap_or_default();
        if let [first @ b'{', _, .., b'}'] = &mut text[..] {
            *first = b',';
            self.append(kind, time_us, &text[..text.len() - 1]);
        }
    }

    /// Writes the records that wait, and removes those that are too old or too many.
    pub(crate) fn write_waiting(&self, has_room: bool, now_us: u64) -> io::Result<()> {
        let mut result = Ok(());
        for kind in Kind::ALL {
            let mut records = lock(&self.writing[kind as usize]);
            records.clear();
            std::mem::swap(&mut *records, &mut *lock(&self.waiting[kind as usize]));
            let mut segments = lock(&self.segments[kind as usize]);
            for records in block::split(&records) {
                let written = has_room.then(|| segments.append(&block::encode(records)));
                if !matches!(written, Some(Ok(()))) {
                    self.count_dropped(kind, "disk", block::records(records).count());
                }
                result = result.and(written.unwrap_or(Ok(())));
            }
            result = result.and(segments.trim(now_us));
            self.metrics.telemetry.kept_bytes.with_label_values(&[kind.name()]).set(segments.bytes() as i64);
        }
        result
    }

    fn count_dropped(&self, kind: Kind, reason: &str, records: usize) {
        self.metrics.telemetry.dropped.with_label_values(&[kind.name(), reason]).inc_by(records as u64);
    }
}

impl Drop for Writer {
    fn drop(&mut self) {
        let _ = self.stop.send(());
        self.thread.unpark();
        let _ = self.stopped.recv_timeout(CLOSE_LIMIT);
    }
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
