//! Reading: each request gets a connection that sees one moment of the database.

use std::any::Any;
use std::path::Path;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use rusqlite::{Connection, ErrorCode, OpenFlags};
use shop::Code;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

use crate::model::Shared;
use crate::{Error, ReadModel, checksums};

/// The connections that each lane has at most.
const QUICK_READERS: usize = 8;
const LONG_READERS: usize = 4;
/// Connections give up their memory after this time without a read.
const UNUSED: Duration = Duration::from_secs(10);
/// SQLite checks the deadline after this many steps of its virtual machine.
pub(crate) const STEPS_PER_CHECK: i32 = 2_000;

/// The kind of a read. Each kind has its own connections, so that long reads cannot keep shoppers from searching.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Lane {
    /// Lists and searches. The connection is reused, so it must be left as it was.
    Quick,
    /// As `Quick`, for the catalogue search, which works again early in a rebuild.
    Catalog,
    /// Reports, exports and the SQL of users. The connection is new, and is closed afterwards.
    Long,
}

pub(crate) struct Readers {
    quick: Arc<Semaphore>,
    long: Arc<Semaphore>,
    idle: Mutex<Vec<Connection>>,
    /// When the last read ended, unless the memory has been freed since.
    used_at: Mutex<Option<Instant>>,
}

impl Default for Readers {
    fn default() -> Self {
        let places = |count| Arc::new(Semaphore::new(count));
        Readers {
            quick: places(QUICK_READERS),
            long: places(LONG_READERS),
            idle: Mutex::default(),
            used_at: Mutex::default(),
        }
    }
}

impl Readers {
    /// Closes all connections but one, and empties its cache, if none was used lately.
    pub fn free_unused(&self, now: Instant) {
        if self.used_at().take_if(|at| now.duration_since(*at) > UNUSED).is_none() {
            return;
        }
        let mut idle = self.idle();
        idle.truncate(1);
        idle.retain(|db| db.execute_batch("PRAGMA shrink_memory").is_ok());
    }

    fn used_at(&self) -> MutexGuard<'_, Option<Instant>> {
        self.used_at.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// The follower holds this lock while it retires the file, so that no reader opens one that is half built.
    pub fn idle(&self) -> MutexGuard<'_, Vec<Connection>> {
        self.idle.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// One moment of the read model. While it is open, the database's journal grows, and erased data stays in it.
pub struct Snapshot {
    db: Connection,
    index: u64,
    journal_position: Option<u64>,
    /// The file that the connection reads, by the number of rebuilds before it.
    rebuilds: u64,
    is_reusable: bool,
    shared: Arc<Shared>,
    _place: OwnedSemaphorePermit,
}

impl ReadModel {
    /// Opens a snapshot. It waits for a free connection until `deadline`.
    ///
    /// # Errors
    /// `read_model_unavailable` during a rebuild, and `overloaded` if no connection is free.
    pub async fn snapshot(&self, lane: Lane, deadline: Instant) -> Result<Snapshot, Error> {
        let shared = self.shared.clone();
        let readers = &self.shared.readers;
        let places = if lane == Lane::Long { &readers.long } else { &readers.quick };
        let Ok(Ok(place)) = tokio::time::timeout_at(deadline.into(), places.clone().acquire_owned()).await
        else {
            return Err(Error::rejected(
                Code::Overloaded,
                "this node is running too many queries or exports",
            ));
        };
        let mut idle = readers.idle();
        let status = self.status();
        let catalog_index = status.catalog_index.filter(|_| lane == Lane::Catalog);
        // It is read before the transaction begins, so the rows have every change before it.
        let journal_position = catalog_index.is_none().then(|| shared.listings.journal.position());
        let (file, index, is_reusable) = match catalog_index {
            Some(index) => (shared.catalog_file(), index, false),
            None => status.check_ready().map(|()| (shared.file(), status.index, lane != Lane::Long))?,
        };
        let reused = if is_reusable { idle.pop() } else { None };
        let db = reused.map_or_else(|| connect(&file), Ok).and_then(begin);
        let db = db.map_err(|error| damaged(&shared, &error.into()))?;
        Ok(Snapshot {
            db,
            index,
            journal_position,
            rebuilds: status.rebuilds,
            is_reusable,
            shared,
            _place: place,
        })
    }
}

fn connect(file: &Path) -> rusqlite::Result<Connection> {
    let flags = OpenFlags::SQLITE_OPEN_READ_ONLY | OpenFlags::SQLITE_OPEN_NO_MUTEX;
    let db = checksums::open(file, flags)?;
    db.set_prepared_statement_cache_capacity(64);
    Ok(db)
}

fn begin(db: Connection) -> rusqlite::Result<Connection> {
    // A transaction takes its snapshot with its first read.
    db.execute_batch("BEGIN")?;
    db.prepare_cached("SELECT 1 FROM position")?.query_one([], |_| Ok(()))?;
    Ok(db)
}

/// Asks for a rebuild if the file is damaged or missing, and returns the error for the client.
fn damaged(shared: &Shared, error: &Error) -> Error {
    // A file that exists may fail to open because the process has too many open files.
    if error.is_damage() || error.sqlite_code() == Some(ErrorCode::Unknown) || !shared.file().exists() {
        shared.wish(|wishes| wishes.rebuild = Some(error.to_string()));
    }
    tracing::warn!(%error, "cannot read the read model");
    Error::rejected(Code::ReadModelUnavailable, "this node cannot read its read model: its log has the cause")
}

type Work = Box<dyn FnOnce(&mut Connection) -> Result<Box<dyn Any + Send>, Error> + Send>;

impl Snapshot {
    /// Returns the log index up to which the rows reflect every change.
    pub fn index(&self) -> u64 {
        self.index
    }

