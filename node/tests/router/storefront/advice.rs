//! Advice at the checkout, from a fake extension. The golden log `advice` has the checks of apply.

use serde_json::{Value, json};
use shopnode_api_types::merge_patch;
use shopnode_base::config::Config;
use shopnode_fakes::extension::{self, Handle};
use shopnode_fakes::harness::Fault;
use shopnode_gateway::testing::TestResponse;
use tokio::net::TcpListener;

use super::{Shop, euros, has, pickup_points};

const ADVISE: &str = "checkout.advise";

async fn open(advice: Value) -> (Shop, Handle) {
    let shop = Shop::with(allow_fakes).await;
    shop.stock("TEA", 100);
    let fake = connect(&shop, "rates", advice).await;
    (shop, fake)
}

fn allow_fakes(config: &mut Config) {
    config.webhooks.allow_networks = vec!["127.0.0.1/32".parse().unwrap()];
}

async fn connect(shop: &Shop, name: &str, advice: Value) -> Handle {
    let handle = extension::serve(TcpListener::bind("127.0.0.1:0").await.unwrap(), Vec::new()).unwrap();
    handle.fake().set_advice(advice);
    handle.fake().manifest.payments = None;
    handle.fake().manifest.shipping = None;
    let new = json!({"name": name, "url": handle.server.base_url(), "secret": extension::SECRET});
    shop.admin("POST /admin/v1/extensions", new).await;
    shop.admin(&format!("POST /admin/v1/extensions/{name}/refresh"), json!({})).await;
    shop.admin(&format!("PATCH /admin/v1/connections/{name}"), json!({"offered": true})).await;
    handle
}

fn requests(fake: &Handle) -> Vec<Value> {
    let calls = fake.server.traffic().into_iter().filter(|call| call["request"]["type"] == ADVISE);
    calls.map(|call| call["request"]["data"].clone()).collect()
}

/// Also discards the cached advice.
async fn update(shop: &Shop, patch: Value) {
    shop.admin("PATCH /admin/v1/connections/rates", patch).await;
}

fn rate(changes: Value) -> Value {
    merge_patch(
        json!({"name": "live", "title": "Parcel < 2 kg", "price": euros(238), "service": "parcel"}),
        changes,
    )
}

fn rates(changes: Value) -> Value {
    json!({"rates": [rate(changes)]})
}

fn teas(quantity: u32) -> Value {
    json!({"lines": [{"sku": "TEA", "quantity": quantity}]})
}

fn body(changes: Value) -> Value {
    let address =
        json!({"name": "Ada", "line1": "Weg 3", "city": "Berlin", "postal_code": "10115", "country": "DE"});
    let order = json!({"currency": "EUR", "email": "ada@example.com", "shipping_address": address});
    merge_patch(merge_patch(order, teas(1)), changes)
}

async fn quote(shop: &Shop, changes: Value) -> Value {
    let fields = ["content-type: application/json"];
    shop.harness.call("POST /store/v1/quotes", &fields, &body(changes).to_string()).await.expect(200)
}

async fn place(shop: &Shop, key: &str, changes: Value) -> TestResponse {
    let key = format!("idempotency-key: a-guest-s-key-of-enough-length-{key}");
    let fields = ["content-type: application/json", &key];
    shop.harness.call("POST /store/v1/orders", &fields, &body(changes).to_string()).await
}

async fn get(shop: &Shop, path: &str) -> Value {
    shop.harness.admin(&format!("GET {path}"), &[], "").await.expect(200)
}

fn path(order: &Value) -> String {
    format!("/admin/v1/orders/{}", order["id"].as_str().unwrap())
}

#[tokio::test]
async fn orders_are_placed_while_the_shops_time_is_ahead_of_the_clock() {
    let (shop, fake) = open(rates(json!({}))).await;
    quote(&shop, json!({})).await;
    shop.harness.core.ahead_ms.store(3_600_000, std::sync::atomic::Ordering::Relaxed);
    place(&shop, "ahead", json!({"shipping_method": "live"})).await.expect(201);
    assert_eq!(requests(&fake).len(), 2);
}

