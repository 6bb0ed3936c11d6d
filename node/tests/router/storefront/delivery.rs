//! The checkout asks for what the way of delivery needs, and no more.

use serde_json::json;

use super::{Shop, euros, has};

#[tokio::test]
async fn a_pickup_needs_no_street_and_shows_its_place() {
    let shop = Shop::open().await;
    let post = json!({"name": "post", "zone": ["DE"], "price": euros(490)});
    let counter =
        json!({"name": "counter", "title": "Tea House, Markt 5", "pickup_at": "DE/20095", "price": euros(0)});
    shop.admin("PUT /admin/v1/shipping", json!({"methods": [post, counter]})).await;
    let mut browser = shop.browser();
    browser.add_tea().await;
    let page = browser.page("/checkout").await;
    let pickup = [("line1", ""), ("postal_code", ""), ("city", ""), ("shipping_method", "counter")];
    let shipping = [&pickup[..], &[("delivery", "shipping")]].concat();
    let refused = browser.check_out("/checkout", &page, &shipping).await.text;
    let chosen = browser.check_out("/checkout/update", &page, &[("delivery", "pickup")]).await.text;
    let page = browser.check_out("/checkout/update", &page, &pickup).await.text;
    let placed = browser.check_out("/checkout", &page, &pickup).await;
    assert_eq!(placed.status, 303, "{}", placed.text);
    has(&refused, &["id=\"line1-error\"", "value=\"post\" checked"]);
    has(&chosen, &["value=\"counter\" checked", "value=\"Weg 3\""]);
    let order = browser.page(placed.header("location").trim_end_matches("/pay")).await;
    for page in [page, order] {
        has(&page, &["Pickup location", "Tea House, Markt 5", "20095, Germany", "Ada"]);
        assert!(!page.contains("Delivery address"), "{page}");
    }

    shop.admin("PUT /admin/v1/shipping", json!({"methods": [counter]})).await;
    let mut browser = shop.browser();
    browser.add_tea().await;
    let page = browser.page("/checkout").await;
    assert!(page.contains("value=\"counter\" checked") && !page.contains("cannot deliver"), "{page}");
}

#[tokio::test]
async fn the_checkout_asks_for_the_address_before_it_refuses_to_deliver() {
    let shop = Shop::open().await;
    let post = json!({"name": "post", "zone": ["US-CA", "US-OR"], "price": euros(490)});
    shop.admin("PUT /admin/v1/shipping", json!({"methods": [post]})).await;
    let mut browser = shop.browser();
    browser.add_tea().await;
    let page = browser.page("/checkout").await;
    assert!(page.contains("Enter your address to see") && !page.contains("cannot deliver"), "{page}");
    for (region, code, text) in [
        ("", "", "Enter your address to see"),
        ("NV", "89501", "cannot deliver"),
        ("CA", "94103", "value=\"post\" checked"),
    ] {
        let place = [("country", "US"), ("region", region), ("postal_code", code)];
        has(&browser.check_out("/checkout/update", &page, &place).await.text, &[text]);
    }
}
