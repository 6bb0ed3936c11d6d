//! Tests of the payment worker: a shop of one node, and the sandbox over real HTTP. The node stops with
//! payments whose responses were lost, and starts when the provider has forgotten their keys. A repeated request
//! would then charge again.

mod dashboard_refunds;
mod hosted;
mod kept_errors;
mod sweeps;

use std::sync::Arc;

use secrecy::SecretString;
use serde_json::{Value, json};
use shop::catalog::{Backorder, Content, CreateProduct, Status as ProductStatus, VariantContent};
use shop::ids::OrderId;
use shop::inventory::CreateLocation;
use shop::order::{self, Order, Orders, Status};
use shop::payment::{Choice, Provider, RESEND_MILLIS, State};
use shop::{Actor, Command, Currency, Money, Outcome};
use shopnode_auth::GuestTokens;
use shopnode_base::config::Config;
use shopnode_base::secrets::SealKey;
use shopnode_base::terms::STORE;
use shopnode_cluster::peers::Condition;
use shopnode_cluster::replica::Replica;
use shopnode_cluster::testing::{Cluster, LIMIT, until};
use shopnode_fakes::sandbox::{self, Handle, Options};
use shopnode_integrations::stripe::{Stripe, StripeConfig};
use shopnode_telemetry::Metrics;
use storage::Read;
use tokio::net::TcpListener;
use tokio::task::JoinHandle;
use tokio_util::sync::CancellationToken;

use super::{ORDERS_PER_PASS, Payments, ReturnUrls, by_name, due_orders};
use crate::WorkerContext;
use crate::fixtures::{Log, order_by_card};
use crate::pipeline::Urgency;
use crate::supervisor::Supervisor;

const KEY: &str = "sk_sandbox";

struct Harness {
    cluster: Cluster,
    sandbox: Handle,
    http: reqwest::Client,
    return_urls: ReturnUrls,
}

impl Harness {
    async fn new() -> Harness {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let options = Options {
            webhook_urls: Vec::new(),
            webhook_secret: SecretString::from("whsec_sandbox"),
            api_key: SecretString::from(KEY),
        };
        let sandbox = sandbox::serve(listener, options).unwrap();
        let http = reqwest::Client::builder()
            .no_proxy()
            .redirect(reqwest::redirect::Policy::none())
            .build()
            .unwrap();
        let guests =
            GuestTokens::new(&SealKey::create(tempfile::tempdir().unwrap().path()).unwrap()).unwrap();
        let return_urls = ReturnUrls { public_base: "http://127.0.0.1".into(), has_upstream: false, guests };
        let harness = Harness { cluster: Cluster::over_quic(1).await, sandbox, http, return_urls };
        for to in 2..=shop::VERSIONS.most {
            harness.run(shop::cluster::RaiseActiveVersion { to, program: "test".into() }).await;
        }
        harness.run(CreateLocation { name: "Main".into() }).await;
        harness.run(CreateProduct { content: tea() }).await;
        harness
    }

    fn replica(&self) -> &Replica {
        self.cluster.replica(1)
    }

    async fn run(&self, command: impl Into<Command>) -> Outcome {
        self.replica().proposer.run(Actor::System, command.into()).await.unwrap().result.unwrap()
    }

    async fn place(&self) -> OrderId {
        match self.run(order_by_card()).await {
            Outcome::Order(order::Outcome::Order(id, _)) => id,
            other => panic!("{other:?}"),
        }
    }

    fn order(&self, id: OrderId) -> Order {
        let view = self.replica().store.view().in_scope(STORE);
        view.get::<Orders>(&id).unwrap().unwrap()
    }

    fn state(&self, id: OrderId) -> State {
        self.order(id).attempts[0].state
    }

    fn context(&self) -> WorkerContext {
        let mut settings = Config::default().workers;
        settings.interval_ms = 100;
        WorkerContext::new(self.replica().clone(), self.cluster.clock(1), Metrics::new().unwrap(), settings)
    }

