//! Staff buy, print and cancel labels in the console, with the fake of Sendcloud.

use serde_json::{Value, json};
use shop::ids::PaymentId;
use shop::payment::{Observe, PaymentStatus, Provider, Source};
use shopnode_base::terms::STORE;
use shopnode_cluster::services::Core;
use shopnode_documents::{Joined, NotJoined};
use shopnode_fakes::harness::Fault;
use shopnode_fakes::label_pdf::label_pdf;
use shopnode_fakes::sendcloud::{self, HOME, Handle, PUBLIC_KEY, QUEUED, SECRET_KEY};
use shopnode_gateway::testing::TestResponse;
use shopnode_workers::email::testing::emails;

use crate::Harness;
use crate::console_controls::has;
use crate::console_forms::{api, member};
use crate::labels::work;
use crate::pages::{Browser, harness_with};

fn address(line1: &str) -> Value {
    json!({"name": "Eve", "line1": line1, "city": "Berlin", "postal_code": "10115", "country": "DE"})
}

/// Places an order of two units, with these fields replaced.
async fn place(harness: &Harness, fields: Value) -> Value {
    let mut order = json!({
        "currency": "EUR", "email": "eve@example.com", "payment": {"provider": "manual"},
        "lines": [{"sku": "TEA", "quantity": 2}], "shipping_address": address("Weg 1"),
    });
    order.as_object_mut().unwrap().extend(fields.as_object().unwrap().clone());
    api(harness, "POST /store/v1/orders", order).await
}

/// Returns a shop with an order of two units to each street, and the pages of the orders.
async fn shop(streets: &[&str]) -> (Harness, Handle, Vec<String>) {
    let fake = sendcloud::serve(tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap()).unwrap();
    let harness =
        harness_with(|config| config.shipping.sendcloud_base_url = fake.server.base_url().parse().ok());
    let price = json!({"amount": 500, "currency": "EUR"});
    let variant = json!({"sku": "TEA", "prices": [price], "details": {"weight_grams": 250}});
    let method = json!({"name": "post", "zone": ["DE"], "price": price, "service": {"connection": "sendcloud", "code": HOME}});
    for (line, body) in [
        ("PATCH /admin/v1/settings", json!({"manual_payments": true, "manual_payments_for": "everyone"})),
        ("PATCH /admin/v1/storefront", json!({"identity": {"address": address("Kai 7")}})),
        ("PUT /admin/v1/providers/sendcloud", json!({"public_key": PUBLIC_KEY, "secret_key": SECRET_KEY})),
        ("PUT /admin/v1/shipping", json!({"methods": [method]})),
        ("POST /admin/v1/locations", json!({"name": "Main"})),
        ("POST /admin/v1/products", json!({"title": "Tea", "status": "published", "variants": [variant]})),
        ("POST /admin/v1/stock/set", json!({"sku": "TEA", "on_hand": 10})),
    ] {
        api(&harness, line, body).await;
    }
    let mut pages = Vec::new();
    for street in streets {
        let order = place(&harness, json!({"shipping_address": address(street)})).await;
        pages.push(format!("/console/orders/{}", order["id"].as_str().unwrap()));
    }
    (harness, fake, pages)
}

/// Returns the rest of the first attribute after `start`.
#[track_caller]
fn after(page: &str, start: &str) -> String {
    let (_, rest) = page.split_once(start).unwrap_or_else(|| panic!("{start}: {page}"));
    rest.split('"').next().unwrap().replace("&quot;", "\"").replace("&#x2f;", "/").replace("&amp;", "&")
}

/// Sends a page's form with its hidden fields. Those that are not typed keep their first values.
async fn send(browser: &mut Browser<'_>, page: &str, name: &str, typed: &[(&str, &str)]) -> TestResponse {
    let form = page.split("<form ").find(|form| form.contains(&format!("id=\"form-{name}\""))).unwrap();
    let hidden = form
        .split("type=\"hidden\"")
        .skip(1)
        .map(|field| (after(field, "name=\""), after(field, "value=\"")));
    let hidden = Vec::from_iter(hidden);
    let pairs =
        hidden.iter().map(|(name, value)| (name.as_str(), value.as_str())).chain(typed.iter().copied());
    browser.send(&after(form, "action=\""), &Vec::from_iter(pairs)).await
}

