//! Delivers events to webhook endpoints. Each endpoint's rounds run in a task of their own, so a slow one delays no other.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, Instant};

use futures::StreamExt;
use futures::future::BoxFuture;
use futures::stream::FuturesUnordered;
use shop::broker::queries::last_seq;
use shop::ids::WebhookId;
use shop::lease::Fence;
use shop::webhook::{
    self, Delivery, Due, Endpoint, Endpoints, HEADER_PLACE, Progress, QUEUE, ReportDeliveries, Round,
    SECRET_PLACE,
};
use shopnode_api_types::CloudEvent;
use shopnode_api_types::webhook::Message;
use shopnode_base::secrets::SealKey;
use shopnode_base::terms::STORE;
use shopnode_integrations::webhooks::{Attempt, WebhookClient};
use storage::{Read, Span};
use tokio_util::task::AbortOnDropHandle;
use tracing::{Instrument, warn};

use super::context::{WorkerContext, WorkerError};
use super::supervisor::{Fences, Pass, Reconciler};

/// The most requests to one endpoint at a time.
const MAX_REQUESTS_IN_FLIGHT: usize = 32;
/// A round starts requests for this long. That bounds what is sent twice after a crash.
const ROUND_TIME: Duration = Duration::from_secs(1);
/// A round stops reading events once it has this many deliveries.
const MAX_REPORTED: usize = 2_000;
const PAUSE_AFTER_ERROR: Duration = Duration::from_secs(1);

/// The reconciler of the queue `webhooks`.
pub struct Webhooks {
    context: WorkerContext,
    sender: Sender,
    rounds: BTreeMap<WebhookId, AbortOnDropHandle<()>>,
}

#[derive(Clone)]
struct Sender {
    client: Arc<WebhookClient>,
    seal: Arc<SealKey>,
}

impl Webhooks {
    pub fn new(context: WorkerContext, client: Arc<WebhookClient>, seal: Arc<SealKey>) -> Self {
        Self { context, sender: Sender { client, seal }, rounds: BTreeMap::new() }
    }
}

impl Reconciler for Webhooks {
    fn name(&self) -> &'static str {
        QUEUE
    }

    fn queues(&self) -> Vec<String> {
        let exists =
            self.context.read_blocking(|view| Ok(view.scan::<Endpoints>(Span::all()).next().is_some()));
        Vec::from_iter(exists.unwrap_or(true).then(|| QUEUE.to_owned()))
    }

    fn follows_commits(&self) -> bool {
        true
    }

    fn pass<'a>(
        &'a mut self,
        context: &'a WorkerContext,
        fences: &'a Fences,
    ) -> BoxFuture<'a, Result<Pass, WorkerError>> {
        Box::pin(async move {
            // Before the read, so that it shows the reports of the rounds that have ended.
            self.rounds.retain(|_, round| !round.is_finished());
            let Some(fence) = fences.of(QUEUE) else { return Ok(Pass::Idle) };
            let (endpoints, last) =
                context.read(|view| Ok((webhook::endpoints(view)?, last_seq(view)?))).await?;
            for (id, endpoint, progress) in endpoints {
                if !endpoint.is_enabled
                    || !progress.is_due(last, context.now())
                    || self.rounds.contains_key(&id)
                {
                    continue;
                }
                let sender = self.sender.clone();
                let context = context.clone();
                let fence = fence.clone();
                let round = async move {
                    if let Err(error) = sender.round(&context, fence, id, endpoint, progress).await {
                        warn!(%id, %error, "cannot record webhook deliveries: they will be sent again");
                        tokio::time::sleep(PAUSE_AFTER_ERROR).await;
                    }
                    context.wake();
                };
                self.rounds.insert(id, AbortOnDropHandle::new(tokio::spawn(round.in_current_span())));
            }
            Ok(Pass::Idle)
        })
    }

    fn is_busy(&self, _queue: &str) -> bool {
        self.rounds.values().any(|round| !round.is_finished())
    }
}

