//! A shopper who leaves the straight path loses nothing: the cart and the checkout's input last until the order is paid.

use std::sync::atomic::Ordering;

use serde_json::json;
use shop::lease::{Fence, TakeLease};
use shop::order::ExpireOrder;
use shopnode_base::terms::STORE;
use shopnode_cluster::services::Core;
use shopnode_workers::email::testing::emails;

use super::{Browser, Shop, between, euros, has};
use crate::pages::mailed_code;

const ONLINE: (&str, &str) = ("payment", "stripe:checkout");
const EMPTY: &str = "Your cart is empty";
const ONE_UNIT: &str = "name=\"quantity\" value=\"1\"";

pub(super) async fn shop_with_accounts() -> Shop {
    Shop::with(|config| config.mail.smtp_url = Some("smtp://127.0.0.1:1".parse().unwrap())).await
}

pub(super) async fn sign_in(browser: &mut Browser<'_>) {
    // Emails are ordered by the millisecond of their request.
    tokio::time::sleep(std::time::Duration::from_millis(2)).await;
    browser.post("/login", &[("email", "ada@example.com")]).await;
    let code = mailed_code(&browser.shop.harness);
    assert_eq!(browser.post("/login/code", &[("code", code.as_str())]).await.header("location"), "/account");
}

/// Orders the cart, and returns the path of the order's page.
pub(super) async fn order(browser: &mut Browser<'_>, changes: &[(&str, &str)]) -> String {
    let page = browser.page("/checkout").await;
    let placed = browser.check_out("/checkout", &page, changes).await;
    assert_eq!(placed.status, 303, "{}", placed.text);
    placed.header("location").trim_end_matches("/pay").to_owned()
}

async fn statuses(shop: &Shop) -> Vec<String> {
    let mut orders = shop.orders().await;
    orders.sort_by_key(|order| order["number"].as_u64());
    orders.iter().map(|order| order["status"].as_str().unwrap().to_owned()).collect()
}

#[tokio::test]
async fn buying_again_replaces_the_unpaid_order_with_its_stock_code_and_gift_card() {
    let shop = Shop::open().await;
    let once =
        json!({"name": "once", "code": "ONCE", "kind": "product_percentage", "percent": "10", "max_uses": 1});
    shop.admin("PUT /admin/v1/promotions/once", once).await;
    let card = shop.admin("POST /admin/v1/gift-cards", json!({"amount": euros(500)})).await;
    shop.stock("TEA", 1);
    let mut browser = shop.browser();
    let mut stranger = shop.browser();
    browser.add_tea().await;
    stranger.add_tea().await;
    let mut page = browser.page("/checkout").await;
    for code in ["once", card["code"].as_str().unwrap()] {
        page = browser.check_out("/checkout/update", &page, &[("code", code)]).await.text;
    }
    assert_eq!(browser.check_out("/checkout", &page, &[ONLINE, ("line1", "Weg 4")]).await.status, 303);

    let cart = browser.page("/cart").await;
    has(&cart, &[ONE_UNIT, "is waiting for payment", "href=\"/checkout\""]);
    has(&stranger.page("/cart").await, &["This item is sold out"]);
    browser
        .post("/cart/change", &[("item", between(&cart, "name=\"item\" value=\"", "\"")), ("set", "0")])
        .await;
    browser.add_tea().await;
    for currency in ["CHF", "EUR"] {
        browser.post("/localization", &[("currency", currency)]).await;
    }
    let again = browser.page("/checkout").await;
    has(&again, &["value=\"Weg 4\"", "<dt>ONCE</dt>", "<dt>Left to pay</dt><dd>€7.10"]);
    assert_eq!(statuses(&shop).await, ["pending_payment"]);

    for _ in 0..2 {
        let placed = browser.check_out("/checkout", &again, &[]).await;
        assert_eq!(placed.status, 303, "{}", placed.text);
        has(
            &browser.page(placed.header("location").trim_end_matches("/pay")).await,
            &["<dt>Amount</dt><dd>€7.10"],
        );
    }
    assert_eq!(statuses(&shop).await, ["canceled", "open"]);
    let sent = emails(&shop.harness.core.store().view().in_scope(STORE), shop.harness.app.clock.now());
    let subjects = Vec::from_iter(sent.iter().map(|email| &email.subject));
    assert!(matches!(subjects[..], [only] if only.contains("1002")), "{subjects:?}");
    assert!(!browser.cookies.contains_key("__Host-shop-units"));
    has(&browser.page("/cart").await, &[EMPTY]);
}

#[tokio::test]
async fn a_product_whose_last_unit_is_held_links_to_the_cart() {
    let shop = Shop::open().await;
    let mut browser = shop.browser();
    let hint = "href=\"/cart\">If you have an unpaid order";
    shop.stock("TEA", 0);
    assert!(!browser.page("/products/tea").await.contains(hint));
    shop.stock("TEA", 1);
    browser.add_tea().await;
    order(&mut browser, &[ONLINE]).await;
    has(&browser.page("/products/tea").await, &["Sold out", hint]);
    assert_eq!(browser.get("/products/tea").await.header("cache-status"), "shopnode; hit");
}

