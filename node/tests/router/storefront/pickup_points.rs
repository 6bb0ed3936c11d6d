//! Pickup points in the checkout and the store API, with the fake of Sendcloud.

use serde_json::{Value, json};
use shopnode_base::terms::STORE;
use shopnode_cluster::services::Core;
use shopnode_fakes::harness::Fault;
use shopnode_fakes::sendcloud::{self, HOME, Handle, PUBLIC_KEY, SECRET_KEY, TO_POINT};
use shopnode_gateway::testing::TestResponse;
use shopnode_workers::email::testing::emails;

use super::{Shop, euros, has};
use crate::console_forms::api;

const METHOD: (&str, &str) = ("shipping_method", "point");
const CONNECT: &str = "PUT /admin/v1/providers/sendcloud";

pub(super) async fn fake() -> Handle {
    sendcloud::serve(tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap()).unwrap()
}

async fn open() -> (Shop, Handle) {
    let fake = fake().await;
    let shop = Shop::with(|config| {
        config.shipping.sendcloud_base_url = fake.server.base_url().parse().ok();
        config.rate_limit.enabled = true;
        config.rate_limit.order.burst = 100;
    })
    .await;
    offer_points(&shop).await;
    (shop, fake)
}

pub(super) async fn offer_points(shop: &Shop) {
    shop.admin(CONNECT, json!({"public_key": PUBLIC_KEY, "secret_key": format!(" {SECRET_KEY}\n")})).await;
    shop.admin("PUT /admin/v1/shipping", methods(TO_POINT)).await;
}

fn methods(code: &str) -> Value {
    json!({"methods": [
        {"name": "post", "zone": ["DE"], "price": euros(490), "service": {"connection": "sendcloud", "code": HOME}},
        {"name": "island", "zone": ["DE/25980"], "price": euros(1_490)},
        {"name": "point", "zone": ["DE"], "price": euros(290),
         "service": {"connection": "sendcloud", "code": code, "needs_point": true}},
    ]})
}

async fn search(shop: &Shop, country: &str, postal_code: &str) -> TestResponse {
    let query = format!("shipping_method=point&country={country}&postal_code={postal_code}");
    shop.harness.call(&format!("GET /store/v1/pickup-points?{query}"), &[], "").await
}

/// Returns the ids of a kiosk, a locker, a florist and a closed shop.
pub(super) async fn near(shop: &Shop, country: &str, postal_code: &str) -> [String; 4] {
    let found = search(shop, country, postal_code).await.expect(200);
    [0, 1, 2, 3].map(|at| found["data"][at]["point"]["id"].as_str().unwrap().to_owned())
}

fn order(method: Option<&str>) -> Value {
    json!({
        "currency": "EUR", "lines": [{"sku": "TEA", "quantity": 1}], "email": "ada@example.com", "shipping_method": method,
        "shipping_address": {"name": "Ada", "line1": "Weg 3", "city": "Berlin", "postal_code": "10115", "country": "DE"},
    })
}

async fn place(shop: &Shop, key: usize, method: Option<&str>, point: Value) -> TestResponse {
    let mut body = order(method);
    body["pickup_point"] = point;
    body["payment"] = json!({"provider": "manual", "method": "transfer"});
    let key = format!("idempotency-key: an-order-to-a-pickup-point-{key}");
    shop.harness.call("POST /store/v1/orders", &[&key], &body.to_string()).await
}

#[track_caller]
fn is_refused_at(response: &TestResponse, pointer: &str) {
    assert_eq!(response.json()["errors"][0]["pointer"], pointer, "{}", response.text);
}