    /// Returns a client of the sandbox under this name.
    fn processor(&self, name: &str) -> Stripe {
        Stripe::new(StripeConfig::new(name, self.sandbox.base_url(), SecretString::from(KEY))).unwrap()
    }

    /// Starts the worker.
    fn work(&self) -> (CancellationToken, JoinHandle<()>) {
        self.work_in_passes_of(ORDERS_PER_PASS)
    }

    fn work_in_passes_of(&self, orders_per_pass: usize) -> (CancellationToken, JoinHandle<()>) {
        let replica = self.replica();
        replica.peers.set_condition(|| Condition {
            works: true,
            unready: Vec::new(),
            ..Condition::starting()
        });
        let stop = CancellationToken::new();
        let supervisor = Supervisor::for_test(1, replica, self.context(), &stop);
        let providers =
            by_name(vec![Arc::new(self.processor("sandbox")), Arc::new(self.processor("stripe"))]);
        let payments = Payments::new(
            Arc::new(move |name| providers.get(name).cloned()),
            Arc::new(|_| Err(String::new())),
            self.return_urls.clone(),
        );
        (stop, tokio::spawn(supervisor.run(Box::new(Payments { orders_per_pass, ..payments }))))
    }

    /// Restarts the node this much later.
    async fn away(&mut self, ahead_ms: u64) {
        self.cluster.stop(1).await;
        self.cluster.restart_with_clock(1, ahead_ms as i64).await;
        self.replica().ready(LIMIT).await.unwrap();
    }

    /// Sets how the sandbox behaves, and returns its state.
    async fn control(&self, control: Value) -> Value {
        let url = format!("{}/sandbox/control", self.sandbox.base_url());
        let answer = self.http.post(url).json(&control).send().await.unwrap();
        assert_eq!(answer.status(), 200, "{control}");
        answer.json().await.unwrap()
    }

    /// Returns the kind and the order of each entry in the sandbox's ledger. A refund from the dashboard has no order.
    async fn ledger(&self) -> Vec<(String, String)> {
        let url = format!("{}/sandbox/ledger", self.sandbox.base_url());
        let ledger: Value = self.http.get(url).send().await.unwrap().json().await.unwrap();
        let text = |value: &Value| value.as_str().unwrap_or_default().to_owned();
        let entries = ledger["data"].as_array().unwrap();
        entries.iter().map(|entry| (text(&entry["kind"]), text(&entry["metadata"]["order"]))).collect()
    }
}

fn tea() -> Content {
    Content {
        title: "Tea".into(),
        slug: "tea".parse().unwrap(),
        description: String::new(),
        status: ProductStatus::Published,
        category: None,
        category_title: None,
        vendor: None,
        tags: Vec::new(),
        options: Vec::new(),
        variants: vec![VariantContent {
            sku: "TEA-1".parse().unwrap(),
            options: Vec::new(),
            prices: vec![Money::new(999, Currency::EUR)],
            backorder: Backorder::Allow,
            details: Default::default(),
        }],
        images: Vec::new(),
        details: Default::default(),
    }
}

#[tokio::test]
async fn new_orders_are_looked_at_unless_they_are_certain_from_the_beginning() {
    let harness = Harness::new().await;
    let settings = shop::settings::Settings { manual_payments: true, ..Default::default() };
    harness.run(shop::settings::UpdateSettings { if_revision: None, settings }).await;
    let mut by_hand = order_by_card();
    by_hand.payment = Some(Choice { provider: Provider::Manual, method: String::new(), capture: None });
    harness.run(by_hand).await;
    let by_card = harness.place().await;
    let view = harness.replica().store.view().in_scope(STORE);
    let news = due_orders::since(&view, 0).unwrap();
    assert!(
        news.orders.contains(&by_card) && news.orders.iter().all(|order| *order == by_card) && !news.more
    );
    assert_eq!(news.up_to, shop::broker::queries::last_seq(&view).unwrap());
}

