//! Limits the number of concurrent jobs on this node. New jobs start only after the jobs that the last stop interrupted
//! have been ended or resumed.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use shop::Code;
use shop::job::JobKind;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio::time::timeout;

use crate::Problem;

/// The most jobs of each kind at once. Each may keep a file on the disk.
const MAX_CONCURRENT_JOBS: usize = 2;
/// How long a request waits for a free slot. A small job ends within this time.
const TURN_LIMIT: Duration = Duration::from_secs(2);

/// The jobs of this node.
#[derive(Debug)]
pub struct Jobs {
    imports: Arc<Semaphore>,
    /// A limit of their own, so that slow uploads do not delay a nightly backup.
    backups: Arc<Semaphore>,
    lost_are_ended: AtomicBool,
}

impl Default for Jobs {
    fn default() -> Self {
        Self {
            imports: Arc::new(Semaphore::new(MAX_CONCURRENT_JOBS)),
            backups: Arc::new(Semaphore::new(MAX_CONCURRENT_JOBS)),
            lost_are_ended: AtomicBool::new(false),
        }
    }
}

impl Jobs {
    /// Takes a slot for an import. If all are taken, it waits a moment.
    ///
    /// # Errors
    /// `overloaded` when no slot becomes free. `not_ready` until the interrupted jobs have been ended or resumed.
    pub async fn begin_import(&self) -> Result<OwnedSemaphorePermit, Problem> {
        self.begin(&self.imports).await
    }

    /// Takes a slot for a backup.
    ///
    /// # Errors
    /// As [`Jobs::begin_import`].
    pub async fn begin_backup(&self) -> Result<OwnedSemaphorePermit, Problem> {
        self.begin(&self.backups).await
    }

    async fn begin(&self, places: &Arc<Semaphore>) -> Result<OwnedSemaphorePermit, Problem> {
        if !self.lost_are_ended.load(Ordering::Acquire) {
            return Err(Problem::new(Code::NotReady, "this node has just started").retry_after(1));
        }
        match timeout(TURN_LIMIT, Arc::clone(places).acquire_owned()).await {
            Ok(Ok(place)) => Ok(place),
            // The semaphore is never closed, so this is always the timeout.
            Ok(Err(_)) | Err(_) => {
                let detail =
                    format!("{MAX_CONCURRENT_JOBS} jobs of this kind are already running on this node");
                Err(Problem::new(Code::Overloaded, detail).retry_after(5))
            }
        }
    }

    /// Takes a slot for an interrupted import, before new jobs may begin. Returns `None` if all are taken.
    pub fn take_up(&self) -> Option<OwnedSemaphorePermit> {
        Arc::clone(&self.imports).try_acquire_owned().ok()
    }

    /// Returns whether all slots for this kind are free. A job has one from before its creation until its result is stored.
    pub fn is_idle(&self, kind: JobKind) -> bool {
        let slots = if kind.is_of_backups() { &self.backups } else { &self.imports };
        slots.available_permits() == MAX_CONCURRENT_JOBS
    }

    /// Allows new jobs from now on.
    pub fn lost_are_ended(&self) {
        self.lost_are_ended.store(true, Ordering::Release);
    }
}
