//! The thread that keeps the database in step with the state.
//!
//! A watch on the store collects the keys that commits change. The follower takes them in batches, reads their records as
//! they are now, and replaces their rows. Rows are absolute, so a key may be written any number of times.

mod catch_up;
mod erasure;
mod hashes;
mod pace;
mod position;
mod rebuild;
#[cfg(test)]
mod tests;
mod writer;

use std::collections::{BTreeMap, VecDeque};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;
use std::time::{Duration, Instant};

use rusqlite::ErrorCode;
use shop::order::Orders;
use shop::settings::settings;
use shopnode_api_types::settings::time_zone;
use shopnode_base::terms::STORE;
use storage::{Raw, ReadBytes, Store, Table, View, Watch};

use self::pace::Pace;
use self::position::{Position, Start};
use self::writer::Writer;
use crate::model::Shared;
use crate::{Error, Phase, checksums, record};

/// The memory for keys that wait. It holds the keys of about a million orders.
const WATCH_BYTES: usize = 64 << 20;
/// The size of one transaction. Large ones write the same pages of stock and indexes less often.
const BATCH_KEYS: u64 = 16_384;
const BATCH_BYTES: usize = 8 << 20;
/// Small ones spread the work evenly over a rush.
const RUSH_BATCH_KEYS: u64 = 1_024;
/// The time between two batches while no request waits.
const POLL: Duration = Duration::from_millis(100);
/// The same after a batch with orders. A purchase changes its order several times in a row, and even the smallest
/// transaction writes a page of each table and index.
const POLL_WHILE_SELLING: Duration = Duration::from_millis(500);
/// The follower frees its cache after this time without changes.
const IDLE: Duration = Duration::from_secs(5);
/// It also does so this often. Otherwise a trickle of orders would fill the cache with pages that nothing reads again.
const CACHE_PERIOD: Duration = Duration::from_secs(120);
/// The pauses after failures double from the first to the last.
const FIRST_PAUSE: Duration = Duration::from_millis(100);
const LAST_PAUSE: Duration = Duration::from_secs(30);
/// The pauses start over after this time without a failure.
const HEALTHY: Duration = Duration::from_secs(600);
/// How often a batch is retried while a user's query has taken SQLite's memory.
const MEMORY_RETRIES: u32 = 300;

pub(crate) struct Follower {
    shared: Arc<Shared>,
    watch: Watch,
    /// The state at the moment when the watch began.
    first: Position,
    /// Moments that the rows do not reflect yet, oldest first.
    marks: VecDeque<Mark>,
    pace: Pace,
}

/// The rows reflect `index` once the first `noted` keys of the watch are written.
#[derive(Debug, Clone, Copy)]
struct Mark {
    noted: u64,
    index: u64,
    at: Instant,
}

/// Why the follower leaves its database.
enum Exit {
    Stopped,
    /// The watch has lost keys.
    Gap,
    Rebuild(String),
    Failed(Error),
}

impl<E: Into<Error>> From<E> for Exit {
    fn from(error: E) -> Self {
        Exit::Failed(error.into())
    }
}

/// Records by their whole keys. `None` is a deleted record.
type Batch = BTreeMap<Vec<u8>, Option<Raw>>;

impl Follower {
    pub fn new(shared: Arc<Shared>) -> Result<Follower, Error> {
        let (watch, first) = {
            let (view, watch) = shared.replica.store.watch(&record::source_ids(), WATCH_BYTES);
            (watch, Position::exactly((shared.replica.index_of)(&view)?, &view))
        };
        Ok(Follower { shared, watch, first, marks: VecDeque::new(), pace: Pace::new() })
    }

    pub fn run(mut self) {
        // Otherwise the node would serve rows that no longer change.
        if catch_unwind(AssertUnwindSafe(|| self.run_until_stopped())).is_err() {
            let _ = self.discard(Phase::Failed("its thread has panicked: restart the node".into()));
        }
    }

    fn run_until_stopped(&mut self) {
        let mut pause = FIRST_PAUSE;
        let mut opened = self.open();
        loop {
            let began = Instant::now();
            let Err(exit) = opened.and_then(|writer| self.follow(writer));
            let reason = match exit {
                Exit::Stopped => return,
                Exit::Gap => {
                    opened = self.close_gap();
                    continue;
                }
                Exit::Rebuild(reason) => reason,
                Exit::Failed(error) => {
                    tracing::error!(%error, "cannot write the read model: search, reports and SQL are unavailable");
                    // Its files may be what fills the disk.
                    let _ = self.discard(Phase::Failed(error.to_string()));
                    pause = if began.elapsed() > HEALTHY { FIRST_PAUSE } else { LAST_PAUSE.min(pause * 2) };
                    let until = Instant::now() + pause;
                    while Instant::now() < until && self.shared.wishes().stop_by.is_none() {
                        self.shared.sleep(POLL);
                    }
                    "it could not be written".to_owned()
                }
            };
            opened = self.rebuild(&reason);
        }
    }

