//! The worker with a shop of one node and the sandbox, whose rate is 10 %.

use std::sync::Arc;

use serde_json::{Value, from_value, json};
use shop::actor::Caller;
use shop::catalog::CreateProduct;
use shop::cluster::RaiseActiveVersion;
use shop::ids::OrderId;
use shop::order::{self, CancelOrder, CancelUnits, FulfilOrder, Wanted};
use shop::payment::gift_card::GiftCode;
use shop::payment::{Choice, IssueGiftCard, MarkPaid, Provider, RefundItems, RefundOrder};
use shop::pricing::tax::transactions::{TaxCall, TaxCalls};
use shop::pricing::{RulesCache, SetShipping, SetTax};
use shop::settings::{Settings, UpdateSettings};
use shop::{Actor, Command, Currency, Money, Outcome, VERSIONS};
use shopnode_base::config::Config;
use shopnode_base::terms::STORE;
use shopnode_cluster::peers::Condition;
use shopnode_cluster::replica::Replica;
use shopnode_cluster::testing::{Cluster, until};
use shopnode_integrations::stripe::{Stripe, TaxSandbox};
use shopnode_telemetry::Metrics;
use storage::{Read, Span};
use tokio_util::sync::CancellationToken;

use super::TaxTransactions;
use crate::WorkerContext;
use crate::fixtures::{free_sample, order_of_sample};
use crate::supervisor::Supervisor;

struct Harness {
    cluster: Cluster,
    replica: Replica,
    sandbox: TaxSandbox,
    stripe: Arc<Stripe>,
}

impl Harness {
    /// Starts a shop that sells `free-1` for 0, `mug-1` for 10.00 and the exempt `tea-1` for 20.00, with shipping for 5.00.
    async fn new(is_gross: bool) -> Harness {
        let cluster = Cluster::over_quic(1).await;
        let replica = cluster.replica(1).clone();
        replica.peers.set_condition(|| Condition {
            works: true,
            unready: Vec::new(),
            ..Condition::starting()
        });
        let sandbox = TaxSandbox::start().await;
        let mut config = Config::default();
        sandbox.configure(&mut config);
        let stripe = {
            let key = config.payments.stripe.key_file.as_ref().unwrap().read_line().unwrap();
            Arc::new(shopnode_integrations::configured::stripe(&config, key.as_str().into(), None).unwrap())
        };
        let harness = Harness { cluster, replica, sandbox, stripe };
        for to in harness.replica.host.active_version() + 1..=VERSIONS.most {
            harness.run(RaiseActiveVersion { to, program: "1".into() }).await;
        }
        harness.run(shop::inventory::CreateLocation { name: "Main".into() }).await;
        let settings = Settings { store_name: "Tea".into(), manual_payments: true, ..Settings::default() };
        harness.run(UpdateSettings { if_revision: None, settings }).await;
        for (name, price, category) in [("free", 0, None), ("mug", 1000, None), ("tea", 2000, Some("exempt"))]
        {
            let mut content = free_sample();
            content.slug = name.parse().unwrap();
            let variant = &mut content.variants[0];
            variant.sku = format!("{name}-1").parse().unwrap();
            variant.prices = vec![Money::new(price, Currency::EUR)];
            variant.details = from_value(json!({"tracks_stock": false, "tax_category": category})).unwrap();
            harness.run(CreateProduct { content }).await;
        }
        let tax = json!({"home": "DE", "prices_include_tax": is_gross, "provider": "outside"});
        harness.run(SetTax { table: from_value(tax).unwrap() }).await;
        let post = json!({"name": "post", "zone": ["*"], "price": {"amount": 500, "currency": "EUR"}});
        harness.run(SetShipping { table: from_value(json!({"methods": [post]})).unwrap() }).await;
        harness
    }

    async fn run(&self, command: impl Into<Command>) -> Outcome {
        self.replica.proposer.run(Actor::System, command.into()).await.unwrap().result.unwrap()
    }

