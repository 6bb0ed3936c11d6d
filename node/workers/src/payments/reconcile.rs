//! Finds what a restore has lost at a card processor, which can list its whole account. Orders take what is theirs, and the
//! rest is listed as unmatched.

use std::sync::Arc;
use std::time::Duration;

use shop::Timestamp;
use shop::ids::PaymentId;
use shop::order::Orders;
use shop::payment::{
    Mismatch, Observe, ObserveDispute, OpenDisputes, Provider, Source, State, UnmatchedObjects, is_wanted,
    queries,
};
use shop::restore::{Reconciliations, ReportReconciled};
use shopnode_integrations::payment::{
    CallError, ListSince, Observed, ObservedDispute, PaymentProvider, PaymentStatus, Retrieve,
};
use storage::{Fault, Read, Span, View};
use tracing::{info, warn};

use super::call_context::seconds;
use super::perform::Performer;
use super::reread::if_found;
use super::translate;
use crate::context::{WorkerContext, WorkerError};

/// The lists begin this much earlier, because clocks differ.
const SLACK_MILLIS: u64 = 5 * 60 * 1_000;
const ORDERS_PER_READ: usize = 100;
/// An order must take its lost payment before the customer can follow a new payment link.
const EVERY: Duration = Duration::from_secs(5);

#[derive(Debug, thiserror::Error)]
enum Failure {
    #[error(transparent)]
    Call(#[from] CallError),
    #[error("payments and refunds are compared, but disputes cannot be read: {0}")]
    Disputes(CallError),
    #[error(transparent)]
    Worker(#[from] WorkerError),
}

/// Compares one card processor whenever a restore asks for that.
pub(super) async fn run(shared: Arc<Performer>, processor: Provider) {
    let context = &shared.context;
    let mut failures = 0_u32;
    loop {
        // The admin may configure the provider later.
        let result = match (shared.providers)(processor.as_str()) {
            Some(adapter) => Comparison { context, adapter: adapter.as_ref(), processor }.run().await,
            None => Ok(()),
        };
        failures = if result.is_ok() { 0 } else { failures.saturating_add(1) };
        if let Err(error) = &result {
            warn!(provider = processor.as_str(), %error, "cannot reconcile the payments");
        }
        tokio::time::sleep(if failures == 0 { EVERY } else { context.backoff(failures) }).await;
    }
}

/// Returns the processor's ids of the disputes that the shop has as undecided.
fn open_disputes(view: &View<'_>, processor: Provider) -> Result<Vec<String>, Fault> {
    let mut ids = Vec::new();
    for entry in view.scan::<OpenDisputes>(Span::all()) {
        let Some(order) = view.get::<Orders>(&entry?.0)? else { continue };
        for attempt in order.attempts.iter().filter(|attempt| attempt.provider == processor) {
            let open = attempt.disputes.iter().filter(|dispute| dispute.status.is_open());
            ids.extend(open.map(|dispute| dispute.object.clone()));
        }
    }
    Ok(ids)
}

/// Returns the processor's ids of the unmatched payments whose orders have just that amount due.
fn wanted_payments(view: &View<'_>, processor: Provider) -> Result<Vec<String>, Fault> {
    let mut ids = Vec::new();
    for record in view.scan::<UnmatchedObjects>(Span::all()) {
        let (_, lost) = record?;
        if (lost.provider, lost.why) == (processor, Mismatch::NoSuchPayment)
            && matches!(lost.status.as_str(), "authorized" | "captured")
            && let Some(payment) = lost.payment
            && let Some(order) = view.get::<Orders>(&payment.order())?
            && is_wanted(&order)
            && order.open_attempt().is_none()
            && order.due() == lost.amount.amount
        {
            ids.push(lost.object);
        }
    }
    Ok(ids)
}

struct Comparison<'a> {
    context: &'a WorkerContext,
    adapter: &'a dyn PaymentProvider,
    processor: Provider,
}

impl Comparison<'_> {
    async fn run(&self) -> Result<(), Failure> {
        let Self { context, processor, .. } = *self;
        let began_at = context.now();
        let open = context.read_blocking(|view| view.get::<Reconciliations>(&processor.as_str().to_owned()));
        let Some(open) = open.map_err(WorkerError::Fault)? else { return Ok(()) };
        if began_at < open.due_at {
            return self.wanted_payments().await;
        }
        // The shop's time is ahead of the processor's after a wrong clock.
        let since = open.since.minus_millis(SLACK_MILLIS + began_at.since(context.wall_time()));
        if !storage::planted!("lost-charge-not-reported") {
            self.payments(since).await?;
        }
        self.authorizations().await?;
        self.refunds(since).await?;
        // These come last, so that the rest is compared even if the key may not read them.
        self.disputes(since).await?;
        context.submit_and_see(ReportReconciled { processor, began_at }, None).await?;
        info!(processor = processor.as_str(), %since, "the payments since the restore are reconciled");
        Ok(())
    }

