//! A privacy request reaches a person in every role, and nobody else.

use std::collections::BTreeSet;
use std::sync::atomic::Ordering;
use std::time::Duration;

use axum::body::Body;
use axum::http::Request;
use serde_json::{Value, json};
use shop::pagination::MAX_LIMIT;
use shop::user::account_mails;
use shopnode_base::terms::{READ_TIMEOUT, STORE};
use shopnode_cluster::services::Core;
use storage::{Direction, KeyRange, ReadBytes};

use super::{Shop, each, eur, id};
use crate::commerce::import_of;
use crate::sign_in::{browser, harness};

const GRACE: &str = "hopper@example.com";
const ADA: &str = "lovelace@example.com";
const ERASE: &str = "POST /admin/v1/privacy/erase";
const CUSTOMERS: &str = "Email,First Name,Last Name\nhopper@example.com,Grace B.,Hopper\n";
const ORDERS: &str = "Name,Email,Financial Status,Currency,Subtotal,Taxes,Total,Created at,Lineitem quantity,\
Lineitem name,Lineitem price,Billing Name\n\
#7,hopper@example.com,paid,EUR,10.00,0.00,10.00,2024-03-03 10:00:00 +0000,1,Tea,10.00,Grace Hopper\n";

/// Returns lines with a gift card for Grace and one for Alan.
async fn presents(shop: &Shop) -> Value {
    let variants = json!([{"sku": "GIFT", "prices": [eur(5000)]}]);
    let product = json!({"title": "Gift", "status": "published", "variants": variants, "details": {"is_gift_card": true}});
    shop.change("POST /admin/v1/products", product).await;
    json!([
        {"sku": "S0", "quantity": 1},
        {"sku": "GIFT", "quantity": 1, "recipient": {"name": "Grace Hopper", "email": GRACE}},
        {"sku": "GIFT", "quantity": 1, "recipient": {"name": "Alan Turing", "email": "turing@example.com"}},
    ])
}

/// Returns a shop that knows Grace in every role, and the ids of the records. The first is Ada's order.
async fn shop_with_grace() -> (Shop, Vec<String>) {
    let shop = Shop::open(harness(), "EUR", &[(1000, 1)]).await;
    let lines = presents(&shop).await;
    let create = async |path: &str, body: Value| {
        let answer = shop.send(&format!("POST {path}"), body).await;
        assert!(answer.status.is_success(), "{path}: {}", answer.text);
        id(&answer.json()).to_owned()
    };
    let order = create("/store/v1/orders", shop.body(json!({"email": ADA, "lines": lines}))).await;
    for action in ["mark-paid", "resend"] {
        shop.change(&format!("POST /admin/v1/orders/{order}/{action}"), json!({})).await;
    }
    let grace = create("/admin/v1/customers", json!({"email": GRACE, "name": "Grace Hopper"})).await;
    let firm = create("/admin/v1/customers", json!({"email": "office@example.com"})).await;
    let mut ids = vec![order.clone(), grace.clone()];
    for (path, body) in [
        ("/store/v1/orders", shop.body(json!({"email": GRACE}))),
        ("/store/v1/orders", shop.body(json!({"email": GRACE, "customer_id": grace}))),
        ("/store/v1/orders", shop.body(json!({"email": GRACE, "customer_id": firm}))),
        ("/store/v1/carts", json!({"currency": "EUR", "items": lines})),
        ("/admin/v1/drafts", json!({"currency": "EUR", "email": ADA, "lines": lines})),
        ("/admin/v1/drafts", json!({"currency": "EUR", "email": GRACE, "lines": shop.lines})),
        ("/store/v1/withdrawals", json!({"name": "Grace Hopper", "email": GRACE, "contract": "Tea"})),
        ("/store/v1/withdrawals", json!({"name": "Grace Hopper", "email": GRACE, "order_id": order})),
        ("/admin/v1/gift-cards", json!({"amount": eur(500), "email": {"to": GRACE}})),
        ("/admin/v1/gift-cards", json!({"amount": eur(500), "customer_id": grace, "note": "For Hopper"})),
    ] {
        ids.push(create(path, body).await);
    }
    shop.change(&format!("POST /admin/v1/orders/{}/notes", ids[2]), json!({"text": "Hopper called"})).await;
    shop.change("PUT /admin/v1/views/orders/Hers", json!({"query": "q=hopper%40example.com"})).await;
    for (file, kind) in [(CUSTOMERS, "customers"), (ORDERS, "orders")] {
        for is_preview in [true, false] {
            let query = format!("?kind={kind}&dry_run={is_preview}&keep_file={is_preview}");
            let job =
                import_of(file, &shop.harness, &query, &format!("idempotency-key: {kind}-{is_preview}"))
                    .await;
            assert_eq!(job["progress"]["failed"], 0, "{job}");
            ids.push(id(&job).to_owned());
        }
    }
    browser(&shop.harness, GRACE).await;
    (shop, ids)
}