    /// Opens the database of the last run, if it fits the state.
    fn open(&mut self) -> Result<Writer, Exit> {
        if !self.shared.file().exists() {
            return Err(Exit::Rebuild("it does not exist".into()));
        }
        let is_foreign = || Exit::Rebuild("another release has built it".into());
        if checksums::are_missing(&self.shared.file()) {
            return Err(is_foreign());
        }
        let opened = Writer::open(&self.shared.file()).and_then(|writer| Ok((writer.position()?, writer)));
        let (stored, mut writer) = opened.map_err(|error| Exit::Rebuild(error.to_string()))?;
        let stored = stored.ok_or_else(is_foreign)?;
        match stored.start_at(&self.first) {
            Start::Now => self.publish(self.first.index),
            Start::Behind => self.catch_up(&mut writer, stored.index, stored.newest)?,
            Start::Never(reason) => return Err(Exit::Rebuild(reason.into())),
            Start::After(newest) => {
                // The rows show committed changes, so requests may read them while the log is replayed.
                self.publish(stored.index);
                self.await_replay(newest)?;
            }
        }
        Ok(writer)
    }

    /// Waits until the state has reached `newest`. Earlier, rows would go back in time.
    fn await_replay(&mut self, newest: u64) -> Result<(), Exit> {
        let store = self.shared.replica.store.clone();
        while self.mark(&store)?.1.index < newest {
            self.check_wishes(true)?;
            self.shared.sleep(POLL);
        }
        Ok(())
    }

    fn follow(&mut self, mut writer: Writer) -> Result<std::convert::Infallible, Exit> {
        self.shared.remove_catalog()?;
        let mut changed_at = Some(Instant::now());
        let mut freed_at = Instant::now();
        loop {
            let began = Instant::now();
            let taken = self.watch.position().taken;
            // Read before the batch, so that the batch has everything that was committed before the stop.
            let is_last = self.shared.wishes().stop_by.is_some();
            let (batch, position) = self.read_batch()?;
            if !batch.is_empty() {
                writer.pace_checkpoints(self.pace.allows_large_batch())?;
                self.write(&mut writer, &batch, &position)?;
                changed_at = Some(began);
            }
            let is_idle = |at: &Instant| batch.is_empty() && at.elapsed() > IDLE;
            if changed_at.take_if(|at| is_idle(at) || freed_at.elapsed() > CACHE_PERIOD).is_some() {
                writer.free_memory()?;
                freed_at = Instant::now();
            }
            self.shared.readers.free_unused(began);
            self.follow_time_zone(&mut writer)?;
            writer.purge()?;
            self.publish(position.index);
            self.check_wishes(is_last && position.is_exact())?;
            self.rest(began.elapsed(), self.watch.position().taken - taken)?;
            self.pace.end_batch(!position.is_exact());
            if position.is_exact() && !self.is_awaited() {
                let is_selling = batch.keys().any(|key| key.first() == Some(&Orders::PREFIX));
                self.shared.sleep(if is_selling { POLL_WHILE_SELLING } else { POLL });
            }
        }
    }

    fn follow_time_zone(&self, writer: &mut Writer) -> Result<(), Error> {
        let name = settings(&self.shared.replica.store.view().in_scope(STORE))?.time_zone;
        writer.set_zone(time_zone(name.as_deref()).iana_name().unwrap_or("UTC"))
    }

    /// Reads the records of the oldest changed keys, and returns what the rows will reflect with them.
    fn read_batch(&mut self) -> Result<(Batch, Position), Exit> {
        let store = self.shared.replica.store.clone();
        let mut batch = Batch::new();
        let keys =
            if self.pace.allows_large_batch() || self.is_awaited() { BATCH_KEYS } else { RUSH_BATCH_KEYS };
        let (view, newest) = self.mark(&store)?;
        let first = self.watch.position().taken;
        let mut bytes = 0;
        for taken in first..newest.noted.min(first + keys) {
            let Some(key) = self.watch.take() else { break };
            if batch.contains_key(&key) || storage::planted!("read-model-skips-changes") && taken % 8 == 0 {
                continue;
            }
            let value = view.get_bytes(&key)?;
            bytes += value.as_ref().map_or(0, |value| value.len());
            batch.insert(key, value);
            if bytes > BATCH_BYTES {
                break;
            }
        }
        Ok((batch, self.position(newest.index, &view)?))
    }