    /// Places an order of two units of each product.
    async fn place(&self, products: &[&str], provider: Provider) -> OrderId {
        let mut order = order_of_sample(None);
        let line = |name| {
            from_value(json!({"sku": format!("{name}-1"), "quantity": 2, "recipient": null, "fields": {}}))
                .unwrap()
        };
        order.wanted = Wanted::Lines { currency: Currency::EUR, lines: products.iter().map(line).collect() };
        let method = if provider == Provider::GiftCard { "hash" } else { "" }.to_owned();
        order.payment = Some(Choice { provider, method, capture: None });
        let priced = {
            let view = self.replica.store.view().in_scope(STORE);
            order
                .quote(
                    &view,
                    &RulesCache::default().get(&view).unwrap(),
                    shop::pricing::Occasion {
                        now: self.cluster.clock(1).now(),
                        active_version: shop::VERSIONS.most,
                        actor: shop::Actor::Guest,
                    },
                )
                .unwrap()
        };
        order.checkout.outside_tax = Some(self.stripe.tax(&priced.tax_question.unwrap()).await.unwrap());
        let Outcome::Order(order::Outcome::Order(id, _)) = self.run(order).await else { panic!("no order") };
        id
    }

    async fn sell(&self, products: &[&str]) -> OrderId {
        let order = self.place(products, Provider::Manual).await;
        self.run(MarkPaid { order }).await;
        order
    }

    async fn refund(&self, order: OrderId, amount: Option<i64>) {
        self.run(RefundOrder { order, amount, items: Default::default() }).await;
    }

    fn calls(&self) -> Vec<(OrderId, TaxCall)> {
        self.replica.store.view().in_scope(STORE).scan::<TaxCalls>(Span::all()).map(Result::unwrap).collect()
    }

    /// Runs a new worker until `is_done`.
    async fn work_until(&self, is_done: impl Fn(&[(OrderId, TaxCall)]) -> bool) {
        let mut settings = Config::default().workers;
        settings.interval_ms = 100;
        let stop = CancellationToken::new();
        let context = WorkerContext::new(
            self.replica.clone(),
            self.cluster.clock(1),
            Metrics::new().unwrap(),
            settings,
        );
        let supervisor = Supervisor::for_test(1, &self.replica, context, &stop);
        let stripe = self.stripe.clone();
        let worker = TaxTransactions::new(Arc::new(move || Some(stripe.clone())));
        let task = tokio::spawn(supervisor.run(Box::new(worker)));
        until("the worker is done", || is_done(&self.calls())).await;
        stop.cancel();
        task.await.unwrap();
    }

