//! Reports purchases to Meta, and deletes those that have expired. A call whose result was lost is repeated with the same `event_id`.

use std::sync::Arc;
use std::time::{Duration, Instant};

use futures::future::BoxFuture;
use shop::lease::Fence;
use shop::meta::{
    Delivery, Ended, ExpirePurchases, Purchase, Purchases, QUEUE, ReportPurchases, State, TOKEN, account,
};
use shop::order::{Order, Orders};
use shop::storefront::services;
use shopnode_api_types::phone;
use shopnode_base::secrets::SealKey;
use shopnode_integrations::meta::{Meta, MetaError, PurchaseEvent};
use storage::{Read, Span, View};

use crate::breaker::Health;
use crate::context::{WorkerContext, WorkerError};
use crate::outbox::{self, Called, Calls};
use crate::pace::Load;
use crate::pipeline::Urgency;
use crate::supervisor::{Fences, Pass, Reconciler};

const EXPIRE_EVERY: Duration = Duration::from_secs(60 * 60);
const EXPIRED_PER_STEP: usize = 100;

/// What a call to Meta needs besides the state.
pub struct MetaClient {
    pub meta: Meta,
    pub seal: Arc<SealKey>,
    pub public_base: String,
}

/// The reconciler of the queue `meta`.
pub(crate) struct MetaPurchases {
    context: WorkerContext,
    client: Arc<MetaClient>,
    /// Running calls are reported with the last fence during a hand-over.
    fence: Option<Fence>,
    calls: Option<Calls<u64, Ended>>,
    unreported: Vec<Ended>,
    /// That of the token in the last pass.
    revision: u64,
    /// When to look for expired purchases, and after which.
    expiry: (Instant, u64),
}

impl MetaPurchases {
    pub fn new(context: WorkerContext, client: MetaClient) -> Self {
        let client = Arc::new(client);
        let expiry = (Instant::now(), 0);
        Self { context, client, fence: None, calls: None, unreported: Vec::new(), revision: 0, expiry }
    }

    async fn work(&mut self, context: &WorkerContext, fence: Option<&Fence>) -> Result<Pass, WorkerError> {
        let calls = self.calls.get_or_insert_with(|| Calls::new(context, QUEUE));
        self.unreported.extend(calls.collect(context).into_iter().map(|(_, ended)| ended));
        let revision = context.read_blocking(|view| account(view))?.revision;
        if std::mem::replace(&mut self.revision, revision) != revision || fence.is_none() {
            calls.reset(context);
        }
        self.fence = fence.cloned().or(self.fence.take());
        if let Some(fence) = &self.fence {
            let command = |results| ReportPurchases { fence: fence.clone(), results }.into();
            outbox::report(context, &mut self.unreported, command).await?;
        }
        let Some(fence) = fence else { return Ok(Pass::Idle) };
        for number in calls.due::<Purchase>(context, context.now(), |number| number).await? {
            let client = self.client.clone();
            let context = context.clone();
            calls.push(
                number,
                Urgency::Backlog,
                move || async move { send(&client, &context, number).await },
            );
        }
        calls.renew();
        calls.check()?;
        self.expire(context, fence).await
    }

    /// It does not depend on the calls, so that an outage keeps no personal data for longer.
    async fn expire(&mut self, context: &WorkerContext, fence: &Fence) -> Result<Pass, WorkerError> {
        let (due, after) = self.expiry;
        let now = context.now();
        if Instant::now() < due || context.doubts_time() {
            return Ok(Pass::Idle);
        }
        let page: Vec<(u64, Purchase)> = context
            .read(move |view| view.scan::<Purchases>(Span::after(&after)).take(EXPIRED_PER_STEP).collect())
            .await?;
        let numbers =
            Vec::from_iter(page.iter().filter(|(_, it)| it.is_expired(now)).map(|(number, _)| *number));
        if !numbers.is_empty() {
            context.submit(ExpirePurchases { fence: fence.clone(), numbers }, None).await?;
        }
        self.expiry = page.last().map_or((Instant::now() + EXPIRE_EVERY, 0), |(last, _)| (due, *last));
        Ok(Pass::More)
    }
}

