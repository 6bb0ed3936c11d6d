//! Sends mails that follow from events: derives each once, sends it, and records the result.
//! The worker sends mails about accounts first (`account`).
//!
//! The worker logs each failed refund for the operator, because nothing repeats it automatically. It reads each
//! event once in the whole cluster, whether the payment worker or a webhook reported the failure.
//!
//! The worker sends a mail before it records it as sent. After a crash in between, it sends the mail again. The
//! `Message-ID` is the same (RFC 5322, section 3.6.4), so a mailbox shows the mail once.
//!
//! A deferred mail is tried for a month. When the server takes no mail at all, no mail is given up, however
//! long that lasts. The worker then tries one mail at a time, and the others wait (`breaker`).

mod account;
mod compose;
mod derive;
mod findings;
#[cfg(any(test, feature = "testing"))]
pub mod testing;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use futures::future::BoxFuture;
use shop::email::{Delivery, Enqueue, Notification, QUEUE, QueueReminders, Report};
use shop::lease::Fence;
use storage::View;
use tokio_util::task::AbortOnDropHandle;
use tracing::field::Empty;
use tracing::{Instrument, debug, info_span, warn};

use self::account::PutOff;
use self::compose::Site;
pub use self::compose::{for_staff, sample};
pub use self::findings::FindingMails;
use shopnode_auth::AccountMailKeys;
use shopnode_cluster::peers::ExternalService;
use shopnode_integrations::email::MailError;
use shopnode_telemetry::{adopt, mark_failed};

use super::breaker::{Breaker, Health};
use super::context::{WorkerContext, WorkerError, trace_of_order};
use super::outbox::{self, BATCHES_PER_PASS, Round};
use super::supervisor::{Fences, Pass, Reconciler};
use super::{FindMail, Mail};

/// Mails sent in one pass, and reported in one command.
const MAILS_PER_PASS: usize = 50;
/// How long a deferred mail is tried. RFC 5321, section 4.5.4.1, asks for four to five days. Some of them may
/// have passed before the server took any mail.
const PATIENCE_MILLIS: u64 = 30 * 24 * 60 * 60 * 1_000;
/// A deferred mail is tried at least this often, which matters when staff make it due again after that time.
const MIN_TRIES: u32 = 12;
/// The pause after that many tries, from the same section.
const LONG_PAUSE: Duration = Duration::from_secs(30 * 60);
/// How often a mail is sent to a server that does not confirm it: it may arrive each time.
const MAX_UNANSWERED: u32 = 12;

/// The reconciler of the queue `notifications`.
pub struct Notifications {
    find_mail: FindMail,
    /// `None`: no mail server. The cursor still moves, so that a shop that switches mail on does not send old
    /// ones.
    mail: Option<Mail>,
    /// The last event read, if that is after the committed cursor.
    seen: u64,
    breaker: Breaker,
    /// How often the server got each mail without confirming it, since this worker started.
    unanswered: BTreeMap<u64, u32>,
    /// The keys that open the sealed mails about accounts.
    keys: AccountMailKeys,
    account_mails: PutOff,
    findings: Option<FindingMails>,
    /// Runs while this node has the lease.
    mailing_findings: Option<AbortOnDropHandle<()>>,
}

/// The result of one try.
struct Try {
    delivery: Delivery,
    server: Health,
    is_unanswered: bool,
}

impl Try {
    fn of(delivery: Delivery, server: Health) -> Self {
        Self { delivery, server, is_unanswered: false }
    }
}

impl Notifications {
    pub fn new(find_mail: FindMail, keys: AccountMailKeys) -> Self {
        let breaker = Breaker::new("mail");
        Self {
            find_mail,
            mail: None,
            seen: 0,
            breaker,
            unanswered: BTreeMap::new(),
            keys,
            account_mails: PutOff::default(),
            findings: None,
            mailing_findings: None,
        }
    }

    /// Returns a worker that also mails operators about findings.
    pub fn with_findings(self, findings: Option<FindingMails>) -> Self {
        Self { findings, ..self }
    }

