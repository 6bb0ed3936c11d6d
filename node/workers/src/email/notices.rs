//! Sends the emails that visitors ask for. Only a few are in the pipeline at a time, so an order's email never waits behind
//! a long waiting list.

use std::sync::Arc;
use std::time::{Duration, Instant};

use shop::email::Delivery;
use shop::ids::NoticeId;
use shop::lease::Fence;
use shop::subscriber::queries::{self, VariantKey};
use shop::subscriber::{Notices, ReleaseStockNotices, State};
use shopnode_auth::AccountMailKeys;
use shopnode_integrations::email::MailError;
use shopnode_telemetry::adopt;
use storage::Read;
use tracing::warn;

use super::compose::notice::draft;
use super::send::{History, LONG_PAUSE, MAX_UNANSWERED, MIN_TRIES, Sender, Tried};
use crate::context::{WorkerContext, WorkerError};
use crate::outbox::Called;

pub const MAX_IN_PIPELINE: usize = 16;
/// The pause between two steps through the variants for which people wait.
const PAUSE: Duration = Duration::from_secs(1);

/// Goes round the variants for which people wait.
#[derive(Default)]
pub struct Waitlist {
    after: Option<VariantKey>,
    last_step: Option<Instant>,
}

impl Waitlist {
    pub async fn step(&mut self, context: &WorkerContext, fence: &Fence) -> Result<(), WorkerError> {
        if self.last_step.is_some_and(|at| at.elapsed() < PAUSE) {
            return Ok(());
        }
        let after = self.after;
        let now = context.now();
        let found = context.read(move |view| queries::restocked(view, after, now)).await?;
        // The next step returns to these variants, because one command may not reach everybody.
        if found.items.is_empty() {
            self.after = found.next;
        }
        self.last_step = Some(Instant::now());
        let release =
            |variant| context.submit_and_see(ReleaseStockNotices { fence: fence.clone(), variant }, None);
        futures::future::try_join_all(found.items.into_iter().map(release)).await.map(drop)
    }
}

/// Tries to send one notice.
pub async fn send(
    sender: Arc<Sender>,
    keys: Arc<AccountMailKeys>,
    id: NoticeId,
    history: History,
) -> Result<Called<Tried>, WorkerError> {
    let context = &sender.context;
    let mail = sender.mail.clone();
    let now = sender.context.now();
    let found = context.read(move |view| {
        let Some(notice) = view.get::<Notices>(&id)? else { return Ok(None) };
        let State::Pending { next_at, tries } = notice.state else { return Ok(None) };
        let draft = draft(view, id, &notice, &mail.themes, &mail.public_base, &keys.subscriptions, now)?;
        Ok(Some((notice, next_at, tries, draft)))
    });
    let Some((notice, due_at, tries, draft)) = found.await? else { return Ok(Called::not(None)) };
    let Some(draft) = draft else { return Ok(Called::not(Some(Tried::Obsolete))) };
    if now >= notice.expires_at(id) {
        return Ok(Called::not(Some(Tried::failed("expired"))));
    }
    let letter = match draft.render(id, &sender.mail.domain, due_at.millis() / 1_000) {
        Ok(letter) => letter,
        Err(error) => {
            tracing::error!(%error, "an email's template failed");
            return Ok(Called::not(Some(Tried::failed("the email's template failed"))));
        }
    };
    let kind = notice.content.kind();
    let span = tracing::info_span!("notification", kind, trace_id = tracing::field::Empty);
    adopt(&span, None);
    let after_failure = |error: MailError| {
        let is_deferred = matches!(error, MailError::Temporary { .. }) && tries >= MIN_TRIES;
        let pause = if is_deferred { LONG_PAUSE } else { context.backoff(tries + 1) };
        let at = context.now().plus_millis(pause.as_millis() as u64);
        match error {
            MailError::Unanswered { .. } if history.unanswered + 1 < MAX_UNANSWERED => Tried::Unanswered(at),
            MailError::Unanswered { .. } | MailError::Permanent { .. } => {
                warn!(notice = %id, kind, %error, "giving up on an email");
                Tried::failed(error)
            }
            _ => Tried::Delivery(Delivery::Retry { at }),
        }
    };
    Ok(sender.offer(&letter, span, Instant::now(), history, after_failure).await)
}
