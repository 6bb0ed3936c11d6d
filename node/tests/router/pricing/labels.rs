//! Labels from the request to the delivery, with the worker's calls to a fake carrier.

use std::sync::atomic::Ordering;

use serde_json::{Value, json};
use shop::ids::LabelId;
use shop::label::{IN_FLIGHT_MILLIS, Report, ReportLabel, Street};
use shop::pricing::tax::needs_customs;
use shop::providers::SetConnection;
use shop::restore::RecordRestore;
use shop::{Currency, Money, Private};
use shopnode_api_types::merge_patch;
use shopnode_base::terms::STORE;
use shopnode_cluster::services::Core;
use shopnode_fakes::harness::Fault;
use shopnode_fakes::sendcloud::{self, HOME, Handle, QUEUED};
use shopnode_gateway::testing::TestResponse;
use shopnode_integrations::carrier::{Party, Shipment};
use shopnode_workers::email::testing::emails;

use super::{Shop, each, id, to};
use crate::Harness;
use crate::labels::{Worker, take_lease};

fn address() -> Value {
    json!({"name": "Tea GmbH", "line1": "Markt 5", "postal_code": "20095", "city": "Hamburg", "country": "DE"})
}

/// Opens a shop that invoices each shipment, with order 1001 for three of its ten units.
async fn open() -> (Shop, Handle) {
    let fake = sendcloud::serve(tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap()).unwrap();
    let url = fake.server.base_url().parse().unwrap();
    let harness = Harness::with(|config| config.shipping.sendcloud_base_url = Some(url));
    // Nothing may rely on this node's clock agreeing with the leader's.
    harness.core.behind_ms.store(60_000, Ordering::Relaxed);
    let mut shop = Shop::open(harness, "EUR", &[]).await;
    shop.add(1_000, 3, json!({"tracks_stock": true, "weight_grams": 200})).await;
    shop.set_on_hand(10).await;
    shop.tax(json!({})).await;
    let storefront = json!({"access": "open", "identity": {"address": address(), "vat_id": "DE123456789"}});
    shop.change("PATCH /admin/v1/storefront", storefront).await;
    shop.change("PATCH /admin/v1/invoice-settings", json!({"issue_on": "shipment"})).await;
    let keys = json!({"public_key": sendcloud::PUBLIC_KEY, "secret_key": sendcloud::SECRET_KEY});
    shop.change("PUT /admin/v1/providers/sendcloud", keys).await;
    shop.order(json!({})).await;
    shop.change("POST /admin/v1/orders/1001/mark-paid", json!({})).await;
    (shop, fake)
}

impl Shop {
    async fn set_on_hand(&self, on_hand: u32) {
        self.change("POST /admin/v1/stock/set", json!({"sku": "S0", "on_hand": on_hand})).await;
    }

    async fn request_label(&self, changes: Value) -> TestResponse {
        self.send("POST /admin/v1/orders/1001/labels", merge_patch(json!({"service": HOME}), changes)).await
    }

    /// Returns the order's latest label after the worker's next call.
    async fn next_call(&self) -> Value {
        crate::labels::work(&self.harness).await;
        self.get("/admin/v1/labels?order=1001").await["data"].as_array_mut().unwrap().pop().unwrap()
    }

    async fn buy_label(&self, changes: Value) -> Value {
        self.request_label(changes).await.expect(201);
        self.next_call().await
    }

    async fn cancel_label(&self, label: &Value, force: bool) -> TestResponse {
        self.send(&format!("POST /admin/v1/labels/{}/cancel", id(label)), json!({"force": force})).await
    }

    /// Returns the order's status, the number of its shipments, and the units on hand and committed.
    async fn shipping_state(&self) -> Value {
        let order = self.get("/admin/v1/orders/1001").await;
        let stock = self.get("/admin/v1/stock?sku=S0").await;
        let row = &stock["data"][0];
        json!([
            order["status"],
            order["fulfilments"].as_array().unwrap().len(),
            row["on_hand"],
            row["committed"]
        ])
    }
}

#[track_caller]
fn says(text: &Value, part: &str) {
    assert!(text.to_string().contains(part), "{text} lacks {part}");
}