fn slips_link(page: &str) -> String {
    let path = "/console/orders/print?labels=";
    format!("{path}{}", after(page, path))
}

fn print_link(page: &str) -> String {
    let path = "/console/labels/print?labels=";
    format!("{path}{}", after(page, path))
}

/// Returns the numbers of the orders whose labels a PDF has, in its sequence.
fn printed(fake: &Handle, response: &TestResponse) -> String {
    assert_eq!(response.header("content-type"), "application/pdf", "{}", response.text);
    let file = String::from_utf8_lossy(&response.bytes);
    let parcels = fake.parcels();
    let bought = parcels.iter().filter(|it| it.is_bought());
    let mut found = Vec::from_iter(
        bought.filter_map(|it| file.find(&it.tracking_number()).zip(it.request["order_number"].as_str())),
    );
    found.sort_unstable();
    Vec::from_iter(found.into_iter().map(|(_, number)| number)).join(",")
}

#[tokio::test]
async fn a_batch_names_each_refusal_and_prints_in_the_order_of_its_slips() {
    let (harness, fake, orders) = shop(&["Weg 1", "Weg 999", "Am Hof", "Weg 4"]).await;
    let (mut packer, _) = member(&harness, "pat@example.com", "warehouse").await;
    let page = packer.page("/console/labels/new?orders=1004,1003,1002,1001").await;
    let mut typed = Vec::from(["1004", "1003", "1002", "1001"].map(|number| ("orders", number)));
    let page = send(&mut packer, &page, "labels", &typed).await.text;
    has(&page, &["Nothing was changed", "no clear house number"]);
    api(&harness, "POST /admin/v1/orders/1004/cancel", json!({})).await;
    typed.extend([("rows/%3D1003/street", "Am Hof"), ("rows/%3D1001/weight_grams", "1.2 kg")]);
    let batch = send(&mut packer, &page, "labels", &typed).await.header("location").to_owned();
    has(&packer.page(&batch).await, &["0 of 4 bought", "data-progress"]);
    work(&harness).await;
    assert_eq!(send(&mut packer, &page, "labels", &typed).await.header("location"), batch);
    has(&packer.page(&batch).await, &["2 orders have no label", "house number", "The order is canceled."]);

    let page = packer.page(&format!("{}/label", orders[1])).await;
    has(&page, &["The last label was not bought."]);
    let fixed = [("house_number", "99"), ("lines/@0/quantity", "1")];
    assert_eq!(send(&mut packer, &page, "label", &fixed).await.header("location"), orders[1]);
    work(&harness).await;
    let page = packer.page(&batch).await;
    has(&page, &["3 of 4 bought", "packed them yet: #1002<"]);
    let slips = packer.page(&slips_link(&page)).await;
    let numbers = slips.split("Packing slip #").skip(1).map(|rest| &rest[..4]);
    assert_eq!(Vec::from_iter(numbers), ["1003", "1002", "1001"]);
    assert_eq!(printed(&fake, &packer.open(&print_link(&page)).await), "1003,1002,1001");
    let labels = api(&harness, "GET /admin/v1/labels?status=bought", Value::Null).await;
    let mut grams = [0, 1, 2].map(|at| labels["data"][at]["weight_grams"].as_u64().unwrap());
    grams.sort_unstable();
    assert_eq!((grams, fake.parcels().len()), ([250, 500, 1_200], 4));
    has(&packer.page("/console/labels").await, &[batch.split('&').next().unwrap()]);

    let (mut reader, _) = member(&harness, "al@example.com", "accountant").await;
    assert!(!reader.page(&orders[1]).await.contains("Cancel label"));
    let own = ["label", "cancel-label", "refresh-label", "acknowledge-label"]
        .map(|verb| format!("{}/{verb}", orders[1]));
    for path in own.iter().map(String::as_str).chain(["/console/labels/new"]) {
        assert_eq!(reader.send(path, &[("_key", "1")]).await.status, 403, "{path}");
    }
}

