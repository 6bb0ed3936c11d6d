//! Nothing that staff type is lost, and the console's messages are true.

use std::sync::atomic::Ordering;

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use serde_json::{Value, json};
use sha2::{Digest, Sha256};
use shopnode_auth::totp::code_at;
use shopnode_gateway::testing::TestResponse;

use crate::Harness;
use crate::pages::{Browser, harness_with};
use crate::staff::invited;

const ADA: &str = "ada@example.com";
const PASSWORD: &str = "correct horse battery";
const CONFIRM: &str = "/console/login/confirm";

pub async fn api(harness: &Harness, line: &str, body: Value) -> Value {
    let key = format!("idempotency-key: {}", harness.core.applied_now());
    let condition = if line.starts_with("PATCH") { "if-match: *" } else { "accept: application/json" };
    let body = if body.is_null() { String::new() } else { body.to_string() };
    let response = harness.admin(line, &[condition, &key], &body).await;
    assert!(response.status.is_success(), "{line}: {}", response.text);
    response.json()
}

async fn get(harness: &Harness, path: &str) -> Value {
    harness.admin(&format!("GET {}", path.replace("/console", "/admin/v1")), &[], "").await.expect(200)
}

pub fn shop(has_mail: bool) -> Harness {
    harness_with(|config| config.mail.smtp_url = config.mail.smtp_url.take().filter(|_| has_mail))
}

/// Returns the browser of a new owner, and the next code of their app.
pub async fn owner<'a>(harness: &'a Harness, email: &str) -> (Browser<'a>, String) {
    member(harness, email, "owner").await
}

pub async fn member<'a>(harness: &'a Harness, email: &str, role: &str) -> (Browser<'a>, String) {
    let invitation = invited(harness, email, role).await;
    let secret = URL_SAFE_NO_PAD.decode(&invitation).unwrap();
    let totp = harness.app.keys.staff.next_totp(&Sha256::digest(secret)).to_vec();
    let [code, next] = [0, 30].map(|later| code_at(&totp, harness.app.clock.now_ms() / 1_000 + later));
    let mut browser = Browser::new(harness);
    let form = [("invitation", invitation.as_str()), ("password", PASSWORD), ("factor", code.as_str())];
    assert_eq!(browser.send("/console/invitation/accept", &form).await.status, 200);
    (browser, next)
}

/// As [`owner`], with a sign-in that is more than 15 minutes old.
async fn idle_owner(harness: &Harness) -> (Browser<'_>, String) {
    harness.core.behind_ms.store(901_000, Ordering::Relaxed);
    let joined = owner(harness, ADA).await;
    harness.core.behind_ms.store(0, Ordering::Relaxed);
    joined
}

/// Adds a product to the collection `goods`, and returns its page.
async fn product(harness: &Harness, description: &str) -> String {
    api(harness, "POST /admin/v1/locations", json!({"name": "Main"})).await;
    api(harness, "POST /admin/v1/categories", json!({"title": "Goods"})).await;
    let product = json!({
        "title": "Tea", "slug": "tea", "status": "published", "category": "goods", "description": description,
        "variants": [{"sku": "TEA", "prices": [{"amount": 23_940, "currency": "EUR"}]}],
    });
    let product = api(harness, "POST /admin/v1/products", product).await;
    format!("/console/products/{}", product["id"].as_str().unwrap())
}

/// Returns the page of a paid order of 239.40 EUR.
async fn order(harness: &Harness) -> String {
    product(harness, "").await;
    api(
        harness,
        "PATCH /admin/v1/settings",
        json!({"manual_payments": true, "manual_payments_for": "everyone"}),
    )
    .await;
    api(harness, "POST /admin/v1/stock/set", json!({"sku": "TEA", "on_hand": 10})).await;
    let order = json!({
        "currency": "EUR", "email": "eve@example.com", "payment": {"provider": "manual"},
        "lines": [{"sku": "TEA", "quantity": 1}],
    });
    let placed =
        harness.call("POST /store/v1/orders", &["idempotency-key: a"], &order.to_string()).await.expect(201);
    let id = placed["id"].as_str().unwrap();
    api(harness, &format!("POST /admin/v1/orders/{id}/mark-paid"), Value::Null).await;
    format!("/console/orders/{id}")
}

#[track_caller]
fn held(response: &TestResponse) -> String {
    let found = response.text.split_once("name=\"_held\" value=\"");
    let (_, rest) = found.unwrap_or_else(|| panic!("the form is lost: {}", response.text));
    rest.split('"').next().unwrap().to_owned()
}

