//! Shoppers fill in line fields and checkout fields, and lose nothing that they have typed.

use serde_json::{Value, json};
use shop::storefront::PublishTheme;
use shopnode_gateway::testing::TestResponse;

use super::kept_cart::{order, shop_with_accounts, sign_in};
use super::{Browser, Shop, between, euros, has};

pub(super) async fn label_tea(shop: &Shop, max_length: u32) {
    let fields = json!([
        {"key": "name", "label": "Name", "type": "text", "required": true, "max_length": max_length},
        {"key": "tin", "label": "Tin", "type": "choice", "choices": ["Red", "Blue"]},
        {"key": "wrap", "label": "Gift wrap", "type": "checkbox", "surcharge": [euros(200)]},
    ]);
    let german = json!({"de": {"texts": {"Tin": "Dose", "Red": "Rot"}}});
    shop.admin(
        "PATCH /admin/v1/products/tea",
        json!({"details": {"line_fields": fields, "translations": german}}),
    )
    .await;
}

pub(super) async fn add(browser: &mut Browser<'_>, name: &str, more: &[(&str, &str)]) -> TestResponse {
    let product = browser.shop.tea["id"].as_str().unwrap();
    browser.post("/cart/add", &[&[("product", product), ("field-name", name)], more].concat()).await
}

async fn items(browser: &mut Browser<'_>) -> usize {
    browser.page("/cart").await.matches("name=\"item\"").count()
}

#[tokio::test]
async fn a_refused_form_keeps_its_input() {
    let shop = Shop::open().await;
    let mut browser = shop.browser();
    browser.page("/products/tea").await;
    label_tea(&shop, 5).await;
    has(&browser.page("/products/tea").await, &["Gift wrap +€2.00 each", "Maximum number of characters: 5"]);
    let refused = add(&mut browser, "<Augusta>", &[("field-tin", "Blue"), ("check-wrap", "on")]).await;
    has(
        &refused.text,
        &["value=\"&lt;Augusta&gt;\"", "This is too long", "value=\"Blue\" selected", " checked>"],
    );
    has(&add(&mut browser, " ", &[]).await.text, &["Name</a>: Fill in this field."]);
    has(&add(&mut browser, "Ada", &[("field-gone", "Text")]).await.text, &["The options have changed"]);
    assert_eq!(browser.get("/cart/TEA:1").await.header("location"), "/cart?missing=1");
    browser.post("/localization", &[("currency", "CHF")]).await;
    has(
        &add(&mut browser, "Ada", &[("check-wrap", "on")]).await.text,
        &["Gift wrap</a>: This option is not available"],
    );
    assert_eq!(items(&mut browser).await, 0);
}

#[tokio::test]
async fn a_typo_is_corrected_from_the_cart() {
    let shop = Shop::open().await;
    label_tea(&shop, 5).await;
    let mut browser = shop.browser();
    add(&mut browser, "Adda", &[("check-wrap", "on"), ("quantity", "3")]).await;
    add(&mut browser, "Bo", &[]).await;
    let cart = browser.page("/cart").await;
    let id = between(&cart, "/cart/add?item=", "\"");
    let path = format!("/cart/add?item={id}");
    let input = format!("name=\"item\" value=\"{id}\"");
    has(&browser.page(&path).await, &["value=\"Adda\"", " checked>", input.as_str(), "Save changes"]);
    let mut stranger = shop.browser();
    assert_eq!(stranger.get(&path).await.header("location"), "/cart");
    let refused = add(&mut browser, "Augusta", &[("item", id)]).await;
    has(&refused.text, &["This is too long", "autofocus>", input.as_str()]);
    for _ in 0..2 {
        add(&mut browser, "Ada", &[("item", id)]).await;
        let cart = browser.page("/cart").await;
        has(between(&cart, "<bdi>Ada</bdi>", "<bdi>Bo</bdi>"), &["€24.00"]);
        assert_eq!(items(&mut browser).await, 2);
    }
}

#[tokio::test]
async fn staff_can_tell_lines_of_one_sku_apart() {
    let shop = Shop::open().await;
    label_tea(&shop, 5).await;
    let mut browser = shop.browser();
    add(&mut browser, "A&B", &[]).await;
    add(&mut browser, "Bo", &[("check-wrap", "on")]).await;
    let path = order(&mut browser, &[]).await;
    let id = between(&path, "/orders/", "/");
    let request = format!("GET /console/orders/{id}/adjust?reason=price_reduction");
    let page = shop.harness.admin(&request, &[], "").await;
    has(&page.text, &["Tea · A&amp;B · €8.00", "Tea · Bo · Gift wrap · €10.00"]);
}