#[tokio::test]
async fn a_label_whose_cancellation_fails_is_not_printed_in_place_of_the_next() {
    let (harness, fake, pages) = shop(&["Weg 1"]).await;
    let orders = json!({"orders": [{"order": "1001", "label": {"service": QUEUED}}]});
    let first = api(&harness, "POST /admin/v1/labels", orders).await["data"][0]["label"].take();
    work(&harness).await;
    api(&harness, &format!("POST /admin/v1/labels/{}/cancel", first["id"].as_str().unwrap()), json!({}))
        .await;
    work(&harness).await;
    fake.set_status(fake.parcels()[0].id, "CANCELLATION_FAILED");
    work(&harness).await;
    let (mut packer, _) = member(&harness, "pat@example.com", "warehouse").await;
    let batch = format!("/console/labels/batch?batch={}", first["batch"].as_str().unwrap());
    has(&packer.page(&batch).await, &["0 of 1 bought", "Do not use", "may bill it"]);
    assert!(!packer.page(&pages[0]).await.contains("Print label"));
    let print = format!("/console/labels/print?labels={}", first["id"].as_str().unwrap());
    has(&packer.page(&print).await, &["was to be canceled"]);

    api(&harness, "POST /admin/v1/orders/1001/labels", json!({})).await;
    work(&harness).await;
    for link in [&print_link(&packer.page(&batch).await), "/console/labels/print?orders=1001"] {
        let file = String::from_utf8_lossy(&packer.open(link).await.bytes).into_owned();
        assert_eq!([0, 1].map(|at| file.contains(&fake.parcels()[at].tracking_number())), [false, true]);
    }
}

#[tokio::test]
async fn a_label_without_a_file_is_named_and_nothing_is_printed() {
    let (harness, fake, orders) = shop(&["Weg 1", "Weg 2"]).await;
    api(&harness, "POST /admin/v1/labels", json!({"orders": [{"order": "1001"}, {"order": "1002"}]})).await;
    work(&harness).await;
    let print =
        async |query: &str| harness.admin(&format!("GET /admin/v1/label-file?{query}"), &[], "").await;
    let second = fake.parcels().into_iter().find(|it| it.request["order_number"] == "1002").unwrap();
    let fail = || fake.server.inject(&format!("/{}/documents", second.id), Fault::FailBefore);
    fail();
    assert_eq!(printed(&fake, &print("orders=1002,1001").await), "1002,1001");
    (0..2).for_each(|_| fail());
    has(&print("orders=1001,1002").await.expect(503)["errors"].to_string(), &["order 1002"]);
    for (query, status) in [("", 400), ("labels=1001", 400), ("orders=1001&customs=true", 409)] {
        assert_eq!(print(query).await.status, status, "{query}");
    }

    let (mut packer, _) = member(&harness, "pat@example.com", "warehouse").await;
    let page = packer.page(&orders[1]).await;
    assert_eq!(send(&mut packer, &page, "cancel_label1", &[]).await.status, 303);
    work(&harness).await;
    has(&packer.page(&orders[1]).await, &["A label was canceled.", "To pack (2)", "Buy label"]);
    has(&packer.page(&print_link(&page)).await, &["Nothing was printed"]);
    let page = packer.page("/console/labels/print?orders=1002,1001").await;
    has(&page, &["1 file is missing", "#1002"]);
    assert_eq!(printed(&fake, &packer.open(&print_link(&page)).await), "1001");

    api(&harness, "POST /admin/v1/orders/1002/labels", json!({})).await;
    work(&harness).await;
    let sent = emails(&harness.core.store().view().in_scope(STORE), harness.app.clock.now());
    assert_eq!(sent.iter().filter(|it| it.text.contains("We have canceled an earlier")).count(), 1);
}

