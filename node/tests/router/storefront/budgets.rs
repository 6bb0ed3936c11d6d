//! Counts what the steps of a purchase allocate and write, and compares that with `tests/budgets.json`.
//! `BUDGETS=write` records the file again.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::process::Command;
use std::sync::atomic::Ordering::Relaxed;
use std::time::Duration;
use std::{env, fs};

use futures::future::LocalBoxFuture;
use serde_json::json;
use shopnode_base::config::Telemetry;
use shopnode_gateway::testing::TestResponse;
use shopnode_telemetry::OfNode;
use shopnode_telemetry::store::Store;

use super::{Shop, has};
use crate::allocations::{ALLOCATED_BYTES, ALLOCATIONS, IS_COUNTING};

/// A figure is the median of this many requests. That leaves out what happens only once, such as filling a cache.
const ROUNDS: usize = 9;
/// Tells a process that it is the one that measures, and in which directory it leaves [`MEASURED`].
const DIRECTORY: &str = "BUDGETS_DIRECTORY";
const MEASURED: &str = "measured.json";
const SKUS: [&str; 3] = ["TEA", "Red-M", "Blue-M"];

type Figures = BTreeMap<String, usize>;

#[tokio::test]
async fn a_purchase_stays_within_its_budgets() {
    if let Some(directory) = env::var_os(DIRECTORY) {
        return measure(Path::new(&directory)).await;
    }
    // In a process of its own, the work of every thread counts, and that of other tests does not.
    let directory = tempfile::tempdir().unwrap();
    let child = Command::new(env::current_exe().unwrap())
        .arg("a_purchase_stays_within_its_budgets")
        .env(DIRECTORY, directory.path())
        .output()
        .unwrap();
    assert!(child.status.success(), "{}", String::from_utf8_lossy(&[child.stdout, child.stderr].concat()));

    let measured = fs::read(directory.path().join(MEASURED)).unwrap();
    let file = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/budgets.json");
    if env::var_os("BUDGETS").is_some_and(|value| value == "write") {
        fs::write(&file, &measured).unwrap();
    }
    let budgets: Figures = serde_json::from_slice(&fs::read(file).unwrap()).unwrap();
    let measured: Figures = serde_json::from_slice(&measured).unwrap();
    let names: BTreeSet<&String> = budgets.keys().chain(measured.keys()).collect();
    let mut faults = String::new();
    for name in names {
        let [budget, now] = [&budgets, &measured].map(|all| all.get(name).copied().unwrap_or(0));
        if let Some(fault) = fault(budget, now) {
            faults += &format!("{name} is {now}, and its budget is {budget}: {fault}.\n");
        }
    }
    assert!(
        faults.is_empty(),
        "{faults}Raising a budget takes a commit that says why. To record node/tests/budgets.json again, run:\n\
         BUDGETS=write cargo test -p shopnode --test router budgets"
    );
}

fn fault(budget: usize, now: usize) -> Option<&'static str> {
    if now * 10 >= budget * 11 {
        Some("it has grown by a tenth or more, so remove the added work")
    } else if now * 10 <= budget * 8 {
        Some("it has fallen by a fifth or more, so lower the budget to keep the gain")
    } else {
        None
    }
}

#[test]
fn a_figure_may_neither_grow_by_a_tenth_nor_fall_by_a_fifth() {
    assert_eq!([80, 81, 109, 110].map(|now| fault(100, now).is_some()), [true, false, false, true]);
    assert!(fault(0, 1).is_some());
}

