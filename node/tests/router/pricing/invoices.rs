//! Invoices at the API, in emails and on pages.

use std::io::Cursor;
use std::time::Duration;

use serde_json::{Value, json};
use shop::payment::{PaymentStatus, RefundStatus};

use super::messages::{card, units};
use super::{Shop, each, eur, id};
use crate::pages::harness_with;

const SETTINGS: &str = "PATCH /admin/v1/invoice-settings";

pub(super) async fn open(issue_on: &str) -> Shop {
    let shop = Shop::open(harness_with(|_| {}), "EUR", &[(1190, 3)]).await;
    shop.tax(json!({})).await;
    let settings = json!({"issue_on": issue_on, "invoice_prefix": "R/", "credit_note_prefix": "K", "separate_test_orders": false});
    assert_eq!(shop.send(SETTINGS, settings.clone()).await.status, 409, "there is no seller yet");
    let address = json!({"name": "Tea GmbH", "line1": "Weg 1", "postal_code": "10115", "city": "Berlin", "country": "DE"});
    let storefront = json!({"access": "open", "identity": {"address": address, "vat_id": "DE123456789"}});
    shop.change("PATCH /admin/v1/storefront", storefront).await;
    shop.change(SETTINGS, settings).await;
    shop
}

async fn numbers(shop: &Shop, query: &str) -> Value {
    each(&shop.get(&format!("/admin/v1/invoices?{query}")).await["data"], "/number")
}

/// Returns the end of each email's subject, with the numbers of the documents that it names as attached.
fn attached(shop: &Shop) -> Vec<String> {
    let summary = |email: &shopnode_integrations::email::templates::Rendered| {
        let words = Vec::from_iter(email.text.split_whitespace());
        let named = words.windows(3).filter(|words| words[1..] == ["is", "attached."]).map(|words| words[0]);
        let subject = email.subject.split_once(": ").unwrap().1;
        std::iter::once(subject).chain(named).collect::<Vec<_>>().join(" + ")
    };
    shop.emails().iter().map(summary).collect()
}

#[tokio::test]
async fn each_document_is_in_exactly_one_email() {
    let shop = open("payment").await;
    let order = shop.placed(json!({"payment": card()})).await;
    shop.card_is(&order, PaymentStatus::Captured).await;
    shop.act(&order, "cancel", units(0, 1)).await;
    shop.refund_is(&order, 0, RefundStatus::Succeeded).await;
    shop.act(&order, "fulfilments", json!({})).await;
    shop.act(&order, "refunds", units(0, 1)).await;
    shop.refund_is(&order, 1, RefundStatus::Succeeded).await;
    shop.act(&order, "invoices", json!({"replace": true})).await;
    let expected = [
        "order 1001 confirmed + R/000001",
        "order 1001 partly canceled + K000001",
        "11.90 EUR of order 1001 refunded",
        "order 1001 shipped",
        "11.90 EUR of order 1001 refunded + K000002",
        "invoice for order 1001 + K000003 + R/000002",
    ];
    assert_eq!(attached(&shop), expected);

    let quiet = shop.placed(json!({})).await;
    shop.act(&quiet, "mark-paid", json!({})).await;
    shop.act(&quiet, "cancel", json!({"notify": false})).await;
    assert_eq!(numbers(&shop, "order_id=1002").await, json!(["K000004", "R/000003"]));
    assert_eq!(attached(&shop)[6..], ["order 1002 confirmed", "invoice for order 1002 + R/000003"]);

    let failing = shop.placed(json!({"payment": card()})).await;
    shop.card_is(&failing, PaymentStatus::Captured).await;
    shop.act(&failing, "refunds", json!({"amount": shop.money(100)})).await;
    shop.refund_is(&failing, 0, RefundStatus::Failed).await;
    let emails = attached(&shop).join(" ");
    for number in numbers(&shop, "order_id=1003").await.as_array().unwrap() {
        assert_eq!(emails.matches(number.as_str().unwrap()).count(), 1, "{number}: {emails}");
    }
}