#[tokio::test]
async fn a_checkout_asks_once_and_charges_the_rate_that_it_has_shown() {
    let (shop, fake) = open(rates(json!({}))).await;
    shop.admin("PUT /admin/v1/shipping", json!({"methods": []})).await;
    update(&shop, json!({"personal_data": true})).await;
    let mut browser = shop.browser();
    browser.add_tea().await;
    browser.page("/products/tea").await;
    has(&browser.page("/cart").await, &["Estimated total"]);
    let page = browser.page("/checkout").await;
    let partial = browser.check_out("/checkout/update", &page, &[("postal_code", "101")]).await.text;
    has(&partial, &["Enter your address to see"]);
    assert_eq!(requests(&fake).len(), 0);

    let typed = [("shipping_method", "live"), ("name", " Ada  L. "), ("email", "Ada@Example.com")];
    let page = browser.check_out("/checkout/update", &page, &typed).await.text;
    has(&page, &["Parcel &lt; 2 kg", "€10.38"]);
    fake.fake().set_advice(rates(json!({"price": euros(357)})));
    update(&shop, json!({"title": "Quick Rates"})).await;
    let page = browser.check_out("/checkout", &page, &typed).await.text;
    has(&page, &["The total has changed", "€11.57"]);
    assert_eq!(browser.check_out("/checkout", &page, &typed).await.status, 303);
    let asked = requests(&fake);
    assert_eq!((asked.len(), &asked[1]["cart"]["shipping_address"]["line1"]), (2, &json!("Weg 3")));

    let path = path(&shop.orders().await[0]);
    let order = get(&shop, &path).await;
    let charge = &order["pricing"]["shipping"];
    assert_eq!((&order["total"], &charge["tax"]), (&euros(1_157), &json!(57)));
    assert_eq!(charge["service"], json!({"connection": "rates", "code": "parcel", "needs_point": false}));
    has(&get(&shop, &format!("{path}/price")).await.to_string(), &["“Quick Rates” gave this rate"]);
}

#[tokio::test]
async fn advice_sees_the_pickup_point_and_the_buyer_who_has_chosen_it() {
    let carrier = pickup_points::fake().await;
    let shop = Shop::with(|config| {
        allow_fakes(config);
        config.shipping.sendcloud_base_url = carrier.server.base_url().parse().ok();
    })
    .await;
    pickup_points::offer_points(&shop).await;
    let fake = connect(&shop, "rates", json!({})).await;
    update(&shop, json!({"personal_data": true})).await;
    let [kiosk, ..] = pickup_points::near(&shop, "DE", "10115").await;
    let mut browser = shop.browser();
    browser.add_tea().await;
    let page = browser.page("/checkout").await;
    browser
        .check_out("/checkout/update", &page, &[("shipping_method", "point"), ("pickup_point", &kiosk)])
        .await;
    let cart = requests(&fake).pop().unwrap()["cart"].take();
    assert_ne!(cart["shipping_address"]["line1"], "Weg 3");
    assert_eq!([&cart["shipping_address"]["name"], &cart["billing_address"]["line1"]], ["Ada", "Weg 3"]);
}

