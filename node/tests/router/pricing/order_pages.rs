//! The console and the customer's account show what is left to do with an order.

use serde_json::json;
use shop::payment::PaymentStatus;

use super::messages::{card, units};
use super::{Shop, id};
use crate::pages::{Browser, harness_with};

/// Returns the words of a page, without its tags.
fn words(page: &str) -> String {
    let parts = page.split('<').map(|part| part.split_once('>').map_or(part, |(_, text)| text));
    parts.flat_map(str::split_whitespace).collect::<Vec<_>>().join(" ")
}

async fn console(shop: &Shop, path: &str) -> String {
    let line = format!("GET {}", path.replace("/admin/v1", "/console"));
    let page = shop.harness.admin(&line, &["accept: text/html"], "").await;
    assert_eq!(page.status, 200, "{}", page.text);
    words(&page.text)
}

/// Sends a form of an order's page, and returns the status.
async fn submit(shop: &Shop, order: &str, verb: &str, fields: &str) -> u16 {
    let line = format!("POST {}/{verb}", order.replace("/admin/v1", "/console"));
    let headers = ["content-type: application/x-www-form-urlencoded", "sec-fetch-site: same-origin"];
    shop.harness.admin(&line, &headers, &format!("_key=1&{fields}")).await.status.as_u16()
}

#[track_caller]
fn has(page: &str, parts: &[&str]) {
    for part in parts {
        assert!(page.contains(part), "{part}: {page}");
    }
}

#[tokio::test]
async fn the_console_shows_what_is_left_to_pack_and_the_note() {
    let shop = Shop::open(harness_with(|_| {}), "EUR", &[(1000, 5), (500, 1)]).await;
    let order = shop.placed(json!({"details": {"note": "<b>Ring</b> twice"}})).await;
    let mut parcel = units(0, 1);
    parcel["tracking"] = json!({"carrier": "DHL", "number": "JD01"});
    shop.act(&order, "fulfilments", parcel).await;
    shop.act(&order, "cancel", units(0, 2)).await;
    shop.act(&order, "cancel", units(1, 1)).await;
    let page = console(&shop, &order).await;
    has(&page, &["To pack (2) S0 S0 €10.00 × 2", "Parcel 1", "DHL JD01", "Canceled S0 S0 €10.00 × 2"]);
    has(&page, &["&lt;b&gt;Ring", "Due €30.00", "shipped 1 × S0.", "canceled 2 items."]);
    shop.act(&order, "fulfilments", json!({})).await;
    assert!(!console(&shop, &order).await.contains("To pack"));

    let unpaid = shop.placed(json!({"payment": null})).await;
    assert!(!console(&shop, &unpaid).await.contains("To pack"), "it is not confirmed");
}

#[tokio::test]
async fn the_console_asks_for_a_manual_refund_until_it_is_recorded() {
    let shop = Shop::open(harness_with(|_| {}), "EUR", &[(1000, 1)]).await;
    let order = shop.placed(json!({})).await;
    shop.act(&order, "mark-paid", json!({})).await;
    shop.act(&order, "cancel", json!({})).await;
    let problems = "/console/orders?view=payment_problems";
    has(&console(&shop, &order).await, &["Send €10.00 to the customer", "Record €10.00 as sent"]);
    has(&console(&shop, problems).await, &["#1001", "Refund to send"]);

    let refund = format!("refund={}", id(&shop.get(&order).await["refunds"][0]));
    assert_eq!(submit(&shop, &order, "refund-sent", &refund).await, 303);
    assert!(!console(&shop, &order).await.contains("to the customer"));
    has(&console(&shop, problems).await, &["No payment problems"]);
}

#[tokio::test]
async fn the_console_moves_only_the_amount_that_its_button_named() {
    let shop = Shop::open(harness_with(|_| {}), "EUR", &[(1000, 2)]).await;
    let order = shop.placed(json!({})).await;
    shop.act(&order, "cancel", units(0, 1)).await;
    assert_eq!(submit(&shop, &order, "mark-paid", "_amount=2000").await, 409);
    for _ in 0..2 {
        assert_eq!(submit(&shop, &order, "mark-paid", "_amount=1000").await, 303);
    }
    let unpaid = format!("_order={}+2+2020-01-01T00:00:00Z", id(&shop.get(&order).await));
    assert_eq!(submit(&shop, &order, "cancel", &unpaid).await, 412);
    assert_eq!(shop.get(&order).await["payment_status"], "paid");
}

#[tokio::test]
async fn the_account_shows_what_is_due_and_how_an_order_is_delivered() {
    let mut shop = Shop::open(harness_with(|_| {}), "EUR", &[]).await;
    shop.add(1000, 1, json!({"needs_shipping": false})).await;
    shop.add(2000, 1, json!({})).await;
    shop.offer_pickup().await;
    let mut browser = Browser::signed_in(&shop.harness, "ada@example.com").await;
    let customer = shop.get("/admin/v1/customers").await["data"][0]["id"].take();
    let own = |sku| json!({"customer_id": customer, "lines": [{"sku": sku, "quantity": 1}]});

    let mut pickup = own("S1");
    pickup["shipping_method"] = json!("counter");
    let pickup = shop.placed(pickup).await;
    shop.act(&pickup, "fulfilments", json!({})).await;
    has(&words(&browser.page("/account/orders").await), &["ready for pickup", "€20.00 is due"]);
    shop.act(&pickup, "mark-paid", json!({})).await;

    shop.change(
        "PATCH /admin/v1/settings",
        json!({"payment_instructions": "IBAN DE02", "manual_payment_days": 14}),
    )
    .await;
    let download = shop.placed(own("S0")).await;
    has(&words(&browser.page("/account/orders").await), &["Your payment must arrive by"]);
    shop.act(&download, "fulfilments", json!({})).await;
    let page = words(&browser.page("/account/orders").await);
    has(&page, &["fulfilled", "€10.00 is due", "IBAN DE02"]);
    assert!(!page.contains("shipped") && !page.contains("€20.00 is due"), "{page}");
}

#[tokio::test]
async fn the_console_warns_before_an_uncaptured_order_is_packed() {
    let shop = Shop::open(harness_with(|_| {}), "EUR", &[(1000, 1)]).await;
    shop.change("PATCH /admin/v1/settings", json!({"automatic_capture": false})).await;
    let order = shop.placed(json!({"payment": card()})).await;
    shop.card_is(&order, PaymentStatus::Authorized).await;
    has(&console(&shop, &order).await, &["The payment is not captured.", "Capture €10.00"]);
}
