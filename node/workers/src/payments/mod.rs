//! Charges, captures and refunds orders. The worker asks the domain for an order's next step, executes it at
//! the payment provider, and reports what the provider showed.
//!
//! `shop::payment::next_step` decides, a pure function of the order and the time. Before a call, the worker
//! commits that it will make it; after the call, it commits the result. After a crash, the same step therefore
//! comes again with the same idempotency key. For orders that came with a backup, the worker asks the provider
//! before it sends anything.

#[cfg(test)]
mod answers;
mod call_context;
mod card_lists;
mod due_orders;
pub mod failure;
mod health;
mod hosted;
mod lookup;
mod partition;
mod perform;
mod rate_limited;
mod reconcile;
mod recorder;
pub mod reread;
pub(super) mod restored;
mod sweep;
#[cfg(test)]
mod tests;
pub mod translate;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, Instant};

use futures::future::BoxFuture;
use shop::ids::OrderId;
use shop::providers::Connection;
use shop::restore::PROCESSORS;
use shopnode_cluster::peers::ExternalService;
use shopnode_integrations::payment::{HostedPayments, PaymentProvider};
use tokio_util::task::AbortOnDropHandle;
use tracing::warn;

use super::context::{WorkerContext, WorkerError};
use super::pipeline::Pipeline;
use super::supervisor::{Fences, Pass, Reconciler};

use due_orders::Candidates;
pub(super) use due_orders::is_due;
pub use hosted::ReturnUrls;
use partition::queue_of;
use perform::Performer;
use rate_limited::RateLimited;
use recorder::Recorder;

/// Orders read in one view.
const ORDERS_PER_READ: usize = 200;
/// The most orders that are read without changing threads.
const FEW_ORDERS: usize = 16;
/// The most orders that one pass reads. The next scan continues after them, because they may all be waiting for days.
const ORDERS_PER_PASS: usize = 5_000;
/// A scan finds this many times as many orders. Some have a job already, or belong to another node.
const SCANNED_PER_READ: usize = 5;
/// How long an order rests after its task panicked: it would panic again.
const REST_AFTER_PANIC: Duration = Duration::from_secs(3_600);

/// The providers, by the name that orders carry.
pub type Providers = Arc<BTreeMap<String, Arc<dyn PaymentProvider>>>;

/// Returns a provider as it is now, by the name that orders carry.
pub type FindProvider = Arc<dyn Fn(&str) -> Option<Arc<dyn PaymentProvider>> + Send + Sync>;

/// Returns the client of a connection, or why it has none.
pub type FindConnected = Arc<dyn Fn(&Connection) -> Result<Arc<dyn HostedPayments>, String> + Send + Sync>;

/// Returns the providers by their names.
pub fn by_name(providers: Vec<Arc<dyn PaymentProvider>>) -> Providers {
    Arc::new(providers.into_iter().map(|provider| (provider.name().to_owned(), provider)).collect())
}

/// Returns the path at the shop's public address to which the bank sends the shopper back.
pub fn return_path(order: OrderId) -> String {
    format!("/store/v1/orders/{order}/return")
}

/// The reconciler of the queues `payments-0` and up. Each queue has a share of the orders.
pub struct Payments {
    providers: FindProvider,
    connected: FindConnected,
    return_urls: Arc<ReturnUrls>,
    /// The last event read.
    seen: u64,
    scanned_at: Option<Instant>,
    /// The order after which the next scan continues.
    scan_after: Option<OrderId>,
    orders_per_pass: usize,
    /// The fences that waiting jobs carry.
    fences: Fences,
    /// The first pass creates it.
    performer: Option<Arc<Performer>>,
    /// A job makes only the steps of its lane, and no order has two jobs in one lane.
    lanes: BTreeMap<Lane, Jobs>,
    /// Orders whose work failed: how often in a row, and until when they rest.
    resting: BTreeMap<OrderId, (u32, Instant)>,
    /// The tasks of [`reconcile`] and [`sweep`]. They run on the node with the first queue.
    reconciling: Option<Vec<AbortOnDropHandle<()>>>,
}

