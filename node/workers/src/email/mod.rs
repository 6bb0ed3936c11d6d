//! Sends mails that follow from events: derives each once, sends it, and records the result.
//! Emails about accounts go first (`account`).
//!
//! A pass only feeds a pipeline and reports its results. The emails are composed (`composer`) and sent (`send`) in between.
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
mod agenda;
mod compose;
mod composer;
mod derive;
mod documents;
mod gift_cards;
mod late_payments;
mod notices;
mod rush;
mod send;
#[cfg(any(test, feature = "testing"))]
pub mod testing;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;
use std::sync::Arc;

use futures::future::BoxFuture;
use shop::email::{CheckPreOrders, Delivery, Enqueue, Notification, QUEUE, QueueReminders, Report};
use shop::ids::{AccountMailId, NoticeId};
use shop::lease::Fence;
use shop::subscriber::ReportNotices;
use shop::user::ReportAccountMails;
use shopnode_auth::AccountMailKeys;
use shopnode_cluster::peers::ExternalService;
use tracing::warn;

use self::agenda::{Agenda, News};
pub use self::compose::{Links, for_staff, sample, with_letterhead};
use self::rush::Rush;
use self::send::{History, Sender, Tried};
use super::context::{WorkerContext, WorkerError};
use super::outbox::{self, Calls, READS_PER_PASS};
use super::pipeline::Urgency;
use super::supervisor::{Fences, Pass, Reconciler};
use super::{FindMail, Mail};

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Key {
    Account(AccountMailId),
    Notification(u64),
    Notice(NoticeId),
}

/// The reconciler of the queue `notifications`.
pub struct Notifications {
    find_mail: FindMail,
    /// `None`: no mail server. The cursor still moves, and only the emails of an open storefront are kept, for three days.
    sender: Option<Arc<Sender>>,
    /// The last event read, if that is after the committed cursor.
    seen: u64,
    /// The fence of the last pass that had one. Running emails are reported with it during a hand-over.
    fence: Option<Fence>,
    /// Started by the first pass.
    calls: Option<Calls<Key, Tried>>,
    /// Only of emails that have failed. After a restart, every account email is retried at once.
    histories: BTreeMap<Key, History>,
    unreported: Vec<(u64, Delivery)>,
    unreported_accounts: Vec<AccountMailId>,
    unreported_notices: Vec<(NoticeId, Option<Delivery>)>,
    waitlist: notices::Waitlist,
    /// The keys that open the sealed mails about accounts.
    keys: Arc<AccountMailKeys>,
    rush: Rush,
}

impl Notifications {
    pub fn new(find_mail: FindMail, keys: AccountMailKeys) -> Self {
        Self {
            find_mail,
            sender: None,
            seen: 0,
            fence: None,
            calls: None,
            histories: BTreeMap::new(),
            unreported: Vec::new(),
            unreported_accounts: Vec::new(),
            unreported_notices: Vec::new(),
            waitlist: notices::Waitlist::default(),
            keys: Arc::new(keys),
            rush: Rush::new(),
        }
    }

