//! Buying an e-book, and withdrawing from it.

use serde_json::{Value, json};
use shop::email::{Item, Kind};
use shop::storefront::PublishTheme;
use shopnode_workers::email::testing::{composed, linked_emails};

use super::{Browser, Shop, between, euros, has};

const TICKED: (&str, &str) = ("waive_withdrawal", "true");

impl Shop {
    /// Returns the product's id.
    pub(super) async fn sell_e_book(&self) -> String {
        self.harness
            .admin("PUT /admin/v1/files/guide?name=Guide.pdf", &["content-length: 4"], "text")
            .await
            .expect(200);
        let details = json!({"needs_shipping": false, "tracks_stock": false, "downloads": ["guide"]});
        let product = json!({"title": "Guide", "variants": [{"sku": "GUIDE", "prices": [euros(600)], "details": details}]});
        self.sell(product).await["id"].as_str().unwrap().to_owned()
    }

    pub(super) async fn receive_transfer(&self, page: &str) -> Value {
        self.admin(&format!("POST /admin/v1/orders/{}/mark-paid", between(page, "/orders/", "/")), json!({}))
            .await
    }

    fn last_linked_email(&self) -> String {
        let app = &self.harness.app;
        let all = app.read_now(|view| Ok(linked_emails(view, app.clock.now(), Some(&app.keys.guests))));
        all.unwrap().value.pop().unwrap().text
    }
}

/// Returns the path of the order's page.
async fn buy(browser: &mut Browser<'_>, product: &str, fields: &[(&str, &str)]) -> String {
    browser.post("/cart/add", &[("product", product)]).await;
    let page = browser.page("/checkout").await;
    browser.check_out("/checkout", &page, fields).await.header("location").trim_end_matches("/pay").to_owned()
}

/// As [`buy`], through the API.
async fn buy_without_waiver(shop: &Shop) -> String {
    let address =
        json!({"name": "Ada", "line1": "Weg 3", "city": "Berlin", "postal_code": "10115", "country": "DE"});
    let order = json!({
        "currency": "EUR", "email": "ada@example.com", "billing_address": address,
        "lines": [{"sku": "GUIDE", "quantity": 1}], "payment": {"provider": "manual", "method": "transfer"},
    });
    let placed =
        shop.harness.call("POST /store/v1/orders", &["idempotency-key: api"], &order.to_string()).await;
    let id: shop::ids::OrderId = placed.expect(201)["id"].as_str().unwrap().parse().unwrap();
    format!("/orders/{id}/{}", shop.harness.app.keys.guests.for_link(id, 0))
}

async fn withdraw(browser: &mut Browser<'_>, order: &str) -> Value {
    let form = [("name", "Ada"), ("email", "ada@example.com"), ("extent", "whole")];
    browser.post(&format!("{order}/withdrawal"), &form).await;
    let mut all = browser.shop.harness.admin("GET /admin/v1/withdrawals", &[], "").await.expect(200);
    let is_of_order = |it: &&mut Value| it["order_id"] == between(order, "/orders/", "/");
    all["data"].as_array_mut().unwrap().iter_mut().find(is_of_order).unwrap().take()
}

#[tokio::test]
async fn the_waiver_is_asked_for_and_confirmed_and_the_link_comes_with_the_money() {
    let shop = Shop::open().await;
    let product = shop.sell_e_book().await;
    let mut browser = shop.browser();
    let page = browser.page("/products/guide").await;
    assert!(page.contains("Download: PDF (1\u{a0}kB)") && !page.contains("Plus shipping"), "{page}");
    browser.post("/cart/add", &[("product", &product)]).await;
    let page = browser.page("/checkout").await;
    has(&page, &["<h2>Billing address", "name=\"waive_withdrawal\" value=\"true\" required>"]);
    has(&browser.check_out("/checkout", &page, &[]).await.text, &["Tick this box"]);

    let order = buy(&mut browser, &product, &[TICKED]).await;
    has(&shop.last_linked_email(), &["you declared: “I agree that delivery"]);
    for text in [browser.page(&order).await, shop.last_linked_email()] {
        assert!(text.contains("once we have received") && !text.contains("/downloads/"), "{text}");
    }
    shop.receive_transfer(&order).await;
    let link =
        format!("/store/v1/downloads/{}", between(&browser.page(&order).await, "/store/v1/downloads/", "\""));
    has(&shop.last_linked_email(), &["received your payment", &link]);
    shop.harness.run(PublishTheme {
        number: Some(
            shop.push(&[("emails/order.txt", "{% for text in page.paragraphs %}{{ text }}{% endfor %}")]),
        ),
    });
    has(&shop.last_linked_email(), &[&link]);
    shop.admin("PATCH /admin/v1/storefront", json!({"access": "password"})).await;
    assert_eq!(shop.browser().get(&link).await.bytes, "text");
}

