//! The shop through its HTTP API: who may see and change which object, and the answers to each caller.

use std::collections::BTreeMap;
use std::sync::atomic::Ordering;

use aws_lc_rs::hmac;
use serde_json::{Value, json};
use shop::broker::{CommitOffsets, CreateTopic, JoinGroup, Position, PublishEvent, queries};
use shopnode_base::terms::STORE;
use shopnode_cluster::services::Core;
use shopnode_gateway::testing::WEBHOOK_SECRET;
use shopnode_workers::backlog::{for_metrics, for_samples};

use crate::Harness;

const PLACE: &str = "POST /store/v1/orders";

/// A shop with one SKU at 9.99 EUR, ten of it in stock. It accepts invoices.
pub(super) async fn selling() -> Harness {
    let harness = Harness::new();
    harness.admin("POST /admin/v1/locations", &[], r#"{"name": "Main"}"#).await.expect(201);
    let product = r#"{"title": "Tea", "slug": "tea", "status": "published",
        "variants": [{"sku": "TEA-1", "prices": [{"amount": 999, "currency": "EUR"}]}]}"#;
    harness.admin("POST /admin/v1/products", &[], product).await.expect(201);
    let stock = r#"{"sku": "TEA-1", "on_hand": 10}"#;
    harness.admin("POST /admin/v1/stock/set", &["idempotency-key: stock"], stock).await.expect(200);
    harness
        .admin(
            "PATCH /admin/v1/settings",
            &["if-match: *"],
            r#"{"manual_payments": true, "manual_payments_for": "everyone"}"#,
        )
        .await
        .expect(200);
    harness
}

fn order(provider: Value) -> String {
    json!({
        "currency": "EUR", "email": "ada@example.com", "lines": [{"sku": "TEA-1", "quantity": 2}],
        "shipping_address": {"name": "Ada", "line1": "1 Main St", "city": "Berlin", "country": "DE"},
        "payment": provider,
    })
    .to_string()
}

fn invoice() -> String {
    order(json!({"provider": "manual"}))
}

async fn available(harness: &Harness) -> Value {
    harness.call("GET /store/v1/availability?sku=TEA-1", &[], "").await.expect(200)["data"][0]["available"]
        .clone()
}

/// Amounts and their sums are limited to 10^13 minor units.
#[tokio::test]
async fn what_a_cart_costs_is_told_within_bounds() {
    let harness = selling().await;
    let gold = r#"{"title": "Gold", "slug": "gold", "status": "published",
        "variants": [{"sku": "GOLD-1", "backorder": "allow", "prices": [{"amount": 10000000000000, "currency": "EUR"}]}]}"#;
    harness.admin("POST /admin/v1/products", &[], gold).await.expect(201);
    let cart = async |lines: &[(&str, u32)]| {
        let items: Vec<Value> =
            lines.iter().map(|(sku, quantity)| json!({"sku": sku, "quantity": quantity})).collect();
        let body = json!({"currency": "EUR", "items": items}).to_string();
        harness.call("POST /store/v1/carts", &[], &body).await.expect(201)
    };
    let most = json!({"amount": 10_000_000_000_000u64, "currency": "EUR"});
    let one = cart(&[("GOLD-1", 1)]).await;
    assert_eq!((&one["items"][0]["subtotal"], &one["total"]), (&most, &most));
    let two = cart(&[("GOLD-1", 2)]).await;
    assert_eq!((&two["items"][0]["subtotal"], &two["total"]), (&Value::Null, &Value::Null));
    let with_tea = cart(&[("GOLD-1", 1), ("TEA-1", 1)]).await;
    assert_eq!((&with_tea["items"][0]["subtotal"], &with_tea["total"]), (&most, &Value::Null));
}

