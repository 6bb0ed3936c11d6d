//! Clients that use the shop through its HTTP API, and remember what it has told them.

mod actions;
mod connected;
mod incidents;
mod limited;
mod probes;
mod reads;
mod revocations;
mod tangles;
mod uploads;

use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use std::time::Duration;

use anyhow::{Context, Result, bail, ensure};
use net::sim::Random;
use reqwest::Method;
use serde_json::Value;
use shopnode_tests::api::{Answer, Api, answer};
use tokio::task::{JoinHandle, spawn_local};
use tokio::time::sleep;

pub use self::actions::{ACTIONS, ADDED_BY_EDITS, STOCK, order};
pub use self::connected::{CONNECTED, CONNECTED_RESULTS};
pub use self::incidents::{CONSEQUENCES, INCIDENTS};
pub use self::limited::{LIMIT, LIMITED};
pub use self::probes::Observation;
pub use self::revocations::REVOCATION;
pub use self::tangles::Tangle;
pub use self::uploads::{UPLOADS, Upload};
use crate::invariants::no_write_lost;
use crate::services::Services;

const BUYERS: usize = 5;
const READERS: usize = 2;
/// The number of the client that uploads.
const UPLOADER: usize = BUYERS + READERS;
/// The number of the client that revokes keys.
const REVOKER: usize = UPLOADER + 1;
/// How long a client waits for a response. A node may execute the request later.
const PATIENCE: Duration = Duration::from_secs(4);
/// How often a request is sent. The limit is no time, because blackouts skip hours.
const MAX_ATTEMPTS: usize = 5_000;
/// The codes that promise that a request was not executed (docs/api.md).
const NOT_EXECUTED: [&str; 6] =
    ["no_quorum", "not_ready", "clock_ahead", "overloaded", "disk_full", "provider_unavailable"];

pub struct Trade {
    /// A client for each member, by machine.
    pub nodes: RefCell<BTreeMap<usize, Api>>,
    pub history: RefCell<History>,
    pub is_connected: Cell<bool>,
    services: Rc<Services>,
    /// The card processor.
    cards: Api,
    random: RefCell<Random>,
    is_over: Cell<bool>,
}

#[derive(Debug, Default)]
pub struct History {
    pub acknowledged: Vec<Acknowledged>,
    /// The highest index of those.
    pub newest_index: u64,
    /// The bodies of the requests that the shop says it has not executed.
    pub not_executed: Vec<Value>,
    /// What nodes have reported: the leader of each term, and the digest and the event at each position.
    pub leaders: BTreeMap<u64, u64>,
    pub digests: BTreeMap<u64, String>,
    pub events: BTreeMap<u64, Value>,
    pub uploads: Vec<Upload>,
    pub promotions: BTreeSet<String>,
    pub counts: BTreeMap<String, u64>,
    /// The first broken promise.
    pub violation: Option<anyhow::Error>,
    pub separates_test_orders: bool,
    /// How the processor has decided each dispute, by its ID of the payment.
    pub disputes: BTreeMap<String, &'static str>,
    /// Whether the shop began at the last release's active version, which matches refunds by their amounts.
    pub began_old: bool,
    /// By the ID of the order.
    pub tangles: BTreeMap<String, Tangle>,
    /// See [`Trade::reserve`].
    reserved: BTreeSet<String>,
    /// See [`Trade::create_once`].
    created: BTreeMap<String, String>,
    names: u64,
}

#[derive(Debug, Clone)]
pub struct Request {
    /// Names it in the counts.
    pub action: &'static str,
    pub method: Method,
    pub path: String,
    /// A string is a CSV file.
    pub body: Value,
    pub key: String,
    cart_token: String,
}

#[derive(Debug, Clone)]
pub struct Acknowledged {
    pub request: Request,
    pub response: Value,
    pub index: u64,
}

impl Acknowledged {
    pub fn is_order(&self) -> bool {
        self.request.body["payment"].is_object()
    }
}

impl Trade {
    pub fn new(random: Random, cards: Api, services: Rc<Services>) -> Rc<Trade> {
        let (nodes, history, is_connected, is_over) = Default::default();
        Rc::new(Trade {
            nodes,
            history,
            is_connected,
            services,
            cards,
            random: RefCell::new(random),
            is_over,
        })
    }

    /// Starts the clients. They end after [`Trade::finish`], when each of their requests has an outcome.
    pub fn begin(self: &Rc<Trade>) -> Vec<JoinHandle<()>> {
        let client = |number| {
            let trade = self.clone();
            spawn_local(async move {
                while !trade.is_over.get() {
                    let (done, longest_pause_ms) = match number {
                        0..BUYERS => (trade.act().await, 600),
                        UPLOADER => (trade.upload().await, 4_000),
                        REVOKER => (trade.revoke_and_use().await, 2_000),
                        _ => (trade.read().await, 300),
                    };
                    if let Err(error) = done {
                        trade.history.borrow_mut().violation.get_or_insert(error);
                    }
                    sleep(Duration::from_millis(trade.between(20, longest_pause_ms))).await;
                }
            })
        };
        (0..=REVOKER).map(client).collect()
    }

