//! From the product's form to the order.

use serde_json::json;
use shopnode_base::unavailable::Unavailable;

use super::{Shop, between, euros, has};

#[tokio::test]
async fn a_variant_is_chosen_by_its_values() {
    let shop = Shop::open().await;
    let mut browser = shop.browser();
    let id = shop.shirt["id"].as_str().unwrap();
    let page = browser.page("/products/shirt").await;
    has(
        &page,
        &[
            "value=\"Red\" required checked",
            "value=\"M\" required>",
            "data-sold-out><input type=\"radio\" name=\"option2\" value=\"S\"",
        ],
    );
    for (colour, size, text) in [
        ("Red", "S", "This selection is sold out"),
        ("Blue", "S", "Choose another"),
        ("Red", "", "Choose another"),
    ] {
        let refused =
            browser.post("/cart/add", &[("product", id), ("option1", colour), ("option2", size)]).await;
        assert_eq!(refused.status, 422);
        has(&refused.text, &[text, &format!("value=\"{colour}\" required checked")]);
    }
    browser.post("/cart/add", &[("product", id), ("option1", "Blue"), ("option2", "M")]).await;
    let cart = browser.page("/cart").await;
    has(
        &cart,
        &["Blue / M", "€25.00", "Add €65.00 for free shipping", shop.shirt["images"][1].as_str().unwrap()],
    );
    let item = between(&cart, "name=\"item\" value=\"", "\"");
    browser.post("/cart/change", &[("item", item), ("quantity", "6")]).await;
    has(&browser.page("/cart").await, &["Only 5 left"]);
    assert_eq!(browser.get("/checkout").await.header("location"), "/cart");
    browser.post("/cart/change", &[("item", item), ("quantity", "6"), ("set", "0")]).await;
    has(&browser.page("/cart").await, &["Your cart is empty"]);
}

#[tokio::test]
async fn a_refusal_keeps_the_input_and_marks_every_field() {
    let shop = Shop::open().await;
    let mut browser = shop.browser();
    browser.add_tea().await;
    let page = browser.page("/checkout").await;
    let wrong = [
        ("email", "ada"),
        ("city", " "),
        ("phone", "1"),
        ("code", "nope"),
        ("billing_name", "Grace"),
        ("note", "Ring twice"),
    ];
    let refused = browser.check_out("/checkout", &page, &wrong).await;
    assert_eq!(refused.status, 422);
    let marked = ["email", "city", "phone", "code", "billing_line1"]
        .map(|name| format!("aria-describedby=\"{name}-error\""));
    has(&refused.text, &marked.each_ref().map(String::as_str));
    has(
        &refused.text,
        &["value=\"Weg 3\"", "value=\"ada\"", "value=\"nope\"", "value=\"Grace\"", ">Ring twice<"],
    );

    // Another country has other fields, other methods and another total.
    let abroad = browser.check_out("/checkout", &page, &[("country", "US")]).await.text;
    has(&abroad, &["aria-describedby=\"region-error\"", ">New York<", "value=\"abroad\" checked", "€19.00"]);
    assert_eq!(between(&page, "id=\"country\"", "</select>").matches("<option").count(), 3);
    let express = browser.check_out("/checkout", &page, &[("shipping_method", "express")]).await.text;
    has(&express, &["The total has changed", "€17.90"]);
    shop.stock("TEA", 0);
    browser
        .post(
            "/cart/add",
            &[("product", shop.shirt["id"].as_str().unwrap()), ("option1", "Red"), ("option2", "M")],
        )
        .await;
    has(
        &browser.check_out("/checkout", &page, &[]).await.text,
        &["no longer available", "This item is sold out", "value=\"Weg 3\""],
    );
    assert_eq!(shop.orders().await.len(), 0);
}