#[tokio::test]
async fn what_was_made_is_found_where_its_location_says_also_with_an_umlaut() {
    let harness = Harness::new();
    let made = harness.admin("POST /admin/v1/categories", &[], r#"{"title": "Gr\u00fcner Tee"}"#).await;
    let location = made.header("location").to_owned();
    assert_eq!(location, "/admin/v1/categories/gr%C3%BCner-tee");
    let found = harness.admin(&format!("GET {location}"), &[], "").await.expect(200);
    assert_eq!(found["slug"], "gr\u{fc}ner-tee");
}

#[tokio::test]
async fn a_guest_sees_the_order_by_its_token_only() {
    let harness = selling().await;
    let placed = harness.call(PLACE, &["idempotency-key: a"], &invoice()).await;
    assert_eq!(
        placed.header("location"),
        format!("/store/v1/orders/{}", placed.json()["id"].as_str().unwrap())
    );
    let order = placed.expect(201);
    assert_eq!((&order["status"], &order["number"]), (&json!("open"), &json!(1001)));
    assert_eq!(order["return_status"], "none");
    assert_eq!(order["email"], Value::Null, "stored answers hold nothing personal");
    let path = format!("/store/v1/orders/{}", order["id"].as_str().unwrap());
    let token = format!("shopnode-order-token: {}", order["order_token"].as_str().unwrap());
    let seen = harness.call(&format!("GET {path}"), &[&token], "").await.expect(200);
    assert_eq!((&seen["email"], &seen["order_token"]), (&json!("ada@example.com"), &Value::Null));

    let (_, key) = harness.client("orders:place");
    let stranger = format!("authorization: Bearer {key}");
    for field in ["shopnode-order-token: x", "accept: */*", &stranger] {
        assert_eq!(harness.call(&format!("GET {path}"), &[field], "").await.status, 404, "{field}");
        let cancel = harness.call(&format!("POST {path}/cancel"), &[field, "idempotency-key: c"], "{}").await;
        assert_eq!(cancel.status, 404, "{field}");
    }
    assert_eq!(available(&harness).await, 8);
    let canceled =
        harness.call(&format!("POST {path}/cancel"), &[&token, "idempotency-key: c"], "").await.expect(200);
    assert_eq!(canceled["status"], "canceled");
    assert_eq!(available(&harness).await, 10);
}

#[tokio::test]
async fn staff_erase_what_is_personal_in_the_order_of_a_guest() {
    let harness = selling().await;
    let order = harness.call(PLACE, &["idempotency-key: a"], &invoice()).await.expect(201);
    let path = format!("/admin/v1/orders/{}", order["id"].as_str().unwrap());
    let erase = format!("POST {path}/erase");
    let (_, key) = harness.client("orders:place");
    assert_eq!(harness.call(&erase, &[&format!("authorization: Bearer {key}")], "").await.status, 403);
    let seen = harness.admin(&format!("GET {path}"), &[], "").await.expect(200);
    assert_eq!(seen["email"], "ada@example.com");

    for _ in ["now", "and again"] {
        assert_eq!(harness.admin(&erase, &[], "").await.status, 204);
    }
    let seen = harness.admin(&format!("GET {path}"), &[], "").await.expect(200);
    assert_eq!((&seen["email"], &seen["shipping_address"]), (&Value::Null, &Value::Null));
    assert_eq!((&seen["status"], &seen["total"]), (&order["status"], &order["total"]));
    let elsewhere = "POST /admin/v1/orders/ord_06fzz5q2ks5j8v1mcd0p8qf1w0/erase";
    assert_eq!(harness.admin(elsewhere, &[], "").await.verdict(), (404, "not_found".into()));
}

#[tokio::test]
async fn a_client_sees_its_own_orders_and_staff_see_all() {
    let harness = selling().await;
    let [one, other] = [harness.client("orders:place").1, harness.client("orders:place").1]
        .map(|key| format!("authorization: Bearer {key}"));
    let order = harness.call(PLACE, &[&one, "idempotency-key: a"], &invoice()).await.expect(201);
    assert_eq!(order["order_token"], Value::Null, "a client needs none");
    let path = format!("GET /store/v1/orders/{}", order["id"].as_str().unwrap());
    assert_eq!(harness.call(&path, &[&one], "").await.status, 200);
    assert_eq!(harness.call(&path, &[&other], "").await.status, 404);
    let own = async |field: &str| {
        harness.call("GET /store/v1/orders", &[field], "").await.expect(200)["data"].as_array().unwrap().len()
    };
    assert_eq!((own(&one).await, own(&other).await), (1, 0));
    assert_eq!(harness.call("GET /store/v1/orders", &[], "").await.status, 401);
    assert_eq!(harness.admin(&path, &[], "").await.status, 200);
    let all = harness.admin("GET /admin/v1/orders?status=open", &[], "").await.expect(200);
    assert_eq!(all["data"][0]["id"], order["id"]);
    assert_eq!(harness.call("GET /admin/v1/orders", &[&one], "").await.status, 403);
    let steps = harness
        .admin(&format!("GET /admin/v1/orders/{}/timeline", order["id"].as_str().unwrap()), &[], "")
        .await;
    let steps = steps.expect(200);
    let kinds =
        steps["data"][0]["events"].as_array().unwrap().iter().map(|event| event["type"].as_str().unwrap());
    assert!(kinds.into_iter().any(|kind| kind == "shopnode.order.placed.v1"), "{steps:#}");

    // A cursor of one client's list is not valid for another client.
    harness.call(PLACE, &[&one, "idempotency-key: b"], &invoice()).await.expect(201);
    let page = harness.call("GET /store/v1/orders?limit=1", &[&one], "").await.expect(200);
    let next = format!("GET /store/v1/orders?cursor={}", page["next_cursor"].as_str().unwrap());
    assert_eq!(harness.call(&next, &[&one], "").await.expect(200)["data"].as_array().unwrap().len(), 1);
    assert_eq!(harness.call(&next, &[&other], "").await.verdict(), (400, "invalid_parameter".into()));
}

#[tokio::test]
async fn placing_again_with_the_key_is_the_same_order() {
    let harness = selling().await;
    let first = harness.call(PLACE, &["idempotency-key: a"], &invoice()).await;
    let path = format!("POST /admin/v1/orders/{}/fulfilments", first.json()["id"].as_str().unwrap());
    harness.admin(&path, &["idempotency-key: f"], "").await.expect(201);
    let again = harness.call(PLACE, &["idempotency-key: a"], &invoice()).await;
    assert_eq!(
        (again.status.as_u16(), &again.text, again.header("idempotent-replayed")),
        (201, &first.text, "true")
    );
    let without = harness.call(PLACE, &[], &invoice()).await;
    assert_eq!(without.verdict(), (400, "idempotency_key_missing".into()));
    let broken = harness.call(PLACE, &[], "{").await;
    assert_eq!(broken.verdict(), (400, "idempotency_key_missing".into()), "told before the body is read");
}

#[tokio::test]
async fn what_is_left_of_a_partly_shipped_order_can_be_canceled() {
    let harness = selling().await;
    let placed = harness.call(PLACE, &["idempotency-key: a"], &invoice()).await.expect(201);
    let path = format!("POST /admin/v1/orders/{}", placed["id"].as_str().unwrap());
    let one = r#"{"lines": [{"line": 0, "quantity": 1}]}"#;
    harness.admin(&format!("{path}/fulfilments"), &["idempotency-key: f"], one).await.expect(201);
    let cancel = async |key: &str, body: &str| {
        harness.admin(&format!("{path}/cancel"), &[&format!("idempotency-key: {key}")], body).await
    };
    for whole in ["", "{}"] {
        let refused = cancel("whole", whole).await;
        assert_eq!(refused.verdict(), (409, "conflict".into()));
        assert!(refused.json()["detail"].as_str().unwrap().contains("`\"rest\": true`"), "{}", refused.text);
    }
    let both = r#"{"rest": true, "lines": [{"line": 0, "quantity": 1}]}"#;
    assert_eq!(cancel("both", both).await.verdict(), (422, "invalid_value".into()));
    assert_eq!(cancel("none", r#"{"lines": []}"#).await.verdict(), (422, "invalid_value".into()));
    let seen = cancel("rest", r#"{"rest": true}"#).await.expect(200);
    let line = &seen["lines"][0];
    assert_eq!((&line["quantity"], &line["shipped"], &line["canceled"]), (&json!(2), &json!(1), &json!(1)));
    assert_eq!((&seen["total"]["amount"], &seen["fulfilment_status"]), (&json!(999), &json!("fulfilled")));
    assert_eq!(available(&harness).await, 9);
}

#[tokio::test]
async fn refusals_point_at_the_line() {
    let harness = selling().await;
    let check = async |body: Value, status: u16, code: &str, pointer: &str| {
        let answer = harness.call(PLACE, &["idempotency-key: x"], &body.to_string()).await;
        assert_eq!(answer.verdict(), (status, code.to_owned()), "{}", answer.text);
        assert!(
            answer.json()["errors"][0]["pointer"].as_str().unwrap().starts_with(pointer),
            "{}",
            answer.text
        );
    };
    let body: Value = serde_json::from_str(&invoice()).unwrap();
    let with = |pointer: &str, value: Value| {
        let mut body = body.clone();
        *body.pointer_mut(pointer).unwrap() = value;
        body
    };
    check(with("/lines/0/quantity", json!(11)), 409, "out_of_stock", "/lines/0").await;
    check(with("/lines/0/sku", json!("NONE")), 422, "sku_not_sellable", "/lines/0").await;
    check(with("/lines/0/quantity", json!(0)), 422, "invalid_value", "/lines/0/quantity").await;
    check(with("/lines/0/quantity", json!([2])), 400, "malformed_body", "/lines/0/quantity").await;
    check(with("/currency", json!("XQX")), 422, "invalid_value", "/currency").await;
    check(with("/email", json!("nobody")), 422, "invalid_value", "/email").await;
    assert_eq!(available(&harness).await, 10);
}

#[tokio::test]
async fn a_cart_is_opened_by_its_token_and_becomes_an_order() {
    let harness = selling().await;
    let made = harness.call("POST /store/v1/carts", &[], r#"{"currency": "EUR"}"#).await.expect(201);
    let path = format!("/store/v1/carts/{}", made["id"].as_str().unwrap());
    let token = format!("shopnode-cart-token: {}", made["cart_token"].as_str().unwrap());
    let add = format!("POST {path}/items");
    let item = r#"{"sku": "TEA-1", "quantity": 1}"#;
    assert_eq!(harness.call(&add, &[], item).await.status, 404);
    let filled = harness.call(&add, &[&token], item).await;
    assert_eq!((filled.status.as_u16(), filled.header("etag")), (201, "\"r2\""), "{}", filled.text);
    assert_eq!(filled.json()["total"]["amount"], 999);
    let (_, key) = harness.client("orders:place");
    let stranger = format!("authorization: Bearer {key}");
    assert_eq!(
        harness.call(&format!("GET {path}"), &[&stranger, &token], "").await.status,
        404,
        "a client has its own"
    );
    let body = r#"{"email": "ada@example.com", "payment": {"provider": "manual"}}"#;
    let place = format!("POST {path}/place");
    let stale = harness.call(&place, &[&token, "idempotency-key: p", "if-match: \"r1\""], body).await;
    assert_eq!(stale.verdict(), (412, "cart_changed".into()));
    assert_eq!(harness.call(&place, &["idempotency-key: p"], body).await.status, 404);
    let order =
        harness.call(&place, &[&token, "idempotency-key: p", "if-match: \"r2\""], body).await.expect(201);
    assert_eq!((&order["cart_id"], &order["total"]["amount"]), (&made["id"], &json!(999)));
}

#[tokio::test]
async fn a_cart_says_what_has_changed_since_something_was_put_in() {
    let harness = selling().await;
    let body = r#"{"currency": "EUR", "items": [{"sku": "TEA-1", "quantity": 3}]}"#;
    let made = harness.call("POST /store/v1/carts", &[], body).await.expect(201);
    assert_eq!(made["items"][0]["problems"], json!([]));
    let token = format!("shopnode-cart-token: {}", made["cart_token"].as_str().unwrap());
    let path = format!("GET /store/v1/carts/{}", made["id"].as_str().unwrap());
    let listed = harness.admin("GET /admin/v1/products?limit=1", &[], "").await.expect(200);
    let product = format!("PATCH /admin/v1/products/{}", listed["data"][0]["id"].as_str().unwrap());
    let stock = async |on_hand: u32| {
        let key = format!("idempotency-key: stock-{on_hand}");
        let body = json!({"sku": "TEA-1", "on_hand": on_hand}).to_string();
        harness.admin("POST /admin/v1/stock/set", &[&key], &body).await.expect(200);
    };
    let check = async |problems: &[&str], sellable: bool| {
        let cart = harness.call(&path, &[&token], "").await.expect(200);
        let item = &cart["items"][0];
        let told: Vec<_> = item["problems"].as_array().unwrap().iter().map(|told| &told["code"]).collect();
        assert_eq!((json!(told), &item["sellable"]), (json!(problems), &json!(sellable)), "{item:#}");
        item["problems"].clone()
    };
    stock(2).await;
    assert_eq!(check(&["fewer_left"], true).await[0]["left"], 2);
    let dearer = r#"{"variants": [{"sku": "TEA-1", "prices": [{"amount": 1099, "currency": "EUR"}]}]}"#;
    harness.admin(&product, &["if-match: *"], dearer).await.expect(200);
    let told = check(&["fewer_left", "price_changed"], true).await;
    assert_eq!((&told[1]["before"]["amount"], &told[1]["now"]["amount"]), (&json!(999), &json!(1099)));
    stock(0).await;
    check(&["sold_out", "price_changed"], false).await;
    harness.admin(&product, &["if-match: *"], r#"{"status": "archived"}"#).await.expect(200);
    check(&["not_sold_any_more"], false).await;
}

pub fn signed(body: &str, secret: &str, timestamp_s: u64) -> String {
    let key = hmac::Key::new(hmac::HMAC_SHA256, secret.as_bytes());
    let tag = hmac::sign(&key, format!("{timestamp_s}.{body}").as_bytes());
    let hex: String = tag.as_ref().iter().map(|byte| format!("{byte:02x}")).collect();
    format!("stripe-signature: t={timestamp_s},v1={hex}")
}

#[tokio::test]
async fn a_webhook_is_believed_by_its_signature_and_answered_after_the_commit() {
    let harness = selling().await;
    let card = order(json!({"provider": "stripe", "method": "pm_card_visa"}));
    let placed = harness.call(PLACE, &["idempotency-key: a"], &card).await.expect(201);
    let attempt = placed["payment_attempt"]["id"].as_str().unwrap();
    let event = json!({
        "id": "evt_1", "object": "event", "type": "payment_intent.succeeded", "created": 1_800_000_000,
        "data": {"object": {
            "id": "pi_1", "object": "payment_intent", "created": 1_800_000_000, "amount": 1998, "amount_received": 1998, "amount_capturable": 0,
            "currency": "eur", "status": "succeeded", "capture_method": "automatic", "client_secret": null,
            "metadata": {"order": placed["id"], "attempt": attempt},
        }},
    })
    .to_string();
    let now_s = harness.app.clock.now_ms() / 1_000;
    let line = "POST /hooks/stripe";
    for field in [
        signed(&event, "another", now_s),
        signed(&event, WEBHOOK_SECRET, now_s - 3_600),
        "stripe-signature: t=1,v1=00".to_owned(),
        "accept: */*".to_owned(),
    ] {
        let answer = harness.call(line, &[&field], &event).await;
        assert_eq!(answer.verdict(), (400, "webhook_signature".into()), "{field}");
    }
    let path = format!("GET /admin/v1/orders/{}", placed["id"].as_str().unwrap());
    let seen = async || harness.admin(&path, &[], "").await.expect(200);
    assert_eq!(seen().await["payment_status"], placed["payment_status"], "nothing was believed");
    let right = signed(&event, WEBHOOK_SECRET, now_s);
    *harness.core.refuse.lock().unwrap() = Some(shopnode_base::unavailable::Unavailable::NoQuorum);
    assert_eq!(
        harness.call(line, &[&right], &event).await.status,
        503,
        "not committed: the provider sends it again"
    );
    *harness.core.refuse.lock().unwrap() = None;
    // The attempt is not recorded as sent yet. The provider's report counts all the same.
    assert_eq!(harness.call(line, &[&right], &event).await.expect(200)["received"], true);
    let paid = seen().await;
    assert_eq!((&paid["status"], &paid["payment_status"]), (&json!("open"), &json!("paid")), "{paid:#}");
    assert_eq!(harness.call(line, &[&right], &event).await.expect(200)["received"], true);
    assert_eq!(seen().await, paid, "told twice, noted once");
    let unmatched = harness.admin("GET /admin/v1/payments/unmatched", &[], "").await.expect(200);
    assert_eq!(unmatched["data"], json!([]));
    assert_eq!(
        harness.call("POST /hooks/sandbox", &[&right], &event).await.status,
        404,
        "it is not configured"
    );
}

const CSV: &str = "Handle,Title,Option1 Name,Option1 Value,Variant SKU,Variant Inventory Qty,Variant Price\n\
sencha,Sencha,Size,100 g,SEN-1,5,7.50\nsencha,,,200 g,SEN-2,x,14.00\nmatcha,Matcha,Size,50 g,MAT-1,3,19.90\n";

async fn import(harness: &Harness, query: &str, key: &str) -> Value {
    import_of(CSV, harness, query, key).await
}

pub(super) async fn import_of(csv: &str, harness: &Harness, query: &str, key: &str) -> Value {
    let fields = ["content-type: text/csv; charset=utf-8", key];
    let job = harness.admin(&format!("POST /admin/v1/imports{query}"), &fields, csv).await;
    assert_eq!(job.status, 202, "{}", job.text);
    end_of(harness, job.header("location")).await
}

pub(super) async fn end_of(harness: &Harness, job: &str) -> Value {
    for _ in 0..1_000 {
        let job = harness.admin(&format!("GET {job}"), &[], "").await.expect(200);
        if job["status"] != "running" {
            return job;
        }
        tokio::time::sleep(std::time::Duration::from_millis(5)).await;
    }
    panic!("the import does not end");
}

/// Each field is within its limit, but together they are too large for one command that is not compressed.
#[tokio::test]
async fn a_product_too_large_for_one_command_does_not_keep_the_others_out() {
    let harness = selling().await;
    harness.core.active_version.store(11, Ordering::Relaxed);
    let mut csv = String::from(
        "Handle,Title,Body (HTML),Option1 Name,Option1 Value,Option2 Name,Option2 Value,Option3 Name,Option3 Value,Variant SKU,Variant Price\n",
    );
    let long = "\u{8336}".repeat(255);
    let shorter = "\u{8336}".repeat(253);
    for variant in 0..100 {
        let [title, body, names] = match variant {
            0 => ["Long", &"x".repeat(32 * 1024), "A"],
            _ => ["", "", ""],
        };
        let (second, third) = if variant == 0 { ("B", "C") } else { ("", "") };
        csv += &format!(
            "long,{title},{body},{names},{variant:02}{shorter},{second},{long},{third},{long},LONG-{variant},1.00\n"
        );
    }
    csv += "sencha,Sencha,,Size,100 g,,,,,SEN-1,7.50\n";
    let job = import_of(&csv, &harness, "", "idempotency-key: long").await;
    assert_eq!((&job["status"], &job["progress"]["created"]), (&json!("completed"), &json!(1)), "{job}");
    assert_eq!(job["progress"]["failed"], 1, "{job}");
    let detail = job["errors"][0]["detail"].as_str().unwrap();
    assert!(detail.contains("256 KiB"), "{detail}");
}

#[tokio::test]
async fn what_waits_is_counted_in_the_state() {
    let harness = selling().await;
    let view = || harness.core.store().view().in_scope(STORE);
    let count = || for_metrics(&view(), harness.app.clock.now()).unwrap();
    harness.call(PLACE, &["idempotency-key: a"], &invoice()).await.expect(201);
    let card = order(json!({"provider": "sandbox", "method": "card_ok"}));
    harness.call(PLACE, &["idempotency-key: b"], &card).await.expect(201);

    let topic = CreateTopic { name: "acme".into(), partitions: 2, retention_days: None };
    harness.run(topic);
    harness.run(JoinGroup { group: "erp".into(), member: "m".into() });
    let told = json!({"topic": "acme", "kind": "acme.seen.v1", "key": "k", "data": "1"});
    let event = PublishEvent {
        topic: "acme".into(),
        kind: "acme.seen.v1".into(),
        key: "k".into(),
        data: told.to_string(),
    };
    harness.run(event);
    let done = |partitions: &[u16]| {
        let position = |partition| Position { topic: "acme".into(), partition, seq: 2 };
        let positions = partitions.iter().copied().map(position).collect();
        harness.run(CommitOffsets { group: "erp".into(), epoch: 1, positions });
        count()
    };
    let last = queries::last_seq(&harness.core.store().view().in_scope(STORE)).unwrap();
    assert_eq!(
        done(&[0]).group_lag,
        BTreeMap::from([("erp".to_owned(), last)]),
        "the other one has not begun"
    );
    let backlog = done(&[1]);
    assert_eq!(backlog.group_lag, BTreeMap::from([("erp".to_owned(), last - 2)]));
    // A manual payment, and one by card.
    assert_eq!(backlog.payments["created"], 2);
    assert_eq!((backlog.payments["authorized"], backlog.active_holds, backlog.payments_due), (0, 1, 1));

    for number in 0..200 {
        harness.run(JoinGroup { group: format!("billing-{number}"), member: "m".into() });
    }
    let sample = for_samples(&view(), harness.app.clock.now()).unwrap();
    assert_eq!(sample.group_lag.len(), 201);
    assert_eq!(sample.payments_due, backlog.payments_due, "both set the same gauge");
}

#[tokio::test]
async fn a_file_with_too_many_rows_is_refused_whole() {
    let harness = selling().await;
    let rows = shopnode_files::import::MAX_ROWS as usize;
    let csv = format!(
        "Handle,Title,Variant SKU,Variant Price\nsencha,Sencha,SEN-1,7.50\n{}matcha,Matcha,MAT-1,9.90\n",
        "sencha,,,\n".repeat(rows - 1)
    );
    let job = import_of(&csv, &harness, "", "idempotency-key: large").await;
    assert_eq!((&job["status"], &job["progress"]["created"]), (&json!("failed"), &json!(0)), "{job:#}");
    assert_eq!(
        (&job["progress"]["failed"], &job["errors"][0]["row"]),
        (&json!(1), &json!(rows + 2)),
        "{job:#}"
    );
    assert!(job["errors"][0]["detail"].as_str().unwrap().contains("split it"), "{job:#}");
}

#[tokio::test]
async fn an_import_tells_errors_by_row_and_doing_it_twice_changes_nothing() {
    let harness = selling().await;
    let dry = import(&harness, "?dry_run=true", "idempotency-key: dry").await;
    assert_eq!(
        (&dry["status"], &dry["dry_run"], &dry["progress"]["failed"]),
        (&json!("completed"), &json!(true), &json!(1))
    );
    assert_eq!(
        (&dry["errors"][0]["row"], &dry["errors"][0]["column"]),
        (&json!(3), &json!("Variant Inventory Qty"))
    );
    assert_eq!(
        harness.admin("GET /admin/v1/products", &[], "").await.json()["data"].as_array().unwrap().len(),
        1
    );

    let first = import(&harness, "", "idempotency-key: i").await;
    assert_eq!(
        (&first["progress"]["created"], &first["progress"]["done"]),
        (&json!(1), &first["progress"]["total"])
    );
    assert_eq!(
        import(&harness, "", "idempotency-key: i").await["id"],
        first["id"],
        "the same request is the same job"
    );
    let before = harness.core.store_digest();
    let events =
        harness.admin("GET /admin/v1/events?limit=100", &[], "").await.expect(200)["next_after"].clone();
    let again = import(&harness, "", "idempotency-key: again").await;
    assert_eq!((&again["progress"]["created"], &again["progress"]["unchanged"]), (&json!(0), &json!(1)));
    assert_ne!(before, harness.core.store_digest(), "the job itself is new");
    let line = format!("GET /admin/v1/events?after={events}&limit=100");
    let news = harness.admin(&line, &[], "").await.expect(200);
    let kinds: Vec<&str> =
        news["data"].as_array().unwrap().iter().filter_map(|event| event["type"].as_str()).collect();
    assert_eq!(kinds, ["shopnode.job.completed.v1"]);
    let stock = harness.admin("GET /admin/v1/stock?sku=MAT-1", &[], "").await.expect(200);
    assert_eq!(stock["data"][0]["on_hand"], 3);
}

/// A product whose SKU belongs to another product is skipped. The stock of that SKU does not change.
#[tokio::test]
async fn an_import_leaves_the_stock_of_other_products_alone() {
    let harness = selling().await;
    import(&harness, "", "idempotency-key: i").await;
    let csv = "Handle,Title,Option1 Name,Option1 Value,Variant SKU,Variant Inventory Qty,Variant Price\n\
        houjicha,Houjicha,Size,50 g,HOU-1,7,9.90\nhoujicha,,,100 g,MAT-1,99,19.90\nkukicha,Kukicha,Size,50 g,KUK-1,4,6.90\n";
    for (query, key) in [("?dry_run=true", "idempotency-key: dry"), ("", "idempotency-key: other")] {
        let job = import_of(csv, &harness, query, key).await;
        let progress = &job["progress"];
        assert_eq!((&progress["created"], &progress["failed"]), (&json!(1), &json!(1)), "{query}: {job:#}");
        assert_eq!(progress["done"], progress["total"], "{query}: {job:#}");
        let error = &job["errors"][0];
        assert_eq!((&error["row"], &error["column"]), (&json!(3), &json!("Variant SKU")), "{query}: {job:#}");
    }
    let on_hand = async |sku: &str| {
        let stock = harness.admin(&format!("GET /admin/v1/stock?sku={sku}"), &[], "").await;
        stock.json()["data"][0]["on_hand"].clone()
    };
    assert_eq!((on_hand("MAT-1").await, on_hand("KUK-1").await), (json!(3), json!(4)));
}

#[tokio::test]
async fn a_job_that_a_stop_has_interrupted_is_ended_at_the_next_start() {
    use shop::broker::Outcome;
    use shop::job::{CreateJob, JobKind};
    let harness = Harness::new();
    let of_node = |node, dry_run| match harness.run(CreateJob {
        kind: JobKind::ProductImport,
        node,
        dry_run,
        total: 9,
    }) {
        shop::Outcome::Broker(Outcome::Job { id }) => id,
        other => panic!("{other:?}"),
    };
    let ended = async |id, advice: &str| {
        shopnode_app::jobs::resume_jobs(harness.app.clone()).await;
        let job = harness.admin(&format!("GET /admin/v1/jobs/{id}"), &[], "").await.expect(200);
        assert_eq!(job["status"], "failed");
        assert!(job["detail"].as_str().unwrap().contains(advice), "{job}");
    };
    let mine = of_node(1, false);
    let another_s = of_node(2, true);
    ended(mine, "upload the file again").await;
    let job = harness.admin(&format!("GET /admin/v1/jobs/{another_s}"), &[], "").await.expect(200);
    assert_eq!(job["status"], "running");

    // Another node has received a newer file meanwhile. Jobs of the same millisecond have no order.
    let mine = of_node(1, false);
    tokio::time::sleep(std::time::Duration::from_millis(5)).await;
    of_node(2, false);
    ended(mine, "a newer import").await;
}

#[tokio::test]
async fn a_customer_s_export_has_all_orders_page_by_page_and_is_for_staff() {
    let harness = selling().await;
    let (_, key) = harness.client("orders:place customers:write customers:read");
    let client = format!("authorization: Bearer {key}");
    let made = harness
        .call("POST /store/v1/customers", &[&client], r#"{"email": "ada@example.com"}"#)
        .await
        .expect(201);
    let mut body: Value = serde_json::from_str(&invoice()).unwrap();
    body["customer_id"] = made["id"].clone();
    body["lines"][0]["quantity"] = json!(1);
    for key in ["a", "b", "c", "d"] {
        let field = format!("idempotency-key: {key}");
        harness.call(PLACE, &[&client, &field], &body.to_string()).await.expect(201);
    }
    let path = format!("/admin/v1/customers/{}/export", made["id"].as_str().unwrap());
    assert_eq!(harness.call(&format!("GET {path}"), &[&client], "").await.status, 403);
    for limit in [1, 2, 3, 100] {
        let mut numbers = Vec::new();
        let mut cursor = String::new();
        loop {
            let page = harness.admin(&format!("GET {path}?limit={limit}{cursor}"), &[], "").await.expect(200);
            assert_eq!(page["customer"]["email"], "ada@example.com");
            numbers.extend(
                page["orders"]["data"]
                    .as_array()
                    .unwrap()
                    .iter()
                    .map(|order| order["number"].as_u64().unwrap()),
            );
            match page["orders"]["next_cursor"].as_str() {
                Some(next) => cursor = format!("&cursor={next}"),
                None => break,
            }
        }
        // Orders of the same millisecond have no order.
        numbers.sort_unstable();
        assert_eq!(numbers, [1001, 1002, 1003, 1004], "by {limit}");
    }
    let other = harness
        .call("POST /store/v1/customers", &[&client], r#"{"email": "eve@example.com"}"#)
        .await
        .expect(201);
    let page = harness.admin(&format!("GET {path}?limit=1"), &[], "").await.expect(200);
    let stolen = format!(
        "GET /admin/v1/customers/{}/export?cursor={}",
        other["id"].as_str().unwrap(),
        page["orders"]["next_cursor"].as_str().unwrap()
    );
    assert_eq!(harness.admin(&stolen, &[], "").await.verdict(), (400, "invalid_parameter".into()));
}

#[tokio::test]
async fn a_product_larger_than_a_log_entry_is_created_and_archived() {
    let harness = selling().await;
    let variant = |number: u32| {
        let [a, b, c] = ["a", "b", "c"].map(|letter| format!("{number} {}", letter.repeat(240)));
        let options = json!({"a": a, "b": b, "c": c});
        json!({"sku": format!("L-{number}"), "options": options, "prices": [{"amount": 999, "currency": "EUR"}]})
    };
    let variants = Vec::from_iter((0..400).map(variant));
    let product = json!({"title": "Large", "options": ["a", "b", "c"], "variants": variants});
    let created = harness.admin("POST /admin/v1/products", &[], &product.to_string()).await.expect(201);
    let line = format!("PATCH /admin/v1/products/{}", created["id"].as_str().unwrap());
    let before = harness.core.log_bytes.load(Ordering::Relaxed);
    let patch = r#"{"title": "Old", "status": "archived"}"#;
    let archived = harness.admin(&line, &["if-match: *"], patch).await.expect(200);
    assert_eq!(archived["variants"], created["variants"]);
    assert!(harness.core.log_bytes.load(Ordering::Relaxed) - before < 16 << 10);
}

#[tokio::test]
async fn a_shipping_table_larger_than_a_log_entry_is_stored() {
    let harness = selling().await;
    let method = |number: u32| {
        let zone = Vec::from_iter((0..2_000).map(|code| format!("DE/{}", 10_000 + number * 2_000 + code)));
        json!({"name": format!("m{number}"), "zone": zone, "price": {"amount": 490, "currency": "EUR"}})
    };
    let table = json!({"methods": Vec::from_iter((0..16).map(method))});
    let before = harness.core.log_bytes.load(Ordering::Relaxed);
    let stored = harness.admin("PUT /admin/v1/shipping", &[], &table.to_string()).await;
    assert!(stored.status.is_success(), "{}", stored.status);
    assert!(harness.core.log_bytes.load(Ordering::Relaxed) - before > 256 << 10);
}