    /// Returns where a [`SearchWatch`](crate::search::SearchWatch) starts. It is `None` for the catalogue that is searched
    /// during a rebuild, which follows no change.
    pub fn journal_position(&self) -> Option<u64> {
        self.journal_position
    }

    /// Runs `work` on a blocking thread. Its statements are interrupted at `deadline`.
    ///
    /// # Errors
    /// The errors of `work`, and `query_limit_exceeded` at the deadline.
    pub async fn run<T, W>(self, deadline: Instant, work: W) -> Result<T, Error>
    where
        T: Send + 'static,
        W: FnOnce(&mut Connection) -> Result<T, Error> + Send + 'static,
    {
        let result = self.run_erased(deadline, Box::new(|db| Ok(Box::new(work(db)?)))).await?;
        let result =
            result.downcast().map_err(|_| Error::rejected(Code::Internal, "a query has another type"))?;
        Ok(*result)
    }

    /// As [`Snapshot::run`]. It has no type parameters, so tokio's task code is compiled once.
    ///
    /// # Errors
    /// As [`Snapshot::run`].
    pub async fn run_erased(mut self, deadline: Instant, work: Work) -> Result<Box<dyn Any + Send>, Error> {
        let span = tracing::Span::current();
        let task = tokio::task::spawn_blocking(move || {
            let _entered = span.enter();
            self.db.progress_handler(STEPS_PER_CHECK, Some(move || Instant::now() > deadline))?;
            let result = work(&mut self.db);
            self.finish(result)
        });
        task.await.unwrap_or_else(|error| match error.try_into_panic() {
            Ok(panic) => std::panic::resume_unwind(panic),
            Err(_) => Err(Error::rejected(Code::NotReady, "the node is stopping")),
        })
    }

    fn finish<T>(mut self, result: Result<T, Error>) -> Result<T, Error> {
        let result = result.map_err(|error| match error.sqlite_code() {
            Some(ErrorCode::OperationInterrupted) => {
                Error::rejected(Code::QueryLimitExceeded, "the query took too long: narrow it with a filter")
            }
            _ if error.is_damage() => damaged(&self.shared, &error),
            _ => error,
        });
        *self.shared.readers.used_at() = Some(Instant::now());
        if self.is_reusable
            && self.db.progress_handler(0, None::<fn() -> bool>).is_ok()
            && self.db.execute_batch("COMMIT").is_ok()
        {
            let mut idle = self.shared.readers.idle();
            if self.shared.status.borrow().rebuilds == self.rebuilds {
                idle.push(self.db);
            }
        }
        result
    }
}
