//! The limits of a query: time, memory, temporary files and the size of its result.

use std::fs;
use std::path::PathBuf;
use std::sync::{Arc, OnceLock};
use std::time::{Duration, Instant};

use rusqlite::limits::Limit;
use rusqlite::{Connection, ErrorCode};
use shop::Code;
use tokio::sync::{Semaphore, SemaphorePermit};

use crate::Error;

const MAX_TIME: Duration = Duration::from_secs(15);
const MAX_WAIT: Duration = Duration::from_secs(10);
/// The queries that run or wait. Each takes one of the places for requests.
const MAX_QUEUED: usize = 16;
/// Functions such as `replace` take quadratic time and cannot be interrupted, so their arguments must be short.
const MAX_VALUE_BYTES: i32 = 256 << 10;
const MAX_PATTERN_BYTES: i32 = 256;
/// The memory of all connections of the process. It stops what allocates too much between two checks.
const HARD_HEAP_LIMIT: &str = "PRAGMA hard_heap_limit = 536870912";
/// A single step can take long, so a stop is noticed after a few. Measuring costs more, and is done less often.
const STEPS_PER_CALL: i32 = 16;
const CALLS_PER_MEASUREMENT: u32 = 8;
const FILES_INTERVAL: Duration = Duration::from_millis(200);

/// The right to run a query. A process runs one at a time, so that queries take at most one core from orders. Also, memory and
/// files can only be measured for the whole process.
pub struct Turn {
    _queued: SemaphorePermit<'static>,
    _running: SemaphorePermit<'static>,
}

impl Turn {
    /// Waits for the queries that came earlier, for at most half of the time until `deadline`.
    ///
    /// # Errors
    /// `overloaded`.
    pub async fn wait(deadline: Instant) -> Result<Turn, Error> {
        static QUEUED: Semaphore = Semaphore::const_new(MAX_QUEUED);
        static RUNNING: Semaphore = Semaphore::const_new(1);
        let busy = || Error::rejected(Code::Overloaded, "this node is busy with other SQL queries");
        let queued = QUEUED.try_acquire().map_err(|_| busy())?;
        let patience = MAX_WAIT.min(deadline.saturating_duration_since(Instant::now()) / 2);
        match tokio::time::timeout(patience, RUNNING.acquire()).await {
            Ok(Ok(running)) => Ok(Turn { _queued: queued, _running: running }),
            _ => Err(busy()),
        }
    }
}

#[derive(Debug, Clone, Copy)]
pub(super) struct Limits {
    pub time: Duration,
    pub rows: usize,
    pub result_bytes: usize,
    pub memory_bytes: i64,
    pub file_bytes: u64,
}

#[derive(Debug, Clone, Copy)]
pub(super) enum Exceeded {
    Time,
    Rows,
    ResultSize,
    Memory,
    Files,
    Value,
    Pattern,
}

impl Limits {
    /// Returns the limits for a request that ends at `deadline`. Some of its time is left for the response.
    pub fn until(deadline: Instant) -> Limits {
        Limits {
            time: MAX_TIME.min(deadline.saturating_duration_since(Instant::now()) * 9 / 10),
            rows: 100_000,
            result_bytes: 16 << 20,
            memory_bytes: 128 << 20,
            file_bytes: 1 << 30,
        }
    }

    pub fn error(self, exceeded: Exceeded) -> Error {
        let detail = match exceeded {
            Exceeded::Time => {
                format!("the query exceeded the time limit of {:.1} s", self.time.as_secs_f64())
            }
            Exceeded::Rows => format!("the result exceeds the limit of {} rows", self.rows),
            Exceeded::ResultSize => {
                format!("the result exceeds the size limit of {} MiB", self.result_bytes >> 20)
            }
            Exceeded::Memory => {
                format!("the query exceeded the memory limit of {} MiB", self.memory_bytes >> 20)
            }
            Exceeded::Files => format!(
                "the query exceeded the limit of {} MiB of temporary files for sorting and grouping",
                self.file_bytes >> 20
            ),
            Exceeded::Value => {
                format!("a string, blob or row exceeds the length limit of {} KiB", MAX_VALUE_BYTES >> 10)
            }
            Exceeded::Pattern => {
                format!("a LIKE or GLOB pattern exceeds the limit of {MAX_PATTERN_BYTES} bytes")
            }
        };
        Error::rejected(Code::QueryLimitExceeded, detail)
    }
}

/// Stops a query that exceeds a limit.
pub(super) struct Watch {
    pub limits: Limits,
    pub deadline: Instant,
    exceeded: OnceLock<Exceeded>,
}

