//! Pages and emails show the bill, and no amounts of their own.

mod oracle;

use serde_json::json;

use super::hidden::change;
use super::{Shop, between, euros, has};
use crate::pages::mailed_code;

#[tokio::test]
async fn a_part_payment_and_a_return_both_lower_what_is_left_to_pay() {
    let shop = Shop::open().await;
    let invoice = json!({"id": "invoice", "kind": "invoice", "title": "Invoice"});
    let settings = json!({"manual_payments_for": "everyone", "offline_methods": [invoice]});
    shop.admin("PATCH /admin/v1/settings", settings).await;
    let post = json!({"name": "post", "zone": ["DE"], "price": euros(490)});
    shop.admin("PUT /admin/v1/shipping", json!({"methods": [post]})).await;
    let mut browser = shop.browser();
    browser.get("/cart/Red-M:5").await;
    let checkout = browser.page("/checkout").await;
    let placed = browser.check_out("/checkout", &checkout, &[("payment", "manual:invoice")]).await;
    let path = placed.header("location").trim_end_matches("/pay");
    let order = format!("POST /admin/v1/orders/{}", between(path, "/orders/", "/"));
    shop.admin(&format!("{order}/fulfilments"), json!({})).await;
    shop.admin(&format!("{order}/mark-paid"), json!({"amount": euros(5_000)})).await;
    let returned =
        |units: u32| json!({"lines": [{"line": 0, "quantity": units}], "receive": {}, "refund": {}});
    shop.admin(&format!("{order}/returns"), returned(1)).await;
    let rows = ["<dt>Amount</dt><dd>€34.90", "<dt>Paid</dt><dd>-€50.00", "<dt>Left to pay</dt><dd>€34.90"];
    has(&browser.page(path).await, &rows);

    shop.admin(&format!("{order}/returns"), returned(2)).await;
    let page = browser.page(path).await;
    has(&page, &["<dt>To be refunded</dt><dd>€5.10"]);
    assert!(!page.contains("<dt>Refunded"), "{page}");
}

#[tokio::test]
async fn a_business_that_signs_in_late_buys_with_its_vat_id_and_its_name() {
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let vies = format!("http://{}", listener.local_addr().unwrap());
    let check = async |_: String| json!({"valid": true, "requestIdentifier": ""}).to_string();
    tokio::spawn(async move { axum::serve(listener, axum::Router::new().fallback(check)).await });
    let shop = Shop::with(|config| {
        config.mail.smtp_url = "smtp://127.0.0.1:1".parse().ok();
        config.tax.vies_url = vies.parse().ok();
        config.tax.timeout_ms = 30_000;
    })
    .await;
    let vienna = [("country", "AT"), ("postal_code", "1010"), ("city", "Wien")];
    let typed = |vat_id| [&vienna[..], &[("vat_id", vat_id)]].concat();
    let mut browser = shop.browser();
    browser.get("/cart/TEA:5").await;
    let page = browser.page("/checkout").await;
    browser.check_out("/checkout/update", &page, &typed("")).await;
    browser.post("/login", &[("email", "ada@example.com")]).await;
    browser.post("/login/code", &[("code", &mailed_code(&shop.harness))]).await;
    change(&browser, json!({"details": {"company": "Teehaus GmbH", "vat_id": "ATU12345675"}})).await;
    // A page waits only briefly for VIES.
    for _ in 0..300 {
        if browser.page("/checkout").await.contains("€37.73") {
            break;
        }
        tokio::time::sleep(std::time::Duration::from_millis(100)).await;
    }
    let net = browser.page("/checkout").await;
    has(&net, &["value=\"ATU12345675\"", "5 × €6.7220", "€33.61", "<dt>Total</dt><dd>€37.73"]);

    browser.check_out("/checkout/update", &net, &typed("")).await;
    has(&browser.page("/checkout").await, &["<dt>Total</dt><dd>€44.90"]);

    browser.check_out("/checkout", &net, &typed("ATU12345675")).await;
    let order = shop.orders().await.remove(0);
    assert_eq!((&order["total"], &order["details"]["company"]), (&euros(3_773), &json!("Teehaus GmbH")));
}
