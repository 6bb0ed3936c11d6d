//! Sends text messages that follow from events: derives each once, sends each at most once, and records the
//! result.
//!
//! The worker commits that it is sending a text before the request leaves, and sends only what the outcome of
//! that command names. It never repeats a request without a response: it looks for the text at the provider.
//! After a crash, the next worker does the same for each text that is still `sending`.
//!
//! A text that came with a backup may have been sent by the earlier cluster after the backup. The worker
//! therefore looks for it first.

mod compose;
mod derive;
#[cfg(any(test, feature = "testing"))]
pub mod testing;
#[cfg(test)]
mod tests;

use std::sync::Arc;
use std::time::{Duration, Instant};

use futures::future::BoxFuture;
use shop::command::Trace;
use shop::lease::Fence;
use shop::pagination::each;
use shop::sms::{
    BeginMessages, Ended, EnqueueMessages, Finding, Message, Messages, QUEUE, ReportMessages, State, Status,
    queries,
};
use shop::{Outcome, Timestamp};
use shopnode_cluster::peers::ExternalService;
use shopnode_integrations::sms::{SmsError, Twilio};
use shopnode_telemetry::{adopt, mark_failed};
use storage::{Fault, Read, View};
use tracing::field::Empty;
use tracing::{Instrument, Span, debug, info_span, warn};

use super::breaker::Health;
use super::context::{WorkerContext, WorkerError, trace_of_order};
use super::outbox::{self, BATCHES_PER_READ, Called, Calls, READS_PER_PASS};
use super::pace::Load;
use super::payments::restored;
use super::pipeline::Urgency;
use super::supervisor::{Fences, Pass, Reconciler};

/// How long a text is tried that the provider does not accept: longer than any run of holidays. Later its
/// parcel has arrived.
const PATIENCE_MILLIS: u64 = 7 * 24 * 60 * 60 * 1_000;
/// It is tried at least this often, which matters when staff make it due again after that time.
const MIN_TRIES: u32 = 12;
/// How long after its begin a text may be sent. Later another worker may hold the lease and look for it.
const SEND_WITHIN: Duration = Duration::from_secs(30);
/// A look-up starts this long before the text was created, because the provider's clock may differ.
const CLOCKS_DIFFER_S: u64 = 3_600;
/// The reason for giving up a text that has waited too long.
const STALE: &str = "it could not be sent within a week";
/// The most texts in the status `sending` that a pass reads during an outage.
const SENDING_READ: usize = 512;

/// The reconciler of the queue `sms`.
pub struct Sms {
    /// `None`: no provider. The cursor still moves, so that a shop that switches texts on does not send old
    /// ones.
    provider: Option<Arc<Twilio>>,
    /// The last event read, if that is after the committed cursor.
    seen: u64,
    /// The fence of the last pass that had one. Running texts are reported with it during a hand-over.
    fence: Option<Fence>,
    /// Started by the first pass.
    calls: Option<Calls<u64, Ended>>,
    unreported: Vec<Ended>,
}

impl Sms {
    pub fn new(provider: Option<Arc<Twilio>>) -> Self {
        Self { provider, seen: 0, fence: None, calls: None, unreported: Vec::new() }
    }

    /// Derives text messages from new events. Returns whether more events may wait.
    async fn derive(&mut self, context: &WorkerContext, fence: &Fence) -> Result<bool, WorkerError> {
        let seen = self.seen;
        let now = context.now();
        let found = match self.provider {
            Some(_) => context.read(move |view| derive::after(view, seen, now, BATCHES_PER_READ)).await?,
            None => context.read(derive::nothing).await?,
        };
        let more = found.more;
        let command = |up_to, items| EnqueueMessages { fence: fence.clone(), up_to, items }.into();
        self.seen = found.enqueue(context, QUEUE, false, command).await?;
        Ok(more)
    }

    async fn work(
        &mut self,
        context: &WorkerContext,
        calls: &mut Calls<u64, Ended>,
        fence: Option<&Fence>,
    ) -> Result<Pass, WorkerError> {
        self.unreported.extend(calls.collect(context).into_iter().map(|(_, ended)| ended));
        let Some(fence) = fence else {
            // The node that does the work now reports its lag.
            context.metrics.shop.forget_queue_lag(QUEUE);
            calls.reset(context);
            return self.report(context).await.map(|()| Pass::Idle);
        };
        self.fence = Some(fence.clone());
        self.report(context).await?;
        let mut has_events = true;
        for _ in 0..READS_PER_PASS {
            has_events = has_events && self.derive(context, fence).await?;
        }
        if let Some(provider) = &self.provider {
            push_due(provider, context, fence, calls).await?;
        }
        calls.renew();
        calls.check()?;
        Ok(if has_events { Pass::More } else { Pass::Idle })
    }

    async fn report(&mut self, context: &WorkerContext) -> Result<(), WorkerError> {
        let Some(fence) = &self.fence else { return Ok(()) };
        let command = |results| ReportMessages { fence: fence.clone(), results }.into();
        outbox::report(context, &mut self.unreported, command).await
    }
}