/// Ends a query's time when nobody waits for its result any more.
pub(super) struct StopOnDrop(Arc<Watch>);

impl Drop for StopOnDrop {
    fn drop(&mut self) {
        self.0.exceeded.get_or_init(|| Exceeded::Time);
    }
}

impl Watch {
    pub fn start(limits: Limits) -> Arc<Watch> {
        Arc::new(Watch { limits, deadline: Instant::now() + limits.time, exceeded: OnceLock::new() })
    }

    pub fn stop_on_drop(self: &Arc<Self>) -> StopOnDrop {
        StopOnDrop(self.clone())
    }

    pub fn install(self: &Arc<Self>, db: &mut Connection) -> rusqlite::Result<()> {
        db.query_one(HARD_HEAP_LIMIT, [], |_| Ok(()))?;
        for (limit, value) in [
            (Limit::SQLITE_LIMIT_LENGTH, MAX_VALUE_BYTES),
            (Limit::SQLITE_LIMIT_LIKE_PATTERN_LENGTH, MAX_PATTERN_BYTES),
            (Limit::SQLITE_LIMIT_COLUMN, 500),
            (Limit::SQLITE_LIMIT_VDBE_OP, 100_000),
            // The compiler recurses, and must fit the thread's stack.
            (Limit::SQLITE_LIMIT_EXPR_DEPTH, 250),
            (Limit::SQLITE_LIMIT_PARSER_DEPTH, 250),
            (Limit::SQLITE_LIMIT_COMPOUND_SELECT, 100),
            (Limit::SQLITE_LIMIT_CTES, 100),
        ] {
            db.set_limit(limit, value)?;
        }
        let watch = self.clone();
        let memory_before = memory_used();
        let mut calls = 0u32;
        let mut files_due = Instant::now() + FILES_INTERVAL;
        let mut measure = {
            let limits = self.limits;
            let deadline = self.deadline;
            move || {
                let now = Instant::now();
                if now > deadline {
                    Some(Exceeded::Time)
                } else if memory_used() - memory_before > limits.memory_bytes {
                    Some(Exceeded::Memory)
                } else if now > files_due {
                    files_due = now + FILES_INTERVAL;
                    (temporary_file_bytes() > limits.file_bytes).then_some(Exceeded::Files)
                } else {
                    None
                }
            }
        };
        let must_stop = move || {
            calls = calls.wrapping_add(1);
            if calls.is_multiple_of(CALLS_PER_MEASUREMENT)
                && let Some(exceeded) = measure()
            {
                watch.exceeded.get_or_init(|| exceeded);
            }
            watch.exceeded.get().is_some()
        };
        db.progress_handler(STEPS_PER_CALL, Some(must_stop))
    }

    /// Returns the error for the client if a limit has caused `error`.
    pub fn cause(&self, error: &rusqlite::Error) -> Option<Error> {
        let exceeded = self.exceeded.get().copied().or_else(|| match error.sqlite_error_code()? {
            ErrorCode::OutOfMemory => Some(Exceeded::Memory),
            ErrorCode::TooBig => Some(Exceeded::Value),
            _ => (error.to_string() == "LIKE or GLOB pattern too complex").then_some(Exceeded::Pattern),
        });
        exceeded.map(|exceeded| self.limits.error(exceeded)).or_else(|| {
            let detail = "the node's disk has no room for the temporary files of this query";
            (error.sqlite_error_code()? == ErrorCode::DiskFull)
                .then(|| Error::rejected(Code::QueryLimitExceeded, detail))
        })
    }
}

#[allow(unsafe_code, reason = "rusqlite has no wrapper for this function")]
fn memory_used() -> i64 {
    // SAFETY: the function has no arguments, and reads a counter under SQLite's own mutex.
    unsafe { rusqlite::ffi::sqlite3_memory_used() }
}

/// Returns the size of SQLite's temporary files. It keeps no count of them and they are in no directory, so only the open
/// descriptors show them: as `#INODE` if the file system has `O_TMPFILE`, and otherwise by SQLite's prefix.
fn temporary_file_bytes() -> u64 {
    let is_temporary = |file: PathBuf| {
        let name = file.file_name().unwrap_or_default().to_string_lossy();
        name.starts_with('#') || name.starts_with("etilqs_")
    };
    let open = fs::read_dir("/proc/self/fd").into_iter().flatten().flatten().map(|entry| entry.path());
    let temporary = open.filter(|path| fs::read_link(path).is_ok_and(is_temporary));
    temporary.filter_map(|path| fs::metadata(path).ok()).map(|file| file.len()).sum()
}