/// Each connection has its own limits of calls, so that a slow one delays no other. `None` has all other steps.
type Lane = Option<String>;

type Jobs = Pipeline<OrderId, Result<(), WorkerError>>;

impl Payments {
    pub fn new(providers: FindProvider, connected: FindConnected, return_urls: ReturnUrls) -> Self {
        Self {
            providers,
            connected,
            return_urls: Arc::new(return_urls),
            seen: 0,
            scanned_at: None,
            scan_after: None,
            orders_per_pass: ORDERS_PER_PASS,
            fences: Fences::default(),
            performer: None,
            lanes: BTreeMap::new(),
            resting: BTreeMap::new(),
            reconciling: None,
        }
    }

    /// Adds jobs for the orders that new events name, and at each interval also for those of a scan. Returns whether more
    /// events wait.
    async fn find_work(&mut self, context: &WorkerContext) -> Result<bool, WorkerError> {
        let mut more = false;
        // After a change of leases, the scan alone finds the work.
        if self.scanned_at.is_some() {
            let seen = self.seen;
            let named = context.read(move |view| due_orders::since(view, seen)).await?;
            more = named.more;
            self.seen = named.up_to.max(seen);
            self.add_jobs(context, named).await?;
        }
        let interval = Duration::from_millis(context.settings.interval_ms);
        if self.scanned_at.is_none_or(|at| at.elapsed() >= interval) {
            self.scan(context).await?;
        }
        Ok(more)
    }

    /// Adds jobs for the next orders that may be due.
    async fn scan(&mut self, context: &WorkerContext) -> Result<(), WorkerError> {
        let now = context.now();
        let after = self.scan_after;
        let limit = self.orders_per_pass * SCANNED_PER_READ;
        let found = context.read(move |view| due_orders::scan(view, now, after, limit)).await?;
        for pipeline in self.lanes.values() {
            let own = found.orders.iter().filter(|order| self.fences.of(&queue_of(**order)).is_some());
            pipeline.set_share(own.count(), found.orders.len());
        }
        if self.scanned_at.is_none() {
            self.seen = found.up_to.max(self.seen);
        }
        self.scanned_at = Some(Instant::now());
        self.resting.retain(|_, (_, until)| until.elapsed() < Duration::from_secs(3_600));
        let stopped_at = found.stopped_at;
        self.scan_after = self.add_jobs(context, found).await?.or(stopped_at);
        Ok(())
    }

    /// Adds a job for each due order among the candidates that this node serves. If they are too many for one pass, it
    /// returns the last one that it has read.
    async fn add_jobs(
        &mut self,
        context: &WorkerContext,
        found: Candidates,
    ) -> Result<Option<OrderId>, WorkerError> {
        let Some(performer) = &self.performer else { return Ok(None) };
        let mut orders = found.orders;
        let now = context.now().max(found.at);
        orders.sort_unstable();
        orders.dedup();
        orders.retain(|order| {
            !self.lanes.get(&None).is_some_and(|jobs| jobs.contains(order))
                && self.fences.of(&queue_of(*order)).is_some()
                && self.resting.get(order).is_none_or(|(_, until)| *until <= Instant::now())
        });
        // An order that waits for a connection may have a step in another lane by now, but must not crowd others out.
        let has_job = |order: &mut OrderId| self.lanes.values().any(|jobs| jobs.contains(order));
        let with_job = Vec::from_iter(orders.extract_if(.., has_job));
        let stopped_at = due_orders::cut(&mut orders, self.orders_per_pass);
        orders.extend(with_job);
        orders.truncate(self.orders_per_pass);
        let queueing = self.lanes.iter().filter(|(_, jobs)| jobs.waiting() > 0);
        let queueing = Vec::from_iter(queueing.map(|(lane, _)| lane.clone()));
        let doubts_time = context.doubts_time();
        for orders in orders.chunks(ORDERS_PER_READ).map(<[_]>::to_vec) {
            let due = if orders.len() <= FEW_ORDERS {
                context.read_blocking(|view| due_orders::among(view, &orders, now, &queueing, doubts_time))?
            } else {
                let queueing = queueing.clone();
                context
                    .read(move |view| due_orders::among(view, &orders, now, &queueing, doubts_time))
                    .await?
            };
            for (order, urgency, lane) in due {
                let Some(fence) = self.fences.of(&queue_of(order)).cloned() else { continue };
                let performer = performer.clone();
                let pipeline = self.lanes.entry(lane.clone()).or_insert_with(|| {
                    Pipeline::new(context, &format!("payment:{}", lane.as_deref().unwrap_or_default()))
                });
                pipeline.push(order, urgency, move || async move {
                    performer.order(&fence, order, &lane, now).await
                });
            }
        }
        Ok(stopped_at)
    }

