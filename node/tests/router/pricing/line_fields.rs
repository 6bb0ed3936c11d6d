//! Line fields and checkout fields at the API and in the console: what they cost, and where their values go.

use serde_json::{Value, json};
use shopnode_gateway::testing::TestResponse;

use super::erasure::{served_copies, stored_copies};
use super::messages::units;
use super::{Shop, due, each, eur, id, invoices};
use crate::product_forms::{open, send, submit};
use crate::sign_in::{browser, harness};

const SETTINGS: &str = "PATCH /admin/v1/settings";
const RING: &str = "PATCH /admin/v1/products/ring";

/// Adds a ring of 20.00 in two sizes. An engraving costs 5.00, and gift wrap 2.00.
async fn with_ring(shop: Shop) -> Shop {
    let fields = json!([
        {"key": "text", "label": "Engraving", "type": "text", "max_length": 8, "surcharge": [eur(500)]},
        {"key": "font", "label": "Font", "type": "choice", "choices": ["Serif", "Script"]},
        {"key": "wrap", "label": "Gift wrap", "type": "checkbox", "surcharge": [eur(200)]},
        {"key": "card", "label": "=Card", "type": "textarea"},
    ]);
    let variants = ["S", "M"].map(|size| {
        let rule = json!({"list": "bulk", "price": eur(1500), "min_quantity": 10});
        let prices = json!([eur(2000), {"amount": 2200, "currency": "CHF"}]);
        let details = json!({"tracks_stock": false, "price_rules": [rule]});
        json!({"sku": format!("RING-{size}"), "options": {"Size": size}, "prices": prices, "details": details})
    });
    let ring = json!({"title": "Ring", "status": "published", "options": ["Size"], "variants": variants});
    shop.change("POST /admin/v1/products", ring).await;
    shop.change(RING, json!({"details": {"line_fields": fields}})).await;
    shop
}

fn ring(quantity: u32, fields: Value) -> Value {
    json!({"sku": "RING-S", "quantity": quantity, "fields": fields})
}

fn engraved(text: &str) -> Value {
    ring(1, json!({"text": text}))
}

fn checkout_fields() -> Value {
    json!({"checkout_fields": [
        {"key": "po", "label": "Your reference", "type": "purchase_order", "required": true},
        {"key": "gate", "label": "Gate", "type": "text"},
    ]})
}

#[track_caller]
fn is_wrong_at(response: TestResponse, pointer: &str) {
    assert_eq!(each(&response.expect(422)["errors"], "/pointer"), json!([pointer]));
}

#[tokio::test]
async fn a_surcharge_is_part_of_the_unit_price() {
    let shop = with_ring(invoices::open("payment").await).await;
    let lines =
        json!([ring(6, json!({"text": "Ada", "wrap": true})), ring(4, json!({"text": " ", "wrap": false}))]);
    let order = shop.order(json!({"lines": lines})).await;
    assert_eq!(
        each(&order["lines"], "/unit_price/amount"),
        json!([2200, 1500]),
        "both lines count for the break"
    );

    shop.promote("fixed", json!({"code": "FIXED", "kind": "product_price", "amounts": [eur(1000)]})).await;
    shop.promote(
        "tenth",
        json!({"code": "TENTH", "kind": "product_percentage", "percent": "10", "not_on_reduced": true}),
    )
    .await;
    let cart = |quantity, code| json!({"lines": [ring(quantity, json!({"text": "Ada"}))], "codes": [code]});
    assert_eq!(due(&shop.quote(cart(2, "FIXED")).await).1, 3000);
    assert_eq!(shop.quote(cart(10, "TENTH")).await["discount"], eur(0));
    let order = shop.placed(cart(2, "TENTH")).await;
    shop.act(&order, "mark-paid", json!({})).await;
    shop.act(&order, "cancel", units(0, 1)).await;
    let documents = shop.get("/admin/v1/invoices").await;
    assert_eq!(
        Vec::from_iter(documents["data"].as_array().unwrap().iter().map(due)),
        [(359, 2250), (718, 4500)]
    );
    assert_eq!(each(&documents["data"], "/lines/0/fields/0/value"), json!(["Ada", "Ada"]));

    let in_francs = |line| json!({"currency": "CHF", "lines": [line]});
    assert_eq!(
        shop.refuses(in_francs(engraved("Ada")), "invalid_value").await,
        "\"Engraving\" has no price in CHF"
    );
    assert_eq!(due(&shop.order(in_francs(ring(1, json!({"font": "Serif"})))).await).1, 2200);
}