#[tokio::test]
async fn an_order_that_is_not_paid_by_its_deadline_is_canceled_unless_it_has_shipped() {
    let mut harness = Harness::new().await;
    let patch = json!({"manual_payments": true, "manual_payment_days": 2});
    let mut settings = shopnode_api_types::settings::patch_settings(&Default::default(), patch).unwrap();
    settings.if_revision = None;
    harness.run(settings).await;
    let sku = "TEA-1".parse().unwrap();
    harness.run(shop::inventory::SetStock { sku, location: None, on_hand: 3, if_on_hand: None }).await;
    let mut orders = Vec::new();
    for _ in 0..3 {
        let payment = Some(Choice { provider: Provider::Manual, method: String::new(), capture: None });
        match harness.run(order::PlaceOrder { payment, ..order_by_card() }).await {
            Outcome::Order(order::Outcome::Order(id, _)) => orders.push(id),
            other => panic!("{other:?}"),
        }
    }
    let [paid, shipped, unpaid] = orders[..] else { panic!("{orders:?}") };
    harness.run(shop::payment::MarkPaid { order: paid }).await;
    harness.run(order::FulfilOrder::new(shipped, Vec::new())).await;
    let work = harness.context().read_blocking(|view| shop::payment::queries::work(view, None, 1));
    assert!(work.unwrap().items.is_empty(), "scans and sweeps read no order that waits for a manual payment");
    let last_day = harness.order(unpaid).created_at.plus_millis(2 * 24 * 3_600_000).to_string();
    let deadline: shop::Timestamp = format!("{}T23:59:59.999Z", &last_day[..10]).parse().unwrap();
    let due = |now| {
        let view = harness.replica().store.view().in_scope(STORE);
        let scanned = due_orders::scan(&view, now, None, ORDERS_PER_PASS).unwrap();
        due_orders::among(&view, &scanned.orders, now, &[], false).unwrap()
    };
    assert_eq!(
        (due(deadline.minus_millis(1)), due(deadline)),
        (vec![], vec![(unpaid, Urgency::Backlog, None)])
    );

    let in_doubt =
        harness.context().read_blocking(|view| due_orders::among(view, &[unpaid], deadline, &[], true));
    assert!(in_doubt.unwrap().is_empty());

    harness.away(3 * 24 * 3_600_000).await;
    let (stop, worker) = harness.work();
    until("the unpaid order stays", || harness.order(unpaid).status == Status::Canceled).await;
    stop.cancel();
    worker.await.unwrap();
    assert_eq!((harness.order(unpaid).hold, harness.state(unpaid)), (order::Hold::Released, State::Canceled));
    assert_eq!([paid, shipped].map(|id| harness.order(id).status), [Status::Open; 2]);
    harness.cluster.close().await;
}

#[tokio::test]
async fn an_order_is_paid_behind_more_waiting_ones_than_a_scan_finds() {
    let harness = Harness::new().await;
    let waiting = || order::PlaceOrder { payment: None, ..order_by_card() };
    for _ in 0..7 {
        harness.run(waiting()).await;
    }
    let by_card = harness.place().await;
    // The worker gets the last batch of events, which must not name that order.
    harness.run(waiting()).await;
    let (stop, worker) = harness.work_in_passes_of(1);
    until("the order is not paid", || harness.order(by_card).status == Status::Open).await;
    stop.cancel();
    worker.await.unwrap();
    harness.cluster.close().await;
}