#[test]
fn a_carriers_file_is_joined_whole_and_without_its_scripts_or_not_at_all() {
    let good = String::from_utf8(label_pdf(&["BARCODE".to_owned()])).unwrap();
    let mut joined = Joined::new(1 << 20);
    for (part, damaged) in [
        (good.as_str(), "<html>Sign in</html>"),
        ("/Contents 5", "/Contents 9"),
        ("/Count 1", "/Count 2"),
        ("/Kids [3", "/Kids [2"),
        ("/Helvetica", &"[".repeat(100_000)),
    ] {
        assert_eq!(joined.add(good.replace(part, damaged).as_bytes()), Err(NotJoined::Unreadable), "{part}");
    }
    assert_eq!(Joined::new(100).add(good.as_bytes()), Err(NotJoined::Full));
    let inherited = good.replace("/MediaBox [0 0 298 420]", "/AA << /O << /S /JavaScript /JS (alert) >> >>");
    joined.add(inherited.replace("/Count", "/MediaBox [0 0 288 432] /Count").as_bytes()).unwrap();
    let file = String::from_utf8_lossy(&joined.finish().unwrap()).into_owned();
    assert_eq!(["BARCODE", "288 432", "alert"].map(|text| file.matches(text).count()), [1, 1, 0], "{file}");
}

#[tokio::test]
async fn kilograms_without_their_unit_do_not_become_grams() {
    let (harness, _fake, orders) = shop(&["Weg 1"]).await;
    let (mut packer, _) = member(&harness, "pat@example.com", "warehouse").await;
    let page = packer.page(&format!("{}/label", orders[0])).await;
    for (weight, error) in [("12,5", "add the unit"), ("2", "check the unit")] {
        has(&send(&mut packer, &page, "label", &[("weight_grams", weight)]).await.text, &[error]);
    }
}

#[tokio::test]
async fn an_order_with_cash_on_delivery_gets_no_label_until_it_is_paid() {
    let (harness, _fake, _) = shop(&[]).await;
    let cash = json!({"id": "cash", "kind": "cash_on_delivery", "title": "Cash"});
    api(&harness, "PATCH /admin/v1/settings", json!({"offline_methods": [cash]})).await;
    place(&harness, json!({"payment": {"provider": "manual", "method": "cash"}})).await;
    let (mut packer, _) = member(&harness, "pat@example.com", "warehouse").await;
    let mut form = async || {
        let page = packer.page("/console/labels/new?orders=1001").await;
        ["collect the money", "#1001\" checked"].map(|text| page.contains(text))
    };
    assert_eq!(form().await, [true, false]);
    let refused = harness.admin("POST /admin/v1/orders/1001/labels", &["idempotency-key: cash"], "{}").await;
    assert_eq!(refused.expect(409)["code"], "conflict");
    api(&harness, "POST /admin/v1/orders/1001/mark-paid", json!({})).await;
    assert_eq!(form().await, [false, true]);
    let order = harness.admin("GET /admin/v1/orders/1001", &[], "").await.expect(200);
    let more = json!({"add": [{"sku": order["lines"][0]["sku"], "quantity": 1}]});
    api(&harness, "POST /admin/v1/orders/1001/edits", more).await;
    let refused = harness.admin("POST /admin/v1/orders/1001/labels", &["idempotency-key: more"], "{}").await;
    assert!(refused.text.contains("cash on delivery"), "{}", refused.text);
}

#[tokio::test]
async fn the_slip_of_a_label_lists_its_own_parcel() {
    let (harness, _fake, _) = shop(&[]).await;
    let order = place(&harness, json!({"lines": [{"sku": "TEA", "quantity": 4}]})).await;
    api(&harness, "POST /admin/v1/orders/1001/labels", json!({"lines": [{"line": 0, "quantity": 3}]})).await;
    work(&harness).await;
    let (mut packer, _) = member(&harness, "pat@example.com", "warehouse").await;
    let page = packer.page(&format!("/console/orders/{}", order["id"].as_str().unwrap())).await;
    has(&packer.page(&slips_link(&page)).await, &["<strong>3</strong>"]);
}