#[tokio::test]
async fn a_shopper_chooses_a_locker_and_everybody_sees_it() {
    let (shop, fake) = open().await;
    let mut browser = shop.browser();
    browser.add_tea().await;
    let page = browser.page("/checkout").await;
    let page = browser.check_out("/checkout/update", &page, &[METHOD]).await.text;
    has(
        &page,
        &["Blumen &amp; Pakete", "Marktplatz 7, 10115", "1.4\u{a0}km", "Mon–Fri 08:00–12:30, 14:00–18:30"],
    );
    let page =
        browser.check_out("/checkout/update", &page, &[METHOD, ("point_postal_code", " 20095")]).await.text;
    has(&page, &["Marktplatz 7, 20095"]);
    let [_, locker, _, closed] = near(&shop, "DE", "20095").await;
    for (point, number, text) in [
        ("", "", "Choose a pickup point"),
        (closed.as_str(), "", "not available for your order"),
        (locker.as_str(), "", "id=\"post_number-error\""),
        (locker.as_str(), "142", "id=\"post_number-error\""),
    ] {
        let fields = [METHOD, ("pickup_point", point), ("post_number", number)];
        has(&browser.check_out("/checkout", &page, &fields).await.text, &[text]);
    }
    has(&browser.page("/checkout").await, &[&format!("value=\"{locker}\" checked"), "</a>: Packstation 142"]);
    let fields = [METHOD, ("pickup_point", locker.as_str()), ("post_number", "1234 5678")];
    let placed = browser.check_out("/checkout", &page, &fields).await;
    assert_eq!(placed.status, 303, "{}", placed.text);
    // The keys, the requirements of two services, two searches, and two calls for each of two points.
    assert_eq!(fake.server.traffic().len(), 9);

    let stored = &shop.orders().await[0];
    assert_eq!(stored["shipping_address"]["line1"], "Weg 3");
    let sent = emails(&shop.harness.core.store().view().in_scope(STORE), shop.harness.app.clock.now());
    let export = shop.harness.admin("GET /admin/v1/exports/orders", &[], "").await.text;
    let page = browser.page(placed.header("location").trim_end_matches("/pay")).await;
    for text in [&page, &sent[0].text, &export, &stored.to_string()] {
        has(text, &["Packstation 142", "Bahnhofstraße 7", "20095", "12345678"]);
    }
}

#[tokio::test]
async fn an_outage_offers_home_delivery_which_keeps_no_point() {
    let (shop, fake) = open().await;
    let [kiosk, ..] = near(&shop, "DE", "20095").await;
    let mut browser = shop.browser();
    browser.add_tea().await;
    let page = browser.page("/checkout").await;
    fake.server.inject("service-points", Fault::FailBefore);
    has(
        &browser.check_out("/checkout/update", &page, &[METHOD]).await.text,
        &["Choose delivery to your address"],
    );
    assert_eq!(browser.check_out("/checkout", &page, &[("pickup_point", &kiosk)]).await.status, 303);
    assert_eq!(shop.orders().await[0]["pickup_point"], Value::Null);

    fake.server.inject("service-points", Fault::FailBefore);
    place(&shop, 0, Some("point"), json!({"id": kiosk})).await.expect(201);
    shop.admin("PATCH /admin/v1/connections/sendcloud", json!({"offered": false})).await;
    place(&shop, 0, Some("point"), json!({"id": kiosk})).await.expect(201);
    place(&shop, 1, Some("point"), json!({"id": kiosk})).await.expect(503);
    browser.add_tea().await;
    assert!(!browser.page("/checkout").await.contains("value=\"point\""));
}

#[tokio::test]
async fn an_order_has_a_point_exactly_if_its_method_needs_one() {
    let (shop, _fake) = open().await;
    let [kiosk, locker, ..] = near(&shop, "DE", "10115").await;
    let cases = [
        ("point", Value::Null, "/pickup_point"),
        ("post", json!({"id": kiosk}), "/pickup_point"),
        ("point", json!({"id": kiosk, "name": "My own"}), "/pickup_point/name"),
        ("point", json!({"id": "kiosk"}), "/pickup_point/id"),
        ("point", json!({"id": near(&shop, "AT", "1010").await[0]}), "/pickup_point/id"),
        ("point", json!({"id": near(&shop, "DE", "25980").await[0]}), "/pickup_point/id"),
        ("point", json!({"id": locker}), "/pickup_point/post_number"),
    ];
    for (key, (method, point, pointer)) in cases.into_iter().enumerate() {
        is_refused_at(&place(&shop, key, Some(method), point).await, pointer);
    }
    assert_eq!(place(&shop, 9, None, Value::Null).await.expect(201)["pricing"]["shipping"]["method"], "post");
    for price in [Value::Null, euros(100)] {
        let mut draft = order(Some("point"));
        draft["shipping_price"] = price;
        assert_eq!(
            shop.admin("POST /admin/v1/draft-quotes", draft).await["obstacles"][0]["pointer"],
            "/shipping_method"
        );
    }
}