    /// Takes the mail server as it is now. A new one need not wait for the pause after the old one's failures.
    async fn connect(&mut self, context: &WorkerContext) -> Result<(), WorkerError> {
        let find = self.find_mail.clone();
        let mail = context.read(move |view| find(view)).await?;
        let is_same =
            |new: &Mail| self.mail.as_ref().is_some_and(|old| Arc::ptr_eq(&old.mailer, &new.mailer));
        if !mail.as_ref().map_or(self.mail.is_none(), is_same) {
            self.breaker.reset(context);
            self.mailing_findings = None;
        }
        self.mail = mail;
        Ok(())
    }

    /// Derives notifications from new events. Returns whether more events may wait.
    async fn derive(&mut self, context: &WorkerContext, fence: &Fence) -> Result<bool, WorkerError> {
        let (seen, now, version) = (self.seen, context.now(), context.active_version());
        let find = self.find_mail.clone();
        // In one view, so that no email is dropped whose event follows the setting of a mail server.
        let query = move |view: &View<'_>| {
            Ok((derive::after(view, seen, now, version, BATCHES_PER_PASS)?, find(view)?.is_some()))
        };
        let ((mut found, failed_refunds), sends_mail) = context.read(query).await?;
        if !sends_mail {
            found.items.clear();
        }
        let more = found.more;
        let command = |up_to, items| Enqueue { fence: fence.clone(), up_to, items }.into();
        self.seen = found.enqueue(context, QUEUE, !failed_refunds.is_empty(), command).await?;
        // Logged only after the cursor has passed them, so that no other node logs them again.
        for failed in &failed_refunds {
            context.metrics.shop.refund_failed();
            warn!(
                order = %failed.order,
                refund = %failed.refund,
                amount = %failed.amount,
                code = failed.code,
                "a refund failed, and the shop still has the customer's money: retry with `shopctl payment \
                 refund {}`",
                failed.payment
            );
        }
        Ok(more)
    }

    /// Queues the payment reminders that are due.
    async fn remind(&self, context: &WorkerContext, fence: &Fence) -> Result<(), WorkerError> {
        let now = context.now();
        if !context.read(move |view| shop::email::queries::due_reminders(view, now)).await?.is_empty() {
            context
                .submit(QueueReminders { fence: fence.clone(), sends_mail: self.mail.is_some() }, None)
                .await?;
        }
        Ok(())
    }

    /// Sends due mails. Returns whether more may wait.
    async fn send_due(&mut self, context: &WorkerContext, fence: &Fence) -> Result<bool, WorkerError> {
        let Some(mail) = &self.mail else { return Ok(false) };
        let (now, most) = (context.now(), self.breaker.allowed(MAILS_PER_PASS));
        if most == 0 {
            return Ok(false);
        }
        let due = context.read(move |view| shop::outbox::due::<Notification>(view, now, most)).await?;
        if due.is_empty() {
            return Ok(false);
        }
        let is_full = due.len() == most;
        let unanswered = &self.unanswered;
        let call = |seq, notification: Notification, is_halted| async move {
            // When the server takes no mail, the mails not yet tried stay due as they are.
            if is_halted {
                return Ok((None, Health::Unknown));
            }
            let unanswered = unanswered.get(&seq).copied().unwrap_or(0);
            let tried = send(mail, context, seq, &notification, unanswered).await?;
            Ok((Some((tried.delivery, tried.is_unanswered)), tried.server))
        };
        let Round { results: tries, health, error } = outbox::round(context, due, call).await;
        let mut results = Vec::new();
        for (seq, (delivery, is_unanswered)) in tries {
            if is_unanswered {
                *self.unanswered.entry(seq).or_default() += 1;
            } else if !matches!(delivery, Delivery::Retry { .. }) {
                self.unanswered.remove(&seq);
            }
            results.push((seq, delivery));
        }
        self.breaker.record(context, health);
        if !results.is_empty() {
            context.submit(Report { fence: fence.clone(), results }, None).await?;
        }
        error.map_or(Ok(is_full && !self.breaker.is_open()), Err)
    }
}