#[tokio::test]
async fn the_home_page_shows_a_carriers_problem_until_it_is_solved_or_handled() {
    let (harness, fake, orders) = shop(&["Weg 1"]).await;
    api(&harness, "POST /admin/v1/orders/1001/labels", json!({})).await;
    work(&harness).await;
    let (mut packer, _) = member(&harness, "pat@example.com", "warehouse").await;
    for (status, shown, is_handled) in [
        ("SORTED", None, false),
        ("ADDRESS_INVALID", Some("invalid address"), false),
        ("UNKNOWN", Some("invalid address"), false),
        ("SORTED", None, false),
        ("UNDELIVERABLE", Some("cannot deliver"), true),
        ("UNDELIVERABLE", None, false),
        ("RETURNED_TO_SENDER", Some("Returning to you"), true),
    ] {
        fake.set_status(fake.parcels()[0].id, status);
        work(&harness).await;
        assert_eq!(packer.page("/console").await.contains("Shipping problems"), shown.is_some(), "{status}");
        has(&packer.page("/console/labels?needs_attention=true").await, shown.as_slice());
        if is_handled {
            let page = packer.page(&orders[0]).await;
            assert_eq!(send(&mut packer, &page, "acknowledge_label1", &[]).await.status, 303);
        }
    }
}

#[tokio::test]
async fn a_batch_does_not_ship_what_its_form_has_not_shown() {
    for (path, form) in [("orders/ship", "ship"), ("labels/new", "labels")] {
        let (harness, _fake, _) = shop(&["Weg 1"]).await;
        let (mut packer, _) = member(&harness, "pat@example.com", "warehouse").await;
        let page = packer.page(&format!("/console/{path}?orders=1001")).await;
        api(&harness, "POST /admin/v1/orders/1001/edits", json!({"add": [{"sku": "TEA", "quantity": 1}]}))
            .await;
        api(&harness, "POST /admin/v1/orders/1001/mark-paid", json!({})).await;
        let page = send(&mut packer, &page, form, &[("orders", "1001")]).await.text;
        has(&page, &["order has changed meanwhile"]);
        assert_eq!(send(&mut packer, &page, form, &[("orders", "1001")]).await.status, 303, "{path}");
    }
}

#[tokio::test]
async fn the_carrier_of_a_row_has_a_visible_label() {
    let (harness, _fake, _) = shop(&["Weg 1"]).await;
    let (mut packer, _) = member(&harness, "pat@example.com", "warehouse").await;
    let page = packer.page("/console/orders/ship?orders=1001").await;
    api(&harness, "POST /admin/v1/orders/1001/edits", json!({"add": [{"sku": "TEA", "quantity": 1}]})).await;
    let typed = [("orders", "1001"), ("carrier", "DHL"), ("tracking/%3D1001", "JD1")];
    let page = send(&mut packer, &page, "ship", &typed).await.text;
    let rows = page.split_once("<table").unwrap().1;
    has(rows, &[">Carrier</label>", "value=\"DHL\""]);
    assert!(!rows.contains("class=\"unseen\">Carrier"), "{rows}");
}