#[tokio::test]
async fn a_lost_response_buys_one_label_and_tracking_only_moves_forward() {
    let (shop, fake) = open().await;
    fake.server.inject("POST /announce", Fault::LoseResponse);
    let label = shop.buy_label(json!({})).await;
    assert!(label["state"] == "requested" && label["last_error"].is_string(), "{label}");
    assert_eq!(shop.shipping_state().await, json!(["open", 0, 10, 3]));
    let label = shop.next_call().await;
    assert_eq!(
        json!([label["state"], label["weight_grams"], label["last_error"]]),
        json!(["bought", 600, null])
    );
    assert_eq!(shop.shipping_state().await, json!(["completed", 1, 7, 0]));
    let purchases =
        fake.server.traffic().iter().filter(|call| call.to_string().contains("/announce")).count();
    assert_eq!(purchases, 1);

    let parcel = fake.parcels().remove(0);
    for (reported, shown) in [
        ("AWAITING_CUSTOMER_PICKUP", "ready_for_pickup"),
        ("SORTED", "ready_for_pickup"),
        ("CANCELLED", "ready_for_pickup"),
        ("DELIVERED", "delivered"),
    ] {
        fake.set_status(parcel.id, reported);
        assert_eq!(shop.next_call().await["parcel_status"], shown);
        shop.cancel_label(&label, false).await.expect(409);
    }
    assert_eq!(shop.get("/admin/v1/orders/1001").await["fulfilment_status"], "delivered");
    let view = shop.harness.core.store().view().in_scope(STORE);
    assert!(shop::label::queries::lanes(&view).unwrap().is_empty());
    let sent = emails(&view, shop.harness.app.clock.now());
    assert_eq!(sent.iter().filter(|email| email.text.contains(&parcel.tracking_number())).count(), 1);
    drop(view);

    says(&label, "tracking.example");
    shop.change("POST /admin/v1/orders/1001/erase", json!({})).await;
    for path in ["/admin/v1/labels", "/admin/v1/orders/1001", "/admin/v1/audit"] {
        assert!(!shop.get(path).await.to_string().contains("tracking.example"), "{path}");
    }
}

#[tokio::test]
async fn a_worker_whose_clock_is_ahead_buys_but_waits_for_a_purchase_in_flight() {
    let (shop, fake) = open().await;
    let mut connection = Box::new(shop.harness.app.connection("sendcloud").unwrap());
    connection.shipping.as_mut().unwrap().key_lifetime_seconds = 0;
    shop.harness.run(SetConnection { if_revision: None, connection });
    let work = async |ahead_ms| {
        for _ in 0..2 {
            Worker { ahead_ms, ..Worker::new(&shop.harness) }.work().await;
        }
        fake.parcels().len()
    };
    shop.request_label(json!({"lines": [{"line": 0, "quantity": 1}]})).await.expect(201);
    assert_eq!(work(3_600_000).await, 1);

    fake.server.inject("POST /announce", Fault::FailBefore);
    shop.buy_label(json!({})).await;
    assert_eq!(work(3_600_000).await, 1);
    shop.harness.core.ahead_ms.store(IN_FLIGHT_MILLIS, Ordering::Relaxed);
    assert_eq!(work(0).await, 2);
}

#[tokio::test]
async fn a_refusal_is_final_once_no_earlier_purchase_is_in_flight() {
    let (shop, fake) = open().await;
    fake.server.inject("POST /announce", Fault::FailBefore);
    shop.buy_label(json!({"weight_grams": 40_000})).await;
    assert_eq!(shop.next_call().await["state"], "requested");
    shop.harness.core.ahead_ms.store(IN_FLIGHT_MILLIS, Ordering::Relaxed);
    shop.next_call().await;
    assert_eq!(shop.next_call().await["state"], "failed");
}

#[tokio::test]
async fn a_worker_that_loses_its_lease_reports_its_own_purchase_and_makes_no_other() {
    let (shop, fake) = open().await;
    let harness = &shop.harness;
    shop.request_label(json!({"weight_grams": 40_000})).await.expect(201);
    Worker { after_commit: &|| drop(take_lease(harness, 2)), ..Worker::new(harness) }.work().await;
    assert_eq!(shop.get("/admin/v1/labels").await["data"][0]["state"], "failed");

    fake.server.inject("POST /announce", Fault::FailBefore);
    let label = id(&shop.buy_label(json!({})).await).parse().unwrap();
    harness.core.ahead_ms.store(IN_FLIGHT_MILLIS, Ordering::Relaxed);
    let get_permission = || {
        let report = Report::Absent(harness.app.health.shop_time());
        harness.run(ReportLabel { fence: take_lease(harness, 2), label, purchases: 1, report });
    };
    Worker { after_commit: &get_permission, ..Worker::new(harness) }.work().await;
    assert!(fake.parcels().is_empty());
}