#[tokio::test]
async fn an_old_link_has_the_downloads_but_not_the_buyer() {
    let shop = Shop::open().await;
    shop.sell_e_book().await;
    let order = buy_without_waiver(&shop).await;
    shop.receive_transfer(&order).await;
    let (path, token) = order.rsplit_once('/').unwrap();
    let token = format!("shopnode-order-token: {token}");
    for (days, shows_buyer) in [(179, true), (181, false)] {
        shop.harness.core.ahead_ms.store(days * 86_400_000, std::sync::atomic::Ordering::Relaxed);
        let page = shop.browser().page(&order).await;
        has(&page, &["/store/v1/downloads/"]);
        assert_eq!(page.contains("this link no longer shows your details"), !shows_buyer, "{page}");
        let view = shop.harness.call(&format!("GET /store/v1{path}"), &[&token], "").await.expect(200);
        for text in [page, view.to_string()] {
            assert_eq!(
                [text.contains("Weg 3"), text.contains("ada@example.com")],
                [shows_buyer; 2],
                "{text}"
            );
        }
    }
    let view = shop.harness.admin(&format!("GET /admin/v1{path}"), &[], "").await.expect(200);
    assert_eq!(view["email"], "ada@example.com");
}

#[tokio::test]
async fn an_old_link_has_no_tracking() {
    let shop = Shop::open().await;
    let product = shop.sell_e_book().await;
    let mut browser = shop.browser();
    browser.add_tea().await;
    let order = buy(&mut browser, &product, &[TICKED]).await;
    shop.receive_transfer(&order).await;
    let (path, token) = order.rsplit_once('/').unwrap();
    let token = format!("shopnode-order-token: {token}");
    let tracking = json!({"carrier": "DHL", "number": "PARCEL-7", "url": "https://carrier.example/7"});
    shop.admin(&format!("POST /admin/v1{path}/fulfilments"), json!({"tracking": tracking})).await;
    for (days, is_shown) in [(179, true), (181, false)] {
        shop.harness.core.ahead_ms.store(days * 86_400_000, std::sync::atomic::Ordering::Relaxed);
        let view = shop.harness.call(&format!("GET /store/v1{path}"), &[&token], "").await.expect(200);
        for text in [shop.browser().page(&order).await, view.to_string()] {
            assert_eq!(
                [text.contains("PARCEL-7"), text.contains("carrier.example")],
                [is_shown; 2],
                "{text}"
            );
        }
    }
}

#[tokio::test]
async fn a_withdrawal_respects_the_waiver() {
    let shop = Shop::open().await;
    let product = shop.sell_e_book().await;
    let mut browser = shop.browser();
    let waived = buy(&mut browser, &product, &[TICKED]).await;
    for (order, returns) in [(waived, 0), (buy_without_waiver(&shop).await, 1)] {
        shop.receive_transfer(&order).await;
        assert_eq!(browser.page(&order).await.contains(&format!("{order}/withdrawal")), returns == 1);
        let found = withdraw(&mut browser, &order).await;
        assert_eq!(found["return_ids"].as_array().unwrap().len(), returns, "{found}");
        assert_eq!(found["status"] == "needs_review", returns == 0);
        assert!(!browser.page(&order).await.contains("send the items back"));
    }

    // The tea and its delivery are refunded, and the e-book stays.
    browser.add_tea().await;
    let order = buy(&mut browser, &product, &[TICKED]).await;
    shop.receive_transfer(&order).await;
    let found = withdraw(&mut browser, &order).await;
    assert_eq!((&found["cancel_refund"], &found["return_ids"]), (&euros(1_290), &json!([])));

    // Until the delivery, the right remains.
    let order = buy(&mut browser, &product, &[TICKED]).await;
    assert_eq!(withdraw(&mut browser, &order).await["to_cancel"][0]["quantity"], 1);
    shop.receive_transfer(&order).await;
    assert!(!browser.page(&order).await.contains("/downloads/"));
}