    /// Makes all calls, and returns the order's transactions: the amount and tax of each item.
    async fn recorded(&self, order: OrderId) -> Value {
        self.work_until(|calls| calls.is_empty()).await;
        let report = self.sandbox.report().await;
        let is_of_order = |of: &&Value| of["reference"].as_str().unwrap().starts_with(&order.to_string());
        let amounts = |item: &Value| json!([item["amount"], item["amount_tax"]]);
        let items = |of: &Value| Value::from_iter(of["items"].as_array().unwrap().iter().map(amounts));
        report["transactions"].as_array().unwrap().iter().filter(is_of_order).map(items).collect()
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn sales_are_recorded_once_they_are_paid_or_shipped() {
    let harness = Harness::new(false).await;
    let sale = json!([[2000, 200], [500, 50]]);
    let reversal = json!([[-2000, -200], [-500, -50]]);
    let order = harness.place(&["mug"], Provider::Manual).await;
    assert_eq!(harness.recorded(order).await, json!([]));
    harness.run(FulfilOrder::new(order, Vec::new())).await;
    assert_eq!(harness.recorded(order).await, json!([sale]));
    harness.run(MarkPaid { order }).await;
    assert_eq!(harness.recorded(order).await, json!([sale]));

    let code = GiftCode { hash: "hash".into(), ending: "H6WN".into() };
    harness.run(IssueGiftCard { code, amount: Money::new(10_000, Currency::EUR), expires_at: None }).await;
    let order = harness.place(&["mug"], Provider::GiftCard).await;
    harness.run(CancelOrder { order, caller: Caller::Staff }).await;
    assert_eq!(harness.recorded(order).await, json!([sale, reversal]));

    let order = harness.place(&["mug"], Provider::Manual).await;
    harness.run(CancelOrder { order, caller: Caller::Staff }).await;
    assert_eq!(harness.recorded(order).await, json!([]));
}

#[tokio::test(flavor = "multi_thread")]
async fn reversals_add_up_to_the_sale() {
    let harness = Harness::new(false).await;
    let order = harness.sell(&["free", "mug", "tea"]).await;
    harness.run(CancelUnits { order, lines: vec![(1, 1)] }).await;
    assert_eq!(harness.recorded(order).await, json!([[[2000, 200], [4000, 0], [500, 50]], [[-1000, -100]]]));
    // A tenth of what is left.
    harness.refund(order, Some(565)).await;
    assert_eq!(harness.recorded(order).await[2], json!([[-100, -10], [-400, 0], [-50, -5]]));
    harness.run(CancelOrder { order, caller: Caller::Staff }).await;
    assert_eq!(harness.recorded(order).await[3], json!([[-900, -90], [-3600, 0], [-450, -45]]));

    let order = harness.sell(&["free"]).await;
    harness.refund(order, None).await;
    assert_eq!(harness.recorded(order).await, json!([[[500, 50]], [[-500, -50]]]));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_refund_reverses_what_it_is_for() {
    let harness = Harness::new(false).await;
    let order = harness.sell(&["mug", "tea"]).await;
    harness.run(FulfilOrder::new(order, Vec::new())).await;
    for (lines, shipping, expected) in [(vec![(1, 1)], 0, [-2000, 0]), (Vec::new(), 550, [-500, -50])] {
        harness.run(RefundOrder { order, amount: None, items: RefundItems { lines, shipping } }).await;
        assert_eq!(harness.recorded(order).await.as_array().unwrap().last(), Some(&json!([expected])));
    }
    harness.refund(order, None).await;
    assert_eq!(harness.recorded(order).await[3], json!([[-2000, -200], [-2000, 0]]));
}

#[tokio::test(flavor = "multi_thread")]
async fn gross_amounts_are_reversed_with_their_tax() {
    let harness = Harness::new(true).await;
    let order = harness.sell(&["mug"]).await;
    harness.refund(order, None).await;
    assert_eq!(
        harness.recorded(order).await,
        json!([[[2000, 182], [500, 45]], [[-2000, -182], [-500, -45]]])
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn crashes_and_failures_record_each_transaction_once() {
    let harness = Harness::new(false).await;
    let expected = json!([[[2000, 200], [500, 50]], [[-200, -20], [-50, -5]]]);
    for fault in ["crash", "drop_after", "drop_before", "error_before", "error_kept", "rate_limit"] {
        let order = harness.sell(&["mug"]).await;
        for is_refund in [false, true] {
            if is_refund {
                harness.refund(order, Some(275)).await;
            }
            if fault == "crash" {
                // A worker made the call, and died before it reported the result.
                harness.stripe.record_tax(order, &harness.calls()[0].1).await.unwrap();
            } else {
                harness.sandbox.fail(fault, 1).await;
            }
            harness.recorded(order).await;
        }
        assert_eq!(harness.recorded(order).await, expected, "{fault}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_refused_order_is_not_recorded_twice_and_blocks_no_other() {
    let harness = Harness::new(false).await;
    let lost = harness.sell(&["mug"]).await;
    harness.stripe.record_tax(lost, &harness.calls()[0].1).await.unwrap();
    harness.sandbox.control(json!({"forget_keys": true})).await;
    for _ in 0..9 {
        harness.sell(&["mug"]).await;
    }
    harness.work_until(|calls| matches!(calls, [(order, call)] if *order == lost && call.failures > 0)).await;
    assert_eq!(harness.sandbox.report().await["transactions"].as_array().unwrap().len(), 10);
}