#[tokio::test]
async fn a_refusal_holds_on_every_path_but_not_for_a_repeated_request() {
    let (shop, fake) = open(json!({})).await;
    // The order is proposed a second time, with the SKU in the shop's spelling.
    let typed = json!({"lines": [{"sku": "tea", "quantity": 1}]});
    let first = place(&shop, "first", typed.clone()).await.expect(201);
    fake.fake().set_advice(json!({"refusal": "Kein Tee & kein Kaffee."}));
    update(&shop, json!({"title": "Rules"})).await;
    assert_eq!(place(&shop, "first", typed).await.expect(201)["id"], first["id"]);
    place(&shop, "a", json!({"shipping_address": null})).await.expect(422);
    assert_eq!(requests(&fake).len(), 1);

    let refused = place(&shop, "a", json!({})).await.expect(422);
    assert_eq!([&refused["code"], &refused["detail"]], ["order_refused", "Kein Tee & kein Kaffee."]);
    let vague = json!({"shipping_address": {"country": "US", "region": "TX", "postal_code": null}});
    assert_eq!(place(&shop, "a", vague).await.json()["code"], "order_refused");
    let mut browser = shop.browser();
    browser.add_tea().await;
    let page = browser.page("/de/checkout").await;
    for path in ["/de/checkout/update", "/de/checkout"] {
        has(&browser.check_out(path, &page, &[]).await.text, &["Kein Tee &amp; kein Kaffee."]);
    }
    let asked = json!(requests(&fake)).to_string();
    has(&asked, &["\"language\":\"de", "10115", "manual:transfer"]);
    assert!(!["Ada", "ada@", "Weg", "Berlin"].iter().any(|personal| asked.contains(personal)), "{asked}");
    assert_eq!(shop.orders().await.len(), 1);
}

#[tokio::test]
async fn hidden_methods_stay_hidden() {
    let hiding = json!({"hidden_shipping_methods": ["post"], "hidden_payment_methods": ["manual:transfer"]});
    let (shop, _fake) = open(hiding).await;
    shop.admin("PATCH /admin/v1/settings", json!({"manual_payments_for": "everyone"})).await;
    let mut browser = shop.browser();
    browser.add_tea().await;
    let page = browser.page("/checkout").await;
    let refused = browser.check_out("/checkout", &page, &[]).await;
    for value in ["value=\"post\"", "value=\"manual:transfer\""] {
        assert!(page.contains(value) && refused.status == 422 && !refused.text.contains(value), "{value}");
    }
    assert_eq!(place(&shop, "a", json!({"shipping_method": "post"})).await.json()["code"], "no_delivery");

    let order = place(&shop, "a", json!({})).await.expect(201);
    assert_eq!(order["shipping"], euros(990));
    let id = order["id"].as_str().unwrap();
    let token = order["order_token"].as_str().unwrap();
    let line = format!("POST /store/v1/orders/{id}/payment-attempts");
    let token = format!("shopnode-order-token: {token}");
    let fields =
        ["content-type: application/json", "idempotency-key: a-guest-s-key-of-enough-length", &token];
    for payment in [json!({"provider": "manual", "method": "transfer"}), json!({"provider": "manual"})] {
        has(&place(&shop, "b", json!({"payment": payment})).await.text, &["has hidden"]);
        has(&shop.harness.call(&line, &fields, &payment.to_string()).await.text, &["has hidden"]);
    }
    let link = shop.harness.app.keys.guests.for_link(id.parse().unwrap(), 0);
    assert!(!browser.page(&format!("/orders/{id}/{link}")).await.contains("manual:transfer"));
}

#[tokio::test]
async fn the_merchant_chooses_what_a_failure_means() {
    let (shop, fake) = open(rates(json!({"price": euros(-1)}))).await;
    let mut browser = shop.browser();
    browser.add_tea().await;
    let page = browser.page("/checkout").await;
    update(&shop, json!({"on_failure": "reject"})).await;
    has(&browser.check_out("/checkout", &page, &[]).await.text, &["We cannot check this order"]);
    assert_eq!(place(&shop, "a", json!({})).await.expect(503)["code"], "advice_unavailable");

    update(&shop, json!({"on_failure": "continue"})).await;
    assert_eq!(browser.check_out("/checkout", &page, &[]).await.status, 303);
    assert_eq!(requests(&fake).len(), 3);
    let order = get(&shop, &path(&shop.orders().await[0])).await;
    assert_eq!(
        (&order["shipping"], &order["pricing"]["advice"][0]["has_failed"]),
        (&euros(490), &json!(true))
    );

    shop.admin("PUT /admin/v1/shipping", json!({"methods": []})).await;
    assert_eq!(place(&shop, "a", json!({})).await.expect(503)["code"], "advice_unavailable");
    fake.fake().set_advice(rates(json!({})));
    assert_eq!(place(&shop, "a", json!({})).await.expect(201)["shipping"], euros(238));
    update(&shop, json!({"offered": false})).await;
    assert_eq!(place(&shop, "b", json!({})).await.json()["code"], "no_delivery");
}

