//! The demo's customers, and their orders of the last 60 days.
//!
//! No command can name its own date, and the log's time never goes back. So the demo's log begins in the past: while its
//! directory is created, ordinary commands are stamped by a clock that skips ahead to the present.

use std::sync::atomic::{AtomicU64, Ordering};

use anyhow::{Result, anyhow, bail};
use futures::future::try_join_all;
use serde_json::json;
use shop::catalog::Sku;
use shop::ids::{CustomerId, FulfilmentId, OrderId};
use shop::lease::{Fence, TakeLease};
use shop::order::{self, DeliverFulfilment, FulfilOrder, PlaceOrder, Tracking};
use shop::payment::MarkPaid;
use shop::user::{self, Personal};
use shop::{Command, Outcome, broker, email};
use shopnode_api_types::order::{PlaceOrderInput, Placing};
use shopnode_base::clock::SystemClock;
use shopnode_base::identity::Identity;
use shopnode_base::terms::STORE;
use shopnode_cluster::replica::Replica;
use shopnode_cluster::replica::first_commands::run;

use super::customers::customers;
use super::settings::before_first_order;
use crate::subcommands::init::first_commands::run_all;

const DAYS: u64 = 60;
const MINUTE_MS: u64 = 60_000;
const DAY_MS: u64 = 24 * 60 * MINUTE_MS;

/// A clock that starts on the day before the first order.
pub struct PastClock {
    real: SystemClock,
    behind_ms: AtomicU64,
}

impl PastClock {
    pub fn new(real: SystemClock) -> Self {
        Self { real, behind_ms: AtomicU64::new((DAYS + 1) * DAY_MS) }
    }
}

impl raft::Clock for PastClock {
    fn now_ms(&self) -> u64 {
        self.real.now_ms().saturating_sub(self.behind_ms.load(Ordering::Relaxed))
    }

    fn seed(&self) -> [u8; 16] {
        raft::Clock::seed(&self.real)
    }
}

/// Creates the customers and their orders, and leaves the clock at the present.
pub async fn play_history(replica: &Replica, clock: &PastClock, stock: &[(Sku, i64)]) -> Result<()> {
    let proposer = &replica.proposer;
    let customers = customers();
    let settings = before_first_order(&replica.store.view().in_scope(STORE))?;
    for command in settings {
        run(proposer, command).await?;
    }
    let created = try_join_all(customers.iter().map(|customer| run(proposer, customer.clone()))).await?;
    // The first SKU is that of the printed order, whose stock shows only what the user did.
    let plentiful = stock.iter().skip(1).filter(|(_, units)| *units >= 100);
    let skus: Vec<_> = plentiful.step_by(7).map(|(sku, _)| sku).collect();
    let mut placed = Vec::new();
    for (number, age_ms) in ages(clock.real.now_ms()).enumerate() {
        clock.behind_ms.store(age_ms, Ordering::Relaxed);
        let buyer = number * 7 % 17 % customers.len();
        let Outcome::User(user::Outcome::Customer { id, .. }) = &created[buyer] else {
            bail!("a customer was not created");
        };
        let command = purchase(number, *id, customers[buyer].personal.reveal(), &skus)?;
        // Commands in flight together share an fsync.
        let (outcome, ()) = tokio::try_join!(run(proposer, command), run_all(proposer, next_steps(&placed)))?;
        let Outcome::Order(order::Outcome::Order(id, _)) = outcome else { bail!("an order was not placed") };
        placed.push(id);
    }
    clock.behind_ms.store(0, Ordering::Relaxed);
    skip_emails(replica).await
}

/// Returns how long ago each order was placed, the oldest first. Each day has one to four, between 8:00 and 18:00 UTC.
fn ages(now_ms: u64) -> impl Iterator<Item = u64> {
    (1..=DAYS).rev().flat_map(move |days| {
        let orders = 1 + days * days % 11 % 3 + u64::from(days <= DAYS / 2);
        (0..orders).map(move |order| {
            let minute = (8 + 3 * order) * 60 + (days * 17 + order * 23) % 60;
            days * DAY_MS + now_ms % DAY_MS - minute * MINUTE_MS
        })
    })
}

/// Returns an order by bank transfer, which needs no payment provider and can still be refunded.
fn purchase(number: usize, customer: CustomerId, person: &Personal, skus: &[&Sku]) -> Result<PlaceOrder> {
    let line = |line: usize| json!({"sku": skus[(number * number % 101 + line) % skus.len()], "quantity": 1 + (number + line) % 2});
    let input: PlaceOrderInput = serde_json::from_value(json!({
        "currency": "EUR", "email": person.email, "shipping_address": person.addresses.first(),
        "lines": Vec::from_iter((0..=number % 3).map(line)), "payment": {"provider": "manual", "method": "transfer"},
    }))?;
    let placing =
        Placing { owner: None, is_guest: false, customer: Some(customer), providers: Default::default() };
    input.command(placing).map_err(|wrong| anyhow!("an order is invalid: {wrong:?}"))
}

/// Returns what happens while the next order comes in: one of the last orders is paid, one ships, and one arrives.
fn next_steps(placed: &[OrderId]) -> Vec<Command> {
    let earlier = |orders: usize| placed.iter().nth_back(orders).copied();
    let number = format!("EX00340433{:04}", placed.len());
    let tracking = Some(Tracking { carrier: "Example Post".to_owned(), number, url: None });
    let steps: [Option<Command>; 3] = [
        earlier(0).map(|order| MarkPaid { order }.into()),
        earlier(2).map(|order| FulfilOrder { tracking, ..FulfilOrder::new(order, Vec::new()) }.into()),
        earlier(7).map(|order| DeliverFulfilment { fulfilment: FulfilmentId::of(order, 1) }.into()),
    ];
    steps.into_iter().flatten().collect()
}

/// Passes over the events as a shop without a mail server does. Otherwise the emails of the last days would go out now.
async fn skip_emails(replica: &Replica) -> Result<()> {
    let queue = email::QUEUE.to_owned();
    run(&replica.proposer, TakeLease { queue: queue.clone(), holder: Identity::FIRST.node, after_epoch: 0 })
        .await?;
    let up_to = broker::queries::last_seq(&replica.store.view().in_scope(STORE))?;
    let fence = Fence { queue, epoch: 1 };
    run(&replica.proposer, email::Enqueue { fence, up_to, items: Vec::new() }).await.map(drop)
}

#[cfg(test)]
mod tests {
    use super::{DAY_MS, ages};

    #[test]
    fn orders_follow_each_other_on_each_of_sixty_days() {
        for now_ms in [100 * DAY_MS, 101 * DAY_MS - 1] {
            assert!(ages(now_ms).is_sorted_by(|earlier, later| earlier > later));
            let mut days = Vec::from_iter(ages(now_ms).map(|age| (now_ms - age) / DAY_MS));
            assert_eq!(days.len(), 134, "the quick start and the screenshot name order numbers");
            days.dedup();
            assert_eq!(days, Vec::from_iter(40..100_u64));
        }
    }
}
