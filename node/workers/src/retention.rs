//! Deletes records whose retention period has ended: stored idempotent responses, abandoned carts, finished
//! notifications and text messages, ended sessions and codes, old entries of the audit trail, expired imports and notices, the erased
//! buyers of old invoices, and events that every worker has read. Last, it anonymizes old orders and deletes old drafts.
//! Before that, it completes the indexes of failed refunds and of guests' orders for orders older than
//! the indexes, and opens the ledgers of older orders. It also renews the offsets of the shop's time zone, whose rules
//! a release may have changed.
//!
//! One sweep follows another after a long pause. Each step is one bounded command, and apply decides by log
//! time which records go.

use std::time::{Duration, Instant};

use futures::future::BoxFuture;
use shop::audit::{self, TrimTrail};
use shop::broker::{self, TrimEvents};
use shop::cart::{self, TrimCarts};
use shop::email::{self, ListPreOrders, TrimNotifications, pre_orders};
use shop::idempotency::{TrimReplies, TrimRepliesByEpoch};
use shop::ids::CartId;
use shop::import::{self, TrimImports};
use shop::invoice::{EraseBuyers, InvoicesToErase, SetUtcOffsets};
use shop::lease::Fence;
use shop::order::retention::Listed;
use shop::order::{
    AnonymizeOrders, DeleteDraft, IndexGuestOrders, ListOldOrders, OpenLedgers, guest_orders_are_indexed,
    ledgers_are_opened, retention,
};
use shop::outbox::cursor;
use shop::payment::{self, IndexFailedRefunds};
use shop::sms::{self, TrimMessages};
use shop::user::{TrimAccounts, accounts_need_trimming};
use shop::version::INVOICES_SINCE;
use shop::withdrawal::{self, TrimWithdrawals};
use shop::{Command, Outcome, Rejection};
use shopnode_api_types::invoice::renewed_offsets;
use shopnode_base::throttle::LONGEST_REST;
use storage::{Read, Span};
use tracing::error;

use super::context::{WorkerContext, WorkerError};
use super::outbox;
use super::supervisor::{Fences, Pass, Reconciler};

/// The queue whose lease the retention worker holds.
const QUEUE: &str = "retention";
/// The pause between the end of a sweep and the start of the next.
const PAUSE: Duration = Duration::from_secs(600);
/// How far log time may be behind this node's clock. What is due by log time is then due for apply, too.
const LOG_TIME_BEHIND_MILLIS: u64 = 60 * 1_000;
/// Orders that are read for an index in one step.
const INDEXED_PER_STEP: u32 = 150;
/// Each takes a command.
const DRAFTS_PER_SWEEP: usize = 50;

/// The position of a sweep.
#[derive(Debug, Clone, Copy)]
enum Stage {
    TimeZone,
    FailedRefunds,
    GuestOrders,
    Ledgers,
    PreOrders,
    Replies { after: Option<[u8; 32]> },
    RepliesByEpoch { after: Option<(u64, [u8; 32])> },
    Carts { after: Option<CartId> },
    Notifications { after: u64 },
    Texts { after: u64 },
    Accounts,
    Trail,
    Imports,
    Buyers,
    Withdrawals,
    Notices,
    Events,
    OldOrders,
    Anonymize { after: Option<Listed> },
    Drafts,
}

impl Stage {
    fn deletes(self) -> bool {
        !matches!(
            self,
            Stage::TimeZone | Stage::FailedRefunds | Stage::GuestOrders | Stage::Ledgers | Stage::PreOrders
        )
    }

    /// Returns whether `next` continues the same scan through many records.
    fn walks_on_to(self, next: Stage) -> bool {
        matches!(
            (self, next),
            (Stage::Replies { .. }, Stage::Replies { .. })
                | (Stage::RepliesByEpoch { .. }, Stage::RepliesByEpoch { .. })
                | (Stage::Notifications { .. }, Stage::Notifications { .. })
                | (Stage::Texts { .. }, Stage::Texts { .. })
                | (Stage::Ledgers, Stage::Ledgers)
                | (Stage::PreOrders, Stage::PreOrders)
                | (Stage::Accounts, Stage::Accounts)
                | (Stage::Trail, Stage::Trail)
                | (Stage::Imports, Stage::Imports)
                | (Stage::Buyers, Stage::Buyers)
                | (Stage::Notices, Stage::Notices)
                | (Stage::OldOrders, Stage::OldOrders)
                | (Stage::Anonymize { .. }, Stage::Anonymize { .. })
        )
    }
}

/// The reconciler of the queue `retention`.
#[derive(Debug, Default)]
pub struct Retention {
    stage: Option<Stage>,
    rests_until: Option<Instant>,
}