/// Signs in on the page of a held form, and follows its redirect.
async fn confirm(browser: &mut Browser<'_>, held: &str, code: &str) -> TestResponse {
    let form = [("_held", held), ("email", ADA), ("password", PASSWORD), ("factor", code)];
    let response = browser.send(CONFIRM, &form).await;
    assert_eq!(response.status, 307, "{}", response.text);
    browser.send(response.header("location"), &form).await
}

#[tokio::test]
async fn a_large_refund_goes_through_once_after_a_new_sign_in() {
    let harness = shop(true);
    let (mut browser, code) = idle_owner(&harness).await;
    let order = order(&harness).await;
    let revision = get(&harness, &order).await["revision"].to_string();
    let form = [
        ("_key", "1"),
        ("_revision", revision.as_str()),
        ("_seen", r#"[["amount", {"money": "EUR"}, ""]]"#),
        ("amount", "239.40"),
        ("_confirmed", "23940"),
    ];
    let first = held(&browser.send(&format!("{order}/refund"), &form).await);
    let mistyped =
        [("_held", first.as_str()), ("email", ADA), ("password", "wrong"), ("factor", code.as_str())];
    let second = held(&browser.send(CONFIRM, &mistyped).await);
    assert_eq!(get(&harness, &order).await["refunds"], json!([]));
    for _ in 0..2 {
        let sent = confirm(&mut browser, &second, &code).await;
        assert_eq!(sent.header("location"), format!("{order}?done=refunded"), "{}", sent.text);
    }
    let refunds = get(&harness, &order).await["refunds"].take();
    assert_eq!((&refunds[0]["amount"]["amount"], &refunds[1]), (&json!(23_940), &Value::Null));
}

#[tokio::test]
async fn a_product_is_saved_with_its_image_after_the_session_has_ended() {
    let harness = shop(true);
    let (mut browser, code) = owner(&harness, ADA).await;
    let product = product(&harness, "").await;
    browser.send("/console/sign-out", &[]).await;
    let parts = [
        ("\"_key\"", "1"),
        ("\"_seen\"", r#"[["title", "text", "Tea"]]"#),
        ("\"title\"", "Grüner Tee & mehr"),
        ("\"images\"; filename=\"a.gif\"", "GIF89a\u{1}\0\u{2}\0\0\0\0;"),
    ]
    .map(|(name, value)| format!("--b\r\nContent-Disposition: form-data; name={name}\r\n\r\n{value}\r\n"));
    let line = format!("POST {product}");
    let body = parts.concat() + "--b--\r\n";
    let fields =
        ["accept: text/html", "content-type: multipart/form-data; boundary=b", "sec-fetch-site: same-origin"];
    let form = held(&browser.request(&line, &fields[1..], &body).await);
    let stranger = harness.call(&line, &fields, &body).await;
    assert!(stranger.status == 401 && !stranger.text.contains("_held"), "{}", stranger.text);
    assert_eq!(
        browser.request(&line, &fields[1..2], &body).await.status,
        403,
        "another site's form is not held"
    );
    assert_eq!(harness.call(&line, &fields[1..], &body).await.status, 401, "a program gets the error");
    held(&browser.send(&product, &[("_held", form.as_str())]).await);
    assert_eq!(get(&harness, &product).await["title"], "Tea");

    let sent = confirm(&mut browser, &form, &code).await;
    assert_eq!(sent.status, 303, "{}", sent.text);
    let saved = get(&harness, &product).await;
    assert_eq!(
        (&saved["title"], saved["images"].as_array().unwrap().len()),
        (&json!("Grüner Tee & mehr"), 1)
    );
}

/// A passkey and the company's provider sign in outside of the held form, as the sign-in page does here.
#[tokio::test]
async fn a_held_form_waits_for_its_sender_to_sign_in_elsewhere() {
    const PATH: &str = "/console/account/password";
    let harness = shop(true);
    let (mut ada, code) = idle_owner(&harness).await;
    let (mut bob, _) = owner(&harness, "bob@example.com").await;
    let asked = ada.send(PATH, &[("password", "purple staple lantern")]).await;
    let sealed = held(&asked);
    assert!(!asked.text.contains("lantern"));
    let form = [("_held", sealed.as_str())];
    held(&ada.send(PATH, &form).await);
    held(&bob.send(PATH, &form).await);
    ada.send("/console/login", &[("email", ADA), ("password", PASSWORD), ("factor", code.as_str())]).await;
    assert!(ada.page("/console/login/done").await.contains("You are signed in"));
    assert_eq!(ada.send("/console/account/recovery-codes", &form).await.status, 400);
    assert_eq!(ada.send(PATH, &form).await.header("location"), "/console/account");
}

#[tokio::test]
async fn shipping_promises_an_email_only_with_a_mail_server() {
    let none = "No email is sent, because the shop has no mail server.";
    for (has_mail, said) in [(false, none), (true, "The email is queued.")] {
        let harness = shop(has_mail);
        let (mut browser, _) = owner(&harness, ADA).await;
        let order = order(&harness).await;
        assert_eq!(browser.page(&order).await.contains("gets an email"), has_mail);
        let seen = r#"[["lines/@0/line", "int", "0"], ["lines/@0/quantity", "int", "1"]]"#;
        let shipped = browser.send(&format!("{order}/ship"), &[("_key", "1"), ("_seen", seen)]).await;
        assert_eq!(shipped.status, 303, "{}", shipped.text);
        let page = browser.page(shipped.header("location")).await;
        assert!(page.contains(&format!("Done. {said}")), "{page}");
    }
}

#[tokio::test]
async fn a_collection_offers_its_deletion_only_if_that_works() {
    let harness = shop(false);
    let (mut browser, _) = owner(&harness, ADA).await;
    product(&harness, "").await;
    api(&harness, "POST /admin/v1/categories", json!({"title": "Empty"})).await;
    for (slug, works) in [("goods", false), ("empty", true)] {
        let page = browser.page(&format!("/console/collections/{slug}")).await;
        assert_eq!((page.contains("Delete collection"), page.contains("cannot be deleted")), (works, !works));
        let deleted = browser.send(&format!("/console/collections/{slug}/delete"), &[("_key", "1")]).await;
        assert_eq!(deleted.status == 303, works);
    }
}

#[tokio::test]
async fn a_video_without_a_scheme_is_kept_beside_tables_and_images() {
    let harness = shop(false);
    let table = r#"<table><tbody><tr><td colspan="2"><u>38</u></td></tr></tbody></table>"#;
    let html =
        format!(r#"{table}<img alt="Tin" src="/tin.png"><iframe src="//www.youtube.com/embed/x"></iframe>"#);
    let product = product(&harness, &html).await;
    assert_eq!(get(&harness, &product).await["description"], html);
    api(&harness, "PATCH /admin/v1/storefront", json!({"access": "open"})).await;
    let page = Browser::new(&harness).page("/products/tea").await;
    for part in [table, r#"<img alt="Tin" src="/tin.png""#, r#"<a href="https://youtu.be/x">"#] {
        assert!(page.contains(part), "{part}: {page}");
    }
}

#[tokio::test]
async fn a_held_form_names_its_page_and_says_when_it_has_expired() {
    let harness = shop(true);
    let (mut browser, _) = owner(&harness, ADA).await;
    browser.send("/console/sign-out", &[]).await;
    let fields = [
        "content-type: application/x-www-form-urlencoded",
        "sec-fetch-site: same-origin",
        "referer: https://shop.example/console/account?done=saved",
    ];
    let asked = browser.request("POST /console/account/password", &fields, "password=x").await;
    assert!(asked.text.replace("&#x2f;", "/").contains(">/console/account</a>"), "{}", asked.text);
    // The same form, sent in the 1990s.
    let seal = &harness.app.keys.seal;
    let place = "staff/held-form";
    let plain = seal.open(place, &URL_SAFE_NO_PAD.decode(held(&asked)).unwrap()).unwrap();
    let mut old = String::from_utf8_lossy(&plain).into_owned();
    let at = old.find("\"since_ms\":").unwrap() + "\"since_ms\":".len();
    old.replace_range(at..at + 2, "7");
    let sealed = URL_SAFE_NO_PAD.encode(seal.seal(place, old.as_bytes()).unwrap());
    for path in [CONFIRM, "/console/account/password"] {
        let late = browser.send(path, &[("_held", sealed.as_str())]).await;
        assert!(late.status == 400 && late.text.contains("This form has expired"), "{}", late.text);
    }
}

#[tokio::test]
async fn stock_is_found_by_a_part_of_its_sku() {
    let harness = shop(false);
    let (mut browser, _) = owner(&harness, ADA).await;
    api(&harness, "POST /admin/v1/locations", json!({"name": "Main"})).await;
    let variant = json!({"sku": "BENCH-999", "prices": [{"amount": 100, "currency": "EUR"}]});
    api(&harness, "POST /admin/v1/products", json!({"title": "Seat", "variants": [variant]})).await;
    api(&harness, "POST /admin/v1/stock/set", json!({"sku": "BENCH-999", "on_hand": 10})).await;
    for (words, parameter) in [("NCH-999", "q"), ("seat", "product")] {
        let page = browser.page(&format!("/console/stock?q={words}")).await;
        assert!(page.contains("BENCH-999") && page.contains("1 result"), "{page}");
        let export = page.split_once("/console/exports/stock").unwrap().1.split_once('"').unwrap().0;
        assert!(export.contains(&format!("{parameter}={words}")), "{export}");
    }
}