#[tokio::test]
async fn only_due_orders_get_a_job_and_a_waiting_buyer_is_urgent() {
    let harness = Harness::new().await;
    harness.run(order::PlaceOrder { payment: None, ..order_by_card() }).await;
    let by_card = harness.place().await;
    let view = harness.replica().store.view().in_scope(STORE);
    let mut named = due_orders::since(&view, 0).unwrap();
    named.orders.dedup();
    assert_eq!(named.orders.len(), 2);
    let due = |after_ms| {
        due_orders::among(&view, &named.orders, named.at.plus_millis(after_ms), &[], false).unwrap()
    };
    assert_eq!(due(0), [(by_card, Urgency::Urgent, None)]);
    assert_eq!(due(3 * 60_000), [(by_card, Urgency::Backlog, None)]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_backlog_shares_commands_and_is_charged_once_although_the_provider_refuses_calls() {
    let harness = Harness::new().await;
    harness.control(json!({"latency_ms": 20, "calls_per_second": 12})).await;
    let mut orders = Vec::new();
    for _ in 0..24 {
        orders.push(harness.place().await);
    }
    let (stop, worker) = harness.work();
    for &order in &orders {
        until("an order is not paid", || harness.order(order).status == Status::Open).await;
    }
    stop.cancel();
    worker.await.unwrap();
    let mut ledger = harness.ledger().await;
    let mut charges: Vec<_> = orders.iter().map(|order| ("charge".to_owned(), order.to_string())).collect();
    ledger.sort();
    charges.sort();
    assert_eq!(ledger, charges);
    assert!(harness.control(json!({})).await["calls"]["limited"].as_u64() > Some(0));
    let indexes: Vec<u64> = {
        let view = harness.replica().store.view().in_scope(STORE);
        shop::broker::queries::batches_after(&view, 0).unwrap().map(|batch| batch.unwrap().1.index).collect()
    };
    assert!(indexes.windows(2).any(|pair| pair[0] == pair[1]), "no two orders shared a command");
    harness.cluster.close().await;
}

// Runs on one thread, so that the test captures the log of all tasks.
#[tokio::test]
async fn after_23_hours_payments_are_looked_up_with_an_alarm_and_never_sent_again() {
    let mut harness = Harness::new().await;
    let (stop, worker) = harness.work();
    let faults = |fault: &str, on: &str| json!([{"fault": fault, "on": on, "times": 1000}]);
    harness.control(json!({"faults": faults("drop_after", "create")})).await;
    let charged = harness.place().await;
    until("the answer is not lost", || harness.state(charged) == State::Unknown).await;
    harness.control(json!({"clear_faults": true, "faults": faults("drop_before", "make")})).await;
    let never_arrived = harness.place().await;
    until("the request is not lost", || harness.state(never_arrived) == State::Unknown).await;
    stop.cancel();
    worker.await.unwrap();
    let charges = vec![("charge".to_owned(), charged.to_string())];
    assert_eq!(harness.ledger().await, charges);

    harness.away(RESEND_MILLIS).await;
    let (log, _logged) = Log::begin();
    // Any request that changes something would use up the trap, and the one after it would charge. The first
    // look-ups fail, which is no reason to send either.
    let trap = |on: &str| json!({"fault": "error_before", "on": on, "times": 1});
    let failing = json!({"fault": "error_before", "on": "read", "times": 2});
    let traps = [trap("make"), trap("create"), failing];
    harness.control(json!({"clear_faults": true, "forget_keys": true, "faults": traps})).await;
    let (stop, worker) = harness.work();
    until("the lost payment is not found", || harness.order(charged).status == Status::Open).await;
    assert_eq!(harness.ledger().await, charges);
    until("what never arrived waits", || harness.order(never_arrived).status == Status::Expired).await;
    stop.cancel();
    worker.await.unwrap();

    let waiting = harness.control(json!({})).await["faults"].clone();
    let targets: Vec<_> = waiting.as_array().unwrap().iter().map(|fault| fault["on"].clone()).collect();
    assert_eq!(
        targets,
        ["make", "create"],
        "nothing was sent, and the look-ups that failed were made: {waiting:#}"
    );
    assert_eq!(harness.ledger().await, charges);
    assert_eq!(harness.order(charged).captured(), 999);
    assert_eq!(harness.state(never_arrived), State::Declined);
    let text = log.text();
    let alarms = |order| {
        let payment = order::payment_id(order, 0).to_string();
        let what = "a payment could not be resolved in time";
        text.lines().filter(|line| ["ERROR", what, &payment].iter().all(|part| line.contains(part))).count()
    };
    let alarms = (alarms(charged), alarms(never_arrived));
    assert!(
        alarms.0 > 0 && alarms.1 > 0 && alarms.0 + alarms.1 == 4,
        "one for each look-up: {alarms:?}\n{text}"
    );
    harness.cluster.close().await;
}
