//! Runs the copy in PostgreSQL on one node at a time, and starts it again after an error.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use futures::future::BoxFuture;
use shop::lease::Fence;
use shopnode_api_types::cluster::MirrorCondition;
use shopnode_cluster::peers::ExternalService;
use tokio_util::task::AbortOnDropHandle;
use tracing::{Instrument, warn};

use super::context::{WorkerContext, WorkerError};
use super::supervisor::{Fences, Pass, Reconciler};

pub const QUEUE: &str = "mirror";
const CHECK_LEASE_EVERY: Duration = Duration::from_millis(500);
const RETRY_AFTER: Duration = Duration::from_secs(2);

/// What this node reports about the copy. Clones share it.
#[derive(Debug, Clone, Default)]
pub struct MirrorStatus {
    condition: Arc<Mutex<MirrorCondition>>,
    caught_up_at: Arc<Mutex<Option<Instant>>>,
}

impl MirrorStatus {
    pub fn lock(&self) -> MutexGuard<'_, MirrorCondition> {
        self.condition.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// When the copy last had every change, or else when this node took it over. `None` while another node writes it.
    pub fn caught_up_at(&self) -> MutexGuard<'_, Option<Instant>> {
        self.caught_up_at.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[derive(Clone)]
pub struct Mirroring {
    /// Writes the copy until an error occurs, and returns its text.
    pub copy: Arc<dyn Fn() -> BoxFuture<'static, String> + Send + Sync>,
    pub status: MirrorStatus,
}

pub(crate) struct Mirror {
    mirroring: Mirroring,
    running: Option<AbortOnDropHandle<()>>,
}

impl Mirror {
    pub fn new(mirroring: Mirroring) -> Self {
        Self { mirroring, running: None }
    }
}

impl Reconciler for Mirror {
    fn name(&self) -> &'static str {
        QUEUE
    }

    fn needs(&self) -> Option<ExternalService> {
        Some(ExternalService::Mirror)
    }

    fn pass<'a>(
        &'a mut self,
        context: &'a WorkerContext,
        fences: &'a Fences,
    ) -> BoxFuture<'a, Result<Pass, WorkerError>> {
        // Only a pass starts the copy, so a node that is cut off never takes the database back from its successor.
        if let Some(fence) =
            fences.of(QUEUE).filter(|_| self.running.as_ref().is_none_or(|task| task.is_finished()))
        {
            let run = run(self.mirroring.clone(), context.clone(), fence.clone());
            self.running = Some(AbortOnDropHandle::new(tokio::spawn(run.in_current_span())));
        }
        Box::pin(async { Ok(Pass::Idle) })
    }
}

async fn run(Mirroring { copy, status }: Mirroring, context: WorkerContext, fence: Fence) {
    let epoch = || {
        context.read_blocking(|view| shop::lease::lease(view, QUEUE)).ok().flatten().map(|lease| lease.epoch)
    };
    // An older state would take the rows back in time.
    if epoch() < Some(fence.epoch) {
        return;
    }
    status.caught_up_at().get_or_insert_with(Instant::now);
    let lost = async {
        while epoch() == Some(fence.epoch) {
            tokio::time::sleep(CHECK_LEASE_EVERY).await;
        }
    };
    let failed = async {
        let error = copy().await;
        context.metrics.shop.effect("mirror", "failed");
        {
            let mut condition = status.lock();
            if condition.error.as_ref() != Some(&error) {
                warn!(error, "cannot update the copy in PostgreSQL");
            }
            condition.failing_since.get_or_insert(context.wall_time());
            condition.error = Some(error);
        }
        tokio::time::sleep(RETRY_AFTER).await;
    };
    tokio::select! {
        biased;
        () = lost => {
            *status.lock() = MirrorCondition::default();
            *status.caught_up_at() = None;
        }
        () = failed => context.wake(),
    }
}