#[tokio::test]
async fn values_are_read_as_people_type_and_count_them() {
    let shop = with_ring(Shop::with(&[]).await).await;
    let eight = "👨‍👩‍👧🇩🇪👍🏽किa&Zé";
    let typed =
        json!({"text": eight.replace('é', "e\u{301} "), "card": "\r\nDear Ada, \r\n\r\nyours\u{200b}"});
    let order = shop.order(json!({"lines": [ring(1, typed)]})).await;
    assert_eq!(each(&order["lines"][0]["fields"], "/value"), json!([eight, "Dear Ada,\n\nyours"]));
    let wrong = json!([
        ["text", "123456789"],
        ["text", "a\nb"],
        ["text", true],
        ["card", "a\u{0}"],
        ["font", "Comic"],
        ["wrap", "no"],
        ["other", "a"],
        ["text", format!("x{}", "\u{301}".repeat(5_000))],
    ]);
    for pair in wrong.as_array().unwrap() {
        let key = pair[0].as_str().unwrap();
        let lines = json!([ring(1, json!({key: pair[1]}))]);
        is_wrong_at(shop.place(json!({"lines": lines})).await, &format!("/lines/0/fields/{key}"));
        let cart = shop.send("POST /store/v1/carts", json!({"currency": "EUR", "items": lines})).await;
        is_wrong_at(cart, &format!("/items/0/fields/{key}"));
    }
    let long = Vec::from_iter((0..80).map(|at| ring(1, json!({"card": format!("{at}{}", "👨‍👩‍👧".repeat(98))}))));
    assert_eq!(shop.place(json!({"lines": long})).await.json()["code"], "limit_reached");
    let cart = shop.send("POST /store/v1/carts", json!({"currency": "EUR", "items": long})).await;
    assert_eq!(cart.json()["code"], "limit_reached");
}

#[tokio::test]
async fn definitions_that_cannot_work_are_refused() {
    let shop = with_ring(Shop::with(&[]).await).await;
    let paid = json!([{"key": "a", "label": "A", "type": "checkbox", "surcharge": [eur(100)]}]);
    is_wrong_at(shop.send(SETTINGS, json!({"checkout_fields": paid})).await, "/checkout_fields/0/surcharge");
    let field = |label: &str, kind: &str| json!({"key": "a", "label": label, "type": kind});
    for (details, at) in [
        (json!({"line_fields": paid, "is_gift_card": true}), "0/surcharge"),
        (json!({"line_fields": [field("A", "choice")]}), "0/choices"),
        (json!({"line_fields": [field("A", "purchase_order")]}), "0/type"),
        (json!({"line_fields": [field("A", "text"), field("B", "text")]}), "1/key"),
    ] {
        is_wrong_at(
            shop.send(RING, json!({"details": details})).await,
            &format!("/details/line_fields/{at}"),
        );
    }
}

#[tokio::test]
async fn another_size_costs_what_was_paid_and_needs_no_checkout_field() {
    let shop = with_ring(invoices::open("payment").await).await;
    shop.promote("tenth", json!({"code": "TENTH", "kind": "product_percentage", "percent": "10"})).await;
    let order = shop
        .placed(json!({"lines": [engraved("Ada"), engraved("Bo"), ring(1, json!({}))], "codes": ["TENTH"]}))
        .await;
    shop.act(&order, "mark-paid", json!({})).await;
    let dearer = json!([{"key": "text", "label": "Inscription", "type": "text", "surcharge": [eur(1000)]}]);
    shop.change(RING, json!({"details": {"line_fields": dearer}})).await;
    shop.change(SETTINGS, checkout_fields()).await;
    let larger = |text: &str| json!([{"sku": "RING-M", "quantity": 1, "fields": {"text": text}}]);
    for (line, text, total) in [(0, "Eve", 2250), (1, "", 1800), (2, "Cy", 2700)] {
        shop.act(&order, "edits", json!({"remove": units(line, 1)["lines"], "add": larger(text)})).await;
        assert_eq!(shop.get(&order).await["lines"][usize::from(line) + 3]["total"], eur(total));
    }
    let lines = shop.get(&order).await["lines"].take();
    assert_eq!(
        [&lines[0]["fields"][0]["label"], &lines[3]["fields"][0]["label"]],
        ["Engraving", "Inscription"]
    );

    shop.act(&order, "mark-paid", json!({})).await;
    shop.act(&order, "fulfilments", json!({})).await;
    let exchange = json!({"lines": units(3, 1)["lines"], "receive": {}, "refund": {"exchange": {"lines": [engraved("Eve")]}}});
    let returned = shop.send(&format!("POST {order}/returns"), exchange).await.expect(201);
    let new = shop
        .get(&format!("/admin/v1/orders/{}", returned["settlement"]["exchange_order_id"].as_str().unwrap()))
        .await;
    assert_eq!((&new["total"], &new["lines"][0]["fields"][0]["value"]), (&eur(2250), &json!("Eve")));
}