impl Retention {
    async fn step(
        &self,
        stage: Stage,
        context: &WorkerContext,
        fence: &Fence,
    ) -> Result<Option<Stage>, WorkerError> {
        let fence = fence.clone();
        let now = context.now();
        Ok(match stage {
            Stage::TimeZone => {
                // The offsets change from `now` on, so it must be the real time.
                if !context.doubts_time()
                    && context.active_version() >= INVOICES_SINCE
                    && let Some(offsets) = context.read(move |view| renewed_offsets(view, now)).await?
                {
                    context.submit(SetUtcOffsets { offsets }, None).await?;
                }
                Some(Stage::FailedRefunds)
            }
            Stage::FailedRefunds => {
                let step = Command::from(IndexFailedRefunds { fence, orders: INDEXED_PER_STEP });
                let complete =
                    context.read(|view| payment::queries::failed_refunds_are_indexed(view)).await?;
                if complete {
                    return Ok(Some(Stage::GuestOrders));
                }
                context.submit(step, None).await?;
                Some(Stage::FailedRefunds)
            }
            Stage::GuestOrders => {
                let step = Command::from(IndexGuestOrders { fence, orders: INDEXED_PER_STEP });
                let complete = context.read(|view| guest_orders_are_indexed(view)).await?;
                if complete {
                    return Ok(Some(Stage::Ledgers));
                }
                context.submit(step, None).await?;
                Some(Stage::GuestOrders)
            }
            Stage::Ledgers => {
                let step = Command::from(OpenLedgers { fence, orders: INDEXED_PER_STEP });
                let complete = context.read(|view| ledgers_are_opened(view)).await?;
                if complete {
                    return Ok(Some(Stage::PreOrders));
                }
                context.submit(step, None).await?;
                Some(Stage::Ledgers)
            }
            Stage::PreOrders => {
                let step = Command::from(ListPreOrders { fence, orders: INDEXED_PER_STEP });
                let complete = context.read(|view| pre_orders::are_listed(view)).await?;
                if complete {
                    return Ok(Some(Stage::Replies { after: None }));
                }
                context.submit(step, None).await?;
                Some(Stage::PreOrders)
            }
            Stage::Replies { after } => {
                let query =
                    move |view: &storage::View<'_>| shop::idempotency::expired_replies(view, now, after);
                let (keys, next) = context.read(query).await?;
                if !keys.is_empty() {
                    context.submit(TrimReplies { fence, keys }, None).await?;
                }
                let behind = Stage::RepliesByEpoch { after: None };
                Some(next.map_or(behind, |next| Stage::Replies { after: Some(next) }))
            }
            Stage::RepliesByEpoch { after } => {
                let query = move |view: &storage::View<'_>| {
                    shop::idempotency::expired_replies_by_epoch(view, now, after)
                };
                let (keys, next) = context.read(query).await?;
                if !keys.is_empty() {
                    context.submit(TrimRepliesByEpoch { fence, keys }, None).await?;
                }
                let behind = Stage::Carts { after: None };
                Some(next.map_or(behind, |next| Stage::RepliesByEpoch { after: Some(next) }))
            }
            Stage::Carts { after } => {
                let outcome = context.submit(TrimCarts { fence, after }, None).await?;
                match outcome {
                    Outcome::Cart(cart::Outcome::Trimmed { next: Some(next), .. }) => {
                        Some(Stage::Carts { after: Some(next) })
                    }
                    _ => Some(Stage::Notifications { after: 0 }),
                }
            }
            Stage::Notifications { after } => {
                let command = |seqs, ended_before| TrimNotifications { fence, seqs, ended_before }.into();
                let next = outbox::trim::<email::Notification>(context, after, command).await?;
                Some(next.map_or(Stage::Texts { after: 0 }, |after| Stage::Notifications { after }))
            }
            Stage::Texts { after } => {
                let command = |seqs, ended_before| TrimMessages { fence, seqs, ended_before }.into();
                let next = outbox::trim::<sms::Message>(context, after, command).await?;
                Some(next.map_or(Stage::Accounts, |after| Stage::Texts { after }))
            }
            Stage::Accounts => {
                let step = Command::from(TrimAccounts { fence });
                let time = now.minus_millis(LOG_TIME_BEHIND_MILLIS);
                if !context.read(move |view| accounts_need_trimming(view, time)).await? {
                    return Ok(Some(Stage::Trail));
                }
                context.submit(step, None).await?;
                Some(Stage::Accounts)
            }
            Stage::Trail => {
                let step = Command::from(TrimTrail { fence });
                let time = now.minus_millis(LOG_TIME_BEHIND_MILLIS);
                let is_due = context.read(move |view| audit::queries::is_due(view, time)).await?;
                if !is_due {
                    return Ok(Some(Stage::Imports));
                }
                context.submit(step, None).await?;
                Some(Stage::Trail)
            }
            Stage::Imports => {
                let time = now.minus_millis(LOG_TIME_BEHIND_MILLIS);
                if context.read(move |view| import::queries::first_expired(view, time)).await?.is_none() {
                    return Ok(Some(Stage::Buyers));
                }
                context.submit(TrimImports { fence }, None).await?;
                Some(Stage::Imports)
            }
            Stage::Buyers => {
                let first =
                    context.read(|view| view.scan::<InvoicesToErase>(Span::all()).next().transpose()).await?;
                if first.is_none_or(|((at, _), _)| at > now.minus_millis(LOG_TIME_BEHIND_MILLIS)) {
                    return Ok(Some(Stage::Withdrawals));
                }
                context.submit(EraseBuyers {}, None).await?;
                Some(Stage::Buyers)
            }
            Stage::Withdrawals => {
                let time = now.minus_millis(LOG_TIME_BEHIND_MILLIS);
                if context.read(move |view| withdrawal::queries::expired(view, time)).await?.is_empty() {
                    return Ok(Some(Stage::Notices));
                }
                context.submit(TrimWithdrawals { fence }, None).await?;
                Some(Stage::Withdrawals)
            }
            Stage::Notices => {
                let time = now.minus_millis(LOG_TIME_BEHIND_MILLIS);
                if context.read(move |view| shop::subscriber::queries::expired(view, time)).await?.is_empty()
                {
                    return Ok(Some(Stage::Events));
                }
                context.submit(shop::subscriber::TrimNotices { fence }, None).await?;
                Some(Stage::Notices)
            }
            Stage::Events => {
                let below = context.read(seen_by_all).await?.saturating_add(1);
                match context.submit(TrimEvents { fence, below }, None).await? {
                    Outcome::Broker(broker::Outcome::Trimmed { more: true, .. }) => Some(Stage::Events),
                    _ => Some(Stage::OldOrders),
                }
            }
            Stage::OldOrders => {
                let time = now.minus_millis(LOG_TIME_BEHIND_MILLIS);
                if !context.read(move |view| retention::has_unread(view, time)).await? {
                    return Ok(Some(Stage::Anonymize { after: None }));
                }
                context.submit(ListOldOrders { fence }, None).await?;
                Some(Stage::OldOrders)
            }
            Stage::Anonymize { after } => {
                let time = now.minus_millis(LOG_TIME_BEHIND_MILLIS);
                let due = context.read(move |view| retention::due(view, time, after)).await?;
                let Some(&last) = due.last() else { return Ok(Some(Stage::Drafts)) };
                anonymize(context, due).await?;
                Some(Stage::Anonymize { after: Some(last) })
            }
            Stage::Drafts => {
                let old = context.read(move |view| retention::old_drafts(view, now)).await?;
                for (id, revision) in old.into_iter().take(DRAFTS_PER_SWEEP) {
                    // A draft that was changed or placed meanwhile is rejected, and rightly stays.
                    let _ =
                        try_submit(context, DeleteDraft { id, if_revision: Some(revision) }.into()).await?;
                }
                None
            }
        })
    }
}