#[tokio::test]
async fn only_an_extension_that_just_has_rates_is_skipped_unasked() {
    let (shop, fake) = open(json!({"refusal": "No."})).await;
    assert_eq!(place(&shop, "a", teas(1)).await.json()["code"], "order_refused");
    fake.fake().set_advice(json!({"refusal": " "}));
    assert_eq!(place(&shop, "a", teas(2)).await.json()["code"], "advice_unavailable");

    shop.harness.run(shop::providers::RemoveConnection { name: "rates".parse().unwrap() });
    fake.fake().manifest.only_rates = true;
    let new = json!({"name": "rates", "url": fake.server.base_url(), "secret": extension::SECRET});
    shop.admin("POST /admin/v1/extensions", new).await;
    shop.admin("POST /admin/v1/extensions/rates/refresh", json!({})).await;
    update(&shop, json!({"offered": true})).await;
    place(&shop, "a", teas(2)).await.expect(201);

    fake.fake().manifest.only_rates = false;
    shop.admin("POST /admin/v1/extensions/rates/refresh", json!({})).await;
    assert_eq!(place(&shop, "b", teas(2)).await.json()["code"], "advice_unavailable");
}

#[tokio::test]
async fn the_owners_are_asked_about_an_extension_that_was_skipped_before_the_upgrade() {
    let (shop, _fake) = open(json!({})).await;
    let is_asked =
        async || get(&shop, "/admin/v1/cluster/findings").await.to_string().contains("advice_skipped");
    assert!(!is_asked().await);
    for (version, expected) in [(11, true), (shop::VERSIONS.most, false)] {
        shop.harness.core.active_version.store(version, std::sync::atomic::Ordering::Relaxed);
        update(&shop, json!({"on_failure": "continue"})).await;
        assert_eq!(is_asked().await, expected, "{version}");
    }
}

#[tokio::test]
async fn wrong_advice_is_a_failure_that_names_the_field() {
    let (shop, _first) = open(rates(json!({"name": "taken"}))).await;
    for (advice, field) in [
        (rates(json!({"price": euros(-1)})), "rates[0].price.amount"),
        (rates(json!({"price": euros(10_000_001)})), "rates[0].price.amount"),
        (rates(json!({"price": {"amount": 4.9}})), "rates[0].price.amount"),
        (rates(json!({"price": {"currency": "CHF"}})), "rates[0].price.currency"),
        (rates(json!({"name": "post"})), "rates[0].name"),
        (rates(json!({"name": "taken"})), "rates[0].name"),
        (json!({"rates": [rate(json!({})), rate(json!({}))]}), "rates[1].name"),
        (rates(json!({"title": "<b>Fast</b>"})), "rates[0].title"),
        (rates(json!({"min_days": 3, "max_days": 2})), "rates[0].max_days"),
        (json!({"hidden_payment_methods": ["transfer"]}), "hidden_payment_methods[0]"),
        (json!({"refusal": " "}), "refusal"),
        (json!({"refuse": "No."}), "refuse"),
    ] {
        let _fake = connect(&shop, "wrong", advice).await;
        let results = &quote(&shop, json!({})).await["pricing"]["advice"];
        assert_eq!([&results[0]["gave_rate"], &results[1]["has_failed"]], [true, true], "{field}");
        let stored = get(&shop, "/admin/v1/connections/wrong").await;
        has(&stored["failures"].to_string(), &[&format!("data.{field}: expected")]);
        shop.harness.run(shop::providers::RemoveConnection { name: "wrong".parse().unwrap() });
    }
}

