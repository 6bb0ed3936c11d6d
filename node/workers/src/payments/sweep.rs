//! Asks each provider regularly for what no webhook has brought: refunds, disputes, and authorizations that have ended.
//!
//! A sweep collects hints, reads their payments again, and records what is new. Its cost follows recent changes and open
//! payments, not the number of orders. It stores no position: the node that takes over reads further back.

use std::collections::BTreeMap;
use std::collections::HashSet;
use std::sync::Arc;
use std::time::Duration;

use shop::Timestamp;
use shop::ids::OrderId;
use shop::order::queries::{Filter, list};
use shop::order::{Orders, Status, payment_id};
use shop::pagination::{Found, each};
use shop::payment::{RefundState, State, queries};
use shop::providers::{connection, connections};
use shop::restore::{LastRestore, PROCESSORS};
use shopnode_integrations::checked::Checked;
use shopnode_integrations::payment::{CallError, Hint, HostedPayments};
use storage::{Fault, Read, View};
use tokio_util::task::AbortOnDropHandle;
use tracing::warn;

use super::card_lists::{self, Listing};
use super::health::failure_of;
use super::perform::Performer;
use super::reread::{Account, Reread, Seen};
use super::translate;
use crate::context::{WorkerContext, WorkerError};

/// How often a provider is asked for its changes.
const SWEEP_EVERY: Duration = Duration::from_secs(15 * 60);
/// How soon a new account is noticed.
const ACCOUNTS_EVERY: Duration = Duration::from_secs(60);
/// A card processor's lists are long. After a change of nodes, the waiting payments get its rate limit first.
const CARDS_AFTER: Duration = Duration::from_secs(60);
/// How far a node's first sweep goes back at least.
const FIRST_SWEEP_MILLIS: u64 = 7 * 24 * 60 * 60 * 1_000;
/// Sweeps overlap by this much, because clocks differ and lists lag.
const OVERLAP_MILLIS: u64 = 60 * 60 * 1_000;
/// Each costs a call, and the next sweep waits for them. It continues with older ones.
const AUTHORIZATIONS_PER_SWEEP: usize = 10_000;

/// Gives each account a task of its own, so that none waits for another.
pub(super) async fn run(shared: Arc<Performer>) {
    let mut tasks = BTreeMap::new();
    loop {
        let mut before = std::mem::take(&mut tasks);
        for account in shared.context.read_blocking(accounts).unwrap_or_default() {
            // No connection can have the name of a card processor.
            let name = account.name().to_owned();
            let start = || AbortOnDropHandle::new(tokio::spawn(keep_sweeping(shared.clone(), account)));
            let task = before.remove(&name).unwrap_or_else(start);
            tasks.insert(name, task);
        }
        drop(before);
        tokio::time::sleep(ACCOUNTS_EVERY).await;
    }
}

fn accounts(view: &View<'_>) -> Result<Vec<Account>, Fault> {
    let connected = connections(view)?.into_iter().filter(|it| it.payments.is_some());
    let connected = connected.map(|it| Account::Connected(it.name.to_string()));
    Ok(connected.chain(PROCESSORS.map(Account::Cards)).collect())
}

async fn keep_sweeping(shared: Arc<Performer>, account: Account) {
    if matches!(account, Account::Cards(_)) {
        tokio::time::sleep(CARDS_AFTER).await;
    }
    let mut sweep = Sweep::new(shared.context.clone(), account);
    let mut failures = 0_u32;
    loop {
        let result = pass(&shared, &mut sweep).await;
        failures = if result.is_ok() { 0 } else { failures.saturating_add(1) };
        let pause = result.unwrap_or_else(|error| {
            warn!(provider = sweep.account.name(), %error, "cannot record the provider's changes");
            shared.context.backoff(failures)
        });
        tokio::time::sleep(pause).await;
    }
}

/// Returns the pause before the next pass.
async fn pass(shared: &Performer, sweep: &mut Sweep) -> Result<Duration, WorkerError> {
    let context = &shared.context;
    let stored = context.read_blocking(|view| connection(view, sweep.account.name()))?;
    let client = match &sweep.account {
        Account::Connected(_) => stored.as_ref().and_then(|it| (shared.connected)(it).ok()),
        Account::Cards(processor) => {
            (shared.providers)(processor.as_str()).map(|it| it as Arc<dyn HostedPayments>)
        }
    };
    // The admin may configure the provider later.
    let Some(client) = client else { return Ok(ACCOUNTS_EVERY) };
    let failure = sweep.run(client).await?;
    if let Some(error) = &failure {
        warn!(provider = sweep.account.name(), %error, "cannot ask the provider for its changes");
    }
    let failure = failure.as_ref().map(failure_of);
    if let Some(report) = stored.and_then(|it| it.report("payment.list", failure.as_deref(), context.now())) {
        context.submit(report, None).await?;
    }
    Ok(SWEEP_EVERY)
}