#[tokio::test]
async fn staff_find_and_download_documents() {
    let shop = open("shipment").await;
    shop.change(SETTINGS, json!({"next_invoice_number": 41})).await;
    let order = shop.placed(json!({})).await;
    shop.act(&order, "mark-paid", json!({})).await;
    for _ in 0..2 {
        shop.act(&order, "fulfilments", units(0, 1)).await;
    }
    shop.act(&order, "refunds", units(0, 1)).await;
    assert_eq!(shop.send(SETTINGS, json!({"next_invoice_number": 50})).await.status, 409);

    let first = shop.get("/admin/v1/invoices?q=r/000041").await["data"][0].take();
    assert_eq!(shop.get("/admin/v1/invoices/k000001").await["corrects"][0]["id"], first["id"]);
    assert_eq!((&first["net"], &first["tax"]), (&shop.money(1000), &shop.money(190)));
    let day = first["date"].as_str().unwrap();
    assert_eq!(
        numbers(&shop, &format!("date[gte]={day}&date[lte]={day}&kind=invoice")).await,
        json!(["R/000042", "R/000041"])
    );
    assert_eq!(numbers(&shop, "date[lte]=2001-01-01").await, json!([]));
    for filter in ["", "&q=1001"] {
        let page = shop.get(&format!("/admin/v1/invoices?limit=2&sort=created_at{filter}")).await;
        let rest = format!("sort=created_at{filter}&cursor={}", page["next_cursor"].as_str().unwrap());
        assert_eq!(
            (&page["data"][1]["number"], numbers(&shop, &rest).await),
            (&json!("R/000042"), json!(["K000001"]))
        );
    }
    assert_eq!(shop.harness.admin("GET /admin/v1/invoices?date[gte]=1.1.2027", &[], "").await.status, 400);
    assert_eq!(shop.get("/admin/v1/search?q=K000001").await["data"][0]["title"], "#1001");

    let archive = shop.harness.admin("GET /admin/v1/exports/invoices?month=this", &[], "").await.bytes;
    let mut archive = zip::ZipArchive::new(Cursor::new(archive)).unwrap();
    assert_eq!(archive.len(), 3);
    let mut archived = Vec::new();
    std::io::copy(&mut archive.by_name("invoices/R_000041.pdf").unwrap(), &mut archived).unwrap();
    let pdf = shop.harness.admin(&format!("GET /admin/v1/invoices/{}/pdf", id(&first)), &[], "").await.bytes;
    assert!(pdf.starts_with(b"%PDF") && pdf == archived);

    for path in ["/console/invoices", &order.replace("/admin/v1", "/console")] {
        let page = shop.harness.admin(&format!("GET {path}"), &["accept: text/html"], "").await;
        assert!(page.status == 200 && page.text.contains("K000001"), "{}", page.text);
    }
}

#[tokio::test]
async fn credit_notes_are_listed_with_and_without_the_read_model() {
    let shop = open("payment").await;
    let order = shop.placed(json!({})).await;
    shop.act(&order, "mark-paid", json!({})).await;
    assert_eq!(numbers(&shop, "kind=credit_note").await, json!([]));
    for _ in 0..2 {
        shop.act(&order, "invoices", json!({"replace": true})).await;
    }
    for (sort, expected) in [("created_at", ["K000001", "K000002"]), ("-created_at", ["K000002", "K000001"])]
    {
        let list = format!("/admin/v1/invoices?kind=credit_note&limit=1&sort={sort}");
        let first = shop.get(&list).await;
        let last = shop.get(&format!("{list}&cursor={}", first["next_cursor"].as_str().unwrap())).await;
        assert_eq!(json!([first["data"][0]["number"], last["data"][0]["number"]]), json!(expected));
        assert_eq!(last["next_cursor"], Value::Null);
    }
    assert_eq!(numbers(&shop, "kind=credit_note&date[lte]=2001-01-01").await, json!([]));

    shop.harness.app.read_model.stop(Duration::ZERO);
    shop.act(&order, "invoices", json!({"replace": true})).await;
    assert_eq!(numbers(&shop, "kind=credit_note").await, json!(["K000003", "K000002", "K000001"]));
}

#[tokio::test]
async fn only_the_buyer_gets_a_document_until_the_order_is_erased() {
    let shop = open("payment").await;
    let [own, other] = [shop.placed(json!({})).await, shop.placed(json!({})).await];
    let mut invoices = Vec::new();
    for order in [&own, &other] {
        invoices.push(
            shop.send(&format!("POST {order}/invoices"), json!({})).await.expect(201)["data"][0].take(),
        );
    }
    let order = invoices[0]["order_id"].as_str().unwrap();
    let token = shop.harness.app.keys.guests.for_order(order.parse().unwrap());
    let statuses = async |invoice: &Value, token: &str| {
        let api = format!("GET /store/v1/orders/{order}/invoices/{}/pdf", id(invoice));
        let api = shop.harness.call(&api, &[&format!("shopnode-order-token: {token}")], "").await;
        let page = shop
            .harness
            .call(&format!("GET /orders/{order}/{token}/invoices/{}", id(invoice)), &[], "")
            .await;
        [api.status.as_u16(), page.status.as_u16()]
    };
    assert_eq!(statuses(&invoices[0], &token).await, [200, 200]);
    assert_eq!(statuses(&invoices[1], &token).await, [404, 404]);
    assert_eq!(statuses(&invoices[0], "wrong").await, [404, 404]);
    let export = shop.get("/admin/v1/privacy/export?email=ada@example.com").await;
    assert_eq!(export["guest_invoices"].as_array().unwrap().len(), 2);

    let erased = shop.send(&format!("POST {own}/erase"), json!({})).await;
    assert_eq!(erased.headers["shopnode-invoices-kept-until"], invoices[0]["keep_until"].as_str().unwrap());
    assert_eq!(statuses(&invoices[0], &token).await, [404, 404]);
    assert_eq!(shop.get(&format!("/admin/v1/invoices/{}", id(&invoices[0]))).await, invoices[0]);
    let all =
        shop.send("POST /admin/v1/privacy/erase", json!({"email": "ada@example.com"})).await.expect(200);
    assert_eq!(all["invoices_kept_until"], invoices[1]["keep_until"]);
    let trail = shop.get("/admin/v1/audit?limit=100").await.to_string();
    assert!(trail.contains("invoice-settings") && !trail.contains("ada@example.com"), "{trail}");
}

