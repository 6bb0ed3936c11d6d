//! A shopper's clicks, currency and language carry over from page to page.

use shop::user::account_mails;
use shopnode_base::terms::STORE;
use shopnode_cluster::services::Core;

use super::{Shop, between, has};
use crate::pages::mailed_code;

#[tokio::test]
async fn every_click_on_one_page_changes_the_quantity() {
    let shop = Shop::open().await;
    let mut browser = shop.browser();
    browser.add_tea().await;
    let page = browser.page("/cart").await;
    let item = between(&page, "name=\"item\" value=\"", "\"");
    for (id, clicks, expected) in [("id=\"more-", 5, "6"), ("id=\"less-", 2, "4")] {
        let button = between(&page, id, ">");
        let button = (between(button, "name=\"", "\""), between(button, "value=\"", "\""));
        for _ in 0..clicks {
            browser.post("/cart/change", &[("item", item), ("quantity", "1"), button]).await;
        }
        assert_eq!(between(&browser.page("/cart").await, "name=\"quantity\" value=\"", "\""), expected);
    }
}

#[tokio::test]
async fn the_waiting_room_keeps_the_click_or_else_the_variant_and_the_language() {
    let shop = Shop::open().await;
    let room = r#"{"admitted_per_minute": 1}"#;
    shop.harness.admin("PUT /admin/v1/guard/waiting-room", &[], room).await.expect(204);
    shop.browser().add_tea().await;

    let mut second = shop.browser();
    let variant = shop.shirt["variants"][2]["id"].as_str().unwrap();
    let form = [("product", shop.shirt["id"].as_str().unwrap()), ("variant", variant)];
    let queued = second.post("/de/cart/add", &form).await;
    let location = queued.header("location");
    assert_eq!(location, format!("/waiting-room?next=%2Fde%2Fproducts%2Fshirt%3Fvariant%3D{variant}"));
    // A second ticket would make it two minutes.
    has(&second.page(location).await, &["in etwa 1 min", "in den Warenkorb legen"]);
}

#[tokio::test]
async fn a_form_that_is_too_large_says_so() {
    let shop = Shop::open().await;
    let long = "x".repeat(2 << 20);
    let refused = shop.browser().post("/login", &[("email", long.as_str())]).await;
    has(&refused.text, &["too much to send at once"]);
}

#[tokio::test]
async fn the_cart_follows_a_link_to_another_currency() {
    let shop = Shop::open().await;
    let mut browser = shop.browser();
    browser.add_tea().await;
    browser.page("/products/tea?currency=CHF").await;
    for path in ["/cart", "/checkout"] {
        let page = browser.page(path).await;
        assert!(page.contains("CHF\u{a0}9.00") && !page.contains('€'), "{page}");
    }
    let back = browser.get("/checkout?currency=EUR").await;
    has(&browser.page(back.header("location")).await, &["€8.00"]);
    has(&browser.page("/checkout").await, &["€12.90"]);
}

#[tokio::test]
async fn signing_in_keeps_the_language_of_the_checkout() {
    let shop = Shop::with(|config| config.mail.smtp_url = "smtp://127.0.0.1:1".parse().ok()).await;
    let mut browser = shop.browser();
    let german = ["<html lang=\"de\""];
    has(&browser.page("/login?next=/de/checkout").await, &german);
    let next = ("next", "/de/checkout");
    let asked = browser.post("/login", &[("email", "ada@example.com"), next]).await;
    has(&browser.page(asked.header("location")).await, &german);
    let mails = account_mails(&shop.harness.core.store().view().in_scope(STORE), 1).unwrap();
    assert_eq!(shop.harness.app.keys.account_mails.open(&mails[0].1.sealed).unwrap().language.tag(), "de");
    let code = mailed_code(&shop.harness);
    assert_eq!(
        browser.post("/login/code", &[("code", code.as_str()), next]).await.header("location"),
        "/de/checkout"
    );
    has(&browser.page("/account/addresses").await, &german);
    has(&browser.get("/console/login").await.text, &["<html lang=\"en\""]);

    let link = format!("/account{}", between(&browser.page("/").await, "href=\"/account", "\""));
    has(&browser.page(&link).await, &["<html lang=\"en\""]);

    for path in ["/de/account/orders", "/de/account/addresses"] {
        browser.page(&link).await;
        let moved = browser.get(path).await;
        has(&browser.page(moved.header("location")).await, &german);
        let sign_in = shop.browser().get(moved.header("location")).await;
        has(&shop.browser().page(sign_in.header("location")).await, &german);
    }
}