#[tokio::test]
async fn an_order_that_is_confirmed_in_another_tab_is_not_placed_again() {
    let shop = Shop::open().await;
    let mut browser = shop.browser();
    browser.add_tea().await;
    let path = order(&mut browser, &[ONLINE]).await;
    has(&browser.page("/cart").await, &[ONE_UNIT]);
    let page = browser.page("/checkout").await;
    let pay = format!("{path}/pay");
    browser.post(&format!("{path}/change-payment"), &[]).await;
    browser.post(&pay, &[("payment", "manual:transfer")]).await;
    assert_eq!(browser.check_out("/checkout", &page, &[]).await.header("location"), pay);
    assert_eq!(statuses(&shop).await, ["open"]);
    has(&browser.page("/cart").await, &[EMPTY]);
}

#[tokio::test]
async fn a_canceled_order_returns_its_items_and_its_input() {
    let shop = Shop::open().await;
    let mut browser = shop.browser();
    browser.add_tea().await;
    let path = order(&mut browser, &[ONLINE]).await;
    assert_eq!(browser.post(&format!("{path}/cancel"), &[]).await.header("location"), "/cart");
    has(&browser.page("/checkout").await, &["value=\"Weg 3\""]);
    order(&mut browser, &[]).await;
    assert_eq!(statuses(&shop).await, ["canceled", "open"]);
}

#[tokio::test]
async fn an_expired_order_refills_the_cart() {
    let shop = Shop::open().await;
    let mut browser = shop.browser();
    browser.add_tea().await;
    shop.harness.core.behind_ms.store(60 * 60 * 1_000, Ordering::Relaxed);
    let path = order(&mut browser, &[ONLINE]).await;
    shop.harness.core.behind_ms.store(0, Ordering::Relaxed);
    shop.harness.run(TakeLease { queue: "payments".into(), holder: 1, after_epoch: 0 });
    let fence = Fence { queue: "payments".into(), epoch: 1 };
    shop.harness.run(ExpireOrder { fence, order: between(&path, "/orders/", "/").parse().unwrap() });

    has(&browser.page("/cart").await, &[ONE_UNIT]);
    let refill = format!("{path}/reorder");
    for mut device in [browser, shop.browser()] {
        has(&device.page(&path).await, &[refill.as_str()]);
        assert_eq!(device.post(&refill, &[]).await.header("location"), "/cart");
        has(&device.page("/cart").await, &[ONE_UNIT]);
    }
}

#[tokio::test]
async fn the_checkout_is_kept_with_the_cart_and_erased_with_the_person() {
    let shop = Shop::open().await;
    let mut browser = shop.browser();
    browser.add_tea().await;
    let page = browser.page("/checkout").await;
    let typed = [("code", "welcome"), ("shipping_method", "express"), ("note", "Ring twice"), ("back", "")];
    let left = browser.check_out("/checkout/update", &page, &typed).await;
    let kept = ["value=\"Weg 3\"", "value=\"express\" checked", ">Ring twice<", "<dt>WELCOME</dt>"];
    has(&browser.page("/checkout").await, &kept);
    assert_eq!(left.header("location"), "/cart");
    assert_eq!(browser.check_out("/checkout/save", &page, &[("line1", "Weg 5")]).await.status, 204);
    has(&browser.page("/checkout").await, &["value=\"Weg 5\"", "<dt>WELCOME</dt>"]);

    let export = "GET /admin/v1/privacy/export?email=ada@example.com";
    assert_eq!(shop.harness.admin(export, &[], "").await.expect(200)["checkouts"][0]["line1"], "Weg 5");
    shop.admin("POST /admin/v1/privacy/erase", json!({"email": "ada@example.com"})).await;
    assert_eq!(shop.harness.admin(export, &[], "").await.expect(200)["checkouts"], json!([]));
    has(&browser.page("/cart").await, &[EMPTY]);
}

#[tokio::test]
async fn the_cart_has_the_bill_of_the_checkout() {
    let shop = Shop::open().await;
    let card = shop.admin("POST /admin/v1/gift-cards", json!({"amount": euros(500)})).await;
    let mut browser = shop.browser();
    browser.add_tea().await;
    let page = browser.page("/checkout").await;
    let chosen = [("shipping_method", "express"), ("code", card["code"].as_str().unwrap())];
    browser.check_out("/checkout/update", &page, &chosen).await;
    has(&browser.page("/cart").await, &["Express", "<dd>€17.90", "<dd>-€5.00", "<dd>€12.90"]);

    // The saved method does not serve this country, and the postal code is too long.
    let postal_code = "1".repeat(40);
    browser.check_out("/checkout/save", &page, &[("country", "US"), ("postal_code", &postal_code)]).await;
    has(&browser.page("/cart").await, &["<dd>€19.00"]);
}