#[tokio::test]
async fn slow_extensions_are_asked_together_and_stop_no_other_order() {
    let (shop, first) = open(json!({})).await;
    let fakes = [first, connect(&shop, "second", json!({})).await];
    shop.admin("PATCH /admin/v1/connections/second", json!({"on_failure": "continue"})).await;
    fakes.iter().for_each(|fake| fake.server.inject(ADVISE, Fault::Hold));
    let mut slow = std::pin::pin!(place(&shop, "slow", json!({})));
    let other = async {
        while fakes.iter().any(|fake| fake.server.held() == 0) {
            tokio::time::sleep(std::time::Duration::from_millis(2)).await;
        }
        // Asked in turn, the first one would have timed out by now.
        fakes[0].server.release();
        place(&shop, "other", teas(2)).await.expect(201)
    };
    let other = tokio::select! {
        other = other => other,
        slow = &mut slow => panic!("the other order has waited for {}", slow.text),
    };
    let failed = |order: &Value| [0, 1].map(|at| order["pricing"]["advice"][at]["has_failed"] == true);
    assert_eq!([failed(&other), failed(&slow.await.expect(201))], [[false, false], [false, true]]);
}

#[tokio::test]
async fn using_up_the_budget_neither_dodges_advice_nor_stops_orders() {
    let shop = Shop::with(|config| {
        allow_fakes(config);
        config.rate_limit.advice_quote.per_minute = 1;
        config.rate_limit.advice_quote.burst = 1;
    })
    .await;
    let fake = connect(&shop, "rates", json!({"refusal": "No."})).await;
    assert_eq!(quote(&shop, teas(2)).await["obstacles"][0]["code"], "order_refused");
    assert_eq!(quote(&shop, teas(3)).await["pricing"]["advice"][0]["has_failed"], true);
    assert_eq!(place(&shop, "a", teas(3)).await.json()["code"], "order_refused");

    fake.fake().set_advice(json!({}));
    update(&shop, json!({"on_failure": "reject"})).await;
    let mut browser = shop.browser();
    browser.add_tea().await;
    let page = browser.page("/checkout").await;
    assert_eq!(browser.check_out("/checkout", &page, &[]).await.status, 303);
    assert_eq!(requests(&fake).len(), 3);
}

#[tokio::test]
async fn staff_work_without_advice() {
    let (shop, fake) = open(rates(json!({}))).await;
    shop.admin("PUT /admin/v1/shipping", json!({"methods": []})).await;
    let order = path(&place(&shop, "a", json!({})).await.expect(201));
    update(&shop, json!({"on_failure": "reject"})).await;
    let act = async |verb: &str, body| shop.admin(&format!("POST {order}/{verb}"), body).await;
    act("mark-paid", json!({})).await;
    let edited = act("edits", json!({"add": teas(1)["lines"]})).await;
    assert_eq!(
        (&edited["total"], &edited["pricing"]["advice"][0]["gave_rate"]),
        (&euros(1_838), &json!(true))
    );
    act("mark-paid", json!({})).await;

    let line = format!("PATCH {order}/contact");
    let moved = json!({"shipping_address": {"postal_code": "80331"}});
    has(
        &shop.harness.admin(&line, &["if-match: *"], &moved.to_string()).await.text,
        &["was for the old address"],
    );
    shop.admin(&line, merge_patch(moved, json!({"keep_amounts": true}))).await;
    act("fulfilments", json!({})).await;
    let exchange =
        json!({"lines": [{"line": 0, "quantity": 1}], "receive": {}, "refund": {"exchange": teas(1)}});
    assert_eq!(act("returns", exchange).await["settlement"]["exchanged"], euros(800));

    for (price, expected) in [(Value::Null, "a draft has no live rates"), (euros(500), "\"amount\":1300")] {
        let draft = shop.admin("POST /admin/v1/drafts", body(json!({"shipping_price": price}))).await;
        let line = format!("POST /admin/v1/drafts/{}/place", draft["id"].as_str().unwrap());
        has(
            &shop.harness.admin(&line, &["idempotency-key: d"], r#"{"payment": "paid"}"#).await.text,
            &[expected],
        );
    }
    assert_eq!(requests(&fake).len(), 1);
}