    /// Collects finished jobs. Returns an error when a lease is over or storage failed.
    fn collect(&mut self, context: &WorkerContext) -> Result<(), WorkerError> {
        let mut grave = None;
        for (order, result) in self.lanes.values().flat_map(Jobs::collect) {
            match result {
                None => {
                    self.resting.insert(order, (1, Instant::now() + REST_AFTER_PANIC));
                }
                Some(Ok(())) => {
                    self.resting.remove(&order);
                }
                Some(Err(trouble @ (WorkerError::LeaseOver | WorkerError::Fault(_)))) => {
                    grave = Some(trouble)
                }
                Some(Err(trouble)) => {
                    let failures = self.resting.get(&order).map_or(1, |(failures, _)| failures + 1);
                    warn!(%order, %trouble, failures, "could not process an order's payments");
                    self.resting.insert(order, (failures, Instant::now() + context.backoff(failures)));
                }
            }
        }
        grave.map_or(Ok(()), Err)
    }
}

fn start_reconciling(shared: &Arc<Performer>) -> Vec<AbortOnDropHandle<()>> {
    let comparisons = PROCESSORS.map(|processor| tokio::spawn(reconcile::run(shared.clone(), processor)));
    let sweeps = tokio::spawn(sweep::run(shared.clone()));
    comparisons.into_iter().chain([sweeps]).map(AbortOnDropHandle::new).collect()
}

impl Reconciler for Payments {
    fn name(&self) -> &'static str {
        "payments"
    }

    fn follows_commits(&self) -> bool {
        true
    }

    fn needs(&self) -> Option<ExternalService> {
        Some(ExternalService::Cards)
    }

    fn queues(&self) -> Vec<String> {
        partition::queues()
    }

    fn is_busy(&self, queue: &str) -> bool {
        self.lanes.values().any(|jobs| jobs.has_started(|order| queue_of(*order) == queue))
    }

    fn pass<'a>(
        &'a mut self,
        context: &'a WorkerContext,
        fences: &'a Fences,
    ) -> BoxFuture<'a, Result<Pass, WorkerError>> {
        Box::pin(async move {
            self.lanes.entry(None).or_insert_with(|| Pipeline::new(context, "payment"));
            let performer = self.performer.get_or_insert_with(|| {
                Arc::new(Performer {
                    connected: self.connected.clone(),
                    context: context.clone(),
                    recorder: Recorder::new(context),
                    providers: self.providers.clone(),
                    return_urls: self.return_urls.clone(),
                    rate_limited: RateLimited::default(),
                })
            });
            if self.fences != *fences {
                self.lanes.values().for_each(Jobs::drop_waiting);
                self.fences = fences.clone();
                self.scanned_at = None;
                self.scan_after = None;
                let start = || start_reconciling(performer);
                self.reconciling =
                    fences.of(&partition::name(0)).map(|_| self.reconciling.take().unwrap_or_else(start));
            }
            self.lanes.values().for_each(Jobs::renew);
            self.collect(context)?;
            if fences.is_empty() {
                return Ok(Pass::Idle);
            }
            Ok(if self.find_work(context).await? { Pass::More } else { Pass::Idle })
        })
    }
}