    async fn work(
        &mut self,
        context: &WorkerContext,
        calls: &mut Calls<Key, Tried>,
        fence: Option<&Fence>,
    ) -> Result<Pass, WorkerError> {
        for (key, tried) in calls.collect(context) {
            self.note(key, tried);
        }
        let Some(fence) = fence else {
            // The node that does the work now reports its lag.
            context.metrics.shop.forget_queue_lag(QUEUE);
            calls.reset(context);
            return self.report(context).await.map(|()| Pass::Idle);
        };
        self.fence = Some(fence.clone());
        self.report(context).await?;
        let find = self.find_mail.clone();
        let seen = self.seen;
        let now = context.now();
        let version = context.active_version();
        let agenda = context.read(move |view| Agenda::read(view, find(view)?, seen, now, version)).await?;
        self.connect(context, calls, agenda.mail);
        calls.renew();
        let mut has_more = !agenda.outdated.is_empty();
        for seq in agenda.outdated {
            self.note(Key::Notification(seq), Tried::failed("the shop had no mail server for three days"));
        }
        self.report(context).await?;
        if let Some(sender) = self.sender.clone() {
            self.push_account_emails(context, calls, &sender, agenda.account_emails).await?;
            has_more = agenda.has_gift_cards && gift_cards::issue(&self.keys, context, fence).await?;
        }
        let (found, _) = &agenda.news;
        let has_emails =
            agenda.has_due_emails || agenda.has_reminders || found.more || !found.items.is_empty();
        let mut has_events = self.enqueue(context, fence, agenda.news).await?;
        for _ in 1..READS_PER_PASS {
            has_events = has_events && self.derive(context, fence).await?;
        }
        if agenda.has_reminders {
            context
                .submit(QueueReminders { fence: fence.clone(), sends_mail: self.sender.is_some() }, None)
                .await?;
        }
        if agenda.has_pre_order_check {
            let step = CheckPreOrders { fence: fence.clone(), sends_mail: self.sender.is_some() };
            context.submit(step, None).await?;
        }
        if has_emails && let Some(sender) = &self.sender {
            let delay = self.rush.delay_millis(context.metrics.http.in_flight.get());
            let due_by = context.now().minus_millis(delay);
            for seq in calls.due::<Notification>(context, due_by, Key::Notification).await? {
                let key = Key::Notification(seq);
                let sender = sender.clone();
                let history = self.history(key);
                calls.push(key, Urgency::Backlog, move || async move { sender.send(seq, history).await });
            }
        }
        if let Some(sender) = &self.sender {
            let has_room = agenda.notices.len() < notices::MAX_IN_PIPELINE;
            // Those in the pipeline are still due, so they count towards the few that were read.
            for id in agenda.notices.into_iter().take(calls.allowed(usize::MAX)) {
                let sender = sender.clone();
                let keys = self.keys.clone();
                let history = self.history(Key::Notice(id));
                calls.push(Key::Notice(id), Urgency::Backlog, move || {
                    notices::send(sender, keys, id, history)
                });
            }
            if has_room && agenda.has_waitlist {
                self.waitlist.step(context, fence).await?;
            }
        }
        calls.renew();
        calls.check()?;
        Ok(if has_more || has_events { Pass::More } else { Pass::Idle })
    }

    fn history(&self, key: Key) -> History {
        self.histories.get(&key).copied().unwrap_or_default()
    }

    /// Keeps the result of a try for the next report, or for the next try.
    fn note(&mut self, key: Key, tried: Tried) {
        let delivery = match tried {
            Tried::Throttled => {
                self.histories.entry(key).or_default().throttled += 1;
                return;
            }
            Tried::Unanswered(at) => {
                self.histories.entry(key).or_default().unanswered += 1;
                Delivery::Retry { at }
            }
            Tried::Obsolete => {
                self.histories.remove(&key);
                if let Key::Notice(id) = key {
                    self.unreported_notices.push((id, None));
                }
                return;
            }
            Tried::Delivery(delivery) => delivery,
        };
        if !matches!(delivery, Delivery::Retry { .. }) {
            self.histories.remove(&key);
        }
        match (key, delivery) {
            (Key::Notification(seq), delivery) => self.unreported.push((seq, delivery)),
            (Key::Notice(id), delivery) => self.unreported_notices.push((id, Some(delivery))),
            (Key::Account(_), Delivery::Retry { at }) => {
                let history = self.histories.entry(key).or_default();
                history.deferred += 1;
                history.due_at = Some(at);
            }
            (Key::Account(id), _) => self.unreported_accounts.push(id),
        }
    }

    async fn report(&mut self, context: &WorkerContext) -> Result<(), WorkerError> {
        let Some(fence) = &self.fence else { return Ok(()) };
        let notifications = |results| Report { fence: fence.clone(), results }.into();
        let accounts = |mails| ReportAccountMails { fence: fence.clone(), mails }.into();
        let notices = |results| ReportNotices { fence: fence.clone(), results }.into();
        let (notifications, accounts, notices) = tokio::join!(
            outbox::report(context, &mut self.unreported, notifications),
            outbox::report(context, &mut self.unreported_accounts, accounts),
            outbox::report(context, &mut self.unreported_notices, notices),
        );
        notifications.and(accounts).and(notices)
    }

    /// Takes the mail server as it is now. A new one need not wait for the pause after the old one's failures.
    fn connect(&mut self, context: &WorkerContext, calls: &mut Calls<Key, Tried>, mail: Option<Mail>) {
        let known = self.sender.as_ref().map(|sender| Arc::as_ptr(&sender.mail.mailer));
        if known != mail.as_ref().map(|mail| Arc::as_ptr(&mail.mailer)) {
            calls.reset(context);
            self.sender = mail.map(|mail| Arc::new(Sender::new(context, mail)));
        }
    }

