//! The read model as the rest of the node sees it: starting, stopping, and how fresh it is.

use std::path::PathBuf;
use std::sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError};
use std::thread::JoinHandle;
use std::time::{Duration, Instant};
use std::{fmt, io};

use shop::{Code, Timestamp};
use storage::{Fault, Store, View};
use tokio::sync::watch;

use crate::Error;
use crate::follow::Follower;
use crate::search::{Listings, SearchWatch};
use crate::snapshot::Readers;

/// A request waits for a rebuild that has at most this many records left.
const SHORT_REBUILD: u64 = 10_000;

/// What the read model is derived from.
#[derive(Clone)]
pub struct Replica {
    pub store: Arc<Store>,
    /// Returns the log index that a view reflects.
    pub index_of: Arc<IndexOf>,
    /// Returns whether the disk has room for a rebuild.
    pub has_room: Arc<dyn Fn() -> bool + Send + Sync>,
}

type IndexOf = dyn Fn(&View<'_>) -> Result<u64, Fault> + Send + Sync;

/// The condition of the read model.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Status {
    pub phase: Phase,
    /// The rows reflect every change up to this log index.
    pub index: u64,
    /// When the oldest change that the rows lack was noticed.
    pub behind_since: Option<Instant>,
    /// Whether the follower is searching the state for changes that it has missed.
    pub is_catching_up: bool,
    /// During a rebuild: the log index of the catalogue that [`Lane::Catalog`](crate::Lane::Catalog) reads meanwhile.
    pub catalog_index: Option<u64>,
    /// The number of rebuilds that this process has started.
    pub rebuilds: u64,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Phase {
    Ready,
    /// The numbers count records.
    Rebuilding {
        done: u64,
        total: u64,
    },
    /// The database cannot be written, for this reason. The node keeps trying.
    Failed(String),
    /// The configuration has turned it off.
    Off,
}

impl Status {
    pub fn lag(&self) -> Duration {
        self.behind_since.map_or(Duration::ZERO, |since| since.elapsed())
    }

    pub(crate) fn check_ready(&self) -> Result<(), Error> {
        let detail = match &self.phase {
            Phase::Ready => return Ok(()),
            Phase::Rebuilding { done, total } => {
                let percent = (done * 100).checked_div(*total).unwrap_or(0).min(99);
                format!("this node is rebuilding its read model: {percent}% done ({done} of {total} records)")
            }
            Phase::Failed(_) => "this node cannot write its read model: its log has the cause".to_owned(),
            Phase::Off => "this node has no read model, because `storage.read_model` is false".to_owned(),
        };
        Err(Error::rejected(Code::ReadModelUnavailable, detail))
    }
}

/// A node's read model. A thread keeps it up to date until it is stopped or dropped.
pub struct ReadModel {
    pub(crate) shared: Arc<Shared>,
    thread: Mutex<Option<JoinHandle<()>>>,
}

pub(crate) struct Shared {
    pub directory: PathBuf,
    pub replica: Replica,
    pub status: watch::Sender<Status>,
    pub readers: Readers,
    pub listings: Arc<Listings>,
    wishes: Mutex<Wishes>,
    wished: Condvar,
}

/// What other threads want from the follower.
#[derive(Debug, Clone, Default)]
pub(crate) struct Wishes {
    /// The highest index that a request has waited for.
    pub index: u64,
    /// The reason for a rebuild.
    pub rebuild: Option<String>,
    /// When the follower must have ended.
    pub stop_by: Option<Instant>,
    is_new: bool,
}

impl ReadModel {
    /// Starts to follow the state. Call it before the log is replayed: changes that come earlier force a scan of the state.
    ///
    /// # Errors
    /// When the state cannot be read, or no thread can be started.
    pub fn start(directory: PathBuf, replica: Replica) -> Result<ReadModel, Error> {
        let shared = Shared::new(directory, replica, Phase::Rebuilding { done: 0, total: 0 });
        let follower = Follower::new(shared.clone())?;
        let thread = std::thread::Builder::new().name("read-model".into()).spawn(|| follower.run())?;
        Ok(ReadModel { shared, thread: Mutex::new(Some(thread)) })
    }

    /// Deletes the database, which may hold personal data, and makes a read model that rejects all requests.
    ///
    /// # Errors
    /// When the files cannot be deleted.
    pub fn off(directory: PathBuf, replica: Replica) -> Result<ReadModel, Error> {
        let shared = Shared::new(directory, replica, Phase::Off);
        shared.remove_files()?;
        Ok(ReadModel { shared, thread: Mutex::default() })
    }

    /// Returns what [`search`](crate::search::search) keeps in memory.
    pub fn listings(&self) -> Arc<Listings> {
        self.shared.listings.clone()
    }

    /// Returns the log index that the rows reflect, if these searches would still give their results. Only sales and scheduled
    /// prices may have changed them.
    pub fn confirm(&self, watches: &[Arc<SearchWatch>], now: Timestamp) -> Option<u64> {
        // The index is read first, so the journal has every change up to it.
        let index = self.shared.status.borrow().index;
        self.shared.listings.journal.confirms(watches, now).then_some(index)
    }

    pub fn status(&self) -> Status {
        self.shared.status.borrow().clone()
    }

    /// Returns `false` while requests may fail with `read_model_unavailable`.
    pub fn is_ready(&self) -> bool {
        let status = self.shared.status.borrow();
        status.phase == Phase::Ready && !status.is_catching_up
    }

    /// Waits until the rows reflect `index`, which this node has applied. Meanwhile they are written at full speed, also in a
    /// rush of orders.
    ///
    /// # Errors
    /// `read_model_unavailable` during a long rebuild or catch-up, or `index_not_reached` at the deadline.
    pub async fn reach(&self, index: u64, deadline: Instant) -> Result<(), Error> {
        let has_answer = |status: &Status| match status.phase {
            Phase::Ready => status.index >= index,
            Phase::Rebuilding { done, total } => total.saturating_sub(done) > SHORT_REBUILD,
            Phase::Failed(_) | Phase::Off => true,
        };
        let mut changes = self.shared.status.subscribe();
        if !has_answer(&changes.borrow()) {
            self.shared.wish(|wishes| wishes.index = wishes.index.max(index));
            let _ = tokio::time::timeout_at(deadline.into(), changes.wait_for(has_answer)).await;
        }
        let status = self.status();
        status.check_ready()?;
        if status.index < index && status.is_catching_up {
            let detail = "this node's read model is catching up on changes that it has missed: retry, or send \
                          `Consistency: local` to accept older data";
            return Err(Error::rejected(Code::ReadModelUnavailable, detail));
        }
        if status.index < index {
            let detail = format!(
                "this node's read model is {} s behind and is catching up: retry, or send `Consistency: local` \
                 to accept older data",
                status.lag().as_secs().max(1)
            );
            return Err(Error::rejected(Code::IndexNotReached, detail));
        }
        Ok(())
    }

    /// Discards the database and builds it again.
    pub fn rebuild(&self, reason: &str) {
        self.shared.wish(|wishes| wishes.rebuild = Some(reason.to_owned()));
    }

    /// Writes the outstanding changes for at most `limit`, and ends the thread. The next start catches up on the rest.
    pub fn stop(&self, limit: Duration) {
        self.shared.wish(|wishes| wishes.stop_by = Some(Instant::now() + limit));
        let thread = self.thread.lock().unwrap_or_else(PoisonError::into_inner).take();
        // The follower catches its own panics.
        let _ = thread.map(JoinHandle::join);
    }
}

impl Drop for ReadModel {
    fn drop(&mut self) {
        self.stop(Duration::ZERO);
    }
}

impl fmt::Debug for ReadModel {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.status().fmt(f)
    }
}

