//! Third-party services and consent. `tests/counterparts/tags_check.py` runs the script.

use serde_json::{Value, json};
use shop::actor::Caller;
use shop::payment::{Choice, Observe, OpenAttempt, PaymentReport, PaymentStatus, Provider, Report, Source};
use shop::storefront::PublishTheme;
use shop::{Currency, Money};
use shopnode_gateway::cookies::PURCHASE;
use shopnode_gateway::testing::TestResponse;

use super::{Browser, Shop, between, has};

const PUT: &str = "PUT /admin/v1/storefront/services";
const PIXEL: &str = "1234567890123456";
const STRICT: &str = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data:; font-src 'self'; \
                      connect-src 'self'; form-action 'self'; base-uri 'none'; frame-ancestors 'none'";

fn meta() -> Value {
    json!({"kind": "meta", "id": PIXEL})
}

fn chat() -> Value {
    json!({"name": "<Chat>", "purpose": "functional", "script": "https://cdn.chat.example/a.js", "hosts": ["wss://*.Chat.example/"]})
}

async fn set(shop: &Shop, services: &[Value]) -> TestResponse {
    shop.harness.admin(PUT, &["if-match: *"], &json!({"services": services}).to_string()).await
}

async fn agree(browser: &mut Browser<'_>) {
    let page = browser.page("/").await;
    let version = between(&page, "version&quot;:&quot;", "&");
    browser.post("/cookie-consent", &[("version", version), ("marketing", "on")]).await.expect(204);
}

/// Returns the path of the new order's page.
async fn buy(browser: &mut Browser<'_>) -> String {
    browser.add_tea().await;
    let page = browser.page("/checkout").await;
    let placed = browser.check_out("/checkout", &page, &[]).await;
    browser.get(placed.header("location")).await.header("location").to_owned()
}

#[tokio::test]
async fn nothing_changes_without_services_or_without_the_console_s_host() {
    let shared = Shop::open().await;
    let separate = Shop::with_console_host().await;
    assert_eq!(set(&shared, &[meta()]).await.expect(200)["blocked_by"], "no_console_host");
    set(&separate, &[meta()]).await.expect(200);
    has(&separate.browser().page("/products/tea").await, &[PIXEL]);
    set(&separate, &[]).await.expect(200);
    for shop in [shared, separate] {
        let page = shop.browser().get("/products/tea").await;
        assert_eq!(page.header("content-security-policy"), STRICT);
        assert!(!page.text.contains("data-consent=") && !page.text.contains("data-report"));
    }
}

#[tokio::test]
async fn only_listed_pages_load_services_and_all_let_visitors_withdraw() {
    let shop = Shop::with_console_host().await;
    set(&shop, &[meta(), chat()]).await.expect(200);
    let mut browser = shop.browser();
    let order = buy(&mut browser).await;
    browser.add_tea().await;
    for path in ["/", "/de", "/de/products/tea", "/collections/all", "/search?q=tea", "/cart"] {
        let page = browser.get(path).await;
        has(&page.text, &[PIXEL, "&lt;Chat&gt;"]);
        for policy in page.headers.get_all("content-security-policy") {
            let scripts = between(policy.to_str().unwrap(), "script-src", ";");
            has(
                scripts,
                &[" https://connect.facebook.net", " https://cdn.chat.example", " https://*.chat.example"],
            );
        }
    }
    has(browser.get("/de/products/tea").await.header("cache-status"), &["hit"]);
    let mistyped = [format!("{order}x"), format!("/products{order}")];
    for path in ["/checkout", "/login", "/withdrawal", "/products/none", &order, &mistyped[0], &mistyped[1]] {
        let page = browser.get(path).await;
        let policies = (page.header("content-security-policy"), page.header("referrer-policy"));
        assert_eq!(policies, (STRICT, "origin"), "{path}");
        assert!(page.text.contains("data-consent=") && !page.text.contains(PIXEL), "{path}");
    }
    let draft = shop.admin("POST /admin/v1/design/preview", json!({"path": "/"})).await;
    let draft = browser.get(draft["url"].as_str().unwrap()).await;
    assert_eq!(draft.header("referrer-policy"), "origin");
    assert!(!draft.text.contains(PIXEL));
    let preview = shop.admin("POST /admin/v1/themes/0/preview", json!({})).await;
    browser.get(preview["url"].as_str().unwrap()).await;
    assert!(!browser.page("/").await.contains(PIXEL));
}

