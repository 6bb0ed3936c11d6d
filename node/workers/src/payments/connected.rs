//! Rereads payments at connected providers, after a hint or because the provider lists them as changed.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use shop::Timestamp;
use shop::ids::PaymentId;
use shop::order::queries::{Filter, list};
use shop::order::{Orders, Status, payment_id};
use shop::payment::{ObserveConnected, RefundState, RefundStatus, Report, Source, State, queries};
use shop::providers::{Connection, connections};
use shop::restore::LastRestore;
use shopnode_integrations::checked::Checked;
use shopnode_integrations::payment::{CallError, Hint, HostedPayments, PaymentStatus, Retrieve, codes};
use storage::{Fault, Read, View};
use tokio_util::task::AbortOnDropHandle;
use tracing::warn;

use super::health::failure_of;
use super::translate;
use crate::context::{WorkerContext, WorkerError};

/// How often a provider is asked for its changes.
const SWEEP_EVERY: Duration = Duration::from_secs(15 * 60);
/// How far a node's first sweep goes back.
const FIRST_SWEEP_MILLIS: u64 = 7 * 24 * 60 * 60 * 1_000;
/// Sweeps overlap by this much, because clocks differ and lists lag.
const OVERLAP_MILLIS: u64 = 60 * 60 * 1_000;
const MAX_SWEPT: usize = 10_000;
const MAX_RESTORED_ORDERS: usize = 1_000;

/// Returns the client of a connection, or why it has none.
pub type FindConnected = Arc<dyn Fn(&Connection) -> Result<Arc<dyn HostedPayments>, String> + Send + Sync>;

/// One payment to read again.
pub struct Reread {
    connection: String,
    attempt: Option<PaymentId>,
    pub reference: String,
}

impl Reread {
    /// Returns `None` if the hint names no payment that this connection has made.
    pub fn of(view: &View<'_>, connection: &str, hint: Hint) -> Result<Option<Self>, Fault> {
        let (attempt, reference) = match hint {
            Hint::Reference(reference) => (None, Some(reference)),
            Hint::Attempt(id) => {
                let order = view.get::<Orders>(&id.order())?;
                let attempt = order.as_ref().and_then(|order| queries::attempt(order, id));
                let own = attempt.filter(|attempt| attempt.connection() == Some(connection));
                (Some(id), own.and_then(|attempt| attempt.object.clone()))
            }
        };
        Ok(reference.map(|reference| Self { connection: connection.to_owned(), attempt, reference }))
    }

    /// Adds the commands that report the payment, its refunds and its disputes. After a failure, those that were added
    /// still hold.
    pub async fn run(
        self,
        client: Arc<dyn HostedPayments>,
        found: &mut Vec<ObserveConnected>,
    ) -> Result<(), CallError> {
        let provider = Checked { client: Ok(client), attempt: self.attempt };
        let request = Retrieve { provider_id: self.reference, traceparent: None };
        let seen = match provider.retrieve(&request).await {
            Err(error) if error.code() == codes::NOT_FOUND => return Ok(()),
            seen => seen?,
        };
        // The account may also take payments for something other than this shop.
        if seen.attempt_id.as_ref().is_none_or(|id| id.parse::<PaymentId>().is_err()) {
            return Ok(());
        }
        // Like a webhook, this may overlap with a call of the order's worker.
        let command = |report, dispute| ObserveConnected {
            fence: None,
            connection: self.connection.clone(),
            source: Source::Webhook,
            report,
            dispute,
        };
        let reports = translate::reports(&seen, shop::version::CONNECTED_PAYMENTS_SINCE);
        found.extend(reports.iter().map(|(_, report)| command(report.clone(), None)));
        if let Some((_, payment)) = reports.first().filter(|_| seen.status == PaymentStatus::Captured) {
            let disputes = provider.disputes(&request).await?;
            found.extend(disputes.into_iter().map(|dispute| command(payment.clone(), Some(dispute))));
        }
        Ok(())
    }
}

/// Returns whether a command may change anything. Repeated hints thus add nothing to the log.
pub fn is_news(view: &View<'_>, command: &ObserveConnected) -> Result<bool, Fault> {
    let named = match &command.report {
        Report::Payment(report) => report.payment.map(|id| (id, &report.object)),
        Report::Refund(report) => report.payment.as_ref().map(|(id, object)| (*id, object)),
    };
    let Some((id, object)) = named else { return Ok(true) };
    let Some(order) = view.get::<Orders>(&id.order())? else { return Ok(true) };
    let attempt = queries::attempt(&order, id).filter(|attempt| attempt.object.as_ref() == Some(object));
    let Some(attempt) = attempt else { return Ok(true) };
    Ok(match (&command.report, &command.dispute) {
        (_, Some(dispute)) => !attempt.disputes.contains(dispute),
        (Report::Payment(report), None) => attempt.state != State::Captured && report.next_action.is_none(),
        (Report::Refund(report), None) => !order.refunds.iter().any(|refund| {
            (refund.payment, refund.object.as_ref()) == (id, Some(&report.object))
                && (refund.state, report.status) == (RefundState::Succeeded, RefundStatus::Succeeded)
        }),
    })
}