    /// Opens a view, and notes its moment.
    fn mark<'s>(&mut self, store: &'s Store) -> Result<(View<'s>, Mark), Exit> {
        let (view, now) = store.view_with(&self.watch);
        if now.has_gap {
            return Err(Exit::Gap);
        }
        let mark =
            Mark { noted: now.noted, index: (self.shared.replica.index_of)(&view)?, at: Instant::now() };
        match self.marks.back_mut() {
            Some(last) if last.noted == mark.noted => last.index = mark.index,
            _ => self.marks.push_back(mark),
        }
        Ok((view, mark))
    }

    /// Returns what the rows reflect once all keys that were taken are written. `newest` is the index of the last marked view.
    fn position(&mut self, newest: u64, view: &View<'_>) -> Result<Position, Exit> {
        let now = self.watch.position();
        // The keys that the watch has lost count as taken.
        if now.has_gap {
            return Err(Exit::Gap);
        }
        let mut index = self.shared.status.borrow().index;
        while let Some(mark) = self.marks.pop_front_if(|mark| mark.noted <= now.taken) {
            index = mark.index;
        }
        Ok(if self.marks.is_empty() {
            Position::exactly(index, view)
        } else {
            Position { index, newest, digest: None }
        })
    }

    /// Returns what the rows reflect after a scan of the whole state.
    fn current_position(&mut self) -> Result<Position, Exit> {
        let store = self.shared.replica.store.clone();
        let (view, newest) = self.mark(&store)?;
        self.position(newest.index, &view)
    }

    fn write(&self, writer: &mut Writer, batch: &Batch, position: &Position) -> Result<(), Exit> {
        let mut retries = 0;
        loop {
            let records = batch.iter().map(|(key, value)| (key.as_slice(), value.as_ref()));
            match writer.update(records, position) {
                Err(error)
                    if error.sqlite_code() == Some(ErrorCode::OutOfMemory) && retries < MEMORY_RETRIES =>
                {
                    retries += 1;
                    self.check_wishes(false)?;
                    std::thread::sleep(POLL);
                }
                Err(error) if error.is_damage() => return Err(Exit::Rebuild(error.to_string())),
                written => {
                    self.shared.listings.follow(written?);
                    return Ok(());
                }
            }
        }
    }

    fn publish(&self, index: u64) {
        self.shared.status.send_modify(|status| {
            status.phase = Phase::Ready;
            status.index = index;
            status.catalog_index = None;
            status.behind_since = self.marks.front().map(|mark| mark.at);
        });
    }

    /// Leaves the database if another thread wants that. `may_stop` means that a stop need not wait for its deadline.
    fn check_wishes(&self, may_stop: bool) -> Result<(), Exit> {
        let mut wishes = self.shared.wishes();
        if wishes.stop_by.is_some_and(|deadline| may_stop || deadline <= Instant::now()) {
            return Err(Exit::Stopped);
        }
        wishes.rebuild.take().map_or(Ok(()), |reason| Err(Exit::Rebuild(reason)))
    }

    /// Returns whether a request or a stop waits for changes that the state has.
    fn is_awaited(&self) -> bool {
        let wishes = self.shared.wishes().clone();
        wishes.stop_by.is_some() || wishes.index > self.shared.status.borrow().index && !self.marks.is_empty()
    }

    /// Leaves the CPU to a rush of orders, after work on `keys` keys that lasted `took`.
    fn rest(&mut self, took: Duration, keys: u64) -> Result<(), Exit> {
        let began = Instant::now();
        let store = self.shared.replica.store.clone();
        loop {
            let now = self.watch.position();
            let lag = self.marks.front().map(|mark| mark.at.elapsed());
            let left =
                self.pace.pause(now, lag.unwrap_or_default(), took, keys).saturating_sub(began.elapsed());
            if left.is_zero() {
                return Ok(());
            }
            self.mark(&store)?;
            if now.noted > now.taken {
                self.shared.status.send_modify(|status| {
                    status.behind_since.get_or_insert_with(Instant::now);
                });
            }
            if self.is_awaited() {
                return Ok(());
            }
            self.shared.sleep(left.min(POLL));
        }
    }
}
