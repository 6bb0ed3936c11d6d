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
use shop::Outcome;
use shop::command::Trace;
use shop::lease::Fence;
use shop::sms::{
    BeginMessages, Ended, EnqueueMessages, Finding, MAX_BEGUN, Message, QUEUE, ReportMessages, State, Status,
    queries,
};
use shopnode_cluster::peers::ExternalService;
use shopnode_integrations::sms::{SmsError, Twilio};
use shopnode_telemetry::{adopt, mark_failed};
use storage::View;
use tracing::field::Empty;
use tracing::{Instrument, Span, debug, info_span, warn};

use super::breaker::{Breaker, Health, RoundHealth};
use super::context::{WorkerContext, WorkerError, trace_of_order};
use super::outbox::{self, BATCHES_PER_PASS, Round};
use super::payments::restored;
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

/// The reconciler of the queue `sms`.
pub struct Sms {
    /// `None`: no provider. The cursor still moves, so that a shop that switches texts on does not send old
    /// ones.
    provider: Option<Arc<Twilio>>,
    /// The last event read, if that is after the committed cursor.
    seen: u64,
    breaker: Breaker,
}

impl Sms {
    pub fn new(provider: Option<Arc<Twilio>>) -> Self {
        Self { provider, seen: 0, breaker: Breaker::new("sms") }
    }

    /// Derives text messages from new events. Returns whether more events may wait.
    async fn derive(&mut self, context: &WorkerContext, fence: &Fence) -> Result<bool, WorkerError> {
        let (seen, now) = (self.seen, context.now());
        let found = match self.provider {
            Some(_) => context.read(move |view| derive::after(view, seen, now, BATCHES_PER_PASS)).await?,
            None => context.read(derive::nothing).await?,
        };
        let more = found.more;
        let command = |up_to, items| EnqueueMessages { fence: fence.clone(), up_to, items }.into();
        self.seen = found.enqueue(context, QUEUE, false, command).await?;
        Ok(more)
    }

    /// Sends pending texts and looks up those that may have been sent. Returns whether more may wait.
    async fn work(&mut self, context: &WorkerContext, fence: &Fence) -> Result<bool, WorkerError> {
        let Some(provider) = &self.provider else { return Ok(false) };
        let now = context.now();
        let due = context.read(move |view| shop::outbox::due::<Message>(view, now, MAX_BEGUN)).await?;
        let is_full = due.len() == MAX_BEGUN;
        let (mut pending, mut sending): (Vec<_>, Vec<_>) =
            due.into_iter().partition(|(_, message)| matches!(message.state, State::Pending { .. }));
        if self.breaker.is_open() {
            // Texts that are held back stay due and may fill the page, so the `sending` ones are read by
            // themselves.
            let found =
                context.read(|view| queries::list(view, Some(Status::Sending), None, MAX_BEGUN)).await?;
            sending = found.items;
            sending.retain(|(_, message)| message.state.due_at().is_some_and(|at| at <= now));
        }
        // Look-ups come first: a provider that does not answer them gets no text.
        let looked_up = look_up_all(provider, context, fence, sending).await?;
        if looked_up.is_failure() {
            self.breaker.record(context, looked_up);
        }
        pending.truncate(self.breaker.allowed(MAX_BEGUN));
        if !pending.is_empty() {
            let health = send_all(provider, context, fence, pending).await?;
            self.breaker.record(context, health);
        }
        Ok(is_full && !self.breaker.is_open())
    }
}

impl Reconciler for Sms {
    fn name(&self) -> &'static str {
        QUEUE
    }

    fn needs(&self) -> Option<ExternalService> {
        Some(ExternalService::Sms)
    }

    fn begin(&mut self, _queue: &str) {
        self.seen = 0;
    }

    fn pass<'a>(
        &'a mut self,
        context: &'a WorkerContext,
        fences: &'a Fences,
    ) -> BoxFuture<'a, Result<Pass, WorkerError>> {
        Box::pin(async move {
            let Some(fence) = fences.of(QUEUE) else {
                // The node that does the work now reports its lag.
                context.metrics.shop.forget_queue_lag(QUEUE);
                self.breaker.reset(context);
                return Ok(Pass::Idle);
            };
            let more_events = self.derive(context, fence).await?;
            let more_texts = self.work(context, fence).await?;
            Ok(if more_events || more_texts { Pass::More } else { Pass::Idle })
        })
    }
}

type Due = Vec<(u64, Message)>;