#[tokio::test]
async fn a_request_claims_its_units_its_address_and_its_connection() {
    let (shop, fake) = open().await;
    let units = |quantity| json!([{"line": 0, "quantity": quantity}]);
    let label = shop.request_label(json!({"lines": units(2)})).await.expect(201);
    for (line, body) in [
        ("POST /labels", json!({"service": HOME, "lines": units(1)})),
        ("POST /fulfilments", json!({})),
        ("POST /cancel", json!({})),
        ("POST /cancel", json!({"lines": units(2)})),
        ("POST /edits", json!({"remove": units(2)})),
        ("POST /refunds", json!({"unshipped": units(2)})),
        ("PATCH /contact", json!({"shipping_address": {"line1": "2 Main St"}})),
    ] {
        says(
            &shop.send(&line.replace('/', "/admin/v1/orders/1001/"), body).await.expect(409),
            "is being bought",
        );
    }
    says(
        &shop.harness.admin("DELETE /admin/v1/connections/sendcloud", &[], "").await.expect(409),
        id(&label),
    );
    shop.change("POST /admin/v1/orders/1001/fulfilments", json!({"lines": units(1)})).await;
    assert_eq!(shop.cancel_label(&label, false).await.expect(200)["state"], "canceled");
    shop.next_call().await;
    assert!(fake.parcels().is_empty());

    let refused = shop.buy_label(json!({"street": "Secret Lane", "house_number": "999"})).await;
    assert_eq!(refused["state"], "failed");
    says(&refused["reason"], "does not know this house number");
    says(&shop.get("/admin/v1/privacy/export?email=ada@example.com").await, "Secret Lane");
    shop.request_label(json!({})).await.expect(201);
    // Staff cannot erase this paid order, but a restore may repeat an erasure.
    let order = id(&shop.get("/admin/v1/orders/1001").await).parse().unwrap();
    shop.harness.run(shop::order::EraseOrders { orders: vec![order] });
    assert_eq!((&shop.next_call().await["state"], fake.parcels().len()), (&json!("failed"), 1));
    for path in ["/admin/v1/labels", "/admin/v1/audit"] {
        assert!(!shop.get(path).await.to_string().contains("Secret"), "{path}");
    }
}

#[tokio::test]
async fn canceling_gives_the_units_back_unless_the_carrier_refuses() {
    let (shop, fake) = open().await;
    for (service, state) in [(HOME, "canceled"), (QUEUED, "canceling")] {
        let label = shop.buy_label(json!({"service": service})).await;
        shop.cancel_label(&label, false).await.expect(200);
        assert_eq!(shop.shipping_state().await, json!(["completed", 1, 7, 0]));
        assert_eq!(shop.next_call().await["state"], state);
        assert_eq!(shop.shipping_state().await, json!(["open", 0, 10, 3]));
        let deliver =
            format!("POST /admin/v1/fulfilments/{}/deliver", label["fulfilment_id"].as_str().unwrap());
        shop.send(&deliver, json!({})).await.expect(404);
    }
    let kinds = each(&shop.get("/admin/v1/invoices").await["data"], "/kind");
    assert_eq!(kinds, json!(["credit_note", "invoice", "credit_note", "invoice"]));

    let label = shop.buy_label(json!({})).await;
    fake.set_status(fake.parcels()[1].id, "CANCELLED");
    fake.set_status(fake.parcels()[2].id, "SORTED");
    shop.cancel_label(&label, false).await.expect(200);
    says(&shop.next_call().await["reason"], "can no longer be cancelled");
    assert_eq!(
        each(&shop.get("/admin/v1/labels").await["data"], "/state"),
        json!(["bought", "canceled", "canceled"])
    );
    assert_eq!(shop.shipping_state().await, json!(["completed", 1, 7, 0]));

    // A unit that a refund has restocked must not come back a second time.
    let refund = json!({"lines": [{"line": 0, "quantity": 1}], "restock": true});
    shop.change("POST /admin/v1/orders/1001/refunds", refund).await;
    shop.cancel_label(&label, true).await.expect(200);
    assert_eq!(shop.shipping_state().await, json!(["open", 0, 10, 2]));
}

