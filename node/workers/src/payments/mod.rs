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
mod due_orders;
pub mod failure;
mod hosted;
mod lookup;
mod partition;
mod perform;
pub(super) mod restored;
#[cfg(test)]
mod tests;
pub mod translate;

use std::collections::{BTreeMap, BTreeSet, HashMap, VecDeque};
use std::sync::Arc;
use std::time::{Duration, Instant};

use futures::future::BoxFuture;
use shop::ids::OrderId;
use shopnode_cluster::peers::ExternalService;
use shopnode_integrations::payment::PaymentProvider;
use tokio::task::{Id, JoinSet};
use tracing::warn;

use super::context::{WorkerContext, WorkerError};
use super::supervisor::{Fences, Pass, Reconciler};

pub(super) use due_orders::is_due;
pub use hosted::ReturnUrls;
use partition::queue_of;

/// The most orders that wait for a free task. The next scan finds those that did not fit.
const MAX_WAITING: usize = 1_000;
/// How long an order rests after its task panicked: it would panic again.
const REST_AFTER_PANIC: Duration = Duration::from_secs(3_600);

/// The providers, by the name that orders carry.
pub type Providers = Arc<BTreeMap<String, Arc<dyn PaymentProvider>>>;

/// Returns a provider as it is now, by the name that orders carry.
pub type FindProvider = Arc<dyn Fn(&str) -> Option<Arc<dyn PaymentProvider>> + Send + Sync>;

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
    return_urls: Arc<ReturnUrls>,
    /// The last event read.
    seen: u64,
    scanned_at: Option<Instant>,
    waiting: VecDeque<OrderId>,
    /// Orders that wait or run: no order is worked on twice at the same time.
    taken: BTreeSet<OrderId>,
    tasks: JoinSet<(OrderId, Result<(), WorkerError>)>,
    /// The order of each task.
    running: HashMap<Id, OrderId>,
    /// Orders whose work failed: how often in a row, and until when they rest.
    resting: BTreeMap<OrderId, (u32, Instant)>,
}

impl Payments {
    pub fn new(providers: FindProvider, return_urls: ReturnUrls) -> Self {
        Self {
            providers,
            return_urls: Arc::new(return_urls),
            seen: 0,
            scanned_at: None,
            waiting: VecDeque::new(),
            taken: BTreeSet::new(),
            tasks: JoinSet::new(),
            running: HashMap::new(),
            resting: BTreeMap::new(),
        }
    }

    /// Collects orders with work: those that new events name, and at each interval all due orders. Returns
    /// whether more events wait.
    async fn collect_due_orders(
        &mut self,
        context: &WorkerContext,
        fences: &Fences,
    ) -> Result<bool, WorkerError> {
        let interval = Duration::from_millis(context.settings.interval_ms);
        if self.scanned_at.is_none_or(|at| at.elapsed() >= interval) {
            let now = context.now();
            let due_orders = context.read(move |view| due_orders::all(view, now)).await?;
            self.scanned_at = Some(Instant::now());
            self.seen = self.seen.max(due_orders.up_to);
            self.resting.retain(|_, (_, until)| *until > Instant::now() - Duration::from_secs(3_600));
            self.take(due_orders.orders, fences);
            return Ok(false);
        }
        let (seen, now) = (self.seen, context.now());
        let news = context.read(move |view| due_orders::since(view, seen, now)).await?;
        self.seen = news.up_to;
        self.take(news.orders, fences);
        Ok(news.more)
    }

    /// Queues the orders that this node serves.
    fn take(&mut self, orders: Vec<OrderId>, fences: &Fences) {
        let now = Instant::now();
        for order in orders {
            let rests = self.resting.get(&order).is_some_and(|(_, until)| *until > now);
            let is_ours = fences.of(&queue_of(order)).is_some();
            if is_ours && !rests && self.waiting.len() < MAX_WAITING && self.taken.insert(order) {
                self.waiting.push_back(order);
            }
        }
    }

    /// Starts tasks for waiting orders. Drops orders whose queue this node no longer serves.
    fn begin_work(&mut self, context: &WorkerContext, fences: &Fences) {
        while self.tasks.len() < context.parallel()
            && let Some(order) = self.waiting.pop_front()
        {
            let Some(fence) = fences.of(&queue_of(order)).cloned() else {
                self.taken.remove(&order);
                continue;
            };
            let (context, providers, urls) =
                (context.clone(), self.providers.clone(), self.return_urls.clone());
            let task = self.tasks.spawn(async move {
                let done = perform::order(&context, &fence, &providers, &urls, order).await;
                context.wake();
                (order, done)
            });
            self.running.insert(task.id(), order);
        }
    }

    /// Collects finished tasks. Returns an error when a lease is over or storage failed.
    fn end_work(&mut self, context: &WorkerContext) -> Result<(), WorkerError> {
        let mut grave = None;
        while let Some(done) = self.tasks.try_join_next_with_id() {
            let (order, result) = match done {
                Ok((task, done)) => {
                    self.running.remove(&task);
                    done
                }
                Err(error) => {
                    if let Some(order) = self.running.remove(&error.id()) {
                        self.taken.remove(&order);
                        self.resting.insert(order, (1, Instant::now() + REST_AFTER_PANIC));
                    }
                    continue;
                }
            };
            self.taken.remove(&order);
            match result {
                Ok(()) => {
                    self.resting.remove(&order);
                }
                Err(trouble @ (WorkerError::LeaseOver | WorkerError::Fault(_))) => grave = Some(trouble),
                Err(trouble) => {
                    let failures = self.resting.get(&order).map_or(1, |(failures, _)| failures + 1);
                    warn!(%order, %trouble, failures, "could not process an order's payments");
                    self.resting.insert(order, (failures, Instant::now() + context.backoff(failures)));
                }
            }
        }
        grave.map_or(Ok(()), Err)
    }
}

impl Reconciler for Payments {
    fn name(&self) -> &'static str {
        "payments"
    }

    fn needs(&self) -> Option<ExternalService> {
        Some(ExternalService::Cards)
    }

    fn queues(&self) -> Vec<String> {
        partition::queues()
    }

    fn begin(&mut self, _queue: &str) {
        // A full scan finds the work that waits in the queue.
        self.scanned_at = None;
    }

    fn is_busy(&self, queue: &str) -> bool {
        self.running.values().any(|order| queue_of(*order) == queue)
    }

    fn pass<'a>(
        &'a mut self,
        context: &'a WorkerContext,
        fences: &'a Fences,
    ) -> BoxFuture<'a, Result<Pass, WorkerError>> {
        Box::pin(async move {
            self.end_work(context)?;
            if fences.is_empty() {
                return Ok(Pass::Idle);
            }
            let more = self.collect_due_orders(context, fences).await?;
            self.begin_work(context, fences);
            Ok(if more || (!self.waiting.is_empty() && self.tasks.len() < context.parallel()) {
                Pass::More
            } else {
                Pass::Idle
            })
        })
    }
}
