//! Goods have the same name wherever their buyer sees them.

use serde_json::json;

use super::kept_cart::order;
use super::{Shop, has};

#[tokio::test]
async fn shipments_and_returns_name_the_variant() {
    let shop = Shop::open().await;
    let mut browser = shop.browser();
    browser.get("/cart/Blue-M:2").await;
    let path = order(&mut browser, &[]).await;
    shop.admin("POST /admin/v1/orders/1001/mark-paid", json!({})).await;
    shop.admin("POST /admin/v1/orders/1001/fulfilments", json!({})).await;
    shop.admin("POST /admin/v1/orders/1001/returns", json!({"lines": [{"line": 0, "quantity": 1}]})).await;
    has(&browser.page(&path).await, &["2 × <bdi>Shirt, Blue / M</bdi>", "1 × <bdi>Shirt, Blue / M</bdi>"]);
}

#[tokio::test]
async fn an_invoice_names_the_goods_in_its_language() {
    let shop = Shop::open().await;
    let settings =
        json!({"identity": {"vat_id": "DE123456789"}, "translations": {"de": {"Express": "Eilversand"}}});
    shop.admin("PATCH /admin/v1/storefront", settings).await;
    shop.admin("PATCH /admin/v1/invoice-settings", json!({"issue_on": "payment"})).await;
    let mut browser = shop.browser();
    browser.get("/cart/Blue-M:1").await;
    let page = browser.page("/de/checkout").await;
    let page = browser.check_out("/de/checkout/update", &page, &[("shipping_method", "express")]).await.text;
    let placed = browser.check_out("/de/checkout", &page, &[("shipping_method", "express")]).await;
    assert_eq!(placed.status, 303, "{}", placed.text);
    shop.admin("POST /admin/v1/orders/1001/mark-paid", json!({})).await;
    let invoices = shop.harness.admin("GET /admin/v1/invoices", &[], "").await.expect(200);
    has(&invoices["data"][0]["lines"].to_string(), &["\"Hemd\"", "\"Eilversand\""]);
}