#[tokio::test]
async fn the_cart_promises_free_shipping_only_for_the_chosen_delivery() {
    let shop = Shop::open().await;
    let mut browser = shop.browser();
    browser.add_tea().await;
    let page = browser.page("/checkout").await;
    for (method, is_promised) in [("express", false), ("post", true)] {
        browser.check_out("/checkout/update", &page, &[("shipping_method", method)]).await;
        assert_eq!(browser.page("/cart").await.contains("for free shipping"), is_promised, "{method}");
    }
}

#[tokio::test]
async fn a_cart_follows_its_customer() {
    let shop = shop_with_accounts().await;
    let mut phone = shop.browser();
    let mut laptop = shop.browser();
    sign_in(&mut phone).await;
    phone.add_tea().await;
    let page = phone.page("/checkout").await;
    phone.check_out("/checkout/update", &page, &[("code", "welcome"), ("email", "work@example.com")]).await;
    let shirt = [("product", shop.shirt["id"].as_str().unwrap()), ("option1", "Blue"), ("option2", "M")];
    laptop.post("/cart/add", &shirt).await;
    sign_in(&mut laptop).await;
    for device in [&mut laptop, &mut phone] {
        has(
            &device.page("/checkout").await,
            &["<dt>Subtotal</dt><dd>€33.00", "value=\"Weg 3\"", "<dt>WELCOME</dt>"],
        );
    }
    laptop.post("/account/sign-out", &[]).await;
    has(&laptop.page("/cart").await, &[EMPTY]);

    let export = "GET /admin/v1/privacy/export?email=work@example.com";
    has(&shop.harness.admin(export, &[], "").await.text, &["Weg 3"]);
    assert_eq!(phone.post("/account/erase", &[("confirm", "on")]).await.status, 303);
    assert_eq!(shop.harness.admin(export, &[], "").await.expect(200)["checkouts"], json!([]));
}

#[tokio::test]
async fn a_customer_reorders_and_chooses_an_earlier_address() {
    let shop = shop_with_accounts().await;
    let mut browser = shop.browser();
    sign_in(&mut browser).await;
    browser.add_tea().await;
    order(&mut browser, &[]).await;
    browser.add_tea().await;
    has(&browser.page("/checkout").await, &["value=\"Weg 3\""]);
    let path = order(&mut browser, &[("line1", "Weg 4")]).await;

    has(&browser.page("/account/orders").await, &["/reorder\"", "Buy again"]);
    browser.post(&format!("{path}/reorder"), &[]).await;
    let page = browser.page("/checkout").await;
    has(&page, &["value=\"Weg 4\"", "Ada, Weg 3", "Ada, Weg 4"]);
    let chosen =
        browser.check_out("/checkout/update", &page, &[("line1", "Weg 4"), ("saved_address", "1")]).await;
    has(&chosen.text, &["value=\"Weg 3\""]);
}

#[tokio::test]
async fn a_link_applies_a_discount() {
    let shop = Shop::open().await;
    let mut browser = shop.browser();
    for (link, target) in [
        ("/discount/welcome", "/"),
        ("/discount/welcome?redirect=//other.example", "/"),
        ("/de/discount/welcome?redirect=%2Fproducts%2Ftea", "/de/products/tea"),
    ] {
        assert_eq!(browser.get(link).await.header("location"), target);
    }
    browser.add_tea().await;
    has(&browser.page("/cart").await, &["<dt>WELCOME</dt>"]);
    let page = browser.page("/checkout").await;
    has(&page, &["<dt>WELCOME</dt>"]);
    browser.check_out("/checkout/update", &page, &[("remove", "WELCOME")]).await;
    assert!(!browser.page("/checkout").await.contains("WELCOME"));
}

#[tokio::test]
async fn a_link_fills_the_cart() {
    let shop = Shop::open().await;
    shop.admin("PATCH /admin/v1/redirects", json!({"/cart/70881412": "/cart/Blue-M"})).await;
    let mut browser = shop.browser();
    for (link, target) in [
        ("/cart/tea:2,70881412:1?discount=welcome", "/checkout"),
        ("/cart/TEA:2,Blue-M:1?storefront=true", "/cart"),
        ("/cart/TEA:1,1234:1", "/cart?missing=1"),
    ] {
        assert_eq!(browser.get(link).await.header("location"), target);
        has(&browser.page("/checkout").await, &["<dt>Subtotal</dt><dd>€41.00", "<dt>WELCOME</dt>"]);
    }
    has(&browser.page("/cart?missing=1").await, &["Some items could not be added"]);
    for malformed in ["/cart/TEA", "/cart/TEA:0", "/cart/TEA:10001"] {
        assert_eq!(browser.get(malformed).await.status, 404);
    }
    order(&mut browser, &[]).await;
}
