//! Each amount is the one that is charged, or says that it is an estimate.

use serde_json::json;

use super::{Shop, euros, has};

#[tokio::test]
async fn free_shipping_is_announced_only_where_it_applies() {
    let shop = Shop::open().await;
    let mut browser = shop.browser();
    browser.add_tea().await;
    let post = json!({"name": "post", "zone": ["DE"], "price": euros(1_490)});
    let mut free = json!({"name": "free", "zone": ["DE/10"], "price": euros(490), "free_from": euros(500)});
    shop.admin("PUT /admin/v1/shipping", json!({"methods": [post, free]})).await;
    let cart = browser.page("/cart").await;
    assert!(cart.contains("€14.90") && !cart.contains("<progress"), "{cart}");
    has(&browser.page("/products/tea").await, &["This can differ by destination"]);

    free["zone"] = json!(["DE"]);
    shop.admin("PUT /admin/v1/shipping", json!({"methods": [post, free]})).await;
    has(&browser.page("/cart").await, &["Estimated shipping: free. Assumed destination: Germany."]);
}

#[tokio::test]
async fn a_total_is_an_estimate_until_the_address_decides_it() {
    let shop = Shop::open().await;
    let post = json!({"name": "post", "zone": ["DE"], "price": euros(490)});
    let island = json!({"name": "island", "zone": ["DE/25980"], "price": euros(1_490)});
    shop.admin("PUT /admin/v1/shipping", json!({"methods": [post, island]})).await;
    let mut browser = shop.browser();
    browser.add_tea().await;
    has(&browser.page("/cart").await, &["<dt>Estimated total</dt><dd>€12.90"]);
    let page = browser.page("/checkout").await;
    has(&page, &["<dt>Estimated total</dt><dd>€12.90"]);
    let page = browser.check_out("/checkout/update", &page, &[("postal_code", "25980")]).await.text;
    has(&page, &["<dt>Total</dt><dd>€22.90"]);
}

#[tokio::test]
async fn what_a_gift_card_leaves_is_what_is_charged() {
    let shop = Shop::open().await;
    let card = shop.admin("POST /admin/v1/gift-cards", json!({"amount": euros(1_270)})).await;
    let mut browser = shop.browser();
    browser.add_tea().await;
    let page = browser.page("/checkout").await;
    let page =
        browser.check_out("/checkout/update", &page, &[("code", card["code"].as_str().unwrap())]).await.text;
    has(&page, &["-€12.40", "<dt>Left to pay</dt><dd>€0.50", "The rest stays on your gift card"]);
    let placed = browser.check_out("/checkout", &page, &[]).await;
    has(
        &browser.page(placed.header("location").trim_end_matches("/pay")).await,
        &["<dt>Amount</dt><dd>€0.50"],
    );
}