async fn measure(directory: &Path) {
    let shop = open(directory).await;
    let harness = &shop.harness;
    let mut browser = shop.browser();
    let mut meter = Meter { shop: &shop, samples: BTreeMap::new() };
    IS_COUNTING.store(true, Relaxed);

    browser.add_tea().await;
    for _ in 0..ROUNDS {
        harness.app.response_cache.empty();
        let product = meter.count("product_page", Box::pin(browser.get("/products/shirt"))).await;
        assert_ne!(product.header("cache-status"), "shopnode; hit");
        let checkout = meter.count("checkout_page", Box::pin(browser.get("/checkout"))).await;
        has(&checkout.text, &["name=\"totals\""]);
        // Most shoppers find the shared parts of the page ready.
        meter.count("warm_checkout_page", Box::pin(browser.get("/checkout"))).await;
    }

    // An invoice may embed only the digits that it shows, so its date is fixed.
    let day: shop::Timestamp = "2025-03-05T12:00:00Z".parse().unwrap();
    harness.core.behind_ms.store(harness.app.clock.now_ms() - day.millis(), Relaxed);
    let lines = SKUS.map(|sku| json!({"sku": sku, "quantity": 1}));
    let address =
        json!({"name": "Ada", "line1": "Weg 3", "postal_code": "10115", "city": "Berlin", "country": "DE"});
    let order = json!({
        "currency": "EUR", "email": "ada@example.com", "lines": lines, "shipping_address": address,
        "shipping_method": "post", "payment": {"provider": "manual", "method": "transfer"},
    })
    .to_string();
    for round in 0..ROUNDS {
        let key = format!("idempotency-key: order-{round}");
        let fields = [key.as_str()];
        let placing = harness.call("POST /store/v1/orders", &fields, &order);
        let placed = meter.count("order", Box::pin(placing)).await.json();
        let issue = format!("POST /admin/v1/orders/{}/invoices", placed["id"].as_str().unwrap());
        let issued = shop.admin(&issue, json!({})).await;
        let download = format!("GET /admin/v1/invoices/{}/pdf", issued["data"][0]["id"].as_str().unwrap());
        meter.count("invoice", Box::pin(harness.admin(&download, &[], ""))).await;
    }
    fs::write(directory.join(MEASURED), format!("{:#}\n", json!(meter.medians()))).unwrap();
}

/// Returns a shop that issues invoices and keeps traces, and in which nothing runs in the background.
async fn open(directory: &Path) -> Shop {
    let shop = Shop::with(|config| config.http.request_timeout_ms = 600_000).await;
    let invoices = json!({"issue_on": "payment", "tax_number": "30/123/45678"});
    shop.admin("PATCH /admin/v1/invoice-settings", invoices).await;
    for sku in SKUS {
        shop.stock(sku, 1_000);
    }
    shop.harness.app.read_model.stop(Duration::ZERO);

    let settings = Telemetry::default();
    let metrics = shop.harness.app.metrics.clone();
    let store = Store::new(directory, &settings, metrics.clone());
    let runtime = tokio::runtime::Handle::current();
    let node = OfNode { name: "node-1", runtime: &runtime, store, metrics };
    shopnode_telemetry::install(&settings, Some(node)).unwrap();
    // The node's hook would turn a failed assertion into a line of JSON.
    drop(std::panic::take_hook());
    shop
}

struct Meter<'a> {
    shop: &'a Shop,
    samples: BTreeMap<String, Vec<usize>>,
}

impl Meter<'_> {
    async fn count(&mut self, step: &str, request: LocalBoxFuture<'_, TestResponse>) -> TestResponse {
        let core = &self.shop.harness.core;
        let counters = [
            ("allocations", &ALLOCATIONS),
            ("allocated_bytes", &ALLOCATED_BYTES),
            ("log_bytes", &core.log_bytes),
            ("state_bytes", &core.state_bytes),
        ];
        for (_, counter) in counters {
            counter.store(0, Relaxed);
        }
        let response = request.await;
        let counted = counters.map(|(name, counter)| (name, counter.load(Relaxed)));
        assert!(response.status.is_success(), "{step}: {} {}", response.status, response.text);
        for (name, value) in counted.into_iter().chain([("response_bytes", response.bytes.len())]) {
            self.samples.entry(format!("{step}.{name}")).or_default().push(value);
        }
        response
    }

    /// Returns the figures that are not 0.
    fn medians(self) -> Figures {
        let medians = self.samples.into_iter().map(|(name, mut values)| {
            values.sort_unstable();
            (name, values[ROUNDS / 2])
        });
        medians.filter(|(_, median)| *median > 0).collect()
    }
}