async fn send_all(
    provider: &Twilio,
    context: &WorkerContext,
    fence: &Fence,
    mut pending: Due,
) -> Result<RoundHealth, WorkerError> {
    let made = context.read(|view| restored::cluster_created_at(view)).await?;
    let began = Instant::now();
    let seqs = pending.iter().map(|(seq, _)| *seq).collect();
    // A repeated submission returns what the first one began. Only these texts may be sent.
    let begun = context.submit_once(BeginMessages { fence: fence.clone(), seqs }).await?;
    let Outcome::Sms(shop::sms::Outcome::Begun { attempt, seqs }) = begun else {
        return Err(WorkerError::Interrupted);
    };
    pending.retain(|(seq, message)| seqs.contains(seq) && !is_restored(message, made));
    let call = |seq, message: Message, is_halted| async move {
        // A text that was not sent was certainly not accepted.
        if is_halted || began.elapsed() >= SEND_WITHIN {
            return Ok((Some(Finding::NotAccepted { at: context.now() }), Health::Unknown));
        }
        send(provider, context, began, seq, &message).await
    };
    let round = outbox::round(context, pending, call).await;
    report(context, fence, round, |_| attempt).await
}

/// Returns whether the text was pending when the backup was made from which this cluster comes.
fn is_restored(message: &Message, made: Option<shop::Timestamp>) -> bool {
    matches!((&message.state, made), (State::Pending { since, .. }, Some(made)) if *since <= made)
}

async fn look_up_all(
    provider: &Twilio,
    context: &WorkerContext,
    fence: &Fence,
    sending: Due,
) -> Result<RoundHealth, WorkerError> {
    let attempts: std::collections::BTreeMap<u64, u64> = sending
        .iter()
        .filter_map(|(seq, message)| match message.state {
            State::Sending { attempt, .. } => Some((*seq, attempt)),
            _ => None,
        })
        .collect();
    let call = |seq, message: Message, _| async move {
        let (finding, health) = look_up(provider, context, seq, &message).await?;
        Ok((Some(finding), health))
    };
    let round = outbox::round(context, sending, call).await;
    report(context, fence, round, |seq| attempts.get(&seq).copied().unwrap_or_default()).await
}

/// Records the findings. A text without a finding stays `sending`, and is looked up later.
async fn report(
    context: &WorkerContext,
    fence: &Fence,
    round: Round<Finding>,
    attempt: impl Fn(u64) -> u64,
) -> Result<RoundHealth, WorkerError> {
    let ended = |(seq, finding)| Ended { seq, attempt: attempt(seq), finding };
    let results: Vec<_> = round.results.into_iter().map(ended).collect();
    if !results.is_empty() {
        context.submit(ReportMessages { fence: fence.clone(), results }, None).await?;
    }
    round.error.map_or(Ok(round.health), Err)
}

/// Tries to send one text that was begun. Returns no finding when the result is unknown.
async fn send(
    provider: &Twilio,
    context: &WorkerContext,
    began: Instant,
    seq: u64,
    message: &Message,
) -> Result<(Option<Finding>, Health), WorkerError> {
    let refused = |reason: &str| (Some(Finding::Refused { reason: reason.to_owned() }), Health::Unknown);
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
        return Ok((Some(Finding::NotAccepted { at: context.now() }), Health::Unknown));
    }
    let span = span(message, seq, trace);
    let sent = provider.send(&text).instrument(span.clone()).await.inspect_err(|_| mark_failed(&span));
    context.metrics.shop.effect("sms", sent.as_ref().map_or_else(SmsError::code, |()| "ok"));
    let Err(error) = sent else { return Ok((Some(Finding::Sent), Health::Available)) };
    let tries = message.tries + 1;
    let is_over = tries >= MIN_TRIES && context.now().since(message.created_at) >= PATIENCE_MILLIS;
    let finding = match &error {
        SmsError::Refused { code } => Some(Finding::Refused { reason: format!("refused: {code}") }),
        SmsError::Blocked { .. } | SmsError::NotAccepted { .. } if is_over => {
            Some(Finding::Refused { reason: error.to_string() })
        }
        SmsError::Blocked { .. } | SmsError::NotAccepted { .. } => {
            let pause = context.backoff(tries).max(patience_asked(&error));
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
    Ok((finding, health_of(&error)))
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
fn is_stale(message: &Message, now: shop::Timestamp) -> bool {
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
) -> Result<(Finding, Health), WorkerError> {
    let composing = message.clone();
    let query =
        move |view: &View<'_>| Ok((compose::text(view, &composing)?, trace_of_order(view, composing.order)?));
    let (composed, trace) = context.read(query).await?;
    let text = match composed {
        Ok(text) => text,
        Err(unsendable) => return Ok((Finding::Refused { reason: unsendable.to_string() }, Health::Unknown)),
    };
    let since_s = (message.created_at.millis() / 1_000).saturating_sub(CLOCKS_DIFFER_S) as i64;
    let found = provider.find(&text, since_s).instrument(span(message, seq, trace)).await;
    let word = match &found {
        Ok(true) => "found",
        Ok(false) => "not_found",
        Err(error) => error.code(),
    };
    context.metrics.shop.effect("sms.look_up", word);
    Ok(match found {
        Ok(true) => (Finding::Sent, Health::Available),
        Ok(false) => (Finding::NotFound, Health::Available),
        Err(error) => {
            debug!(cause_seq = seq, %error, "could not look up an SMS");
            (Finding::NoAnswer, health_of(&error))
        }
    })
}
