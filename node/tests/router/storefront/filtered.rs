//! The cards of a filtered list.

use serde_json::json;

use super::{Shop, between, euros, has};

#[tokio::test]
async fn a_card_shows_and_links_to_the_variant_that_matches() {
    let shop = Shop::open().await;
    let images = [shop.image(3).await, shop.image(4).await];
    let [rust, navy] = images.each_ref().map(|url| url.as_str().unwrap());
    let variants = [("Rust", "S", 1_000), ("Navy", "S", 12_000), ("Navy", "L", 16_000)].map(|(colour, size, price)| {
        json!({"sku": format!("{colour}-{size}"), "options": {"Colour": colour, "Size": size}, "prices": [euros(price)]})
    });
    let coat = json!({
        "title": "Coat", "vendor": "Mill", "options": ["Colour", "Size"], "images": images, "variants": variants,
        "details": {"image_variants": {rust: ["Rust-S"], navy: ["Navy-S", "Navy-L"]}},
    });
    let large = format!("?variant={}", shop.sell(coat).await["variants"][2]["id"].as_str().unwrap());
    shop.stock("Navy-L", 1);
    let mut browser = shop.browser();
    for (filter, price, choice) in [
        ("option=colour:navy", ">From €120.00<", "?option1=Navy"),
        ("price_min=150", ">€160.00<", large.as_str()),
        ("in_stock=true", ">€160.00<", large.as_str()),
    ] {
        let list = browser.page(&format!("/collections/all?vendor=Mill&{filter}")).await;
        has(&list, &[price, navy]);
        assert!(!list.contains(rust), "{filter}");
        assert_eq!(between(&list, "href=\"/products/coat", "\""), choice);
        let product = browser.page(&format!("/products/coat{choice}")).await;
        has(between(&product, "og:image", ">"), &[navy]);
    }
    has(&browser.page("/collections/all").await, &[">From €10.00<", "\"/products/coat\""]);
}