#[tokio::test]
async fn an_order_and_its_exchange_are_taxed_at_the_point() {
    let (shop, _fake) = open().await;
    // Heligoland is outside the VAT area.
    let [kiosk, ..] = near(&shop, "DE", "27498").await;
    let mut last = place(&shop, 0, Some("point"), json!({"id": kiosk})).await.expect(201);
    assert_eq!(last["tax"], euros(0));
    shop.admin(&format!("POST /admin/v1/orders/{}/mark-paid", last["id"].as_str().unwrap()), json!({})).await;
    for (service, keeps_point) in [(TO_POINT, true), ("dpd:shop", false)] {
        shop.admin("PUT /admin/v1/shipping", methods(service)).await;
        let path = format!("POST /admin/v1/orders/{}", last["id"].as_str().unwrap());
        shop.admin(&format!("{path}/fulfilments"), json!({})).await;
        let exchange = json!({"lines": [{"sku": "TEA", "quantity": 1}], "payment": "later"});
        shop.admin(
            &format!("{path}/returns"),
            json!({"lines": [{"line": 0, "quantity": 1}], "receive": {}, "refund": {"exchange": exchange}}),
        )
        .await;
        last = shop.orders().await.into_iter().max_by_key(|order| order["number"].as_u64()).unwrap();
        assert_eq!([last["pickup_point"].is_object(), last["tax"] == euros(0)], [keeps_point; 2], "{last}");
    }
}

#[tokio::test]
async fn keys_webhooks_services_and_searches_are_checked() {
    let (shop, _fake) = open().await;
    let wrong = json!({"public_key": PUBLIC_KEY, "secret_key": "another-secret"}).to_string();
    is_refused_at(&shop.harness.admin(CONNECT, &[], &wrong).await, "/secret_key");
    let unknown = methods(TO_POINT).to_string().replace("sendcloud", "sendclod");
    is_refused_at(
        &shop.harness.admin("PUT /admin/v1/shipping", &[], &unknown).await,
        "/methods/0/service/connection",
    );
    shop.harness.admin("DELETE /admin/v1/connections/sendcloud", &[], "").await.expect(409);

    // printf {} | openssl dgst -sha256 -hmac sendcloud-secret
    let signed = ["sendcloud-signature: 67e71357f7fe4a4e0c039a784e872a6e9477afde1a1e40bf9ee945a4332f476e"];
    for (fields, body, status) in [(&signed[..], "{}", 200), (&signed[..], "{ }", 400), (&[][..], "{}", 400)]
    {
        shop.harness.call("POST /hooks/sendcloud", fields, body).await.expect(status);
    }

    is_refused_at(&search(&shop, "DE", "101").await, "/postal_code");
    let mut statuses = Vec::new();
    for code in (10_100..10_140).chain([10_100]) {
        statuses.push(search(&shop, "DE", &code.to_string()).await.status.as_u16());
    }
    assert!(statuses.contains(&429) && statuses.ends_with(&[200]), "{statuses:?}");
}

#[tokio::test]
async fn an_older_checkout_offers_no_pickup_points() {
    let (shop, _fake) = open().await;
    let number = shop.push(&[("pages/checkout.html", "{{ page.shipping_methods|json }}")]);
    shop.harness.run(shop::storefront::PublishTheme { number: Some(number) });
    let mut browser = shop.browser();
    browser.add_tea().await;
    let offered = browser.post("/checkout/update", &[METHOD]).await.json();
    assert_eq!(
        json!([offered[0]["value"], offered[0]["is_chosen"], offered[1]]),
        json!(["post", true, null])
    );
}

#[tokio::test]
async fn a_label_goes_to_the_point_and_outlasts_a_change_of_keys() {
    let (shop, fake) = open().await;
    let [_, locker, ..] = near(&shop, "DE", "10115").await;
    let order =
        place(&shop, 0, Some("point"), json!({"id": locker, "post_number": "123456"})).await.expect(201);
    let path = format!("POST /admin/v1/orders/{}", order["id"].as_str().unwrap());
    shop.admin(&format!("{path}/mark-paid"), json!({})).await;
    shop.admin(&format!("{path}/labels"), json!({"weight_grams": 300})).await;
    crate::labels::work(&shop.harness).await;
    let sent = &fake.parcels()[0].request;
    assert_eq!([&sent["to_service_point"]["id"], &sent["to_address"]["po_box"]], [locker.as_str(), "123456"]);

    shop.admin(CONNECT, json!({"public_key": sendcloud::SECOND_PUBLIC_KEY, "secret_key": SECRET_KEY})).await;
    let (body, signature) = fake.set_status(fake.parcels()[0].id, "COLLECTED_BY_CUSTOMER").unwrap();
    let before = shop.harness.core.applied_now();
    shop.harness
        .call("POST /hooks/sendcloud", &[&format!("sendcloud-signature: {signature}")], &body)
        .await
        .expect(200);
    assert_eq!(shop.harness.core.applied_now(), before + 1, "the webhook schedules a look-up");
    crate::labels::work(&shop.harness).await;
    assert_eq!(shop.orders().await[0]["fulfilment_status"], "delivered");
}