#[tokio::test]
async fn a_cancellation_that_is_queued_at_the_carrier_frees_the_units() {
    let (shop, fake) = open().await;
    shop.buy_label(json!({})).await;
    fake.set_status(fake.parcels()[0].id, "CANCELLING");
    assert_eq!(shop.next_call().await["state"], "canceling");
    assert_eq!(shop.shipping_state().await, json!(["open", 0, 10, 3]));
    for (status, has_reason) in [("CANCELLATION_FAILED", true), ("CANCELLED", false)] {
        fake.set_status(fake.parcels()[0].id, status);
        assert_eq!(shop.next_call().await["reason"].is_string(), has_reason);
    }
}

#[tokio::test]
async fn nothing_has_left_if_a_refunded_order_loses_its_label() {
    for refund in [json!({}), json!({"lines": [{"line": 0, "quantity": 3}], "restock": true})] {
        let (shop, _fake) = open().await;
        let label = shop.buy_label(json!({})).await;
        shop.change("POST /admin/v1/orders/1001/refunds", refund).await;
        shop.cancel_label(&label, false).await.expect(200);
        shop.next_call().await;
        assert_eq!(shop.shipping_state().await, json!(["canceled", 0, 10, 0]));
        assert_eq!(
            each(&shop.get("/admin/v1/orders/1001").await["refunds"], "/amount/amount"),
            json!([3_000])
        );
    }
}

#[tokio::test]
async fn the_refunded_units_of_a_canceled_label_are_canceled_and_not_refunded_again() {
    for restock in [false, true] {
        let (shop, _fake) = open().await;
        let units = |quantity| json!([{"line": 0, "quantity": quantity}]);
        let first = shop.buy_label(json!({"lines": units(1)})).await;
        let second = shop.buy_label(json!({})).await;
        shop.change("POST /admin/v1/orders/1001/refunds", json!({"lines": units(3), "restock": restock}))
            .await;
        for label in [first, second] {
            shop.cancel_label(&label, true).await.expect(200);
        }
        assert_eq!(shop.shipping_state().await, json!(["canceled", 0, 10, 0]));
        assert!(shop.emails().iter().all(|email| !email.text.contains("Your order now")));

        shop.ship_for(490).await;
        shop.order(json!({})).await;
        shop.change("POST /admin/v1/orders/1002/mark-paid", json!({})).await;
        let label =
            shop.send("POST /admin/v1/orders/1002/labels", json!({"service": HOME})).await.expect(201);
        crate::labels::work(&shop.harness).await;
        shop.change("POST /admin/v1/orders/1002/refunds", json!({"lines": units(1), "restock": restock}))
            .await;
        shop.cancel_label(&label, true).await.expect(200);
        assert_eq!(shop.shipping_state().await, json!(["canceled", 0, 10, 2]));
        for canceled in [json!({"lines": units(1)}), json!({})] {
            shop.change("POST /admin/v1/orders/1002/cancel", canceled).await;
        }
        let order = shop.get("/admin/v1/orders/1002").await;
        assert_eq!(each(&order["refunds"], "/amount/amount"), json!([1_000, 1_000, 1_490]));
    }
}

#[tokio::test]
async fn staff_hear_of_a_return_after_the_delivery() {
    let (shop, fake) = open().await;
    let label = shop.buy_label(json!({})).await;
    for (status, needs_attention) in [("DELIVERED", false), ("RETURNED_TO_SENDER", true)] {
        fake.set_status(fake.parcels()[0].id, status);
        shop.change(&format!("POST /admin/v1/labels/{}/refresh", id(&label)), json!({})).await;
        assert_eq!(shop.next_call().await["needs_attention"] == true, needs_attention);
    }
}