#[tokio::test]
async fn values_reach_emails_slips_invoices_and_exports() {
    let shop = with_ring(invoices::open("payment").await).await;
    shop.change(SETTINGS, checkout_fields()).await;
    let lines = json!([
        engraved("<愛>"),
        ring(1, json!({"card": "One\nsee win.example"})),
        engraved("Bo"),
        engraved("Cy")
    ]);
    is_wrong_at(shop.place(json!({"lines": lines})).await, "/checkout_fields/po");
    let order =
        shop.placed(json!({"lines": lines, "checkout_fields": {"po": "PO-7", "gate": "North"}})).await;
    let email = shop.emails().remove(0);
    for part in ["\n  Engraving: <愛>\n", "\n  =Card: One\n  see win. example\n", "Gate: North"] {
        assert!(email.text.contains(part), "{part}: {}", email.text);
    }
    assert!(email.html.contains("Engraving: &lt;愛&gt;"), "{}", email.html);

    shop.act(&order, "mark-paid", json!({})).await;
    let invoice = format!("/admin/v1/invoices/{}", id(&shop.get("/admin/v1/invoices").await["data"][0]));
    assert_eq!(shop.get(&invoice).await["missing_characters"], json!(["愛"]));
    let order_id = order.rsplit('/').next().unwrap();
    for (path, parts) in [
        (format!("{invoice}/xml"), &["Engraving: &lt;愛&gt;", "Gate: North", "IssuerAssignedID>PO-7<"][..]),
        ("/admin/v1/exports/order-lines".into(), &["Engraving: <愛>", "'=Card: One"]),
        ("/admin/v1/exports/orders".into(), &["Gate: North"]),
        (format!("/console/orders/{order_id}"), &["&lt;愛&gt;", "North"]),
        (format!("/console/orders/print?orders={order_id}"), &["&lt;愛&gt;", "North", "PO-7"]),
    ] {
        let text = open(&shop.harness, &path).await;
        parts.iter().for_each(|part| assert!(text.contains(part), "{path} lacks {part}: {text}"));
    }

    for (line, text) in [(2, "Bo"), (3, "Cy")] {
        // The email finds the canceled line by the time of its command.
        tokio::time::sleep(std::time::Duration::from_millis(2)).await;
        shop.act(&order, "cancel", units(line, 1)).await;
        let email = shop.emails().pop().unwrap().text;
        assert!(email.split_once("Engraving: ").unwrap().1.starts_with(text), "{email}");
    }
}

#[tokio::test]
async fn a_correction_changes_no_amount() {
    let shop = with_ring(Shop::with(&[]).await).await;
    shop.change(SETTINGS, checkout_fields()).await;
    let order = shop.placed(json!({"lines": [engraved("Aad")], "details": {"purchase_order": "PO-1"}})).await;
    let correct = async |fields: Value| {
        shop.send(&format!("PATCH {order}/fields"), json!({"line": 0, "fields": fields})).await
    };
    is_wrong_at(correct(json!({"text": "123456789"})).await, "/fields/text");
    for fields in [json!({"text": null}), json!({"wrap": true})] {
        correct(fields).await.expect(409);
    }
    assert_eq!(correct(json!({"font": "Serif"})).await.status, 204);
    shop.change(RING, json!({"details": {"line_fields": []}})).await;
    assert_eq!(correct(json!({"text": "Ada"})).await.status, 204);
    assert_eq!(each(&shop.get(&order).await["lines"][0]["fields"], "/value"), json!(["Ada", "Serif"]));

    shop.change(&format!("PATCH {order}/fields"), json!({"fields": {"po": "PO-2"}})).await;
    assert_eq!(shop.get(&order).await["details"]["purchase_order"], "PO-2");
    shop.change(&format!("PATCH {order}"), json!({"details": {"purchase_order": "PO-3"}})).await;
    assert_eq!(shop.get(&order).await["checkout_fields"][0]["value"], "PO-3");
}