#[tokio::test]
async fn a_theme_s_own_layout_gets_the_banner_and_may_have_a_video() {
    let shop = Shop::with_console_host().await;
    shop.harness.run(PublishTheme { number: Some(shop.push(&[("parts/layout.html", "<video></video>")])) });
    let page = shop.browser().get("/").await;
    assert_eq!(page.header("content-security-policy"), format!("{STRICT}; media-src 'self'"));
    set(&shop, &[meta()]).await.expect(200);
    has(&shop.browser().page("/de").await, &["Alle ablehnen", "Datenschutzeinstellungen"]);
}

/// Returns the id of an order that the sandbox has paid.
async fn test_order(shop: &Shop) -> shop::ids::OrderId {
    let address =
        json!({"name": "Ada", "line1": "Weg 3", "postal_code": "10115", "city": "Berlin", "country": "DE"});
    let lines = [json!({"sku": "TEA", "quantity": 1})];
    let body =
        json!({"currency": "EUR", "email": "ada@example.com", "lines": lines, "shipping_address": address});
    let placed = shop
        .harness
        .admin("POST /store/v1/orders", &["idempotency-key: a"], &body.to_string())
        .await
        .expect(201);
    let order = placed["id"].as_str().unwrap().parse().unwrap();
    let choice = Choice { provider: Provider::Sandbox, method: "card".into(), capture: None };
    shop.harness.run(OpenAttempt { order, caller: Caller::Staff, choice });
    let stored = shop.harness.admin(&format!("GET /admin/v1/orders/{order}"), &[], "").await.expect(200);
    let amount = stored["total"]["amount"].as_i64().unwrap();
    let report = Report::Payment(PaymentReport {
        payment: stored["payment_attempt"]["id"].as_str().unwrap().parse().ok(),
        object: "pi_1".into(),
        status: PaymentStatus::Captured,
        amount: Money::new(amount, Currency::EUR),
        authorized: amount,
        captured: amount,
        next_action: None,
        failure: None,
        capture_before: None,
        card_country: None,
        is_test: true,
    });
    shop.harness.run(Observe { fence: None, provider: Provider::Sandbox, source: Source::Webhook, report });
    order
}

#[tokio::test]
async fn a_test_order_is_reported_only_in_a_trial() {
    for is_trial in [true, false] {
        let shop = Shop::with(|config| {
            config.http.console_url = "https://admin.shop.example".parse().ok();
            config.payments.sandbox.base_url = "http://127.0.0.1:1".parse().ok().filter(|_| !is_trial);
        })
        .await;
        set(&shop, &[meta()]).await.expect(200);
        let mut buyer = shop.browser();
        agree(&mut buyer).await;
        let order = test_order(&shop).await;
        let link = format!("{order}.{}", shop.harness.app.keys.guests.for_link(order, 0));
        buyer.cookies.insert(PURCHASE.to_owned(), link);
        let thanks = buyer.get("/cart/thank-you").await;
        assert_eq!(thanks.text.contains("data-report=\"purchase\""), is_trial);
    }
}

