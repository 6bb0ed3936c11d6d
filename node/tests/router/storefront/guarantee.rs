//! The EU's harmonised notice on the legal guarantee.

use serde_json::json;
use shop::storefront::PublishTheme;

use super::{Shop, between, euros, has};

const NOTICE: &str = "id=\"legal-guarantee\"";
const LEAD: &str = "Minimum two-year legal guarantee protection";

async fn with_notice() -> Shop {
    let shop = Shop::open().await;
    shop.admin("PATCH /admin/v1/storefront", json!({"guarantee_notice": "on"})).await;
    shop
}

#[tokio::test]
async fn a_shop_has_no_notice_until_it_is_switched_on() {
    let shop = Shop::open().await;
    let mut browser = shop.browser();
    browser.add_tea().await;
    assert!(!browser.page("/checkout").await.contains("legal-guarantee"));
    for path in ["/legal-guarantee", "/legal-guarantee/qr.svg"] {
        assert_eq!(browser.get(path).await.status, 404, "{path}");
    }
    shop.admin("PATCH /admin/v1/storefront", json!({"guarantee_notice": "on"})).await;
    let checkout = browser.page("/checkout").await;
    let (before_button, after_button) = checkout.split_once("id=\"place-order\"").unwrap();
    has(between(before_button, "href=\"#legal-guarantee\"", "</a>"), &[LEAD]);
    has(after_button, &[NOTICE, LEAD, "/legal-guarantee/qr.svg"]);
    has(&browser.page("/de").await, &["href=\"/de/legal-guarantee\""]);
    let german = ["GESETZLICHE GEWÄHRLEISTUNG", "href=\"https://europa.eu/youreurope/garantien\""];
    has(&browser.page("/de/legal-guarantee").await, &german);
    let english = browser.get("/legal-guarantee/qr.svg").await;
    let german = browser.get("/de/legal-guarantee/qr.svg").await;
    assert_eq!(german.header("content-type"), "image/svg+xml");
    assert_ne!(english.text, german.text);

    let (_, order) = shop.paid_order().await;
    shop.admin(&format!("POST {order}/resend"), json!({})).await;
    has(
        &shop.emails("order_confirmed").await[0],
        &["LEGAL GUARANTEE", LEAD, "https://europa.eu/youreurope/guarantees"],
    );
}

#[tokio::test]
async fn a_checkout_of_goods_has_it_once_in_any_theme() {
    let shop = with_notice().await;
    let details = json!({"needs_shipping": false, "tracks_stock": false});
    let course = json!({"title": "Course", "variants": [{"sku": "COURSE", "prices": [euros(100)], "details": details}]});
    let course = shop.sell(course).await;
    let mut goods = shop.browser();
    let mut service = shop.browser();
    goods.add_tea().await;
    service.post("/cart/add", &[("product", course["id"].as_str().unwrap())]).await;
    for files in [("assets/custom.css", "a {}"), ("pages/checkout.html", "<body><main>Ours</main></body>")] {
        shop.harness.run(PublishTheme { number: Some(shop.push(&[files])) });
        assert_eq!(goods.page("/checkout").await.matches(NOTICE).count(), 1, "{files:?}");
        assert_eq!(service.page("/checkout").await.matches(NOTICE).count(), 0, "{files:?}");
    }
}

#[tokio::test]
async fn an_uploaded_image_takes_the_place_of_the_layout_in_its_language() {
    let shop = with_notice().await;
    let image = shop.image(7).await;
    let mut browser = shop.browser();
    shop.admin("PATCH /admin/v1/storefront", json!({"guarantee_images": {"de": image}})).await;
    let image = image.as_str().unwrap();
    has(&browser.page("/de/legal-guarantee").await, &[image, "class=\"transcript\"", "youreurope/garantien"]);
    assert!(!browser.page("/legal-guarantee").await.contains(image));
    let foreign = json!({"guarantee_images": {"de": "https://cdn.example/de.png"}}).to_string();
    assert_eq!(
        shop.harness.admin("PATCH /admin/v1/storefront", &["if-match: *"], &foreign).await.status,
        422
    );
}