/// Finds what no webhook has brought, or a restore has lost. Each connection has its own task, so none waits for another.
pub(super) async fn sweep_all(context: WorkerContext, clients: FindConnected) {
    let mut tasks = BTreeMap::new();
    loop {
        let mut before = std::mem::take(&mut tasks);
        let all = context.read_blocking(|view| connections(view)).unwrap_or_default();
        for connection in all.into_iter().filter(|connection| connection.payments.is_some()) {
            let name = connection.name.to_string();
            let start = || {
                AbortOnDropHandle::new(tokio::spawn(keep_sweeping(
                    context.clone(),
                    clients.clone(),
                    name.clone(),
                )))
            };
            let task = before.remove(&name).unwrap_or_else(start);
            tasks.insert(name, task);
        }
        drop(before);
        tokio::time::sleep(Duration::from_secs(60)).await;
    }
}

async fn keep_sweeping(context: WorkerContext, clients: FindConnected, name: String) {
    let mut since = context.wall_time().minus_millis(FIRST_SWEEP_MILLIS);
    if let Ok(Some(restore)) = context.read_blocking(|view| view.get::<LastRestore>(&()))
        && restore.at >= since
    {
        since = since.min(restore.moment);
    }
    let mut is_first = true;
    loop {
        let began_at = context.wall_time();
        match sweep(&context, &clients, &name, since.minus_millis(OVERLAP_MILLIS), is_first).await {
            Ok(true) => (since, is_first) = (began_at, false),
            Ok(false) => {}
            Err(error) => warn!(connection = name, %error, "cannot record the changes at a payment provider"),
        }
        tokio::time::sleep(SWEEP_EVERY).await;
    }
}

/// Returns the payments of the open orders that a recent restore has brought back. Staff would ship one whose refund is
/// lost, and a provider need not list refunds.
fn restored_payments(view: &View<'_>, now: Timestamp) -> Result<Vec<Hint>, Fault> {
    let mut hints = Vec::new();
    if let Some(restore) = view.get::<LastRestore>(&())?.filter(|restore| restore.is_recent(now)) {
        let (status, until) = (Some(Status::Open), Some(restore.at));
        let filter = Filter { status, until, newest_first: true, ..Filter::default() };
        for (id, order) in list(view, filter, None, MAX_RESTORED_ORDERS)?.items {
            let paid = order.attempts.iter().enumerate().filter(|(_, attempt)| attempt.captured > 0);
            hints.extend(paid.map(|(position, _)| Hint::Attempt(payment_id(id, position))));
        }
    }
    Ok(hints)
}

/// Returns whether all changes were read.
async fn sweep(
    context: &WorkerContext,
    clients: &FindConnected,
    name: &str,
    since: Timestamp,
    is_first: bool,
) -> Result<bool, WorkerError> {
    let Some(connection) = context.read_blocking(|view| shop::providers::connection(view, name))? else {
        return Ok(false);
    };
    let Ok(client) = clients(&connection) else { return Ok(false) };
    let provider = Checked { client: Ok(client.clone()), attempt: None };
    let (mut hints, mut failure) = match provider.changed_since(since).await {
        Ok(hints) => (hints, None),
        Err(error) => (Vec::new(), Some(error)),
    };
    if is_first {
        let now = context.now();
        hints.extend(context.read(move |view| restored_payments(view, now)).await?);
    }
    for hint in hints.into_iter().take(MAX_SWEPT) {
        let Some(reread) = context.read_blocking(|view| Reread::of(view, name, hint))? else { continue };
        let mut found = Vec::new();
        failure = reread.run(client.clone(), &mut found).await.err().or(failure);
        for command in found {
            if context.read_blocking(|view| is_news(view, &command))? {
                context.submit(command, None).await?;
            }
        }
        if matches!(failure, Some(CallError::RetryLater { .. })) {
            break;
        }
    }
    if let Some(report) =
        connection.report("payment.list", failure.as_ref().map(failure_of).as_deref(), context.now())
    {
        context.submit(report, None).await?;
    }
    Ok(failure.is_none())
}
