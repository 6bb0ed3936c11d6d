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