    async fn payments(&self, since: Timestamp) -> Result<(), Failure> {
        let mut request = ListSince { created_from_s: seconds(since), after: None };
        loop {
            let page = self.adapter.list_payments(&request).await?;
            for payment in page.items {
                if self.is_news(&payment).await? {
                    self.report(&payment).await?;
                }
            }
            let Some(next) = page.next else { return Ok(()) };
            request.after = Some(next);
        }
    }

    /// An order can take a payment later: once staff have repeated the edit that it paid for, or an older attempt has ended.
    async fn wanted_payments(&self) -> Result<(), Failure> {
        let processor = self.processor;
        for provider_id in self.context.read(move |view| wanted_payments(view, processor)).await? {
            let payment = self.adapter.retrieve(&Retrieve { provider_id, traceparent: None }).await?;
            if payment.refunded_minor == 0 {
                self.report(&payment).await?;
            }
        }
        Ok(())
    }

    /// Staff may have captured or released an older payment, which no list since the restored moment has.
    async fn authorizations(&self) -> Result<(), Failure> {
        let mut after = None;
        loop {
            let page = self
                .context
                .read(move |view| queries::orders_with(view, State::Authorized, after, ORDERS_PER_READ))
                .await?;
            for (_, order) in page.items {
                let attempt = order.open_attempt().filter(|(_, attempt)| attempt.provider == self.processor);
                self.look_up(attempt.and_then(|(_, attempt)| attempt.object.clone())).await?;
            }
            let Some(next) = page.next else { return Ok(()) };
            after = Some(next);
        }
    }

    async fn refunds(&self, since: Timestamp) -> Result<(), Failure> {
        let mut request = ListSince { created_from_s: seconds(since), after: None };
        loop {
            let page = self.adapter.list_refunds(&request).await?;
            for refund in page.items {
                self.look_up(refund.provider_id).await?;
            }
            let Some(next) = page.next else { return Ok(()) };
            request.after = Some(next);
        }
    }

    async fn disputes(&self, since: Timestamp) -> Result<(), Failure> {
        // An older dispute may have ended, and the list selects by the time of opening.
        let processor = self.processor;
        for provider_id in self.context.read(move |view| open_disputes(view, processor)).await? {
            let seen = self.adapter.retrieve_dispute(&Retrieve { provider_id, traceparent: None }).await;
            if let Some(dispute) = if_found(seen).map_err(Failure::Disputes)? {
                self.report_dispute(dispute).await?;
            }
        }
        let mut request = ListSince { created_from_s: seconds(since), after: None };
        loop {
            let page = self.adapter.list_disputes(&request).await.map_err(Failure::Disputes)?;
            for dispute in page.items {
                self.report_dispute(dispute).await?;
            }
            let Some(next) = page.next else { return Ok(()) };
            request.after = Some(next);
        }
    }

    async fn report_dispute(&self, observed: ObservedDispute) -> Result<(), Failure> {
        let ObservedDispute { provider_id, dispute } = observed;
        let payment_object = provider_id.clone().unwrap_or_default();
        // A dispute does not have the payment's metadata.
        let payment = self.retrieve(provider_id).await?.and_then(|payment| payment.attempt_id?.parse().ok());
        let command = ObserveDispute { provider: self.processor, payment, payment_object, dispute };
        self.context.submit(command, None).await?;
        Ok(())
    }

    /// A payment that has failed matters only to an order that would give its id to a new attempt.
    async fn is_news(&self, payment: &Observed) -> Result<bool, WorkerError> {
        if payment.status.is_before_confirmation() {
            return Ok(false);
        }
        let has_failed = matches!(payment.status, PaymentStatus::Canceled | PaymentStatus::Declined { .. });
        let Some(id) = payment.attempt_id.as_deref().and_then(|id| id.parse::<PaymentId>().ok()) else {
            return Ok(!has_failed);
        };
        let Some(order) = self.context.read(move |view| view.get::<Orders>(&id.order())).await? else {
            return Ok(!has_failed);
        };
        Ok(queries::attempt(&order, id).is_none_or(|attempt| {
            let is_recorded =
                attempt.state == State::Captured && attempt.object.as_ref() == Some(&payment.provider_id);
            !has_failed && !is_recorded
        }))
    }

    /// Reports a payment with all its refunds.
    async fn look_up(&self, provider_id: Option<String>) -> Result<(), Failure> {
        let Some(payment) = self.retrieve(provider_id).await? else { return Ok(()) };
        Ok(self.report(&payment).await?)
    }

    async fn retrieve(&self, provider_id: Option<String>) -> Result<Option<Observed>, CallError> {
        let Some(provider_id) = provider_id else { return Ok(None) };
        if_found(self.adapter.retrieve(&Retrieve { provider_id, traceparent: None }).await)
    }

    async fn report(&self, payment: &Observed) -> Result<(), WorkerError> {
        for (_, report) in translate::reports(payment) {
            // Like a webhook, this may overlap with a call of the order's own worker.
            let observe = Observe { fence: None, provider: self.processor, source: Source::Webhook, report };
            self.context.submit(observe, None).await?;
        }
        Ok(())
    }
}
