//! Gives a worker the committed state, a way to submit commands, and the time.

use std::sync::Arc;
use std::time::{Duration, Instant};

use shop::broker::Events;
use shop::command::{Dedupe, Trace};
use shop::ids::OrderId;
use shop::order::{Order, Orders};
use shop::{Actor, Code, Command, Outcome, Rejection, Timestamp};
use shopnode_base::backoff;
use shopnode_base::clock::{self, SystemClock};
use shopnode_base::config::Workers as Settings;
use shopnode_base::terms::STORE;
use shopnode_base::unavailable::Unavailable;
use shopnode_cluster::peers::Report;
use shopnode_cluster::replica::Replica;
use shopnode_telemetry::{Metrics, remember_tracestate};
use storage::{Fault, Read, View};
use tokio::sync::Notify;

/// How long a worker waits until its command is applied. No client waits for the worker.
const SUBMIT_TIMEOUT: Duration = Duration::from_secs(10);

/// How often members are asked again that lack an entry.
const ASK_AGAIN_AFTER: Duration = Duration::from_millis(200);

/// Why a worker could not continue. No work is lost: the next pass finds it again.
#[derive(Debug, thiserror::Error)]
pub enum WorkerError {
    /// Another node holds a newer lease, so this worker must stop.
    #[error("the lease was lost")]
    LeaseOver,
    /// The state has changed, and no longer allows the worker's command.
    #[error("rejected: {} ({})", .0.code, .0.detail)]
    Refused(Rejection),
    #[error(transparent)]
    NotProposed(#[from] Unavailable),
    #[error(transparent)]
    Fault(#[from] Fault),
    #[error(transparent)]
    NoRandomness(#[from] clock::NoRandomness),
    /// An order names a payment provider that this node's configuration lacks.
    #[error("payment provider `{0}` is not configured on this node")]
    NoProvider(&'static str),
    #[error("a refund waits until the provider lists the earlier ones and the disputes: {0}")]
    RefundsNotListed(String),
    #[error("a read was interrupted")]
    Interrupted,
    /// A command that was shared with other orders got no response.
    #[error("{0}")]
    NotRecorded(String),
}

/// A command that was carried out.
pub struct Applied {
    pub index: u64,
    pub outcome: Outcome,
}

impl Applied {
    pub fn of(index: u64, result: Result<Outcome, Rejection>) -> Result<Self, WorkerError> {
        match result {
            Ok(outcome) => Ok(Self { index, outcome }),
            Err(rejection) if rejection.code == Code::StaleEpoch => Err(WorkerError::LeaseOver),
            Err(rejection) => Err(WorkerError::Refused(rejection)),
        }
    }
}

/// What every worker uses. Cheap to clone.
#[derive(Clone)]
pub struct WorkerContext {
    replica: Replica,
    clock: SystemClock,
    pub metrics: Metrics,
    pub settings: Settings,
    wake_signal: Arc<Notify>,
}

impl WorkerContext {
    pub fn new(replica: Replica, clock: SystemClock, metrics: Metrics, settings: Settings) -> Self {
        Self { replica, clock, metrics, settings, wake_signal: Arc::default() }
    }

    /// Returns a context for another worker, with a wake-up signal of its own.
    pub fn for_another(&self) -> Self {
        Self { wake_signal: Arc::default(), ..self.clone() }
    }

    /// Wakes this context's worker when a task that it started has ended.
    pub fn wake(&self) {
        self.wake_signal.notify_one();
    }

    /// Waits for the wake-up signal. A signal sent before the call is kept.
    pub async fn woken(&self) {
        self.wake_signal.notified().await;
    }

    /// Returns the shop's time, which decides what is due.
    pub fn now(&self) -> Timestamp {
        Timestamp::from_millis(self.replica.host.log_time_ms()).max(self.clock.now())
    }

    /// Returns whether [`WorkerContext::now`] has leaped and may be wrong. Pruning, deletion and cancellation wait meanwhile.
    pub fn doubts_time(&self) -> bool {
        self.replica.host.doubts_time()
    }

    /// Returns the machine's time, which other systems share. The shop's time is ahead after a wrong clock.
    pub fn wall_time(&self) -> Timestamp {
        self.clock.now()
    }

    /// Returns whether this node had contact with the cluster a moment ago.
    pub fn is_in_touch(&self) -> bool {
        self.replica.host.is_in_touch()
    }

    /// Runs one bounded query on a consistent view of the state, off the async threads.
    pub async fn read<T: Send + 'static>(
        &self,
        query: impl FnOnce(&View<'_>) -> Result<T, Fault> + Send + 'static,
    ) -> Result<T, WorkerError> {
        let store = self.replica.store.clone();
        let read = tokio::task::spawn_blocking(move || query(&store.view().in_scope(STORE)));
        read.await.map_err(|_| WorkerError::Interrupted)?.map_err(WorkerError::Fault)
    }

    /// As [`WorkerContext::read`], on the calling thread: for a few records, or on a thread that may block.
    pub fn read_blocking<T>(&self, query: impl FnOnce(&View<'_>) -> Result<T, Fault>) -> Result<T, Fault> {
        query(&self.replica.store.view().in_scope(STORE))
    }

    /// Returns whether a command after `index` may have brought work.
    pub fn has_work_after(&self, index: u64) -> bool {
        self.replica.changes.last_work() > index
    }

    /// Returns the active version by which this node applies commands. The node may be behind the cluster.
    pub fn active_version(&self) -> u32 {
        self.replica.host.active_version()
    }

    /// Submits a command as the worker, in the trace of the order it belongs to.
    pub async fn submit(
        &self,
        command: impl Into<Command>,
        trace: Option<Trace>,
    ) -> Result<Outcome, WorkerError> {
        self.execute(command.into(), Dedupe::Idempotent, trace).await
    }

    /// Submits a command, and waits until this node has applied it. Returns its index.
    ///
    /// # Errors
    /// As [`WorkerContext::submit`], and when this node is far behind the cluster.
    pub async fn submit_and_apply(&self, command: impl Into<Command>) -> Result<u64, WorkerError> {
        let index = self.reply(command.into(), Dedupe::Request, None).await?.index;
        self.catch_up(index).await?;
        Ok(index)
    }

    /// As [`WorkerContext::submit`], but the next read on this node shows the command's effect.
    pub async fn submit_and_see(
        &self,
        command: impl Into<Command>,
        trace: Option<Trace>,
    ) -> Result<Outcome, WorkerError> {
        let applied = self.submit_indexed(command.into(), trace).await?;
        self.catch_up(applied.index).await?;
        Ok(applied.outcome)
    }

    /// As [`WorkerContext::submit`], and also returns the command's index.
    pub async fn submit_indexed(
        &self,
        command: Command,
        trace: Option<Trace>,
    ) -> Result<Applied, WorkerError> {
        self.reply(command, Dedupe::Idempotent, trace).await
    }

    /// Waits until this node has applied the log up to `index`.
    pub async fn catch_up(&self, index: u64) -> Result<(), WorkerError> {
        let mut applied = self.replica.host.applied();
        let caught_up = async { applied.wait_for(|applied| *applied >= index).await.is_ok() };
        match tokio::time::timeout(SUBMIT_TIMEOUT, caught_up).await {
            Ok(true) => Ok(()),
            _ => Err(WorkerError::Interrupted),
        }
    }

    /// Waits until every member has applied the log up to `index`, but not longer than `limit`. Returns the members
    /// that have not confirmed it by then.
    pub async fn applied_by_all(&self, index: u64, limit: Duration) -> Vec<u64> {
        let began = Instant::now();
        let mut missing: Vec<u64> =
            self.replica.host.status().members.into_iter().map(|member| member.id).collect();
        loop {
            let reports = self.replica.peers.statuses(missing).await;
            let has_applied = |report: &Report| report.applied_index >= index;
            missing = reports
                .into_iter()
                .filter(|(_, report)| !report.as_ref().is_ok_and(has_applied))
                .map(|(node, _)| node)
                .collect();
            if missing.is_empty() || began.elapsed() >= limit {
                return missing;
            }
            tokio::time::sleep(ASK_AGAIN_AFTER).await;
        }
    }

    /// Submits a command whose outcome says what it did. A retried submission gets the outcome of the one that
    /// was applied.
    pub async fn submit_once(&self, command: impl Into<Command>) -> Result<Outcome, WorkerError> {
        self.execute(command.into(), Dedupe::Request, None).await
    }

    async fn execute(
        &self,
        command: Command,
        dedupe: Dedupe,
        trace: Option<Trace>,
    ) -> Result<Outcome, WorkerError> {
        Ok(self.reply(command, dedupe, trace).await?.outcome)
    }

    async fn reply(
        &self,
        command: Command,
        dedupe: Dedupe,
        trace: Option<Trace>,
    ) -> Result<Applied, WorkerError> {
        let request = clock::fresh_request_id(&self.clock)?;
        let proposer = &self.replica.proposer;
        let mut envelope = proposer.envelope(request, Actor::Worker, dedupe, command);
        envelope.trace = envelope.trace.or(trace);
        let reply = proposer.submit(&envelope, Instant::now() + SUBMIT_TIMEOUT).await?;
        Applied::of(reply.index, reply.result)
    }

    /// Returns the delay after this many failures in a row.
    pub fn backoff(&self, failures: u32) -> Duration {
        let min = self.settings.retry_min_ms;
        let max = self.settings.retry_max_ms;
        backoff::delay(failures, Duration::from_millis(min), Duration::from_millis(max))
    }
}

/// Returns the trace of the request that placed an order. The order's first batch of events carries it. `None`
/// when that batch was trimmed or has no trace.
///
/// All later work for the order joins this trace, whichever node or client causes it.
pub fn trace_of(view: &View<'_>, order: &Order) -> Result<Option<Trace>, Fault> {
    let placing = order.history.first().map(|seq| view.get::<Events>(seq)).transpose()?.flatten();
    let Some(batch) = placing else { return Ok(None) };
    remember_tracestate(batch.trace.as_ref(), batch.tracestate.as_deref());
    Ok(batch.trace)
}

/// Returns the trace of the order with this id, as [`trace_of`] does.
pub fn trace_of_order(view: &View<'_>, id: OrderId) -> Result<Option<Trace>, Fault> {
    view.get::<Orders>(&id)?.map_or(Ok(None), |order| trace_of(view, &order))
}