#[tokio::test]
async fn the_customer_and_the_payment_provider_learn_where_the_parcel_really_goes() {
    let (shop, _fake) = open().await;
    let [kiosk, ..] = near(&shop, "DE", "20095").await;
    let placed = place(&shop, 0, Some("point"), json!({"id": kiosk})).await.expect(201);
    let id = placed["id"].as_str().unwrap();
    let view = || shop.harness.core.store().view().in_scope(STORE);
    let stored = shop::order::queries::get(&view(), id.parse().unwrap()).unwrap().unwrap();
    let to = stored.delivery_address().unwrap();
    assert_eq!([to.name, to.line1], ["Ada", "Marktplatz 7"]);

    let sender =
        json!({"name": "Tea", "line1": "Kai 7", "city": "Kiel", "postal_code": "24103", "country": "DE"});
    let home = json!({"weight_grams": 500, "service": HOME, "ignore_pickup_point": true});
    api(&shop.harness, "PATCH /admin/v1/storefront", json!({"identity": {"address": sender}})).await;
    api(&shop.harness, &format!("POST /admin/v1/orders/{id}/mark-paid"), json!({})).await;
    api(&shop.harness, &format!("POST /admin/v1/orders/{id}/labels"), home).await;
    crate::labels::work(&shop.harness).await;
    let sent = emails(&view(), shop.harness.app.clock.now());
    let text = &sent.iter().find(|it| it.text.contains("on its way")).unwrap().text;
    assert!(text.contains("Weg 3") && !text.contains("Kiosk"), "{text}");
}

#[tokio::test]
async fn a_paid_order_follows_the_corrected_code_of_its_service() {
    let (shop, fake) = open().await;
    shop.admin("PUT /admin/v1/shipping", methods("dhl_de:typo")).await;
    let [kiosk, ..] = near(&shop, "DE", "10115").await;
    let order = place(&shop, 0, Some("point"), json!({"id": kiosk})).await.expect(201);
    let path = format!("POST /admin/v1/orders/{}", order["id"].as_str().unwrap());
    shop.admin(&format!("{path}/mark-paid"), json!({})).await;
    shop.admin("PUT /admin/v1/shipping", methods(TO_POINT)).await;
    for (weight_grams, service) in [(300, "dhl_de:typo"), (301, TO_POINT)] {
        let label = shop.admin(&format!("{path}/labels"), json!({"weight_grams": weight_grams})).await;
        assert_eq!(label["service"], service);
        crate::labels::work(&shop.harness).await;
    }
    assert_eq!(fake.parcels()[0].request["to_service_point"]["id"], kiosk);
}

#[tokio::test]
async fn the_checkout_asks_for_a_phone_number_if_the_carrier_says_that_it_needs_one() {
    for is_down in [false, true] {
        let (shop, fake) = open().await;
        let mut table = methods(TO_POINT);
        table["methods"][0]["service"]["code"] = json!(sendcloud::EXPRESS);
        shop.admin("PUT /admin/v1/shipping", table).await;
        if is_down {
            fake.server.inject("shipping-options", Fault::FailBefore);
        }
        let mut browser = shop.browser();
        browser.add_tea().await;
        let page = browser.page("/checkout").await;
        let mut placed =
            browser.check_out("/checkout", &page, &[("phone", if is_down { "" } else { "-" })]).await;
        if !is_down {
            has(&placed.text, &["shipping tel\" required", "id=\"phone-error\""]);
            placed = browser.check_out("/checkout", &page, &[("phone", "030 901820")]).await;
        }
        assert_eq!(placed.status, 303, "{}", placed.text);
    }
}