impl Reconciler for Sms {
    fn name(&self) -> &'static str {
        QUEUE
    }

    fn needs(&self) -> Option<ExternalService> {
        Some(ExternalService::Sms)
    }

    fn is_busy(&self, _queue: &str) -> bool {
        self.calls.as_ref().is_some_and(Calls::is_busy) || !self.unreported.is_empty()
    }

    fn begin(&mut self, _queue: &str) {
        self.seen = 0;
        self.calls.iter().for_each(Calls::drop_waiting);
    }

    fn pass<'a>(
        &'a mut self,
        context: &'a WorkerContext,
        fences: &'a Fences,
    ) -> BoxFuture<'a, Result<Pass, WorkerError>> {
        Box::pin(async move {
            let mut calls = self.calls.take().unwrap_or_else(|| Calls::new(context, "sms"));
            let pass = self.work(context, &mut calls, fences.of(QUEUE)).await;
            self.calls = Some(calls);
            pass
        })
    }
}

/// Adds the texts that are due to the pipeline.
async fn push_due(
    provider: &Arc<Twilio>,
    context: &WorkerContext,
    fence: &Fence,
    calls: &Calls<u64, Ended>,
) -> Result<(), WorkerError> {
    let shared = Arc::new((provider.clone(), context.clone(), fence.clone()));
    let push = |seq| {
        let shared = shared.clone();
        calls.push(seq, Urgency::Backlog, move || async move {
            let (provider, context, fence) = &*shared;
            match context.read(move |view| view.get::<Messages>(&seq)).await? {
                Some(message) => handle(provider, context, fence, seq, &message).await,
                None => Ok(Called::not(None)),
            }
        });
    };
    if calls.is_held_back() {
        // Look-ups go on during an outage, and come first: a provider that does not answer them gets no text.
        let now = context.now();
        for seq in context.read(move |view| due_look_ups(view, now)).await? {
            push(seq);
        }
    }
    calls.due::<Message>(context, context.now(), |seq| seq).await?.into_iter().for_each(push);
    Ok(())
}

/// Returns the texts that may have been sent, and are due to be looked up.
fn due_look_ups(view: &View<'_>, now: Timestamp) -> Result<Vec<u64>, Fault> {
    let sending = each(|before, limit| queries::list(view, Some(Status::Sending), before, limit));
    let mut due = Vec::new();
    for entry in sending.take(SENDING_READ) {
        let (seq, message) = entry?;
        if message.state.due_at().is_some_and(|at| at <= now) {
            due.push(seq);
        }
    }
    Ok(due)
}

/// Sends a pending text, or looks up one that may have been sent. A text without a result stays `sending`.
///
/// Each job begins its own text. One that was begun but still waited for its turn would be lost in a crash.
async fn handle(
    provider: &Twilio,
    context: &WorkerContext,
    fence: &Fence,
    seq: u64,
    message: &Message,
) -> Result<Called<Ended>, WorkerError> {
    let (attempt, Called { result, health, load }) = match message.state {
        State::Sending { attempt, .. } => (attempt, look_up(provider, context, seq, message).await?),
        State::Pending { .. } => {
            let made = context.read(|view| restored::cluster_created_at(view)).await?;
            let began = Instant::now();
            // A repeated submission returns what the first one began. Only that text may be sent.
            let begun = context.submit_once(BeginMessages { fence: fence.clone(), seqs: vec![seq] }).await?;
            let Outcome::Sms(shop::sms::Outcome::Begun { attempt, seqs }) = begun else {
                return Err(WorkerError::Interrupted);
            };
            if !seqs.contains(&seq) || is_restored(message, made) {
                return Ok(Called::not(None));
            }
            (attempt, send(provider, context, began, seq, message).await?)
        }
        State::Sent { .. } | State::Failed { .. } => return Ok(Called::not(None)),
    };
    Ok(Called { result: result.map(|finding| Ended { seq, attempt, finding }), health, load })
}

/// Returns whether the text was pending when the backup was made from which this cluster comes.
fn is_restored(message: &Message, made: Option<Timestamp>) -> bool {
    matches!((&message.state, made), (State::Pending { since, .. }, Some(made)) if *since <= made)
}