impl Shared {
    fn new(directory: PathBuf, replica: Replica, phase: Phase) -> Arc<Shared> {
        Arc::new(Shared {
            directory,
            replica,
            status: watch::Sender::new(Status {
                phase,
                index: 0,
                behind_since: None,
                is_catching_up: false,
                catalog_index: None,
                rebuilds: 0,
            }),
            readers: Readers::default(),
            listings: Arc::default(),
            wishes: Mutex::default(),
            wished: Condvar::new(),
        })
    }

    pub fn remove_files(&self) -> io::Result<()> {
        match std::fs::remove_dir_all(&self.directory) {
            Err(error) if error.kind() != io::ErrorKind::NotFound => Err(error),
            _ => Ok(()),
        }
    }

    pub fn file(&self) -> PathBuf {
        self.directory.join("shop.db")
    }

    pub fn catalog_file(&self) -> PathBuf {
        self.directory.join("catalog.db")
    }

    pub fn remove_catalog(&self) -> io::Result<()> {
        let _no_reader_connects = self.readers.idle();
        match std::fs::remove_file(self.catalog_file()) {
            Err(error) if error.kind() != io::ErrorKind::NotFound => Err(error),
            _ => Ok(()),
        }
    }

    pub fn wish(&self, change: impl FnOnce(&mut Wishes)) {
        let mut wishes = self.wishes();
        change(&mut wishes);
        wishes.is_new = true;
        self.wished.notify_one();
    }

    pub fn wishes(&self) -> MutexGuard<'_, Wishes> {
        self.wishes.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Sleeps for `time`, or until there is a new wish.
    pub fn sleep(&self, time: Duration) {
        let woken = self.wished.wait_timeout_while(self.wishes(), time, |wishes| !wishes.is_new);
        woken.unwrap_or_else(PoisonError::into_inner).0.is_new = false;
    }
}