impl Reconciler for MetaPurchases {
    fn name(&self) -> &'static str {
        QUEUE
    }

    /// A shop that never had a token needs no lease.
    fn queues(&self) -> Vec<String> {
        let is_used = self.context.read_blocking(|view| account(view)).is_ok_and(|it| it.revision > 0);
        Vec::from_iter(is_used.then(|| QUEUE.to_owned()))
    }

    fn is_busy(&self, _queue: &str) -> bool {
        self.calls.as_ref().is_some_and(Calls::is_busy) || !self.unreported.is_empty()
    }

    fn begin(&mut self, _queue: &str) {
        self.calls.iter().for_each(Calls::drop_waiting);
    }

    fn pass<'a>(
        &'a mut self,
        context: &'a WorkerContext,
        fences: &'a Fences,
    ) -> BoxFuture<'a, Result<Pass, WorkerError>> {
        Box::pin(self.work(context, fences.of(QUEUE)))
    }
}

async fn send(
    client: &MetaClient,
    context: &WorkerContext,
    number: u64,
) -> Result<Called<Ended>, WorkerError> {
    let query = move |view: &View<'_>| {
        let Some(purchase) = view.get::<Purchases>(&number)? else { return Ok(None) };
        Ok(Some((view.get::<Orders>(&purchase.order)?, purchase, account(view)?, services(view)?)))
    };
    let Some((order, purchase, account, services)) = context.read(query).await? else {
        return Ok(Called::not(None));
    };
    let State::Pending { tries, .. } = purchase.state else { return Ok(Called::not(None)) };
    let ended = |delivery| Some(Ended { number, revision: account.revision, delivery });
    let is_wanted =
        services.meta_pixel() == Some(purchase.pixel.as_str()) && !purchase.is_expired(context.now());
    let event = order.filter(|_| is_wanted).and_then(|order| {
        PurchaseEvent::new(&purchase, &order, phone_of(&order).as_deref(), &client.public_base)
    });
    let Some((event, sealed)) = event.zip(account.sealed_token.as_ref()) else {
        return Ok(Called::not(ended(Delivery::Dropped)));
    };
    let asked = Instant::now();
    let sent = match client.seal.open(TOKEN, sealed) {
        Ok(token) => client.meta.send(&String::from_utf8_lossy(&token), &event).await,
        Err(_) => Err(MetaError::Unavailable("cannot decrypt the token: enter it again".to_owned())),
    };
    context.metrics.shop.effect(QUEUE, if sent.is_ok() { "ok" } else { "failed" });
    let is_token_refused = matches!(sent, Err(MetaError::Token(_)));
    let served = Load::Served(asked.elapsed());
    let (delivery, health, load) = match sent {
        Ok(()) => (Delivery::Sent, Health::Available, served),
        Err(MetaError::Event(message)) => (Delivery::Rejected { message }, Health::Available, served),
        Err(MetaError::Token(message) | MetaError::Unavailable(message)) => {
            let until =
                context.now().plus_millis(context.backoff(tries.saturating_add(1)).as_millis() as u64);
            // The breaker remembers each reason, and Meta's messages can have the time in them.
            let reason = if is_token_refused { "the token is refused" } else { "no purchase is accepted" };
            let health = Health::Unavailable { reason: reason.to_owned(), retry_after: Duration::ZERO };
            (Delivery::Postponed { until, message, is_token_refused }, health, Load::Unknown)
        }
    };
    Ok(Called { result: ended(delivery), health, load })
}

fn phone_of(order: &Order) -> Option<String> {
    let buyer = order.personal.as_ref()?.reveal();
    let address = buyer.billing_address.as_ref().or(buyer.shipping_address.as_ref());
    let typed = buyer.phone.as_ref().or(address.and_then(|it| it.phone.as_ref()))?;
    phone(typed, address.map(|it| it.country.as_str())).number()
}