fn names_grace(bytes: &[u8]) -> bool {
    String::from_utf8_lossy(bytes).to_ascii_lowercase().contains("hopper")
}

/// Returns the keys of the records in which Grace appears.
pub(super) fn stored_copies(shop: &Shop) -> BTreeSet<String> {
    let view = shop.harness.core.store().view().in_scope(STORE);
    let mut found = BTreeSet::new();
    for record in view.scan_bytes(KeyRange { start: vec![0], end: None }, Direction::Forward) {
        let (key, value) = record.unwrap();
        if names_grace(&key[..]) || names_grace(&value[..]) {
            found.insert(format!("{:02x?}", &key[..]));
        }
    }
    for (_, mail) in account_mails(&view, 100).unwrap() {
        if shop.harness.app.keys.account_mails.open(&mail.sealed).unwrap().to == GRACE {
            found.insert("a sealed email".to_owned());
        }
    }
    found
}

/// Returns the API's routes whose response or file names Grace, for any of the records or emails.
pub(super) async fn served_copies(shop: &Shop, ids: &[String]) -> BTreeSet<String> {
    let emails = each(&shop.get("/admin/v1/notifications").await["data"], "/cause_seq");
    let emails = Vec::from_iter(emails.as_array().unwrap().iter().map(Value::to_string));
    let document = shop.get("/openapi.json").await;
    let mut found = BTreeSet::new();
    for (route, methods) in document["paths"].as_object().unwrap() {
        if methods.get("get").is_none() || !route.contains("/v1/") || route.matches('{').count() > 1 {
            continue;
        }
        let values = if route.contains("/notifications/") { &emails[..] } else { ids };
        let paths = match route.split_once('{').zip(route.split_once('}')) {
            Some(((start, _), (_, end))) => {
                values.iter().map(|value| format!("{start}{value}{end}")).collect()
            }
            None => vec![route.clone()],
        };
        for path in paths {
            let request = Request::get(path)
                .header("host", "shop.example")
                .header("authorization", format!("Bearer {}", shop.harness.admin));
            if names_grace(&shop.harness.send_for_bytes(request.body(Body::empty()).unwrap()).await.2) {
                found.insert(route.clone());
            }
        }
    }
    found
}

#[tokio::test]
async fn no_response_and_no_stored_byte_names_an_erased_person() {
    let (shop, ids) = shop_with_grace().await;
    let served = served_copies(&shop, &ids).await;
    for route in ["orders/{id}", "exports/sqlite", "imports/{id}/changes", "notifications/{id}/text"] {
        assert!(served.contains(&format!("/admin/v1/{route}")), "the search misses {route}: {served:?}");
    }
    assert!(stored_copies(&shop).len() > 1);

    shop.change(ERASE, json!({"email": GRACE})).await;
    assert_eq!(stored_copies(&shop), BTreeSet::new());
    assert_eq!(served_copies(&shop, &ids).await, BTreeSet::new());
    assert_eq!(shop.get("/admin/v1/search?q=hopper").await["data"], json!([]));
    let order = shop.get(&format!("/admin/v1/orders/{}", ids[0])).await;
    assert_eq!([&order["email"], &order["lines"][2]["recipient"]["name"]], [ADA, "Alan Turing"]);
    let again = shop.send(ERASE, json!({"email": GRACE})).await.expect(200);
    assert_eq!(again, json!({"customers": 0, "guest_orders": 0, "drafts": 0}));
}

#[tokio::test]
async fn an_erasure_waits_for_a_read_model_that_is_behind_but_not_for_its_own_commands() {
    let shop = Shop::open(harness(), "EUR", &[(1000, 1)]).await;
    let core = &shop.harness.core;
    core.read_model_limit.store(core.applied_now(), Ordering::Relaxed);
    shop.place(json!({"email": GRACE})).await.expect(201);
    let catch_up = async {
        tokio::time::sleep(READ_TIMEOUT + Duration::from_millis(200)).await;
        core.read_model_limit.store(core.applied_now(), Ordering::Relaxed);
    };
    let (erased, ()) = tokio::join!(shop.send(ERASE, json!({"email": GRACE})), catch_up);
    assert_eq!(erased.expect(200)["guest_orders"], 1);
    assert_eq!(stored_copies(&shop), BTreeSet::new());
}

#[tokio::test]
async fn an_erasure_reaches_more_than_a_page_of_customers_with_one_address() {
    let shop = Shop::open(harness(), "EUR", &[(1000, 1)]).await;
    let customer = json!({"email": GRACE}).to_string();
    for _ in 0..=MAX_LIMIT {
        let client = format!("authorization: Bearer {}", shop.harness.client("customers:write").1);
        shop.harness.call("POST /store/v1/customers", &[&client], &customer).await.expect(201);
    }
    let erased = shop.send(ERASE, json!({"email": GRACE})).await.expect(200);
    assert_eq!(erased["customers"], MAX_LIMIT + 1);
}

