//! Pages share parts, which follow each change and have nothing of another visitor.

use serde_json::json;

use super::{Shop, between, euros, has};

#[tokio::test]
async fn the_frame_and_the_cards_follow_each_change() {
    let shop = Shop::open().await;
    let mut browser = shop.browser();
    // An empty cart's page is never cached, and has cards.
    let first = browser.page("/cart").await;
    assert_eq!(browser.page("/cart").await, first);
    has(&browser.page("/de/cart").await, &["Hemd"]);
    has(&shop.browser().page("/cart?currency=CHF").await, &["CHF\u{a0}9.00"]);

    // This page is cached, and learns what it depends on from a card that it has not made.
    let sold_out = "<span class=\"badge\">";
    assert!(!browser.page("/products/shirt").await.contains(sold_out));
    shop.stock("TEA", 0);
    has(&browser.page("/products/shirt").await, &[sold_out]);

    let tea = format!("PATCH /admin/v1/products/{}", shop.tea["id"].as_str().unwrap());
    for (line, field, text) in [
        (tea.as_str(), "title", "Sencha"),
        ("POST /admin/v1/categories", "title", "Teapots"),
        ("PATCH /admin/v1/storefront", "announcement", "New harvest"),
        ("PATCH /admin/v1/settings", "store_name", "Leaves"),
    ] {
        shop.admin(line, json!({field: text})).await;
        has(&browser.page("/cart").await, &[text]);
    }
}

#[tokio::test]
async fn a_line_follows_its_product() {
    let shop = Shop::open().await;
    let mut browser = shop.browser();
    browser.add_tea().await;
    let tea = format!("PATCH /admin/v1/products/{}", shop.tea["id"].as_str().unwrap());
    for title in ["Sencha", "Bancha"] {
        shop.admin(&tea, json!({"title": title})).await;
        has(&browser.page("/checkout").await, &[title]);
    }
}

#[tokio::test]
async fn only_empty_addresses_are_shared() {
    let shop = Shop::open().await;
    let mut one = shop.browser();
    let mut other = shop.browser();
    one.add_tea().await;
    other.add_tea().await;
    let address = ["name", "line1", "line2", "company", "city", "billing_name", "billing_city"];
    for field in address.into_iter().chain(["email", "phone", "vat_id", "note"]) {
        has(&one.post("/checkout/update", &[(field, "Lovelace")]).await.text, &["Lovelace"]);
        assert!(!other.page("/checkout").await.contains("Lovelace"), "{field}");
    }
    has(&one.post("/checkout/update", &[("country", "AT")]).await.text, &["value=\"AT\" selected"]);

    let offers_france =
        |page: String| between(&page, "<select id=\"country\"", "</select>").contains("France");
    assert!(!offers_france(other.page("/checkout").await));
    let methods = json!({"methods": [{"name": "post", "zone": ["DE", "FR"], "price": euros(490)}]});
    shop.admin("PUT /admin/v1/shipping", methods).await;
    assert!(offers_france(other.page("/checkout").await));
}

#[tokio::test]
async fn each_shopper_sees_the_shipping_method_that_they_chose() {
    let shop = Shop::open().await;
    let names = ["post", "courier"];
    let methods = names.map(|name| json!({"name": name, "zone": ["DE"], "price": euros(490)}));
    shop.admin("PUT /admin/v1/shipping", json!({"methods": methods})).await;
    for name in names {
        let mut browser = shop.browser();
        browser.add_tea().await;
        let page = browser.post("/checkout/update", &[("shipping_method", name)]).await.text;
        has(&page, &[format!("value=\"{name}\" checked").as_str()]);
    }
}