#[tokio::test]
async fn a_replacement_has_the_corrected_purchase_order_number() {
    let shop = open("payment").await;
    let order = shop.placed(json!({"details": {"purchase_order": " PO-1 "}})).await;
    shop.act(&order, "mark-paid", json!({})).await;
    shop.change(&format!("PATCH {order}"), json!({"details": {"purchase_order": "PO-2"}})).await;
    shop.act(&order, "invoices", json!({"replace": true})).await;
    let documents = shop.get("/admin/v1/invoices").await;
    assert_eq!(each(&documents["data"], "/buyer/purchase_order"), json!(["PO-2", "PO-1", "PO-1"]));
}

#[tokio::test]
async fn the_buyer_hears_of_a_reduction_and_a_tax_correction_but_not_of_a_write_off() {
    let shop = open("payment").await;
    let order = shop.placed(json!({})).await;

    shop.act(&order, "fulfilments", json!({})).await;
    for (route, body, field) in [
        ("adjustments", json!({"reason": "write_off", "amount": eur(1)}), "/amount"),
        ("adjustments", json!({"reason": "tax_correction", "proof": "vat_id"}), "/vat_id"),
        ("refunds", json!({"reason": "tax_correction"}), "/reason"),
    ] {
        let problem = shop.send(&format!("POST {order}/{route}"), body).await.expect(422);
        assert_eq!(problem["errors"][0]["pointer"], field);
    }
    for (body, amount) in [
        (json!({"reason": "price_reduction", "line": 0, "amount": eur(1190)}), 1190),
        (json!({"reason": "tax_correction", "proof": "certificate"}), 380),
        (json!({"reason": "write_off"}), 2000),
    ] {
        let preview = shop.send(&format!("POST {order}/adjustments/preview"), body.clone()).await.expect(200);
        assert_eq!((&preview["amount"], &preview["credit"]), (&eur(amount), &eur(amount)));
        shop.act(&order, "adjustments", body).await;
    }

    let ledger = shop.get(&format!("{order}/ledger")).await;
    assert_eq!(
        each(&ledger["data"], "/reason"),
        json!(["sale", "price_reduction", "tax_correction", "write_off"])
    );
    assert_eq!(ledger["data"][1]["tax_groups"][0]["tax"], eur(-190));
    assert_eq!(shop.get(&order).await["written_off"], eur(2000));
    assert_eq!(shop.get("/admin/v1/invoices/K000003").await["reason"], "write_off");

    let own = order.replace("/admin/", "/store/");
    let seen = shop.get(&own).await;
    assert_eq!(each(&seen["adjustments"], "/reason"), json!(["price_reduction", "tax_correction"]));
    assert!(seen["written_off"].is_null());
    let documents = shop.get(&format!("{own}/invoices")).await;
    assert_eq!(each(&documents["data"], "/number"), json!(["R/000001", "K000001", "K000002", "R/000002"]));
    let expected =
        ["price of order 1001 reduced + K000001", "tax of order 1001 corrected + K000002 + R/000002"];
    assert_eq!(attached(&shop)[2..], expected);
}

#[tokio::test]
async fn saving_the_number_of_a_registration_issues_the_invoices_that_waited_for_it() {
    let shop = open("shipment").await;
    shop.tax(json!({"registrations": [{"area": "FR"}]})).await;
    let order = shop.placed(super::to("FR")).await;
    shop.act(&order, "fulfilments", json!({})).await;
    assert_eq!(shop.get("/admin/v1/invoices").await["data"], json!([]));
    shop.tax(json!({"registrations": [{"area": "FR", "number": "FR40303265045"}]})).await;
    assert_eq!(shop.get("/admin/v1/invoices").await["data"].as_array().unwrap().len(), 1);
}

#[tokio::test]
async fn saving_an_exchange_rate_issues_the_invoices_that_waited_for_it() {
    let shop = open("shipment").await;
    shop.tax(json!({"registrations": [{"area": "GB", "number": "GB123456789"}]})).await;
    let order = shop.placed(super::to("GB")).await;
    shop.act(&order, "fulfilments", json!({})).await;
    assert_eq!(shop.get("/admin/v1/invoices").await["data"], json!([]));
    let findings = shop.get("/admin/v1/cluster/findings").await;
    let waiting =
        findings["data"].as_array().unwrap().iter().find(|it| it["code"] == "invoices_wait").unwrap();
    let day = waiting["command"].as_str().unwrap().rsplit(' ').next().unwrap();

    let rate = json!({"currency": "EUR", "tax_currency": "GBP", "rate": "0.85", "valid_from": day});
    shop.change(SETTINGS, json!({"exchange_rates": [rate]})).await;
    assert_eq!(each(&shop.get("/admin/v1/invoices").await["data"], "/exchange_rate/rate"), json!(["0.85"]));
}