#[tokio::test]
async fn downloads_alone_promise_no_parcel() {
    let shop = Shop::open().await;
    let product = shop.sell_e_book().await;
    let mut browser = shop.browser();
    has(&shop.browser().page("/de/products/guide").await, &["Inkl. MwSt.</p>"]);
    let order = buy(&mut browser, &product, &[TICKED]).await;
    has(&browser.page(&order).await, &["to the account below.</p>"]);

    let methods =
        ["invoice", "cash_on_delivery"].map(|kind| json!({"id": &kind[..4], "kind": kind, "title": "Later"}));
    shop.admin(
        "PATCH /admin/v1/settings",
        json!({"manual_payments_for": "everyone", "offline_methods": methods}),
    )
    .await;
    browser.post("/cart/add", &[("product", &product)]).await;
    let page = browser.page("/checkout").await;
    assert!(page.contains("once we have received") && !page.contains("manual:cash"), "{page}");
    browser.add_tea().await;
    has(&browser.page("/checkout").await, &["manual:cash"]);
}

#[tokio::test]
async fn the_console_warns_about_a_theme_without_the_waiver() {
    let shop = Shop::open().await;
    let line = format!("GET /console/products/{}", shop.sell_e_book().await);
    let page = shop.harness.admin(&line, &[], "").await.text;
    assert!(!page.contains("does not ask buyers") && !page.contains("If nothing is shipped"), "{page}");
    shop.harness.run(PublishTheme { number: Some(shop.push(&[("pages/checkout.html", "Old")])) });
    has(&shop.harness.admin(&line, &[], "").await.text, &["does not ask buyers"]);
}

#[tokio::test]
async fn a_checkout_without_the_box_gives_way_to_the_built_in_one() {
    let shop = Shop::open().await;
    let product = shop.sell_e_book().await;
    shop.harness.run(PublishTheme { number: Some(shop.push(&[("pages/checkout.html", "Our checkout")])) });
    let mut browser = shop.browser();
    browser.add_tea().await;
    has(&browser.page("/checkout").await, &["Our checkout"]);
    browser.post("/cart/add", &[("product", &product)]).await;
    let page = browser.page("/checkout").await;
    has(&browser.check_out("/checkout", &page, &[]).await.text, &["Tick this box"]);
}

#[tokio::test]
async fn the_page_that_erases_an_account_names_its_paid_downloads() {
    let shop = super::kept_cart::shop_with_accounts().await;
    let product = shop.sell_e_book().await;
    let mut browser = shop.browser();
    super::kept_cart::sign_in(&mut browser).await;
    let order = buy(&mut browser, &product, &[TICKED]).await;
    assert!(!browser.page("/account/erase").await.contains("lose access"));
    shop.receive_transfer(&order).await;
    has(&browser.page("/account/erase").await, &["lose access", "<li>Guide</li>"]);
}

#[tokio::test]
async fn the_emails_about_a_pre_order_have_its_new_date_and_then_its_link() {
    let shop = Shop::open().await;
    let product = shop.sell_e_book().await;
    let move_to = async |date: Option<&str>| {
        shop.admin("PATCH /admin/v1/products/guide", json!({"details": {"ships_from": date}})).await
    };
    move_to(Some("2050-07-04")).await;
    let page = buy(&mut shop.browser(), &product, &[TICKED]).await;
    shop.receive_transfer(&page).await;
    let order = between(&page, "/orders/", "/").parse().unwrap();
    let product = product.parse().unwrap();
    let items = [Kind::PreOrderMoved(product), Kind::DownloadReleased(product)].map(|kind| Item {
        seq: 1,
        kind,
        order,
    });
    for (date, parts) in
        [(Some("2050-06-01"), ["has changed", "1 June 2050"]), (None, ["now download", "Guide.pdf"])]
    {
        move_to(date).await;
        let app = &shop.harness.app;
        let all = app.read_now(|view| Ok(composed(view, app.clock.now(), Some(&app.keys.guests), &items)));
        let all = all.unwrap().value;
        assert_eq!(all.len(), 1);
        has(&all[0].text, &parts);
    }
}
