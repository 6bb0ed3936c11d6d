//! Exports and erasures of people who have more records than a page or a command takes.

use std::time::Duration;

use serde_json::{Value, json};
use shop::actor::Caller;
use shop::cart::{self, CheckoutInput, CreateCart, SaveCheckout};
use shop::ids::{CustomerId, OrderId};
use shop::order::{self, CancelOrder, PlaceOrder};
use shop::{Currency, Outcome, Private};

use crate::Harness;
use crate::pages::{Browser, harness_with};

const ADA: &str = "ada@example.com";

async fn shop() -> Harness {
    let harness = harness_with(|_| {});
    harness.admin("POST /admin/v1/locations", &[], r#"{"name": "Main"}"#).await.expect(201);
    let prices = json!([{"amount": 999, "currency": "EUR"}]);
    let variant = json!({"sku": "TEA-1", "backorder": "allow", "prices": prices});
    let product = json!({"title": "Tea", "status": "published", "variants": [variant]});
    harness.admin("POST /admin/v1/products", &[], &product.to_string()).await.expect(201);
    harness
}

async fn get(harness: &Harness, path: &str) -> Value {
    harness.admin(&format!("GET /admin/v1/{path}"), &[], "").await.expect(200)
}

async fn id_of_ada(harness: &Harness) -> CustomerId {
    get(harness, &format!("customers/{ADA}")).await["id"].as_str().unwrap().parse().unwrap()
}

/// Places an unpaid order with Ada's address.
fn place(harness: &Harness, customer: Option<CustomerId>) -> OrderId {
    match harness.run(PlaceOrder { customer, payment: None, ..order::testing::lines(&[("TEA-1", 1)]) }) {
        Outcome::Order(order::Outcome::Order(id, _)) => id,
        other => panic!("{other:?}"),
    }
}

/// As [`place`], for an order that is older than all that follow. Those of the same millisecond have no order.
async fn place_oldest(harness: &Harness, customer: Option<CustomerId>) -> OrderId {
    let id = place(harness, customer);
    tokio::time::sleep(Duration::from_millis(5)).await;
    id
}

#[tokio::test]
async fn a_guest_order_behind_a_hundred_others_is_exported_and_claimed() {
    let harness = shop().await;
    let mut browser = Browser::signed_in(&harness, ADA).await;
    place_oldest(&harness, None).await;
    for _ in 0..100 {
        place(&harness, None);
    }
    let export = format!("customers/{}/export", id_of_ada(&harness).await);
    assert_eq!(get(&harness, &export).await["unclaimed_orders"][100]["number"], 1001);
    let claimed = browser.send("/account/orders", &[("number", "1001"), ("postal_code", "10115")]).await;
    assert_eq!(claimed.status, 303, "{}", claimed.text);
    assert_eq!(get(&harness, &export).await["orders"]["data"][0]["number"], 1001);
}

#[tokio::test]
async fn an_unshipped_order_behind_many_newer_ones_keeps_its_customer_from_erasing_the_account() {
    let harness = shop().await;
    let mut browser = Browser::signed_in(&harness, ADA).await;
    let ada = Some(id_of_ada(&harness).await);
    let unshipped = place_oldest(&harness, ada).await;
    for _ in 0..101 {
        harness.run(CancelOrder { order: place(&harness, ada), caller: Caller::Staff });
    }
    assert_eq!(browser.send("/account/erase", &[("confirm", "yes")]).await.status, 409);
    harness.run(CancelOrder { order: unshipped, caller: Caller::Staff });
    assert_eq!(browser.send("/account/erase", &[("confirm", "yes")]).await.status, 303);
}

fn leave_checkout(harness: &Harness) {
    let created = harness.run(CreateCart { owner: None, currency: Currency::EUR, items: Vec::new() });
    let Outcome::Cart(cart::Outcome::Cart(cart, _)) = created else { panic!("{created:?}") };
    let input = CheckoutInput { email: Some(ADA.into()), fields: [("city".into(), "Berlin".into())].into() };
    harness.run(SaveCheckout { cart, input: Some(Private(input)), sealed_codes: None });
}

#[tokio::test]
async fn more_than_a_hundred_carts_are_exported_and_erased() {
    let harness = shop().await;
    Browser::signed_in(&harness, ADA).await;
    let export = format!("privacy/export?email={ADA}");
    let checkouts = async || get(&harness, &export).await["checkouts"].as_array().unwrap().len();
    let by_id = format!("POST /admin/v1/customers/{}/erase", id_of_ada(&harness).await);
    let address = json!({"email": ADA}).to_string();
    for (line, body) in [(by_id.as_str(), ""), ("POST /admin/v1/privacy/erase", address.as_str())] {
        for _ in 0..101 {
            leave_checkout(&harness);
        }
        assert_eq!(checkouts().await, 101);
        let erased = harness.admin(line, &[], body).await;
        assert!(erased.status.is_success(), "{line}: {}", erased.text);
        assert_eq!(checkouts().await, 0, "{line}");
    }
}
