//! A shopper's clicks, currency and language carry over from page to page.

use super::{Shop, between, has};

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