#[tokio::test]
async fn a_purchase_is_reported_once_by_the_buyer_who_has_agreed() {
    let shop = Shop::with_console_host().await;
    set(&shop, &[meta()]).await.expect(200);
    let mut buyer = shop.browser();
    agree(&mut buyer).await;
    let mut other_device = buyer.clone();
    let order = buy(&mut buyer).await;
    other_device.page(&order).await;
    let cookies = String::from_iter(buyer.cookies.iter().map(|(name, value)| format!("{name}={value}; ")));
    let poll =
        shop.harness.call(&format!("GET {order}"), &[&format!("cookie: {cookies}"), "accept: */*"], "").await;
    assert_eq!(poll.status, 200, "a script's request in Safari 15 must not use up the report");
    assert_eq!(buyer.get(&order).await.header("location"), "/cart/thank-you");
    let thanks = buyer.page("/cart/thank-you").await;
    has(
        between(&thanks, "data-report=\"purchase\"", ">"),
        &[between(&order, "/orders/", "/"), "12.90", "TEA"],
    );
    assert!(!thanks.contains(order.rsplit('/').next().unwrap()) && !thanks.contains("ada@"));
    assert_eq!(buyer.get("/cart/thank-you").await.header("location"), order);
    buyer.get(&format!("{order}/pay")).await;
    buyer.page(&order).await;

    // The consent was for other services.
    set(&shop, &[meta(), chat()]).await.expect(200);
    let order = buy(&mut buyer).await;
    buyer.page(&order).await;
}

#[tokio::test]
async fn global_privacy_control_refuses_marketing() {
    let fields =
        ["sec-gpc: 1", "sec-fetch-site: same-origin", "content-type: application/x-www-form-urlencoded"];
    let shop = Shop::with_console_host().await;
    let saved =
        shop.harness.call("POST /cookie-consent", &fields, "version=1-2&analytics=on&marketing=on").await;
    has(saved.header("set-cookie"), &["=1-2.analytics;"]);
    shop.harness.call("POST /cookie-consent", &fields, "version=1-2.marketing").await.expect(422);
}

#[tokio::test]
async fn a_service_is_read_as_people_paste_it_or_refused_at_its_field() {
    let shop = Shop::with_console_host().await;
    let pasted = [
        json!({"kind": "google_analytics", "id": " g-ab12cd34ef\n"}),
        json!({"kind": "google_ads", "id": "123456789 / AbC-d"}),
    ];
    let saved = set(&shop, &pasted).await.expect(200);
    assert_eq!(
        [&saved["services"][0]["id"], &saved["services"][1]["id"]],
        ["G-AB12CD34EF", "AW-123456789/AbC-d"]
    );
    assert_eq!(set(&shop, saved["services"].as_array().unwrap()).await.expect(200), saved);
    let hosts = [
        "*",
        "*.com",
        "a.example;script-src",
        "a.example/path",
        "http://a.example",
        "'unsafe-eval'",
        "a@b.example",
    ];
    let others = [
        (chat(), "script", json!("http://a.example/a.js")),
        (chat(), "script", json!("<script src=\"https://a.example/a.js\">")),
        (chat(), "purpose", Value::Null),
        (meta(), "purpose", json!("functional")),
        (pasted[0].clone(), "id", json!("GTM-AB12CD3")),
    ];
    for (mut service, field, value) in
        hosts.map(|host| (chat(), "hosts", json!([host]))).into_iter().chain(others)
    {
        service[field] = value;
        assert_eq!(
            set(&shop, &[service]).await.expect(422)["errors"][0]["pointer"],
            format!("/services/0/{field}")
        );
    }
    set(&shop, &[meta(), meta()]).await.expect(422);
}

#[tokio::test]
async fn only_an_owner_adds_a_script() {
    let shop = Shop::with_console_host().await;
    set(&shop, &[chat()]).await.expect(200);
    let key = format!("authorization: Bearer {}", shop.harness.key(None, "settings:write".parse().unwrap()));
    let with_host = json!({"kind": "meta", "id": PIXEL, "hosts": ["a.example"]});
    for (services, status) in
        [(vec![chat(), meta()], 200), (vec![], 200), (vec![chat()], 403), (vec![with_host], 403)]
    {
        shop.harness
            .call(PUT, &[&key, "if-match: *"], &json!({"services": services}).to_string())
            .await
            .expect(status);
    }
}
