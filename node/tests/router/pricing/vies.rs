//! How often and how VIES is asked, against a fake that refuses as VIES does.

use std::sync::Arc;
use std::sync::atomic::AtomicUsize;
use std::sync::atomic::Ordering::SeqCst;
use std::time::Duration;

use axum::Router;
use axum::extract::State;
use axum::routing::post;
use serde_json::{Value, json};
use shopnode_api_types::merge_patch;

use super::services::serve;
use super::{Shop, due, each, to};
use crate::Harness;

#[derive(Default)]
struct Vies {
    requests: AtomicUsize,
    running: AtomicUsize,
    max_running: AtomicUsize,
    /// How many more requests find the member state busy.
    busy: AtomicUsize,
}

async fn check(State(vies): State<Arc<Vies>>, body: String) -> String {
    let asked: Value = serde_json::from_str(&body).unwrap();
    let number = vies.requests.fetch_add(1, SeqCst) + 1;
    vies.max_running.fetch_max(vies.running.fetch_add(1, SeqCst) + 1, SeqCst);
    tokio::time::sleep(Duration::from_millis(20)).await;
    vies.running.fetch_sub(1, SeqCst);
    let error = |code: &str| json!({"actionSucceed": false, "errorWrappers": [{"error": code}]});
    let is_busy = vies.busy.try_update(SeqCst, SeqCst, |left| left.checked_sub(1)).is_ok();
    match (asked["requesterNumber"].as_str(), asked["vatNumber"].as_str().unwrap()) {
        _ if is_busy => error(["MS_MAX_CONCURRENT_REQ", "GLOBAL_MAX_CONCURRENT_REQ_TIME"][number % 2]),
        (_, "403") => error("IP_BLOCKED"),
        (Some("123456789"), id) => {
            json!({"valid": id != "200", "requestIdentifier": format!("WAPI{number}")})
        }
        (Some(_), _) => error("INVALID_REQUESTER_INFO"),
        (None, id) => json!({"valid": id != "200", "requestIdentifier": ""}),
    }
    .to_string()
}

async fn open(own_id: &str) -> (Shop, Arc<Vies>) {
    let vies = Arc::new(Vies::default());
    let url = serve(Router::new().route("/", post(check)).with_state(vies.clone())).await;
    let harness = Harness::with(|config| {
        config.tax.vies_url = Some(url);
        config.tax.timeout_ms = 30_000;
    });
    let shop = Shop::open(harness, "EUR", &[(11_900, 1)]).await;
    shop.tax(json!({"vat_id": own_id})).await;
    (shop, vies)
}

fn business(number: u32) -> Value {
    merge_patch(to("FR"), json!({"vat_id": format!("FR{number}")}))
}

#[tokio::test]
async fn an_order_has_the_vat_check_of_its_quote() {
    let (shop, vies) = open("DE123456789").await;
    let quote = shop.quote(business(100)).await;
    vies.busy.store(usize::MAX, SeqCst);
    let order = shop.order(business(100)).await;
    assert_eq!((due(&order), &order["pricing"]["vat_check"]), ((0, 10_000), &quote["pricing"]["vat_check"]));
    vies.busy.store(0, SeqCst);
    assert_eq!(due(&shop.order(business(200)).await), (1900, 11_900));
    assert_eq!(vies.requests.load(SeqCst), 2);
}

#[tokio::test]
async fn a_busy_member_state_is_asked_again() {
    let (shop, vies) = open("DE123456789").await;
    vies.busy.store(2, SeqCst);
    assert_eq!(due(&shop.place(business(100)).await.expect(201)), (0, 10_000));
}

#[tokio::test]
async fn vies_gets_few_concurrent_requests() {
    let (shop, vies) = open("DE123456789").await;
    let quotes = futures::future::join_all((100..116).map(|number| shop.quote(business(number)))).await;
    assert!(quotes.iter().all(|quote| due(quote) == (0, 10_000)));
    assert!(vies.max_running.load(SeqCst) <= 2);
}

#[tokio::test]
async fn vies_refusing_the_shop_is_a_finding() {
    let (shop, _vies) = open("DE999999999").await;
    let order = shop.place(business(100)).await.expect(201);
    assert_eq!(
        (due(&order), &order["pricing"]["vat_check"]["consultation_number"]),
        ((0, 10_000), &Value::Null)
    );
    assert_eq!(each(&shop.findings().await, "/code"), json!(["vies_requester_invalid"]));
    assert_eq!(shop.quote(business(403)).await["tax_is_estimate"], true);
    assert_eq!(each(&shop.findings().await, "/code"), json!(["vies_requester_invalid", "vies_blocked"]));
}
