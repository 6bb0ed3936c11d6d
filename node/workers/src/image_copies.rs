//! Runs the jobs that copy images into the shop, oldest first. When their node dies, the next holder of the lease
//! continues them.

use std::sync::Arc;
use std::time::{Duration, Instant};

use futures::future::BoxFuture;
use shop::Timestamp;
use shop::ids::JobId;
use shop::job::JobKind;
use shop::lease::Fence;
use tokio_util::task::AbortOnDropHandle;

use super::context::{WorkerContext, WorkerError};
use super::supervisor::{Fences, Pass, Reconciler};

const QUEUE: &str = "images";
/// Also the pause before a job that was interrupted is run again.
const LOOK_EVERY: Duration = Duration::from_secs(1);

/// Works on a job until it ends, the lease is lost, or the cluster is unavailable.
pub type CopyImages = Arc<dyn Fn(JobId, Fence) -> BoxFuture<'static, ()> + Send + Sync>;

pub struct ImageCopies {
    copy: CopyImages,
    running: Option<AbortOnDropHandle<()>>,
    looked: Option<Instant>,
    /// No job that was created earlier is left.
    since: Timestamp,
}

impl ImageCopies {
    pub fn new(copy: CopyImages) -> Self {
        Self { copy, running: None, looked: None, since: Timestamp::default() }
    }
}

impl Reconciler for ImageCopies {
    fn name(&self) -> &'static str {
        QUEUE
    }

    fn pass<'a>(
        &'a mut self,
        context: &'a WorkerContext,
        fences: &'a Fences,
    ) -> BoxFuture<'a, Result<Pass, WorkerError>> {
        Box::pin(async move {
            let is_running = self.running.as_ref().is_some_and(|task| !task.is_finished());
            let is_due = !is_running && self.looked.is_none_or(|looked| looked.elapsed() >= LOOK_EVERY);
            if let Some(fence) = fences.of(QUEUE).filter(|_| is_due) {
                self.looked = Some(Instant::now());
                let since = self.since;
                let (jobs, since) = context.read(move |view| shop::job::running(view, since)).await?;
                let job = jobs.into_iter().find(|(_, job)| job.kind == JobKind::ImageCopy);
                self.since = since;
                self.running =
                    job.map(|(id, _)| AbortOnDropHandle::new(tokio::spawn((self.copy)(id, fence.clone()))));
            }
            Ok(Pass::Idle)
        })
    }

    fn begin(&mut self, _queue: &str) {
        self.running = None;
    }
}