#[tokio::test]
async fn customs_get_the_reduced_price_and_each_parcel_its_share_of_the_freight() {
    let (mut shop, fake) = open().await;
    shop.tax(json!({"prices_include_tax": false})).await;
    shop.ship_for(490).await;
    shop.add(1_000, 2, json!({"hs_code": "0902.10", "origin": "JP", "weight_grams": 50})).await;
    shop.lines.remove(0);
    shop.order(to("CH")).await;
    let reduction = json!({"reason": "price_reduction", "line": 0, "amount": shop.money(500)});
    shop.change("POST /admin/v1/orders/1002/adjustments", reduction).await;
    for export_type in ["commercial_b2c", "commercial_b2b"] {
        let label = json!({"service": HOME, "lines": [{"line": 0, "quantity": 1}]});
        shop.change("POST /admin/v1/orders/1002/labels", label).await;
        crate::labels::work(&shop.harness).await;
        let sent = fake.parcels().pop().unwrap().request;
        assert_eq!(sent["parcels"][0]["parcel_items"][0]["price"]["value"], "7.50");
        assert_eq!(sent["customs_information"]["freight_costs"]["value"], "2.45");
        assert_eq!(sent["customs_information"]["export_type"], export_type);
        shop.change(
            "PATCH /admin/v1/orders/1002/contact",
            json!({"shipping_address": {"company": "Tee AG"}}),
        )
        .await;
    }
    shop.order(to("CH")).await;
    let cent = json!({"reason": "price_reduction", "line": 0, "amount": shop.money(1)});
    shop.change("POST /admin/v1/orders/1003/adjustments", cent).await;
    shop.change("POST /admin/v1/orders/1003/labels", json!({"service": HOME})).await;
    crate::labels::work(&shop.harness).await;
    assert_eq!(fake.parcels()[2].request["total_order_price"]["value"], "19.99");
    says(&shop.get("/admin/v1/carrier-services?connection=sendcloud").await, sendcloud::ABROAD);
}

#[tokio::test]
async fn a_withdrawal_during_the_purchase_cancels_the_label() {
    let (shop, fake) = open().await;
    fake.server.inject("POST /announce", Fault::LoseResponse);
    shop.buy_label(json!({})).await;
    shop.change(
        "POST /store/v1/withdrawals",
        json!({"name": "Ada", "email": "ada@example.com", "contract": "1001"}),
    )
    .await;
    assert_eq!(shop.next_call().await["state"], "canceling");
    says(&shop.next_call().await["reason"], "could no longer ship");
    assert_eq!(fake.parcels()[0].status, "CANCELLED");
    assert_eq!(shop.shipping_state().await, json!(["open", 0, 10, 3]));
    says(&shop.request_label(json!({})).await.expect(409), "has withdrawn");
}

#[tokio::test]
async fn a_restored_shop_adopts_the_label_that_it_has_lost() {
    let (shop, fake) = open().await;
    let app = &shop.harness.app;
    let party = Party { address: serde_json::from_value(address()).unwrap(), street: None, email: None };
    let lost = Shipment {
        reference: LabelId::of(id(&shop.get("/admin/v1/orders/1001").await).parse().unwrap(), 2),
        order_number: 1001,
        service: HOME.into(),
        from: party.clone(),
        to: Private(party),
        pickup_point: None,
        weight_grams: 600,
        items: Vec::new(),
        value: Money::new(3_000, Currency::EUR),
        freight: Money::new(0, Currency::EUR),
        is_for_business: false,
        needs_customs: false,
        invoice_number: None,
        tax_number: None,
    };
    let carrier = app.connections.carrier(&app.connection("sendcloud").unwrap()).unwrap();
    let given_up = Shipment { reference: LabelId::of(lost.reference.order(), 1), ..lost.clone() };
    for shipment in [given_up, lost] {
        carrier.buy(&shipment).await.unwrap();
    }
    fake.set_status(fake.parcels()[0].id, "CANCELLING");
    shop.harness.run(RecordRestore { moment: app.clock.now(), report: String::new() });
    let label = shop.buy_label(json!({})).await;
    says(&label["reason"], "after a restore");
    assert_eq!((&label["state"], fake.parcels().len()), (&json!("bought"), 2));
    assert_eq!(label["tracking"]["number"], fake.parcels()[1].tracking_number());
    let keys = json!({"public_key": sendcloud::SECOND_PUBLIC_KEY, "secret_key": sendcloud::SECRET_KEY});
    shop.change("PUT /admin/v1/providers/sendcloud", keys).await;
    shop.cancel_label(&label, false).await.expect(200);
    shop.next_call().await;
    for state in ["failed", "bought"] {
        assert_eq!(shop.buy_label(json!({})).await["state"], state);
    }
}