#[tokio::test]
async fn batches_leave_out_a_test_order_unless_staff_choose_it() {
    let (harness, _fake, _) = shop(&["Weg 1"]).await;
    let order = place(&harness, json!({"payment": {"provider": "sandbox", "method": "card_ok"}})).await;
    let payment = PaymentId::of(order["id"].as_str().unwrap().parse().unwrap(), 1);
    let report = shop::order::testing::report(payment, PaymentStatus::Captured, 1_500);
    harness.run(Observe { fence: None, provider: Provider::Sandbox, source: Source::Answer, report });
    let (mut packer, _) = member(&harness, "pat@example.com", "warehouse").await;
    for form in ["labels/new", "orders/ship"] {
        let page = packer.page(&format!("/console/{form}?orders=1001,1002")).await;
        has(&page, &["#1001\" checked", "This is a test order."]);
        assert!(!page.contains("#1002\" checked"), "{form}");
    }
    for (choice, slips) in [("", 1), ("&include=all", 2)] {
        let page = packer.page(&format!("/console/orders/print?orders=1001,1002{choice}")).await;
        assert_eq!(page.matches("Packing slip #").count(), slips);
    }
    api(&harness, "POST /admin/v1/orders/1001/mark-paid", json!({})).await;
    api(
        &harness,
        "POST /admin/v1/orders/1001/refunds",
        json!({"amount": {"amount": 1_000, "currency": "EUR"}}),
    )
    .await;
    assert!(!packer.page("/console/labels/new?orders=1001").await.contains("#1001\" checked"));
}

/// Sends the form that ships orders 1001 and 1002, with its text fields as the page has them.
async fn ship_with(browser: &mut Browser<'_>, page: &str, carrier: &str, file: Option<&str>) -> TestResponse {
    let form = page.split("<form ").find(|form| form.contains("id=\"form-ship\"")).unwrap();
    let inputs = form.split_once("</form>").unwrap().0.split("<input").skip(1);
    let mut parts = Vec::new();
    for tag in inputs.map(|input| input.split_once('>').unwrap().0) {
        if tag.contains(" name=\"") && tag.contains(" value=\"") {
            let name = after(tag, " name=\"");
            let value = if name == "carrier" { carrier.to_owned() } else { after(tag, " value=\"") };
            parts.push(format!("name=\"{name}\"\r\n\r\n{value}"));
        }
    }
    parts.extend(file.map(|file| format!("name=\"list\"; filename=\"list.csv\"\r\n\r\n{file}")));
    let parts = parts.iter().map(|part| format!("--b\r\nContent-Disposition: form-data; {part}\r\n"));
    let body = String::from_iter(parts) + "--b--\r\n";
    let fields = ["content-type: multipart/form-data; boundary=b", "sec-fetch-site: same-origin"];
    browser.request("POST /console/orders/ship", &fields, &body).await
}

#[tokio::test]
async fn a_refused_batch_keeps_its_file_in_the_rows_or_asks_for_it() {
    const AGAIN: &str = "Choose the file again";
    let (harness, _fake, _) = shop(&["Weg 1", "Weg 2"]).await;
    for number in [1001, 1002] {
        api(&harness, &format!("POST /admin/v1/orders/{number}/mark-paid"), json!({})).await;
    }
    let (mut packer, _) = member(&harness, "pat@example.com", "warehouse").await;
    let mut page = packer.page("/console/orders/ship?orders=1001,1002").await;
    for lost in ["no list", "1001,OLD1,UPS\n1002,OLD2,UPS\n1003,OLD3,UPS"] {
        page = ship_with(&mut packer, &page, "", Some(lost)).await.text;
        has(&page, &[AGAIN]);
    }
    // The rows also outlast a second refusal, which has no file.
    for file in [Some("Order,Tracking number,Carrier\n1001,AAA1,UPS\n1002,BBB2,"), None] {
        page = ship_with(&mut packer, &page, "", file).await.text;
        has(&page, &["value=\"AAA1\"", "value=\"UPS\"", "value=\"BBB2\""]);
        assert!(!page.contains(AGAIN), "{page}");
    }
    assert_eq!(ship_with(&mut packer, &page, "DHL", None).await.status, 303);
    for (number, tracking) in [(1001, ["\"UPS\"", "\"AAA1\""]), (1002, ["\"DHL\"", "\"BBB2\""])] {
        let order = api(&harness, &format!("GET /admin/v1/orders/{number}"), Value::Null).await;
        has(&order.to_string(), &tracking);
    }
}