#[tokio::test]
async fn lines_stay_apart_through_a_sign_in_an_unpaid_order_and_a_reorder() {
    let shop = shop_with_accounts().await;
    label_tea(&shop, 5).await;
    let mut laptop = shop.browser();
    let mut phone = shop.browser();
    sign_in(&mut laptop).await;
    for name in ["Ada", "Bo"] {
        add(&mut laptop, name, &[]).await;
        add(&mut phone, "Ada ", &[]).await;
    }
    add(&mut phone, "Red", &[("field-tin", "Red"), ("check-wrap", "on")]).await;
    sign_in(&mut phone).await;
    let cart = phone.page("/de/cart").await;
    has(&cart, &["Name: <bdi>Red</bdi>", "Dose: <bdi>Rot</bdi>", "<bdi>Bo</bdi>", "34,00"]);
    assert!(!cart.contains("class=\"wrong\""), "{cart}");
    shop.stock("TEA", 3);
    has(&phone.page("/cart").await, &["Only 3 left"]);
    shop.stock("TEA", 20);

    order(&mut phone, &[("payment", "stripe:checkout")]).await;
    assert_eq!(items(&mut phone).await, 3);
    let path = order(&mut phone, &[]).await;
    has(&phone.page(&path).await, &["<bdi>Ada</bdi>", "<bdi>Bo</bdi>", "Gift wrap", "€34.00"]);
    for (max_length, location, count) in [(5, "/cart", 3), (2, "/cart?missing=1", 1)] {
        label_tea(&shop, max_length).await;
        let mut browser = shop.browser();
        assert_eq!(browser.post(&format!("{path}/reorder"), &[]).await.header("location"), location);
        assert_eq!(items(&mut browser).await, count);
    }
}

#[tokio::test]
async fn an_item_that_no_longer_suits_its_fields_stays_visible_and_blocks_the_checkout() {
    let shop = Shop::open().await;
    label_tea(&shop, 5).await;
    let mut browser = shop.browser();
    add(&mut browser, "Ada", &[("check-wrap", "on")]).await;
    add(&mut browser, "Bo", &[]).await;
    let checkout = browser.page("/checkout").await;
    for (currency, max_length) in [("CHF", 5), ("EUR", 2)] {
        label_tea(&shop, max_length).await;
        browser.post("/localization", &[("currency", currency)]).await;
        has(&browser.page("/cart").await, &["<bdi>Ada</bdi>", "not available with these options"]);
        assert_eq!(browser.get("/checkout").await.header("location"), "/cart");
    }
    assert_eq!(browser.check_out("/checkout", &checkout, &[]).await.status, 422);
    assert_eq!(shop.orders().await, Vec::<Value>::new());
}

#[tokio::test]
async fn the_checkout_asks_for_the_shops_fields_and_keeps_them() {
    let shop = Shop::open().await;
    let fields = json!([
        {"key": "po", "label": "Reference", "type": "purchase_order"},
        {"key": "adult", "label": "I am an adult", "type": "checkbox", "required": true},
    ]);
    shop.admin("PATCH /admin/v1/settings", json!({"checkout_fields": fields})).await;
    let mut browser = shop.browser();
    browser.add_tea().await;
    let page = browser.page("/checkout").await;
    assert!(!page.contains("name=\"purchase_order\""));
    let refused = browser.check_out("/checkout", &page, &[("field-po", "PO-7")]).await;
    has(&refused.text, &["I am an adult</a>: Check this box", "value=\"PO-7\""]);
    has(&browser.page("/checkout").await, &["value=\"PO-7\""]);
    let path =
        order(&mut browser, &[("field-po", "PO-8"), ("check-adult", "on"), ("payment", "stripe:checkout")])
            .await;
    has(&browser.page(&path).await, &["Reference: <bdi>PO-8</bdi>"]);
    assert_eq!(items(&mut browser).await, 1);
    has(&browser.page("/checkout").await, &["value=\"PO-8\"", "required checked>"]);

    let warns = async || {
        shop.harness
            .admin("GET /console/settings/checkout", &[], "")
            .await
            .text
            .contains("does not show these fields")
    };
    assert!(!warns().await);
    shop.harness.run(PublishTheme { number: Some(shop.push(&[("pages/checkout.html", "Old")])) });
    assert!(warns().await);
}
