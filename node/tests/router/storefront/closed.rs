//! What a visitor without the storefront's password sees.

use serde_json::json;

use super::{Shop, between, has};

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

#[tokio::test]
async fn the_password_covers_the_catalogue_and_checkout_of_the_store_api() {
    const TEA: &str = "/store/v1/products/tea";
    let shop = Shop::open().await;
    let mut buyer = shop.browser();
    buyer.add_tea().await;
    let checkout = buyer.page("/checkout").await;
    let placed = buyer.check_out("/checkout", &checkout, &[]).await;
    let order = between(placed.header("location"), "/orders/", "/");
    let mut stranger = shop.browser();
    stranger.page(TEA).await;
    assert_eq!(stranger.get(TEA).await.header("cache-status"), "shopnode; hit");

    shop.admin("PATCH /admin/v1/storefront", json!({"access": "password", "password": "open sesame"})).await;
    buyer.post("/password", &[("password", "open sesame")]).await;
    for admitted in [buyer.get(TEA).await, shop.harness.admin(&format!("GET {TEA}"), &[], "").await] {
        assert_eq!((admitted.status.as_u16(), admitted.header("cache-control")), (200, "no-store"));
    }
    let reads = ["products/tea", "products", "categories", "availability", "storefront", "articles"];
    let writes = ["orders", "quotes", "carts"];
    let reads = reads.map(|path| format!("GET /store/v1/{path}"));
    let writes = writes.map(|path| format!("POST /store/v1/{path}"));
    for line in reads.iter().chain(&writes) {
        let verdict = shop.harness.call(line, &[], "").await.verdict();
        assert_eq!(verdict, (401, "unauthenticated".into()), "{line}");
    }
    let token = shop.harness.app.keys.guests.for_order(order.parse().unwrap());
    let token = format!("shopnode-order-token: {token}");
    for part in ["", "/downloads", "/invoices", "/returns"] {
        shop.harness.call(&format!("GET /store/v1/orders/{order}{part}"), &[&token], "").await.expect(200);
    }

    shop.admin("PATCH /admin/v1/storefront", json!({"access": "off"})).await;
    stranger.page(TEA).await;
}