impl Reconciler for Notifications {
    fn name(&self) -> &'static str {
        QUEUE
    }

    fn needs(&self) -> Option<ExternalService> {
        Some(ExternalService::Mail)
    }

    fn is_busy(&self, _queue: &str) -> bool {
        self.findings.as_ref().is_some_and(|findings| findings.sending.try_lock().is_err())
    }

    fn begin(&mut self, _queue: &str) {
        self.seen = 0;
        self.unanswered.clear();
        self.account_mails.forget();
        self.mailing_findings = None;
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
            self.connect(context).await?;
            if let (Some(findings), Some(mail), None) = (&self.findings, &self.mail, &self.mailing_findings) {
                let mailing = findings.clone().run(context.clone(), mail.clone(), fence.clone());
                self.mailing_findings = Some(AbortOnDropHandle::new(tokio::spawn(mailing)));
            }
            let more_account_mails = match &self.mail {
                Some(mail) => {
                    let by = (mail, &self.keys);
                    self.account_mails.send_account_mails(by, context, fence, &mut self.breaker).await?
                }
                None => false,
            };
            let more_events = self.derive(context, fence).await?;
            self.remind(context, fence).await?;
            let more_mails = self.send_due(context, fence).await?;
            Ok(if more_account_mails || more_events || more_mails { Pass::More } else { Pass::Idle })
        })
    }
}

/// Tries to send one mail. `unanswered` counts the earlier tries that the server did not confirm.
async fn send(
    mail: &Mail,
    context: &WorkerContext,
    seq: u64,
    notification: &Notification,
    unanswered: u32,
) -> Result<Try, WorkerError> {
    let composing = notification.clone();
    let sender = mail.clone();
    let query = move |view: &View<'_>| {
        let index = shop::broker::queries::event_at(view, seq)?.map(|cause| cause.index);
        let token = sender.guests.as_ref().map(|guests| guests.for_order(composing.order));
        let site = Site {
            themes: &sender.themes,
            domain: &sender.domain,
            base: sender.is_public.then_some(sender.public_base.as_str()),
            token: token.as_deref(),
        };
        Ok((compose::mail(view, seq, &composing, &site)?, trace_of_order(view, composing.order)?, index))
    };
    let (composed, trace, index) = context.read(query).await?;
    let letter = match composed {
        Ok(letter) => letter,
        Err(reason) => return Ok(Try::of(Delivery::Failed { reason: reason.to_owned() }, Health::Unknown)),
    };
    let kind = notification.kind.as_str();
    let span = info_span!("notification", kind, order = %notification.order, seq, index, trace_id = Empty);
    adopt(&span, trace.as_ref());
    let sent = mail.mailer.send(&letter).instrument(span.clone()).await;
    context.metrics.shop.effect("mail", sent.as_ref().map_or_else(|error| error.code(), |()| "ok"));
    let Err(error) = sent else { return Ok(Try::of(Delivery::Sent, Health::Available)) };
    mark_failed(&span);
    let _in_trace = span.enter();
    let tries = notification.tries + 1;
    let is_old = context.now().since(notification.created_at) >= PATIENCE_MILLIS;
    let (is_over, server) = match &error {
        MailError::Permanent { .. } => (true, Health::Unknown),
        MailError::Temporary { .. } => (is_old && tries >= MIN_TRIES, Health::Unknown),
        MailError::Unavailable { .. } => {
            (false, Health::Unavailable { reason: error.to_string(), retry_after: Duration::ZERO })
        }
        // The mail may have arrived each time.
        MailError::Unanswered { .. } => (unanswered + 1 >= MAX_UNANSWERED, Health::Unknown),
    };
    if is_over {
        warn!(cause_seq = seq, kind, tries, %error, "giving up on an email");
        return Ok(Try::of(Delivery::Failed { reason: error.to_string() }, server));
    }
    debug!(cause_seq = seq, kind, tries, %error, "an email will be retried later");
    // While the server takes no mail, only one mail at a time is tried, so the pause may stay short.
    let is_put_off = matches!(error, MailError::Temporary { .. });
    let pause = if tries >= MIN_TRIES && is_put_off { LONG_PAUSE } else { context.backoff(tries) };
    let at = context.now().plus_millis(pause.as_millis() as u64);
    let is_unanswered = matches!(error, MailError::Unanswered { .. });
    Ok(Try { delivery: Delivery::Retry { at }, server, is_unanswered })
}