#[tokio::test]
async fn a_batch_has_a_result_for_each_order_and_buys_nothing_twice() {
    let (mut shop, fake) = open().await;
    shop.order(to("CH")).await;
    shop.order(json!({})).await;
    shop.change("PATCH /admin/v1/orders/1003/contact", json!({"shipping_address": {"line1": "Kade 1a1"}}))
        .await;
    shop.add(500, 2, json!({"hs_code": "0902.10", "origin": "JP", "weight_grams": 50})).await;
    shop.lines.remove(0);
    shop.order(to("CH")).await;
    let orders = Value::from_iter(
        (1001..=1005).map(|it| json!({"order": it.to_string(), "label": {"service": HOME}})),
    );
    let body = json!({"orders": orders}).to_string();
    let send = async |key| {
        shop.harness.admin("POST /admin/v1/labels", &[key], &body).await.expect(200)["data"].take()
    };
    let results = send("idempotency-key: first").await;
    for (at, part) in ["requested", "HS code", "house number", "requested", "not_found"].iter().enumerate() {
        says(&results[at], part);
    }
    says(&send("idempotency-key: second").await[0], "is being bought");
    shop.next_call().await;
    assert_eq!(send("idempotency-key: first").await, results);
    let batch =
        shop.get(&format!("/admin/v1/labels?batch={}", results[0]["label"]["batch"].as_str().unwrap())).await;
    assert_eq!((each(&batch["data"], "/state"), fake.parcels().len()), (json!(["bought", "bought"]), 2));
    says(&fake.parcels()[1].request, "090210");
    let moved = json!({"identity": {"address": {"country": "CH", "postal_code": "8001"}}});
    shop.change("PATCH /admin/v1/storefront", moved).await;
    for (order, needs_customs) in [(1001, false), (1004, true)] {
        assert_eq!(
            shop.get(&format!("/admin/v1/labels?order={order}")).await["data"][0]["needs_customs"],
            needs_customs
        );
    }

    let mut connection = Box::new(shop.harness.app.connection("sendcloud").unwrap());
    connection.account.is_live = false;
    shop.harness.run(SetConnection { if_revision: None, connection });
    says(&send("idempotency-key: third").await[2], "test mode");
}

#[test]
fn only_a_clear_house_number_is_split_off() {
    for (line, expected) in [
        ("Hauptstr.5a", "Hauptstr.|5a"),
        ("Hauptstraße5", "Hauptstraße|5"),
        ("Am Markt 12 b", "Am Markt|12 b"),
        ("Via Roma, 12/3", "Via Roma|12/3"),
        ("12 bis rue de la Paix", "rue de la Paix|12 bis"),
        ("221B Baker Street", "Baker Street|221B"),
    ] {
        assert_eq!(
            Street::split(line).map(|it| format!("{}|{}", it.name, it.house_number)).unwrap(),
            expected
        );
    }
    for line in [
        "Kade 1a1",
        "1e Jan Steenstraat",
        "Rose Cottage, Floor 2",
        "Straße 70",
        "Q7",
        "Rose Cottage",
        "5",
        "12 Main St Apt 4",
        "Flat 4",
        "Straße des 17. Juni",
        "Weg 10115",
        "12 N Main",
    ] {
        assert_eq!(Street::split(line), None, "{line}");
    }
}

#[test]
fn the_second_line_can_have_the_house_number() {
    let number = |line1, line2, version| {
        let address = merge_patch(address(), json!({"line1": line1, "line2": line2}));
        Street::of(&serde_json::from_value(address).unwrap(), version).map(|street| street.house_number)
    };
    for (line1, line2, expected) in [
        ("Plein 1944", "12", None),
        ("Plein 1944", "12bis", None),
        ("Plein 1944", "12hs", None),
        ("Plein 1944", "12-III", None),
        ("Plein 1944", "nr. 12", None),
        ("Kerkstraat", "12 a", Some("12 a")),
        ("Kerkstraat 12", "12", Some("12")),
        ("Hauptweg 5", "3. Stock", Some("5")),
        ("12 Main St", "4", Some("12")),
        ("Rose Cottage", "12 High St", None),
    ] {
        assert_eq!(number(line1, line2, 11).as_deref(), expected, "{line1}");
    }
    assert_eq!(number("Plein 1944", "12", 10).as_deref(), Some("1944"));
}

#[test]
fn customs_begin_where_the_vat_area_ends() {
    let needs = |from: &str, to: &str| needs_customs(&from.parse().unwrap(), &to.parse().unwrap());
    assert!(needs("DE", "GB") && needs("ES", "ES/35001") && needs("DE", "DE/27498") && needs("US", "CA"));
    assert!(!(needs("DE", "FR") || needs("FR", "MC") || needs("CH", "LI") || needs("US", "US")));
}
