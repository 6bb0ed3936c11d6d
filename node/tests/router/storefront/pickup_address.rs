//! Shoppers learn where to pick their order up.

use serde_json::json;
use shopnode_base::terms::STORE;
use shopnode_cluster::services::Core;
use shopnode_workers::email::testing::emails;

use super::{Shop, euros, has};

const ADDRESS: &str = "Markt 5, 20095 Hamburg";

#[tokio::test]
async fn the_pickup_address_is_in_the_checkout_and_stays_with_the_order() {
    let shop = Shop::open().await;
    let counter = json!({"name": "counter", "pickup_at": "DE", "pickup_address": ADDRESS, "price": euros(0)});
    shop.admin("PUT /admin/v1/shipping", json!({"methods": [counter]})).await;
    let mut browser = shop.browser();
    browser.add_tea().await;
    let page = browser.page("/checkout").await;
    has(&page, &[ADDRESS]);
    let placed = browser.check_out("/checkout", &page, &[("shipping_method", "counter")]).await;
    assert_eq!(placed.status, 303, "{}", placed.text);

    shop.admin("PUT /admin/v1/shipping", json!({"methods": []})).await;
    has(&browser.page(placed.header("location").trim_end_matches("/pay")).await, &[ADDRESS]);
    let id = shop.orders().await[0]["id"].as_str().unwrap().to_owned();
    for verb in ["mark-paid", "fulfilments"] {
        shop.admin(&format!("POST /admin/v1/orders/{id}/{verb}"), json!({})).await;
    }
    let sent = emails(&shop.harness.core.store().view().in_scope(STORE), shop.harness.app.clock.now());
    let ready = sent.iter().find(|email| email.subject.ends_with("ready for pickup")).unwrap();
    for email in [&sent[0], ready] {
        has(&email.text, &[ADDRESS]);
        has(&email.html, &[ADDRESS]);
    }

    let post = json!({"name": "post", "zone": ["DE"], "pickup_address": ADDRESS, "price": euros(0)});
    let refused =
        shop.harness.admin("PUT /admin/v1/shipping", &[], &json!({"methods": [post]}).to_string()).await;
    assert_eq!(refused.json()["errors"][0]["pointer"], "/methods/0/pickup_address");
}
