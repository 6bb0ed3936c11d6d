//! Clients that place one order after the other, at all nodes in turn, and record the responses.
//!
//! They order at full speed only during a [`Rush`]. Otherwise they place one order at a time and pause as long as it
//! took. Clients that never slow down use all the CPU time there is, and a restarted node then never catches up.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use tokio::sync::watch;
use tokio::task::JoinHandle;

use crate::api::{self, Api};
use crate::{orders, wait};

/// The limits of the pause after an order outside a rush.
const SHORTEST_REST: Duration = Duration::from_millis(20);
const LONGEST_REST: Duration = Duration::from_millis(250);
/// No condition needs this many orders. It bounds [`Buyers::until`].
const MAX_ORDERS: usize = 200_000;

/// The behaviour of a client.
#[derive(Debug, Clone)]
pub struct Shopping {
    pub skus: Vec<String>,
    pub provider: &'static str,
    pub method: &'static str,
    /// The number of attempts for one order, each with the same key and at the next node.
    pub attempts: usize,
    /// The pause between two attempts.
    pub pause: Duration,
    /// The pause between two orders; zero for none.
    pub think: Duration,
}

impl Shopping {
    /// Places orders paid by hand, and repeats each for about twenty seconds until it succeeds.
    pub fn patient(skus: &[&str]) -> Shopping {
        Shopping {
            skus: skus.iter().map(|sku| (*sku).to_owned()).collect(),
            provider: "manual",
            method: "",
            attempts: 400,
            pause: Duration::from_millis(50),
            think: Duration::ZERO,
        }
    }
}

/// The answers that all clients got.
#[derive(Debug, Default)]
pub struct Memory {
    /// The acknowledged order of each key.
    pub acknowledged: BTreeMap<String, String>,
    /// The orders that clients gave up, each with its last answer.
    pub failed: Vec<String>,
    /// The number of failed attempts, by their answer: `503 no_quorum`, `no answer`.
    pub hiccups: BTreeMap<String, usize>,
    /// The times of the acknowledgements, in order.
    pub times: Vec<Instant>,
}

impl Memory {
    /// Returns the longest time without an acknowledgement that began in the given period.
    pub fn longest_gap(&self, from: Instant, until: Instant) -> Duration {
        let inside = self.times.iter().copied().filter(|time| *time > from && *time < until);
        let points: Vec<_> = std::iter::once(from).chain(inside).collect();
        points.windows(2).map(|pair| pair[1] - pair[0]).max().unwrap_or(until - from)
    }
}

/// Running clients.
pub struct Buyers {
    nodes: Arc<Mutex<Vec<Api>>>,
    stop: Arc<AtomicBool>,
    /// The number of [`Rush`] values that exist.
    rushes: watch::Sender<usize>,
    memory: Arc<Mutex<Memory>>,
    tasks: Vec<JoinHandle<()>>,
}

/// All clients order at full speed until this is dropped.
#[must_use]
pub struct Rush(watch::Sender<usize>);

impl Drop for Rush {
    fn drop(&mut self) {
        self.0.send_modify(|count| *count -= 1);
    }
}

impl Buyers {
    /// Starts `count` clients that place orders at `nodes`.
    pub fn start(nodes: Vec<Api>, count: usize, shopping: Shopping) -> Buyers {
        let stop = Arc::new(AtomicBool::new(false));
        let memory = Arc::new(Mutex::new(Memory::default()));
        let nodes = Arc::new(Mutex::new(nodes));
        let rushes = watch::Sender::new(0);
        let one_at_a_time = Arc::new(tokio::sync::Mutex::new(()));
        let client = |number: usize| {
            let nodes = nodes.clone();
            let shopping = shopping.clone();
            let stop = stop.clone();
            let memory = memory.clone();
            let mut rushes = rushes.subscribe();
            let one_at_a_time = one_at_a_time.clone();
            tokio::spawn(async move {
                let mut turn = number;
                loop {
                    let alone = tokio::select! {
                        biased;
                        _ = async { rushes.wait_for(|count| *count > 0).await.is_ok() } => None,
                        alone = one_at_a_time.lock() => Some(alone),
                    };
                    if stop.load(Ordering::Relaxed) {
                        return;
                    }
                    turn += 1;
                    let began = Instant::now();
                    buy(&nodes, turn, &shopping, &memory).await;
                    if let Some(_alone) = alone {
                        tokio::time::sleep(began.elapsed().clamp(SHORTEST_REST, LONGEST_REST)).await;
                    }
                    tokio::time::sleep(shopping.think).await;
                }
            })
        };
        let tasks = (0..count).map(client).collect();
        Buyers { nodes, stop, rushes, memory, tasks }
    }

    /// Puts the nodes under full load. Tests cause their faults meanwhile, so that many orders are in flight.
    pub fn rush(&self) -> Rush {
        self.rushes.send_modify(|count| *count += 1);
        Rush(self.rushes.clone())
    }