    pub fn finish(&self) {
        self.is_over.set(true);
    }

    pub fn count(&self, what: &str, times: u64) {
        *self.history.borrow_mut().counts.entry(what.to_owned()).or_default() += times;
    }

    fn between(&self, from: u64, to: u64) -> u64 {
        self.random.borrow_mut().between(from, to)
    }

    fn chance(&self, percent: u64) -> bool {
        self.between(0, 99) < percent
    }

    fn pick<T: Clone>(&self, from: &[T]) -> Option<T> {
        from.get(self.random.borrow_mut().below(from.len() as u64) as usize).cloned()
    }

    pub fn any_node(&self) -> Result<Api> {
        self.pick(&self.nodes.borrow().values().collect::<Vec<_>>()).cloned().context("the shop has no node")
    }

    /// Returns a name that no other call returns.
    pub fn name(&self, prefix: &str) -> String {
        let mut history = self.history.borrow_mut();
        history.names += 1;
        format!("{prefix}-{}", history.names)
    }

    pub fn request(
        &self,
        action: &'static str,
        method: Method,
        path: impl Into<String>,
        body: Value,
    ) -> Request {
        Request { action, method, path: path.into(), body, key: self.name("key"), cart_token: String::new() }
    }

    /// Sends a request to any node, once. Returns `None` if the response does not come.
    async fn send(&self, request: &Request) -> Result<Option<Answer>> {
        let node = self.any_node()?;
        let node = if request.action == actions::GUEST_ORDER { node.with_token(None) } else { node };
        let head = node.request(request.method.clone(), &request.path).timeout(PATIENCE);
        let head = head.header("Idempotency-Key", &request.key);
        let head = if request.cart_token.is_empty() {
            head
        } else {
            head.header("Shopnode-Cart-Token", &request.cart_token)
        };
        let whole = match &request.body {
            Value::Null => head,
            Value::String(csv) => head.header("Content-Type", "text/csv").body(csv.clone()),
            body if request.method == Method::POST => head.json(body),
            body => head.header("If-Match", "*").json(body),
        };
        Ok(answer(whole).await.ok())
    }

    /// Repeats a request until the shop accepts or rejects it.
    pub async fn insist(&self, request: &Request) -> Result<Answer> {
        Ok(self.resolve(request, 0).await?.0)
    }

    /// As [`Trade::insist`], but may give up a request that was not executed. Also returns whether an attempt had an
    /// unknown outcome.
    async fn resolve(&self, request: &Request, give_up_percent: u64) -> Result<(Answer, bool)> {
        let mut has_doubt = false;
        for _ in 0..MAX_ATTEMPTS {
            match self.send(request).await? {
                Some(response) if NOT_EXECUTED.contains(&response.code().as_str()) => {
                    if !has_doubt && self.chance(give_up_percent) {
                        return Ok((response, false));
                    }
                }
                Some(response) if response.status < 500 && response.code() != "idempotency_in_progress" => {
                    return Ok((response, has_doubt));
                }
                _ => has_doubt = true,
            }
            sleep(Duration::from_millis(self.between(20, 300))).await;
        }
        bail!("this request never gets an outcome: {request:?}")
    }

    /// Sends a write, and records its outcome. Returns the response if the shop has accepted it.
    pub async fn write(&self, request: Request) -> Result<Option<Value>> {
        let (response, has_doubt) = self.resolve(&request, 50).await?;
        ensure!(response.status != 400, "the request is malformed: {request:?}\n{}", response.text);
        self.count("unknown outcome", has_doubt.into());
        if response.status >= 300 {
            if response.code() == "customer_limit_exceeded" {
                self.count(&format!("{} above the limit", request.action), 1);
            }
            // After an unknown outcome, the earlier attempt may still be on its way.
            self.history.borrow_mut().not_executed.extend((!has_doubt).then_some(request.body));
            return Ok(None);
        }
        no_write_lost::check_first(&request, has_doubt, &response)?;
        self.count(request.action, 1);
        let index = index_of(&response)?;
        let mut history = self.history.borrow_mut();
        history.newest_index = history.newest_index.max(index);
        history.acknowledged.push(Acknowledged { request, response: response.json(), index });
        Ok(Some(response.json()))
    }

    /// Returns one of the last `count` acknowledged writes of a kind.
    fn recent(&self, count: usize, is_wanted: impl Fn(&Acknowledged) -> bool) -> Option<Acknowledged> {
        let history = self.history.borrow();
        let shared = history.acknowledged.iter().filter(|write| write.request.action != tangles::TANGLED);
        let last: Vec<_> = shared.rev().filter(|write| is_wanted(write)).take(count).collect();
        self.pick(&last).cloned()
    }
}

pub fn index_of(response: &Answer) -> Result<u64> {
    Ok(response.header("Shopnode-Index").with_context(|| format!("no index in {response:?}"))?.parse()?)
}

/// Returns a member of a JSON object as text; empty if it is none.
pub fn text<'a>(value: &'a Value, member: &str) -> &'a str {
    value[member].as_str().unwrap_or_default()
}
