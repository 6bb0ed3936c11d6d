//! What a visitor without the storefront's password sees.

use serde_json::json;

use super::{Shop, has};

#[tokio::test]
async fn no_page_shows_the_catalogue_without_the_password() {
    let shop = Shop::open().await;
    let mut buyer = shop.browser();
    buyer.add_tea().await;
    let checkout = buyer.page("/checkout").await;
    let placed = buyer.check_out("/checkout", &checkout, &[]).await;
    let order = placed.header("location").trim_end_matches("/pay");
    let closed = json!({"access": "password", "password": "open sesame", "announcement": "Launch offer"});
    shop.admin("PATCH /admin/v1/storefront", closed).await;

    let paths = "/orders/x /orders/x/y /de/orders/x/y/pay /orders/x/y/invoices/z /withdrawal /password /login /account \
        /nothing /search/suggest?q=shirt /feeds/google.xml /sitemap-pages.xml /sitemap-products.xml /cart";
    for path in paths.split(' ').chain([order]) {
        let page = buyer.get(path).await.text;
        for secret in ["/products/shirt", "/collections/goods", "Launch offer"] {
            assert!(!page.contains(secret), "{path} shows {secret}");
        }
    }
    has(&buyer.page(order).await, &["1001"]);
    let reorder = format!("POST {order}/reorder");
    for line in ["GET /discount/welcome", "GET /cart/TEA:1", "POST /checkout/save", reorder.as_str()] {
        let response = buyer.send(line, "").await;
        assert!(response.header("location").starts_with("/password?next="), "{line}");
        assert!(!response.headers.contains_key("set-cookie"), "{line}");
    }
    buyer.post("/password", &[("password", "open sesame")]).await;
    has(&buyer.get("/orders/x/y").await.text, &["/products/shirt", "/collections/goods", "Launch offer"]);
}