#[tokio::test]
async fn a_cart_becomes_one_order_whatever_is_repeated() {
    let shop = Shop::open().await;
    let mut browser = shop.browser();
    browser.add_tea().await;
    let page = browser.page("/de/checkout").await;
    let mut tab = browser.clone();
    has(&page, &["Zahlungspflichtig bestellen"]);
    *shop.harness.core.refuse.lock().unwrap() = Some(Unavailable::NoQuorum);
    let unknown = browser.check_out("/de/checkout", &page, &[]).await;
    assert_eq!(unknown.status, 503);
    has(&unknown.text, &["Senden Sie das Formular erneut", "value=\"Weg 3\""]);
    *shop.harness.core.refuse.lock().unwrap() = None;

    let (one, other) = tokio::join!(
        browser.check_out("/de/checkout", &page, &[]),
        tab.check_out("/de/checkout", &page, &[("name", "Grace")])
    );
    let pay = one.header("location");
    assert_eq!((one.status.as_u16(), other.header("location")), (303, pay), "{}", one.text);
    let order = pay.strip_suffix("/pay").unwrap();
    assert_eq!(
        (browser.get(pay).await.header("location"), browser.get("/de/checkout").await.header("location")),
        (order, order)
    );
    has(&shop.browser().page(order).await, &["Vielen Dank", "DE89 3704", "12,90\u{a0}€", "Weg 3"]);
    assert_eq!(shop.browser().get(&format!("{order}x")).await.status, 404);

    // The old form must not order the next cart, although its revision and total are the same.
    browser.add_tea().await;
    has(&browser.check_out("/checkout", &page, &[]).await.text, &["Your cart has changed"]);
    let orders = shop.orders().await;
    assert_eq!((orders.len(), &orders[0]["details"]["language"]), (1, &json!("de")));
}

#[tokio::test]
async fn the_checkout_has_the_rate_limit_of_orders() {
    let shop = Shop::with(|config| {
        config.rate_limit.enabled = true;
        config.rate_limit.order.per_minute = 1;
        config.rate_limit.order.burst = 1;
    });
    let shop = shop.await;
    let mut browser = shop.browser();
    for status in [303, 429] {
        browser.add_tea().await;
        let page = browser.page("/checkout").await;
        // A mistake does not count.
        assert_eq!(browser.check_out("/checkout", &page, &[("city", "")]).await.status, 422);
        let response = browser.check_out("/checkout", &page, &[]).await;
        assert_eq!(response.status, status);
        assert_eq!(response.text.contains("Wait a minute") && response.text.contains("Weg 3"), status == 429);
    }
    assert_eq!(shop.orders().await.len(), 1);
}

#[tokio::test]
async fn codes_and_gift_cards_reduce_what_is_due() {
    let shop = Shop::open().await;
    let mut browser = shop.browser();
    let card = shop.admin("POST /admin/v1/gift-cards", json!({"amount": euros(500)})).await;
    browser.add_tea().await;
    let mut page = browser.page("/checkout").await;
    for code in [" welcome ", &card["code"].as_str().unwrap().to_lowercase()] {
        page = browser.check_out("/checkout/update", &page, &[("code", code)]).await.text;
    }
    has(&page, &["<dt>WELCOME</dt><dd>-€0.80", "<dt>Total</dt><dd>€12.10", "<dt>Left to pay</dt><dd>€7.10"]);
    let without = browser.check_out("/checkout/update", &page, &[("remove", "WELCOME")]).await.text;
    has(&without, &["<dt>Left to pay</dt><dd>€7.90"]);
    let placed = browser.check_out("/checkout", &page, &[]).await;
    has(
        &browser.page(placed.header("location").trim_end_matches("/pay")).await,
        &["<dt>Amount</dt><dd>€7.10"],
    );
    assert_eq!(shop.orders().await[0]["total"], euros(1_210));
    shop.admin("POST /admin/v1/orders/1001/mark-paid", json!({})).await;
    let paid = browser.page(placed.header("location").trim_end_matches("/pay")).await;
    has(&paid, &["<dt>Paid</dt><dd>-€7.10", "<dt>Left to pay</dt><dd>€0.00"]);
}