    /// Adds the account emails that are due to the pipeline, and gives up those that have expired.
    async fn push_account_emails(
        &mut self,
        context: &WorkerContext,
        calls: &Calls<Key, Tried>,
        sender: &Arc<Sender>,
        waiting: Vec<account::Waiting>,
    ) -> Result<(), WorkerError> {
        if waiting.is_empty() {
            // Commands delete account emails too. Their keys sort first.
            self.histories = self.histories.split_off(&Key::Notification(0));
        }
        let now = context.now();
        let (expired, mut due): (Vec<_>, Vec<_>) = waiting
            .into_iter()
            .filter(|mail| !calls.contains(&Key::Account(mail.id)))
            .partition(|mail| now >= mail.expires_at);
        due.retain(|mail| self.history(Key::Account(mail.id)).due_at.is_none_or(|at| at <= now));
        let skipped = due.len().saturating_sub(calls.allowed(usize::MAX));
        for mail in due.into_iter().skip(skipped) {
            let key = Key::Account(mail.id);
            let sender = sender.clone();
            let keys = self.keys.clone();
            let history = self.history(key);
            let job = move || async move { Ok(account::send(&sender, &keys, mail, history).await) };
            calls.push(key, Urgency::Urgent, job);
        }
        if !expired.is_empty() {
            warn!(mails = expired.len(), "account emails expired before they were sent");
        }
        for mail in expired {
            self.note(Key::Account(mail.id), Tried::failed("expired"));
        }
        self.report(context).await
    }

    /// Derives notifications from new events. Returns whether more events may wait.
    async fn derive(&mut self, context: &WorkerContext, fence: &Fence) -> Result<bool, WorkerError> {
        let seen = self.seen;
        let now = context.now();
        let version = context.active_version();
        let find = self.find_mail.clone();
        let news =
            context.read(move |view| agenda::news(view, find(view)?.as_ref(), seen, now, version)).await?;
        self.enqueue(context, fence, news).await
    }

    /// Commits new notifications. Returns whether more events may wait.
    async fn enqueue(
        &mut self,
        context: &WorkerContext,
        fence: &Fence,
        (found, failed_refunds): News,
    ) -> Result<bool, WorkerError> {
        let more = found.more;
        let command = |up_to, items| Enqueue { fence: fence.clone(), up_to, items }.into();
        self.seen = found.enqueue(context, QUEUE, !failed_refunds.is_empty(), command).await?;
        // Logged only after the cursor has passed them, so that no other node logs them again.
        for failed in &failed_refunds {
            context.metrics.shop.refund_failed();
            warn!(
                order = %failed.order,
                payment = %failed.payment,
                refund = %failed.refund,
                amount = %failed.amount,
                code = failed.code,
                "a refund failed, and the shop still has the customer's money: `shopctl order get {}` shows \
                 the command that retries it",
                failed.order
            );
        }
        Ok(more)
    }
}

impl Reconciler for Notifications {
    fn name(&self) -> &'static str {
        QUEUE
    }

    fn follows_commits(&self) -> bool {
        true
    }

    fn needs(&self) -> Option<ExternalService> {
        Some(ExternalService::Mail)
    }

    fn is_busy(&self, _queue: &str) -> bool {
        self.calls.as_ref().is_some_and(Calls::is_busy)
            || !self.unreported.is_empty()
            || !self.unreported_accounts.is_empty()
            || !self.unreported_notices.is_empty()
    }

    fn begin(&mut self, _queue: &str) {
        self.seen = 0;
        self.calls.iter().for_each(Calls::drop_waiting);
        self.histories.clear();
    }

    fn pass<'a>(
        &'a mut self,
        context: &'a WorkerContext,
        fences: &'a Fences,
    ) -> BoxFuture<'a, Result<Pass, WorkerError>> {
        Box::pin(async move {
            let mut calls = self.calls.take().unwrap_or_else(|| Calls::new(context, "mail"));
            let pass = self.work(context, &mut calls, fences.of(QUEUE)).await;
            self.calls = Some(calls);
            pass
        })
    }
}