/// The sweeps of one account on this node.
pub(super) struct Sweep {
    context: WorkerContext,
    account: Account,
    /// When the last sweep without a failure began.
    swept_at: Option<Timestamp>,
    /// The listings of a card processor that need no further look-up. Its lists show them again and again.
    settled: BTreeMap<String, Listing>,
    /// The order after which the next sweep continues to read authorizations.
    authorized_after: Option<OrderId>,
}

impl Sweep {
    pub(super) fn new(context: WorkerContext, account: Account) -> Self {
        Self { context, account, swept_at: None, settled: BTreeMap::new(), authorized_after: None }
    }

    /// Records the account's changes. Returns the last failure of a call.
    pub(super) async fn run(
        &mut self,
        client: Arc<dyn HostedPayments>,
    ) -> Result<Option<CallError>, WorkerError> {
        let began_at = self.context.wall_time();
        let since = match self.swept_at {
            Some(at) => at,
            None => self.context.read_blocking(|view| first_sweep_since(view, began_at))?,
        };
        let since = since.minus_millis(OVERLAP_MILLIS);
        let failure = match self.account {
            Account::Cards(_) => self.cards(&client, since).await?,
            Account::Connected(_) => self.connected(&client, since).await?,
        };
        if failure.is_none() {
            self.swept_at = Some(began_at);
        }
        Ok(failure)
    }

    async fn cards(
        &mut self,
        client: &Arc<dyn HostedPayments>,
        since: Timestamp,
    ) -> Result<Option<CallError>, WorkerError> {
        let Some(processor) = client.cards() else { return Ok(None) };
        let (listings, mut failure) = card_lists::read(processor, since).await;
        if failure.is_none() {
            self.settled.retain(|payment, _| listings.contains_key(payment));
        }
        for (payment, listing) in listings {
            if self.settled.get(&payment) == Some(&listing) {
                continue;
            }
            // Thousands of listings may need no call.
            tokio::task::yield_now().await;
            let failed = if self.may_be_news(&listing)? {
                self.reread(client, Hint::Reference(payment.clone())).await?
            } else {
                None
            };
            match failed {
                None => _ = self.settled.insert(payment, listing),
                Some(error @ CallError::RetryLater { .. }) => return Ok(Some(error)),
                error => failure = error,
            }
        }
        let authorized = self.authorizations().await?;
        Ok(self.reread_all(client, authorized).await?.or(failure))
    }

    /// Only the shop's own refunds name their order. All else needs a look-up to tell.
    fn may_be_news(&self, listing: &Listing) -> Result<bool, Fault> {
        for refund in &listing.refunds {
            let Some((_, report)) = translate::refund(refund).filter(|_| refund.attempt_id.is_some()) else {
                return Ok(true);
            };
            let seen = Seen { account: self.account.clone(), report, dispute: None, transaction: None };
            if self.context.read_blocking(|view| seen.is_news(view))? {
                return Ok(true);
            }
        }
        Ok(!listing.disputes.is_empty())
    }

    /// No list shows that an authorization has ended, so each one is read again.
    async fn authorizations(&mut self) -> Result<Vec<Hint>, WorkerError> {
        let after = self.authorized_after;
        let read = self.context.read(move |view| authorized_payments(view, after, AUTHORIZATIONS_PER_SWEEP));
        let Found { items, next } = read.await?;
        self.authorized_after = next;
        Ok(items)
    }

    async fn connected(
        &self,
        client: &Arc<dyn HostedPayments>,
        since: Timestamp,
    ) -> Result<Option<CallError>, WorkerError> {
        let provider = Checked { client: Ok(client.clone()), attempt: None };
        let mut hints = Vec::new();
        let mut failure = None;
        for listed in [provider.changed_since(since).await, provider.refunded_since(since).await] {
            match listed {
                Ok(listed) => hints.extend(listed),
                Err(error) => failure = failure.or(Some(error)),
            }
        }
        hints.extend(self.context.read(pending_refunds).await?);
        if self.swept_at.is_none() {
            let now = self.context.now();
            hints.extend(self.context.read(move |view| restored_payments(view, now)).await?);
        }
        Ok(self.reread_all(client, hints).await?.or(failure))
    }

