//! Cached pages never show an old price, old stock, or anything of a visitor.

use serde_json::json;

use super::{Shop, euros, has};

const HIT: &str = "shopnode; hit";

#[tokio::test]
async fn every_change_that_a_page_shows_removes_it_from_the_cache() {
    let shop = Shop::open().await;
    let mut browser = shop.browser();
    let mut check = async |paths: &[&str], text: &str| {
        for path in paths {
            has(&browser.page(path).await, &[text]);
            assert_eq!(browser.get(path).await.header("cache-status"), HIT, "{path}");
        }
    };
    // The shirt's page shows the tea as a related product.
    let all =
        ["/products/tea", "/products/shirt", "/", "/collections/goods", "/collections/all", "/search?q=tea"];
    check(&all, "€8.00").await;
    let variants = json!({"variants": [{"sku": "TEA", "prices": [euros(1_234)]}]});
    shop.admin(&format!("PATCH /admin/v1/products/{}", shop.tea["id"].as_str().unwrap()), variants).await;
    check(&all, "€12.34").await;
    check(&all[..1], "data-stock=\"in_stock\"").await;
    shop.stock("TEA", 0);
    check(&all[..1], "data-stock=\"sold_out\"").await;
    check(&all[1..], "<span class=\"badge\">Sold out").await;
    shop.stock("TEA", 1);
    check(&all[..1], "data-stock=\"in_stock\"").await;
    shop.admin(
        "PUT /admin/v1/shipping",
        json!({"methods": [{"name": "post", "zone": ["DE"], "price": euros(777)}]}),
    )
    .await;
    check(&all[..1], "€7.77").await;
    shop.admin("PATCH /admin/v1/settings", json!({"store_name": "Renamed"})).await;
    check(&all, "Renamed").await;
    shop.admin("PATCH /admin/v1/categories/goods", json!({"title": "Wares"})).await;
    check(&all, "Wares").await;
}

#[tokio::test]
async fn visitors_share_a_page_unless_their_currency_differs() {
    let shop = Shop::open().await;
    let mut buyer = shop.browser();
    let mut other = shop.browser();
    buyer.add_tea().await;
    let first = buyer.get("/products/tea?utm_source=letter").await;
    let second = other.get("/products/tea?gclid=1&_kx=2&epik=3").await;
    assert_eq!(
        (second.header("cache-status"), &second.text, second.header("set-cookie")),
        (HIT, &first.text, "")
    );
    assert!(!first.text.contains("utm_source"));
    let cart = buyer.get("/cart").await;
    assert_eq!((cart.header("cache-control"), cart.text.contains("name=\"item\"")), ("no-store", true));
    has(&other.page("/cart").await, &["Your cart is empty"]);

    buyer.post("/localization", &[("currency", "CHF")]).await;
    for path in ["/products/tea", "/cart"] {
        has(&buyer.page(path).await, &["CHF\u{a0}9.00"]);
    }
    has(&buyer.page("/products/shirt").await, &["data-stock=\"no_price\""]);
    has(&other.page("/products/tea").await, &["€8.00", "€32.00/kg", "€10.00</s>"]);
    has(&other.page("/de/products/shirt").await, &["<h1>Hemd</h1>", "Größe", "20,00\u{a0}€"]);
}