#[tokio::test]
async fn no_response_and_no_stored_byte_has_an_erased_value() {
    let shop = with_ring(Shop::open(harness(), "EUR", &[]).await).await;
    shop.change(SETTINGS, checkout_fields()).await;
    let person = json!({"email": "ada@example.com"});
    let lines = json!([engraved("Hopper")]);
    let content = json!({"currency": "EUR", "email": person["email"], "lines": lines, "checkout_fields": {"po": "Hopper"}});
    let order = shop.placed(content.clone()).await;
    shop.change("POST /admin/v1/drafts", content).await;
    shop.place(json!({"lines": [engraved("Hopper is too long")]})).await.expect(422);
    shop.act(&order, "edits", json!({"add": lines})).await;
    shop.change(&format!("PATCH {order}/fields"), json!({"line": 0, "fields": {"text": "G Hopper"}})).await;
    let session = browser(&shop.harness, "ada@example.com").await;
    let headers =
        [&session, "sec-fetch-site: same-origin", "content-type: application/json", "idempotency-key: cart"];
    let cart = json!({"currency": "EUR", "items": lines}).to_string();
    shop.harness.call("POST /store/v1/carts", &headers, &cart).await.expect(201);
    assert_eq!(stored_copies(&shop).len(), 3, "only the order, the draft and the cart");

    let export = shop.get("/admin/v1/privacy/export?email=ada%40example.com").await;
    assert_eq!(export["cart_fields"], json!([{"text": "Hopper"}]));
    assert!(export.to_string().contains("G Hopper"));
    shop.change("POST /admin/v1/privacy/erase", person).await;
    assert_eq!(stored_copies(&shop), [].into());
    assert_eq!(served_copies(&shop, &[id(&shop.get(&order).await).to_owned()]).await, [].into());
}

#[tokio::test]
async fn an_engraved_ring_is_neither_withdrawn_nor_restocked_without_staff() {
    let shop = with_ring(Shop::with(&[]).await).await;
    let order = shop.placed(json!({"lines": [engraved("Ada"), ring(1, json!({"wrap": true}))]})).await;
    shop.act(&order, "fulfilments", json!({})).await;
    let declaration = json!({"name": "Ada", "email": shop.get(&order).await["email"], "contract": "1001"});
    shop.change("POST /store/v1/withdrawals", declaration).await;
    let found = shop.get("/admin/v1/withdrawals").await["data"][0].take();
    assert_eq!((&found["status"], &found["seems_personalized"]), (&json!("needs_review"), &json!(true)));

    shop.change(&format!("POST /admin/v1/withdrawals/{}/accept", id(&found)), json!({})).await;
    let received = shop.send("POST /admin/v1/returns/1001/receive", json!({})).await.expect(200);
    assert_eq!(each(&received["lines"], "/restocked"), json!([0, 1]));
}

#[tokio::test]
async fn staff_define_enter_and_correct_fields_in_the_console() {
    let shop = with_ring(Shop::with(&[]).await).await;
    let harness = &shop.harness;
    let page = open(harness, "/console/settings/checkout").await;
    let typed = [("checkout_fields/+0/label", "Cost centre"), ("checkout_fields/+0/type", "text")];
    send(harness, &page, "checkout", &typed).await;
    assert_eq!(shop.get("/store/v1/storefront").await["checkout_fields"][0]["key"], "cost-centre");

    let mut agreed = engraved("Bo");
    agreed["unit_price"] = eur(1000);
    let draft = json!({"currency": "EUR", "email": "ada@example.com", "lines": [engraved("Ada"), agreed]});
    let draft = shop.send("POST /admin/v1/drafts", draft).await.expect(201);
    let page = open(harness, &format!("/console/drafts/{}", id(&draft))).await;
    send(harness, &page, "draft", &[("lines/1/fields/=text", "Cy"), ("checkout_fields/=cost-centre", "7")])
        .await;
    let placed = shop
        .send(&format!("POST /admin/v1/drafts/{}/place", id(&draft)), json!({"payment": "later"}))
        .await
        .expect(201);

    let page = open(harness, &format!("/console/orders/{}/fields?line=0", id(&placed["order"]))).await;
    let refused = submit(harness, &page, "fields", &[("fields/=text", "123456789")]).await;
    assert!(
        refused.text.contains("value=\"123456789\"") && refused.text.contains("aria-invalid"),
        "{}",
        refused.text
    );
    send(harness, &refused.text, "fields", &[("fields/=text", "Eve")]).await;
    let order = shop.get(&format!("/admin/v1/orders/{}", id(&placed["order"]))).await;
    assert_eq!(each(&order["lines"], "/fields/0/value"), json!(["Eve", "Cy"]));
    assert_eq!((&order["total"], &order["checkout_fields"][0]["value"]), (&eur(3500), &json!("7")));
}