/// Tries to send one text that was begun. Returns no finding when the result is unknown.
async fn send(
    provider: &Twilio,
    context: &WorkerContext,
    began: Instant,
    seq: u64,
    message: &Message,
) -> Result<Called<Finding>, WorkerError> {
    let refused = |reason: &str| Called::not(Some(Finding::Refused { reason: reason.to_owned() }));
    if is_stale(message, context.now()) {
        return Ok(refused(STALE));
    }
    let composing = message.clone();
    let query =
        move |view: &View<'_>| Ok((compose::text(view, &composing)?, trace_of_order(view, composing.order)?));
    let (composed, trace) = context.read(query).await?;
    let text = match composed {
        Ok(text) => text,
        Err(unsendable) => return Ok(refused(&unsendable.to_string())),
    };
    if began.elapsed() >= SEND_WITHIN {
        return Ok(Called::not(Some(Finding::NotAccepted { at: context.now() })));
    }
    let span = span(message, seq, trace);
    let asked = Instant::now();
    let sent = provider.send(&text).instrument(span.clone()).await.inspect_err(|_| mark_failed(&span));
    context.metrics.shop.effect("sms", sent.as_ref().map_or_else(SmsError::code, |()| "ok"));
    let Err(error) = sent else {
        let load = Load::Served(asked.elapsed());
        return Ok(Called { result: Some(Finding::Sent), health: Health::Available, load });
    };
    let load = load_of(&error);
    let tries = message.tries + 1;
    let is_over = tries >= MIN_TRIES && context.now().since(message.created_at) >= PATIENCE_MILLIS;
    let finding = match &error {
        SmsError::Refused { code } => Some(Finding::Refused { reason: format!("refused: {code}") }),
        SmsError::Blocked { .. } | SmsError::NotAccepted { .. } if is_over => {
            Some(Finding::Refused { reason: error.to_string() })
        }
        SmsError::Blocked { .. } | SmsError::NotAccepted { .. } => {
            // Throttling slows all texts down, so this one needs no backoff of its own.
            let failures = if matches!(load, Load::Limited(_)) { 1 } else { tries };
            let pause = context.backoff(failures).max(patience_asked(&error));
            Some(Finding::NotAccepted { at: context.now().plus_millis(pause.as_millis() as u64) })
        }
        SmsError::Unknown { .. } => None,
    };
    let kind = message.kind.as_str();
    if let Some(Finding::Refused { .. }) = finding {
        warn!(cause_seq = seq, kind, tries, %error, "giving up on an SMS");
    } else {
        debug!(cause_seq = seq, kind, tries, %error, "an SMS was not sent");
    }
    Ok(Called { result: finding, health: health_of(&error), load })
}

fn load_of(error: &SmsError) -> Load {
    match error {
        SmsError::NotAccepted { code: "rate_limited", after } => Load::Limited(*after),
        SmsError::Unknown { code: "timeout" } => Load::TimedOut,
        _ => Load::Unknown,
    }
}

/// Returns what an error says about the provider and the account, apart from this text.
fn health_of(error: &SmsError) -> Health {
    match error {
        // The number has received too many texts to search.
        SmsError::Refused { .. }
        | SmsError::Blocked { is_general: false, .. }
        | SmsError::Unknown { code: "too_many_messages" } => Health::Unknown,
        SmsError::Blocked { .. } | SmsError::NotAccepted { .. } | SmsError::Unknown { .. } => {
            Health::Unavailable { reason: error.to_string(), retry_after: patience_asked(error) }
        }
    }
}

fn patience_asked(error: &SmsError) -> Duration {
    match error {
        SmsError::NotAccepted { after, .. } => after.unwrap_or_default(),
        _ => Duration::ZERO,
    }
}

/// Returns whether a text that was never tried has waited too long.
fn is_stale(message: &Message, now: Timestamp) -> bool {
    let State::Pending { since, .. } = message.state else { return false };
    message.tries == 0 && now.since(since) >= PATIENCE_MILLIS
}

/// Returns the span of a text message, in the trace of its order.
fn span(message: &Message, seq: u64, trace: Option<Trace>) -> Span {
    let span = info_span!("text_message", kind = message.kind.as_str(), order = %message.order, seq, trace_id = Empty);
    adopt(&span, trace.as_ref());
    span
}

/// Looks for a text at the provider that may have been sent.
async fn look_up(
    provider: &Twilio,
    context: &WorkerContext,
    seq: u64,
    message: &Message,
) -> Result<Called<Finding>, WorkerError> {
    let composing = message.clone();
    let query =
        move |view: &View<'_>| Ok((compose::text(view, &composing)?, trace_of_order(view, composing.order)?));
    let (composed, trace) = context.read(query).await?;
    let text = match composed {
        Ok(text) => text,
        Err(unsendable) => return Ok(Called::not(Some(Finding::Refused { reason: unsendable.to_string() }))),
    };
    let since_s = (message.created_at.millis() / 1_000).saturating_sub(CLOCKS_DIFFER_S) as i64;
    let found = provider.find(&text, since_s).instrument(span(message, seq, trace)).await;
    let word = match &found {
        Ok(true) => "found",
        Ok(false) => "not_found",
        Err(error) => error.code(),
    };
    context.metrics.shop.effect("sms.look_up", word);
    // A provider that answers look-ups may still refuse every text.
    let (finding, health, load) = match found {
        Ok(true) => (Finding::Sent, Health::Unknown, Load::Unknown),
        Ok(false) => (Finding::NotFound, Health::Unknown, Load::Unknown),
        Err(error) => {
            debug!(cause_seq = seq, %error, "could not look up an SMS");
            (Finding::NoAnswer, health_of(&error), load_of(&error))
        }
    };
    Ok(Called { result: Some(finding), health, load })
}