    /// Returns the last failure of a call.
    async fn reread_all(
        &self,
        client: &Arc<dyn HostedPayments>,
        hints: Vec<Hint>,
    ) -> Result<Option<CallError>, WorkerError> {
        let mut failure = None;
        let mut seen = HashSet::new();
        for hint in hints.iter().filter(|hint| seen.insert(*hint)) {
            failure = self.reread(client, hint.clone()).await?.or(failure);
            if matches!(failure, Some(CallError::RetryLater { .. })) {
                break;
            }
        }
        Ok(failure)
    }

    /// Records what is new about one payment. Returns the failure of a call.
    async fn reread(
        &self,
        client: &Arc<dyn HostedPayments>,
        hint: Hint,
    ) -> Result<Option<CallError>, WorkerError> {
        let context = &self.context;
        let Some(reread) = context.read_blocking(|view| Reread::of(view, &self.account, hint))? else {
            return Ok(None);
        };
        let mut found = Vec::new();
        let failure = reread.run(client.clone(), &mut found).await.err();
        for seen in found {
            if context.read_blocking(|view| seen.is_news(view))? {
                context.submit_and_see(seen.command(), None).await?;
            }
        }
        Ok(failure)
    }
}

/// Returns a time up to which the shop has seen the provider's changes. It was running when it took an order, so an order
/// from before the last days covers any downtime.
fn first_sweep_since(view: &View<'_>, now: Timestamp) -> Result<Timestamp, Fault> {
    let recently = now.minus_millis(FIRST_SWEEP_MILLIS);
    let filter = Filter { until: Some(recently), newest_first: true, ..Filter::default() };
    let since = list(view, filter, None, 1)?.items.first().map_or(recently, |(_, order)| order.created_at);
    let restore = view.get::<LastRestore>(&())?.filter(|restore| restore.at >= recently);
    Ok(restore.map_or(since, |restore| since.min(restore.moment)))
}

/// Returns the open authorizations of the newest `most` orders that are older than `start`.
pub(super) fn authorized_payments(
    view: &View<'_>,
    start: Option<OrderId>,
    most: usize,
) -> Result<Found<Hint, OrderId>, Fault> {
    let mut found = Found { items: Vec::new(), next: None };
    let mut last = None;
    let orders = each(|after: Option<OrderId>, limit| {
        queries::orders_with(view, State::Authorized, after.or(start), limit)
    });
    for (count, entry) in orders.enumerate() {
        let (id, order) = entry?;
        if count == most {
            found.next = last;
            break;
        }
        found.items.extend(order.open_attempt().map(|(at, _)| Hint::Attempt(payment_id(id, at))));
        last = Some(id);
    }
    // The oldest expire first.
    found.items.reverse();
    Ok(found)
}

/// Returns the payments whose refund can still fail. Its order's own look-ups become rare.
///
/// It reads only orders with calls to a provider left. Those that wait for a manual payment have none.
pub(super) fn pending_refunds(view: &View<'_>) -> Result<Vec<Hint>, Fault> {
    let mut hints = Vec::new();
    for id in each(|after, limit| queries::work(view, after, limit)) {
        let Some(order) = view.get::<Orders>(&id?)? else { continue };
        let pending = order.refunds.iter().filter(|refund| refund.state == RefundState::Pending);
        hints.extend(pending.map(|refund| Hint::Attempt(refund.payment)));
    }
    Ok(hints)
}

/// Returns the payments of the open orders that a recent restore has brought back. Staff would ship one whose refund is
/// lost, and a provider need not list refunds.
fn restored_payments(view: &View<'_>, now: Timestamp) -> Result<Vec<Hint>, Fault> {
    let mut hints = Vec::new();
    if let Some(restore) = view.get::<LastRestore>(&())?.filter(|restore| restore.is_recent(now)) {
        let status = Some(Status::Open);
        let until = Some(restore.at);
        let filter = Filter { status, until, newest_first: true, ..Filter::default() };
        for entry in each(|after, limit| list(view, filter, after, limit)) {
            let (id, order) = entry?;
            let paid = order.attempts.iter().enumerate().filter(|(_, attempt)| attempt.captured > 0);
            hints.extend(paid.map(|(position, _)| Hint::Attempt(payment_id(id, position))));
        }
    }
    Ok(hints)
}