    /// Adds a node at which the clients place orders from now on.
    pub fn also_at(&self, node: Api) {
        lock(&self.nodes).push(node);
    }

    /// Returns the number of orders that were acknowledged so far.
    pub fn acknowledged(&self) -> usize {
        lock(&self.memory).acknowledged.len()
    }

    /// Returns the orders that were acknowledged so far.
    pub fn acknowledged_orders(&self) -> Vec<String> {
        lock(&self.memory).acknowledged.values().cloned().collect()
    }

    /// Orders at full speed until the given number of further orders is acknowledged.
    ///
    /// # Errors
    /// When no order is acknowledged for a minute.
    pub async fn more(&self, orders: usize) -> Result<()> {
        let wanted = self.acknowledged() + orders;
        self.until(&format!("{orders} more orders"), || async {
            (self.acknowledged() >= wanted).then_some(())
        })
        .await
    }

    /// Orders at full speed until `probe` returns a value.
    ///
    /// # Errors
    /// When no order is acknowledged for a minute.
    pub async fn until<T, F: Future<Output = Option<T>>>(
        &self,
        what: &str,
        probe: impl FnMut() -> F,
    ) -> Result<T> {
        let _rush = self.rush();
        wait::while_progressing(what, Duration::from_secs(60), || self.acknowledged().min(MAX_ORDERS), probe)
            .await
    }

    /// Lets every client finish its order, and returns what they recorded.
    ///
    /// # Errors
    /// When a client panicked.
    pub async fn stop(self) -> Result<Memory> {
        self.stop.store(true, Ordering::Relaxed);
        let _wake_all = self.rush();
        for task in self.tasks {
            task.await.context("a client")?;
        }
        Ok(std::mem::take(&mut *lock(&self.memory)))
    }
}

async fn buy(nodes: &Mutex<Vec<Api>>, turn: usize, shopping: &Shopping, memory: &Mutex<Memory>) {
    let sku = &shopping.skus[turn % shopping.skus.len()];
    let body = orders::order(sku, 1, shopping.provider, shopping.method);
    let key = api::fresh_key();
    let mut last = String::new();
    for attempt in 0..shopping.attempts {
        let node = {
            let nodes = lock(nodes);
            nodes[(turn + attempt) % nodes.len()].clone()
        };
        match node.post_with_key("/store/v1/orders", &body, &key).await {
            Ok(answer) if answer.status == 201 => {
                let id = answer.json()["id"].as_str().unwrap_or_default().to_owned();
                let mut memory = lock(memory);
                memory.times.push(Instant::now());
                memory.acknowledged.insert(key, id);
                return;
            }
            Ok(answer) => last = format!("{} {}", answer.status, answer.code()),
            Err(_) => last = "no answer".to_owned(),
        }
        *lock(memory).hiccups.entry(last.clone()).or_default() += 1;
        tokio::time::sleep(shopping.pause).await;
    }
    lock(memory).failed.push(format!("{key}: {last}"));
}

fn lock<T>(mutex: &Mutex<T>) -> std::sync::MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(|poisoned| poisoned.into_inner())
}

/// Checks that every acknowledged order exists, that there is no other order and none twice, and that the
/// stock agrees. Each buyer took one piece of one SKU.
///
/// # Errors
/// Says what is missing or too much.
pub async fn nothing_lost(admin: &Api, memory: &Memory, skus: &[&str], stocked: i64) -> Result<()> {
    ensure!(memory.failed.is_empty(), "orders that no retry cured: {:?}", memory.failed);
    ensure!(!memory.acknowledged.is_empty(), "nothing was ordered: the test is vacuous");
    let mut ids = std::collections::BTreeSet::new();
    let mut cursor = String::new();
    loop {
        let page = admin.get(&format!("/admin/v1/orders?limit=100{cursor}")).await?.expect(200)?;
        for order in page["data"].as_array().context("a list")? {
            ids.insert(order["id"].as_str().context("an id")?.to_owned());
        }
        match page["next_cursor"].as_str() {
            Some(next) => cursor = format!("&cursor={next}"),
            None => break,
        }
    }
    for (key, id) in &memory.acknowledged {
        ensure!(ids.contains(id), "order {id} of {key} was acknowledged and is gone");
    }
    let distinct: std::collections::BTreeSet<_> = memory.acknowledged.values().collect();
    ensure!(distinct.len() == memory.acknowledged.len(), "two keys share an order");
    ensure!(ids.len() == distinct.len(), "{} orders for {} keys", ids.len(), distinct.len());
    let mut taken = 0;
    for sku in skus {
        let row = orders::stock(admin, sku).await?;
        taken += stocked - row["available"].as_i64().with_context(|| format!("stock of {sku}: {row}"))?;
    }
    ensure!(taken == ids.len() as i64, "{taken} pieces are taken by {} orders", ids.len());
    Ok(())
}