#[tokio::test]
async fn a_draft_has_one_line_for_each_recipient() {
    let shop = Shop::with(&[(1000, 1)]).await;
    let cards = presents(&shop).await;
    let draft = |other: usize| json!({"currency": "EUR", "email": ADA, "lines": [cards[1], cards[other]]});
    shop.send("POST /admin/v1/drafts", draft(1)).await.expect(422);
    let saved = shop.send("POST /admin/v1/drafts", draft(2)).await.expect(201);
    let saved = shop.get(&format!("/admin/v1/drafts/{}", super::id(&saved))).await;
    assert_eq!(each(&saved["content"]["lines"], "/recipient/name"), json!(["Grace Hopper", "Alan Turing"]));
}

#[tokio::test]
async fn erasing_one_s_own_account_reaches_gift_cards() {
    let shop = Shop::open(harness(), "EUR", &[(1000, 1)]).await;
    let lines = presents(&shop).await;
    shop.place(json!({"email": ADA, "lines": lines})).await.expect(201);
    let session = browser(&shop.harness, GRACE).await;
    let erased =
        shop.harness.call("DELETE /store/v1/me", &[&session, "sec-fetch-site: same-origin"], "").await;
    assert_eq!(erased.status, 204, "{}", erased.text);
    assert_eq!(stored_copies(&shop), BTreeSet::new());
}

#[tokio::test]
async fn a_gift_message_in_a_customer_s_cart_is_exported_and_erased() {
    let shop = Shop::open(harness(), "EUR", &[(1000, 1)]).await;
    let mut gift = presents(&shop).await[2].take();
    gift["recipient"]["message"] = json!("From Hopper");
    let session = browser(&shop.harness, GRACE).await;
    let headers =
        [&session, "sec-fetch-site: same-origin", "content-type: application/json", "idempotency-key: cart"];
    let cart = json!({"currency": "EUR", "items": [gift]}).to_string();
    shop.harness.call("POST /store/v1/carts", &headers, &cart).await.expect(201);
    let export = shop.get(&format!("/admin/v1/privacy/export?email={GRACE}")).await;
    assert_eq!(export["cart_gift_messages"], json!(["From Hopper"]));
    shop.change(ERASE, json!({"email": GRACE})).await;
    assert_eq!(stored_copies(&shop), BTreeSet::new());
}

#[tokio::test]
async fn an_export_has_the_person_s_data_and_nobody_else_s() {
    let (shop, ids) = shop_with_grace().await;
    let ada = shop.get(&format!("/admin/v1/privacy/export?email={ADA}")).await.to_string();
    assert!(ada.contains(&ids[0]) && !names_grace(ada.as_bytes()) && !ada.contains("Turing"), "{ada}");

    let grace = shop.get(&format!("/admin/v1/privacy/export?email={GRACE}")).await;
    let counts = ["customers", "guest_orders", "drafts", "withdrawals", "gift_card_recipients"]
        .map(|name| grace[name].as_array().unwrap().len());
    assert_eq!(counts, [1, 2, 1, 2, 3]);
    for other in [ADA, "Turing", "office@", ids[0].as_str()] {
        assert!(!grace.to_string().contains(other), "{other}: {grace}");
    }
}

#[tokio::test]
async fn a_mere_recipient_is_found_and_erased() {
    let shop = Shop::with(&[(1000, 1)]).await;
    let lines = presents(&shop).await;
    shop.place(json!({"lines": lines})).await.expect(201);
    let page = shop.harness.admin(&format!("GET /console/customers/privacy?email={GRACE}"), &[], "").await;
    assert!(page.text.contains("Erase personal data"), "{}", page.text);
    assert_eq!(shop.send(ERASE, json!({"email": GRACE})).await.expect(200)["other_records"], 1);
}

#[tokio::test]
async fn a_paid_order_keeps_its_address_until_it_is_shipped() {
    let shop = Shop::with(&[(1000, 1)]).await;
    let customer = shop.send("POST /admin/v1/customers", json!({"email": ADA})).await.expect(201);
    let order = shop.placed(json!({"email": ADA, "customer_id": customer["id"]})).await;
    shop.act(&order, "mark-paid", json!({})).await;
    for (line, body) in [
        (format!("POST {order}/erase"), json!({})),
        (format!("POST /admin/v1/customers/{}/erase", id(&customer)), json!({})),
        (ERASE.to_owned(), json!({"email": ADA})),
    ] {
        let refused = shop.send(&line, body).await.expect(409);
        assert!(refused.to_string().contains("order 1001 is paid"), "{line}: {refused}");
    }
    assert_eq!(shop.get(&order).await["email"], ADA);

    shop.act(&order, "fulfilments", json!({})).await;
    shop.change(ERASE, json!({"email": ADA})).await;
    assert_eq!(shop.get(&order).await["email"], Value::Null);
}