/// Anonymizes orders together, or else one by one, so that a rejected order holds up no other.
async fn anonymize(context: &WorkerContext, orders: Vec<Listed>) -> Result<(), WorkerError> {
    if try_submit(context, AnonymizeOrders { orders: orders.clone() }.into()).await?.is_ok() {
        return Ok(());
    }
    for listed in orders {
        if let Err(rejection) = try_submit(context, AnonymizeOrders { orders: vec![listed] }.into()).await? {
            let (_, _, order) = listed;
            error!(%order, code = %rejection.code, detail = %rejection.detail, "cannot anonymize an old order");
        }
    }
    Ok(())
}

/// Returns a rejection as a result. As an error, it would make the sweep repeat its stage for ever.
async fn try_submit(context: &WorkerContext, command: Command) -> Result<Result<(), Rejection>, WorkerError> {
    match context.submit(command, None).await {
        Ok(_) => Ok(Ok(())),
        Err(WorkerError::Refused(rejection)) => Ok(Err(rejection)),
        Err(other) => Err(other),
    }
}

/// Returns the last event that all workers have read. A shop without text messages has no cursor for them, so
/// only the mail worker counts.
pub(super) fn seen_by_all(view: &storage::View<'_>) -> Result<u64, storage::Fault> {
    let mails = cursor::<email::Cursor>(view)?.unwrap_or(0);
    Ok(cursor::<sms::Cursor>(view)?.map_or(mails, |texts| texts.min(mails)))
}

impl Reconciler for Retention {
    fn name(&self) -> &'static str {
        QUEUE
    }

    fn pass<'a>(
        &'a mut self,
        context: &'a WorkerContext,
        fences: &'a Fences,
    ) -> BoxFuture<'a, Result<Pass, WorkerError>> {
        Box::pin(async move {
            let Some(fence) = fences.of(QUEUE) else { return Ok(Pass::Idle) };
            if self.rests_until.is_some_and(|until| Instant::now() < until) {
                return Ok(Pass::Idle);
            }
            let stage = self.stage.unwrap_or(Stage::TimeZone);
            if stage.deletes() && context.doubts_time() {
                return Ok(Pass::Idle);
            }
            let began = Instant::now();
            self.stage = self.step(stage, context, fence).await?;
            if let Some(next) = self.stage {
                if stage.walks_on_to(next) {
                    // A sweep through a large shop has thousands of steps, and no client waits for it, so it
                    // leaves time to others. It must still delete faster than new records arrive.
                    tokio::time::sleep(began.elapsed().min(LONGEST_REST)).await;
                }
                return Ok(Pass::More);
            }
            self.rests_until = Some(Instant::now() + PAUSE);
            Ok(Pass::Idle)
        })
    }
}

#[cfg(test)]
mod tests;
