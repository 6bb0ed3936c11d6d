//! Tries to send one email, and decides what follows from the server's reply.

use std::time::{Duration, Instant};

use shop::Timestamp;
use shop::email::Delivery;
use shopnode_integrations::email::{Mail as Letter, MailError};
use shopnode_telemetry::{adopt, mark_failed};
use tracing::field::Empty;
use tracing::{Instrument, Span, debug, info_span, warn};

use super::composer::{Composer, Prepared};
use crate::Mail;
use crate::breaker::Health;
use crate::context::{WorkerContext, WorkerError};
use crate::outbox::Called;
use crate::pace::Load;

/// How long a deferred mail is tried. RFC 5321, section 4.5.4.1, asks for four to five days. Some of them may
/// have passed before the server took any mail.
pub const PATIENCE_MILLIS: u64 = 30 * 24 * 60 * 60 * 1_000;
/// A deferred mail is tried at least this often, which matters when staff make it due again after that time.
pub const MIN_TRIES: u32 = 12;
/// The pause after that many tries, from the same section.
pub const LONG_PAUSE: Duration = Duration::from_secs(30 * 60);
/// How often a mail is sent to a server that does not confirm it: it may arrive each time.
pub const MAX_UNANSWERED: u32 = 12;
/// How often an email is throttled without a backoff. After that, the reply probably concerns this email.
const MAX_THROTTLED: u32 = 8;

/// What has happened to an email since this worker took the lease.
#[derive(Debug, Clone, Copy, Default)]
pub struct History {
    /// How often the server got it without confirming it.
    pub unanswered: u32,
    pub throttled: u32,
    /// How often an account email has failed, and when it is due again. The state has this only for notifications.
    pub deferred: u32,
    pub due_at: Option<Timestamp>,
}

/// The result of one try.
pub enum Tried {
    Delivery(Delivery),
    /// The server has the email and did not confirm it. It is tried again at this time.
    Unanswered(Timestamp),
    /// The email stays due, and the try does not count.
    Throttled,
    /// What a notice says is no longer true.
    Obsolete,
}

/// What the jobs for one mail server share.
pub struct Sender {
    pub context: WorkerContext,
    pub mail: Mail,
    composer: Composer,
}

impl Sender {
    pub fn new(context: &WorkerContext, mail: Mail) -> Self {
        Self { context: context.clone(), composer: Composer::start(context, &mail), mail }
    }

    /// Tries to send the email of a notification.
    pub async fn send(&self, seq: u64, history: History) -> Result<Called<Tried>, WorkerError> {
        // The latency includes composing, so that the window does not grow while this node is the bottleneck.
        let began = Instant::now();
        let Some(Prepared { notification, letter, trace, index, was_sent }) =
            self.composer.prepare(seq).await?
        else {
            return Ok(Called::not(None));
        };
        if was_sent {
            return Ok(Called::not(Some(Tried::Delivery(Delivery::Sent))));
        }
        let letter = match letter {
            Ok(letter) => letter,
            Err(reason) => return Ok(Called::not(Some(Tried::failed(reason)))),
        };
        let kind = notification.kind.as_str();
        let span =
            info_span!("notification", kind, order = %notification.order, seq, index, trace_id = Empty);
        adopt(&span, trace.as_ref());
        let after_failure = |error: MailError| {
            let now = self.context.now();
            let tries = notification.tries + 1;
            let is_deferred = matches!(error, MailError::Temporary { .. }) && tries >= MIN_TRIES;
            let is_unanswered = matches!(error, MailError::Unanswered { .. });
            if matches!(error, MailError::Permanent { .. })
                || (is_deferred && now.since(notification.created_at) >= PATIENCE_MILLIS)
                || (is_unanswered && history.unanswered + 1 >= MAX_UNANSWERED)
            {
                warn!(cause_seq = seq, kind, tries, %error, "giving up on an email");
                return Tried::failed(error);
            }
            debug!(cause_seq = seq, kind, tries, %error, "an email will be retried later");
            // While the server takes no mail, only one mail at a time is tried, so the pause may stay short.
            let pause = if is_deferred { LONG_PAUSE } else { self.context.backoff(tries) };
            let at = now.plus_millis(pause.as_millis() as u64);
            if is_unanswered { Tried::Unanswered(at) } else { Tried::Delivery(Delivery::Retry { at }) }
        };
        Ok(self.offer(&letter, span, began, history, after_failure).await)
    }

    /// Offers an email to the server. `after_failure` decides what follows from any failure but throttling.
    pub async fn offer(
        &self,
        letter: &Letter,
        span: Span,
        began: Instant,
        history: History,
        after_failure: impl FnOnce(MailError) -> Tried,
    ) -> Called<Tried> {
        let sent = self.mail.mailer.send(letter).instrument(span.clone()).await;
        self.context.metrics.shop.effect("mail", sent.as_ref().map_or_else(|error| error.code(), |()| "ok"));
        let Err(error) = sent else {
            let result = Some(Tried::Delivery(Delivery::Sent));
            return Called { result, health: Health::Available, load: Load::Served(began.elapsed()) };
        };
        mark_failed(&span);
        let _in_trace = span.enter();
        let health = match error {
            MailError::Unavailable { .. } => {
                Health::Unavailable { reason: error.to_string(), retry_after: Duration::ZERO }
            }
            _ => Health::Unknown,
        };
        if error.is_throttling() && history.throttled < MAX_THROTTLED {
            debug!(%error, "the mail server is throttling");
            return Called { result: Some(Tried::Throttled), health, load: Load::Limited(None) };
        }
        let is_silent = matches!(error.code(), "mail_timeout" | "mail_unanswered");
        let load = if is_silent { Load::TimedOut } else { Load::Unknown };
        Called { result: Some(after_failure(error)), health, load }
    }
}

impl Tried {
    pub fn failed(reason: impl ToString) -> Self {
        Self::Delivery(Delivery::Failed { reason: reason.to_string() })
    }
}