impl Sender {
    async fn round(
        &self,
        context: &WorkerContext,
        fence: Fence,
        id: WebhookId,
        endpoint: Endpoint,
        mut progress: Progress,
    ) -> Result<(), WorkerError> {
        let now = context.now();
        let ends = Instant::now() + ROUND_TIME;
        let previous =
            endpoint.previous_secret.iter().filter(|(_, until)| now < *until).map(|(sealed, _)| sealed);
        let sealed = [&endpoint.sealed_secret].into_iter().chain(previous);
        let keys = Vec::from_iter(sealed.filter_map(|sealed| self.seal.open(SECRET_PLACE, sealed).ok()));

        let revision = progress.revision;
        let after = progress.after;
        let deliveries = Vec::new();
        let mut report = ReportDeliveries { fence, id, revision, after, deliveries, retry_after_millis: 0 };
        // A report takes a commit, so in a rush one covers several reads.
        loop {
            let wanted = endpoint.clone();
            let from = progress.clone();
            let round = context.read(move |view| webhook::round(view, &wanted, &from, now)).await?;
            let is_accepted = self.send_all(context, &endpoint, &keys, round, ends, &mut report).await;
            let has_more = report.after > progress.after && progress.failure.is_none();
            if !is_accepted || !has_more || report.deliveries.len() >= MAX_REPORTED || Instant::now() >= ends
            {
                return context.submit_and_see(report, None).await.map(drop);
            }
            progress.after = report.after;
            report.deliveries.iter().for_each(|delivery| _ = progress.retries.remove(&delivery.seq));
        }
    }

    /// Sends events until one fails or the time is over, and adds them to the report. Returns whether none has failed.
    async fn send_all(
        &self,
        context: &WorkerContext,
        endpoint: &Endpoint,
        keys: &[impl AsRef<[u8]>],
        round: Round,
        ends: Instant,
        report: &mut ReportDeliveries,
    ) -> bool {
        report.deliveries.extend(round.expired);
        let mut waiting = round.events.into_iter();
        let mut running = FuturesUnordered::new();
        let mut has_failed = false;
        loop {
            while running.len() < MAX_REQUESTS_IN_FLIGHT
                && !has_failed
                && (report.deliveries.is_empty() || Instant::now() < ends)
                && let Some(due) = waiting.next()
            {
                running.push(self.send(context, endpoint, keys, due));
            }
            let Some((due, Attempt { status, took, error, retry_after })) = running.next().await else {
                break;
            };
            context.metrics.shop.effect("webhook", if error.is_none() { "ok" } else { "failed" });
            has_failed |= error.is_some();
            report.retry_after_millis = report.retry_after_millis.max(retry_after.as_millis() as u64);
            let seq = due.recorded.seq;
            let attempt = due.attempt;
            let millis = took.as_millis() as u32;
            report.deliveries.push(Delivery { seq, attempt, status, millis, error });
        }
        report.after =
            waiting.find(|due| !due.is_retry).map_or(round.after, |unsent| unsent.recorded.seq - 1);
        !has_failed
    }

    async fn send(
        &self,
        context: &WorkerContext,
        endpoint: &Endpoint,
        keys: &[impl AsRef<[u8]>],
        due: Due,
    ) -> (Due, Attempt) {
        if keys.is_empty() {
            let error = Some("the endpoint's secret cannot be decrypted: rotate it".to_owned());
            return (due, Attempt { error, ..Attempt::default() });
        }
        let header = endpoint.header.as_ref();
        let Ok(value) = header.map(|header| self.seal.open(HEADER_PLACE, &header.sealed_value)).transpose()
        else {
            let error = Some("the endpoint's header cannot be decrypted: set it again".to_owned());
            return (due, Attempt { error, ..Attempt::default() });
        };
        let secret =
            header.zip(value.as_ref()).map(|(header, value)| (header.name.as_str(), value.as_slice()));
        let Message { headers, body } =
            Message::of(&CloudEvent::of(STORE.0, &due.recorded), keys, context.wall_time());
        (due, self.client.post(&endpoint.url, headers, secret, body).await)
    }
}
