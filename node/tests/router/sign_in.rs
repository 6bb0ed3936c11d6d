//! Tests how browsers and apps sign in with a mailed code. A customer reaches only the customer's own records.

use std::sync::atomic::Ordering;
use std::time::Duration;

use serde_json::{Value, json};
use shop::command::Dedupe;
use shop::idempotency::RepliesByEpoch;
use shop::user::account_mails;
use shopnode_auth::{AccountMail, Message, code_of};
use shopnode_base::config::Config;
use shopnode_base::language::Language;
use shopnode_base::terms::STORE;
use shopnode_cluster::services::Core;
use shopnode_gateway::testing::TestResponse;
use storage::{Read, Span};

use crate::Harness;

pub const OWN_PAGE: &str = "sec-fetch-site: same-origin";
const ADDRESS: &str =
    r#"{"name": "Ada", "line1": "1 Main St", "city": "Berlin", "postal_code": "10115", "country": "DE"}"#;

pub fn harness() -> Harness {
    harness_with(|_| {})
}

pub fn harness_with(change: impl FnOnce(&mut Config)) -> Harness {
    Harness::with(|config| {
        config.http.public_url = Some("https://shop.example".parse().unwrap());
        config.mail.smtp_url = Some("smtp://127.0.0.1:1".parse().unwrap());
        change(config);
    })
}

/// Returns the newest mail.
fn newest(harness: &Harness) -> AccountMail {
    let mails = account_mails(&harness.core.store().view().in_scope(STORE), 100).unwrap();
    harness.app.keys.account_mails.open(&mails.last().unwrap().1.sealed).unwrap()
}

/// Returns the code of the newest mail.
pub fn mailed(harness: &Harness) -> String {
    match newest(harness).message {
        Message::SignInCode(code) | Message::NewAddressCode(code) => code,
        _ => panic!("the newest mail has no sign-in code"),
    }
}

fn mails(harness: &Harness) -> usize {
    account_mails(&harness.core.store().view().in_scope(STORE), 100).unwrap().len()
}

/// Returns the cookie that an answer sets, as a browser sends it back.
pub fn cookie(answer: &TestResponse, name: &str) -> String {
    let mut fields = answer.headers.get_all("set-cookie").iter().map(|field| field.to_str().unwrap());
    let field = fields.rfind(|field| field.starts_with(name)).unwrap();
    format!("cookie: {}", field.split(';').next().unwrap())
}

/// Requests a code. It waits first, because mails are ordered by the millisecond of their request.
async fn ask(harness: &Harness, fields: &[&str], email: &str) -> TestResponse {
    tokio::time::sleep(Duration::from_millis(2)).await;
    harness.call("POST /store/v1/session/code", fields, &json!({"email": email}).to_string()).await
}

/// Signs in as a browser. Returns the session cookie.
pub async fn browser(harness: &Harness, email: &str) -> String {
    let asked = ask(harness, &[], email).await;
    assert_eq!(asked.status, 202, "{}", asked.text);
    let body = json!({"code": mailed(harness)}).to_string();
    let fields = [&cookie(&asked, "__Host-sign-in")[..], OWN_PAGE];
    let signed_in = harness.call("POST /store/v1/session", &fields, &body).await;
    assert_eq!(signed_in.status, 201, "{}", signed_in.text);
    assert!(!signed_in.text.contains("token"), "no script reads the session: {}", signed_in.text);
    cookie(&signed_in, "__Host-shop")
}

/// Signs in as an app. Returns the header field with the session token.
async fn app(harness: &Harness, email: &str) -> String {
    let asked = ask(harness, &[], email).await;
    let body = json!({"code": mailed(harness), "device_token": asked.expect(202)["device_token"]});
    let signed_in = harness.call("POST /store/v1/session", &[], &body.to_string()).await;
    assert!(!signed_in.headers.contains_key("set-cookie"));
    format!("authorization: Bearer {}", signed_in.expect(201)["session_token"].as_str().unwrap())
}

#[tokio::test]
async fn a_browser_signs_up_and_out() {
    let harness = harness();
    let session = browser(&harness, "Ada@Example.com").await;
    let me = harness.call("GET /store/v1/me", &[&session], "").await;
    assert_eq!(me.json()["email"], "ada@example.com", "{}", me.text);
    let digest = harness.core.store_digest();
    for _ in 0..3 {
        harness.call("GET /store/v1/me", &[&session, "consistency: local"], "").await.expect(200);
    }
    assert_eq!(harness.core.store_digest(), digest, "a request with a session writes nothing");

    let name = r#"{"name": "Ada"}"#;
    let foreign = harness.call("PATCH /store/v1/me", &[&session], name).await;
    assert_eq!(foreign.verdict(), (403, "cross_site".into()));
    let origin = "origin: https://shop.example";
    let changed = harness.call("PATCH /store/v1/me", &[&session, origin], name).await.expect(200);
    assert_eq!((&changed["name"], &changed["revision"]), (&json!("Ada"), &json!(2)));

    let out = harness.call("DELETE /store/v1/session", &[&session, OWN_PAGE], "").await;
    assert_eq!((out.status.as_u16(), cookie(&out, "__Host-shop").as_str()), (204, "cookie: __Host-shop="));
    assert_eq!(
        harness.call("GET /store/v1/me", &[&session], "").await.verdict(),
        (401, "unauthenticated".into())
    );
    assert_eq!(
        harness.call("GET /store/v1/products", &[&session], "").await.status,
        200,
        "the shop stays open"
    );
    // A repeated order must not become a guest's: it would be another one.
    let order =
        r#"{"currency": "EUR", "email": "ada@example.com", "lines": [{"sku": "TEA-1", "quantity": 1}]}"#;
    let repeated =
        harness.call("POST /store/v1/orders", &[&session, OWN_PAGE, "idempotency-key: a"], order).await;
    assert_eq!(repeated.verdict(), (401, "unauthenticated".into()));
    assert_eq!(harness.call("DELETE /store/v1/session", &[&session, OWN_PAGE], "").await.status, 204);
    // A thief who changes the address ends the owner's session, and the owner can still undo the change.
    let undo = harness.call("POST /store/v1/email/undo", &[&session, OWN_PAGE], r#"{"token": "x"}"#).await;
    assert_eq!(undo.verdict(), (422, "invalid_value".into()));
}

#[tokio::test]
async fn known_and_unknown_addresses_get_the_same_answer() {
    let harness = harness();
    browser(&harness, "ada@example.com").await;
    let mut answers = Vec::new();
    for email in ["ada@example.com", "new@example.com"] {
        let answer = ask(&harness, &["accept-language: de"], email).await;
        let mail = newest(&harness);
        assert!(mail.to == email && mail.language == Language::GERMAN);
        let lengths = answer.json()["device_token"].as_str().unwrap().len();
        answers.push((answer.status, lengths, answer.json()["expires_in"].clone(), answer.headers.len()));
    }
    assert_eq!(answers[0], answers[1]);
    // Above the limit the answer stays the same, and the shop sends no mail.
    let before = mails(&harness);
    for _ in 0..9 {
        assert_eq!(ask(&harness, &[], "ada@example.com").await.status, 202);
    }
    assert_eq!(mails(&harness), before + 4);
}

#[tokio::test]
async fn strangers_lock_nobody_out() {
    let harness = harness();
    let sign_in = async |device: &Value| {
        let body = json!({"code": mailed(&harness), "device_token": device}).to_string();
        harness.call("POST /store/v1/session", &[], &body).await.expect(201)["device_token"].clone()
    };
    let asked = ask(&harness, &[], "ada@example.com").await.expect(202);
    let known = sign_in(&asked["device_token"]).await;
    for _ in 0..9 {
        ask(&harness, &[], "ada@example.com").await.expect(202);
    }
    let before = mails(&harness);
    let body = json!({"email": "ada@example.com", "device_token": known}).to_string();
    tokio::time::sleep(Duration::from_millis(2)).await;
    let asked = harness.call("POST /store/v1/session/code", &[], &body).await.expect(202);
    assert_eq!(mails(&harness), before + 1);
    sign_in(&asked["device_token"]).await;
}

#[tokio::test]
async fn a_code_is_good_for_the_device_that_asked() {
    let harness = harness();
    let other = ask(&harness, &[], "ada@example.com").await;
    let asked = ask(&harness, &[], "ada@example.com").await;
    let code = mailed(&harness);
    let body = json!({"code": code}).to_string();
    let sign_in = async |fields: &[&str], body: &str| {
        harness.call("POST /store/v1/session", fields, body).await.verdict()
    };
    let invalid = (422, "sign_in_code_invalid".to_owned());
    assert_eq!(sign_in(&[], &body).await, invalid);
    assert_eq!(sign_in(&[&cookie(&other, "__Host-sign-in"), OWN_PAGE], &body).await, invalid);
    let device = cookie(&asked, "__Host-sign-in");
    assert_eq!(sign_in(&[&device], &body).await, (403, "cross_site".into()));
    for wrong in [r#"{"code": "1"}"#, r#"{"code": "1234567x"}"#] {
        assert_eq!(sign_in(&[&device, OWN_PAGE], wrong).await, (422, "invalid_value".into()));
    }
    let guess = if code == "00000000" { "00000001" } else { "00000000" };
    let guess = json!({"code": guess}).to_string();
    assert_eq!(sign_in(&[&device, OWN_PAGE], &guess).await, invalid);
    assert_eq!(sign_in(&[&device, OWN_PAGE], &body).await, (201, String::new()));
    assert_eq!(sign_in(&[&device, OWN_PAGE], &body).await, invalid, "it is used");
}

#[tokio::test]
async fn a_code_does_not_follow_from_its_request_and_outlasts_a_repeat() {
    let harness = harness();
    ask(&harness, &["idempotency-key: a"], "ada@example.com").await.expect(202);
    let code = mailed(&harness);
    let replies =
        Vec::from_iter(harness.core.store().view().in_scope(STORE).scan::<RepliesByEpoch>(Span::all()));
    assert!(!replies.is_empty());
    for reply in replies {
        let ((_, scope), reply) = reply.unwrap();
        let request = Dedupe::Key { scope, fingerprint: reply.fingerprint };
        let derived = harness.app.keys.derived_secrets.secret(&request).unwrap();
        assert!(derived.as_chunks::<8>().0.iter().all(|bytes| code_of(*bytes) != code));
    }

    let again = ask(&harness, &["idempotency-key: a"], "ada@example.com").await.expect(202);
    let body = json!({"code": code, "device_token": again["device_token"]}).to_string();
    harness.call("POST /store/v1/session", &[], &body).await.expect(201);
}

#[tokio::test]
async fn a_repeated_sign_in_gets_the_same_session() {
    let harness = harness();
    let asked = ask(&harness, &[], "ada@example.com").await;
    let body = json!({"code": mailed(&harness), "device_token": asked.json()["device_token"]}).to_string();
    let sign_in = || harness.call("POST /store/v1/session", &["idempotency-key: a"], &body);
    let first = sign_in().await.expect(201);
    let again = sign_in().await.expect(201);
    assert_eq!(first["session_token"], again["session_token"]);
}

#[tokio::test]
async fn whatever_is_no_session_opens_nothing() {
    let harness = harness();
    let session = browser(&harness, "ada@example.com").await;
    let token = session.strip_prefix("cookie: __Host-shop=").unwrap();
    let by_cookie = |value: &str| format!("cookie: {value}");
    let me = async |field: String| harness.call("GET /store/v1/me", &[&field], "").await.status.as_u16();
    assert_eq!(me(by_cookie(&format!("a=b; __Host-shop={token}"))).await, 200);
    for wrong in [
        format!("__Host-shop={}", &token[..token.len() - 1]),
        format!("__Host-shop={token}; __Host-shop={token}"),
        format!("__host-shop={token}"),
        format!("shop={token}"),
        "__Host-shop=".to_owned(),
        "__Host-shop".to_owned(),
        "__Host-shop=ses_00000000000000000000000000_x".to_owned(),
        "=; ;;\u{7f}".replace('\u{7f}', "~"),
        "x".repeat(9_000),
    ] {
        assert_eq!(me(by_cookie(&wrong)).await, 401, "{wrong}");
        assert_eq!(harness.call("GET /store/v1/products", &[&by_cookie(&wrong)], "").await.status, 200);
    }
    assert_eq!(me(format!("authorization: Bearer {token}")).await, 200, "an app sends the same token");
    assert_eq!(me(format!("authorization: Bearer {}x", &token[..token.len() - 1])).await, 401);
    assert_eq!(harness.admin("GET /store/v1/me", &[], "").await.verdict(), (403, "forbidden".into()));
    for staff in ["GET /admin/v1/orders", "GET /admin/v1/customers", "GET /store/v1/orders"] {
        assert_eq!(
            harness.call(staff, &[&session], "").await.verdict(),
            (403, "forbidden".into()),
            "{staff}"
        );
    }
}

#[tokio::test]
async fn addresses_and_sessions_are_one_s_own() {
    let harness = harness();
    let ada = app(&harness, "ada@example.com").await;
    let phone = app(&harness, "ada@example.com").await;
    let eve = app(&harness, "eve@example.com").await;
    let call = async |line: &str, field: &str, body: &str| harness.call(line, &[field], body).await;
    let added = call("POST /store/v1/me/addresses", &ada, ADDRESS).await.expect(201);
    assert_eq!(added["data"][0]["city"], "Berlin");
    let bad = call("POST /store/v1/me/addresses", &ada, &ADDRESS.replace("DE", "XX")).await.expect(422);
    assert_eq!(bad["errors"][0]["pointer"], "/country");
    let paris = ADDRESS.replace("Berlin", "Paris");
    // The list may have changed since it was read, and a client may repeat the request.
    call("PUT /store/v1/me/addresses/0", &ada, &paris).await.expect(428);
    call("DELETE /store/v1/me/addresses/0", &ada, "").await.expect(428);
    let second = ["if-match: \"r2\"", &ada];
    harness.call("PUT /store/v1/me/addresses/1", &second, &paris).await.expect(404);
    harness.call("PUT /store/v1/me/addresses/0", &second, &paris).await.expect(200);
    let seen = call("GET /store/v1/me/addresses", &phone, "").await;
    assert_eq!((seen.header("etag"), &seen.json()["data"][0]["city"]), ("\"r3\"", &json!("Paris")));
    let stale = harness.call("DELETE /store/v1/me/addresses/0", &[&ada, "if-match: \"r2\""], "").await;
    assert_eq!(stale.verdict(), (412, "precondition_failed".into()));
    let left = harness.call("DELETE /store/v1/me/addresses/0", &[&ada, "if-match: \"r3\""], "").await;
    assert_eq!(left.expect(200)["data"], json!([]));
    assert_eq!(call("GET /store/v1/me/addresses", &eve, "").await.expect(200)["data"], json!([]));
    let moved = call("PATCH /store/v1/me", &ada, r#"{"email": "eve@example.com"}"#).await.expect(422);
    assert_eq!(moved["errors"][0]["pointer"], "/email");

    let sessions = call("GET /store/v1/me/sessions", &phone, "").await.expect(200);
    let current: Vec<&Value> =
        sessions["data"].as_array().unwrap().iter().map(|it| &it["is_current"]).collect();
    assert_eq!(current, [false, true]);
    let of_phone = format!("DELETE /store/v1/me/sessions/{}", sessions["data"][1]["id"].as_str().unwrap());
    assert_eq!(call(&of_phone, &eve, "").await.status, 204);
    assert_eq!(call("GET /store/v1/me", &phone, "").await.status, 200, "eve ends none of ada's");
    assert_eq!(call("DELETE /store/v1/me/sessions", &phone, "").await.status, 204);
    assert_eq!(call("GET /store/v1/me", &ada, "").await.status, 401);
    assert_eq!(call(&of_phone, &phone, "").await.status, 204);
    assert_eq!(call("GET /store/v1/me", &phone, "").await.status, 401);

    let again = app(&harness, "ada@example.com").await;
    let me = call("GET /store/v1/me", &again, "").await.expect(200);
    let export = format!("GET /admin/v1/customers/{}/export", me["id"].as_str().unwrap());
    let exported = harness.admin(&export, &[], "").await.expect(200);
    assert_eq!(exported["sessions"].as_array().unwrap().len(), 1, "{exported}");
    assert_eq!((&exported["passkeys"], &exported["apps"]), (&json!([]), &json!([])));
    assert_eq!(call("DELETE /store/v1/me", &again, "").await.status, 204);
    assert_eq!(harness.admin(&export, &[], "").await.expect(200)["sessions"], json!([]));
    assert_eq!(
        call("GET /store/v1/me", &again, "").await.status,
        401,
        "nothing of the customer is left to see"
    );
}

#[tokio::test]
async fn orders_and_carts_of_a_customer_need_no_token() {
    let harness = harness();
    harness.admin("POST /admin/v1/locations", &[], r#"{"name": "Main"}"#).await.expect(201);
    let product = r#"{"title": "Tea", "slug": "tea", "status": "published",
        "variants": [{"sku": "TEA-1", "prices": [{"amount": 999, "currency": "EUR"}]}]}"#;
    harness.admin("POST /admin/v1/products", &[], product).await.expect(201);
    let stock = r#"{"sku": "TEA-1", "on_hand": 10}"#;
    harness.admin("POST /admin/v1/stock/set", &["idempotency-key: stock"], stock).await.expect(200);
    let ada = app(&harness, "ada@example.com").await;
    let phone = app(&harness, "ada@example.com").await;
    let eve = app(&harness, "eve@example.com").await;
    let call = async |line: &str, fields: &[&str], body: &str| {
        // Orders of one millisecond are listed in any order.
        tokio::time::sleep(std::time::Duration::from_millis(2)).await;
        let key = format!("idempotency-key: {line} {}", fields.join(" ").len());
        harness.call(line, &[fields, &[&key]].concat(), body).await
    };
    let order = |email: &str| {
        json!({"currency": "EUR", "email": email, "lines": [{"sku": "TEA-1", "quantity": 1}]}).to_string()
    };
    let path = |verb: &str, of: &str, id: &Value, rest: &str| {
        format!("{verb} /store/v1/{of}/{}{rest}", id.as_str().unwrap())
    };

    let placed = call("POST /store/v1/orders", &[&ada], &order("other@example.com")).await.expect(201);
    assert!(placed["order_token"].is_null() && placed["customer_id"].is_string(), "{placed}");
    let one = path("GET", "orders", &placed["id"], "");
    assert_eq!(call(&one, &[&phone], "").await.status, 200);
    for stranger in [&[][..], &[&eve[..]]] {
        assert_eq!(call(&one, stranger, "").await.status, 404);
        let cancel = path("POST", "orders", &placed["id"], "/cancel");
        assert_eq!(call(&cancel, stranger, "{}").await.status, 404);
    }
    let mut foreign: Value = serde_json::from_str(&order("eve@example.com")).unwrap();
    foreign["customer_id"] = placed["customer_id"].clone();
    let refused =
        call("POST /store/v1/orders", &[&eve, "x-other: 1"], &foreign.to_string()).await.expect(404);
    assert_eq!(refused["errors"][0]["pointer"], "/customer_id");

    let cart = r#"{"currency": "EUR", "items": [{"sku": "TEA-1", "quantity": 1}]}"#;
    let cart = call("POST /store/v1/carts", &[&ada], cart).await.expect(201);
    assert_eq!(call(&path("GET", "carts", &cart["id"], ""), &[&phone], "").await.status, 200);
    assert_eq!(call(&path("GET", "carts", &cart["id"], ""), &[&eve], "").await.status, 404);
    let place = json!({"email": "ada@example.com"}).to_string();
    let of_cart = call(&path("POST", "carts", &cart["id"], "/place"), &[&phone], &place).await.expect(201);

    // Orders of a guest: one with the proven address, one with another.
    let proven = call("POST /store/v1/orders", &[], &order("ada@example.com")).await.expect(201);
    let other = call("POST /store/v1/orders", &["x-other: 22"], &order("x@example.com")).await.expect(201);
    let claim = |order: &Value| path("POST", "me/orders", &order["id"], "");
    assert_eq!(call(&claim(&proven), &[&eve], "").await.status, 404);
    call(&claim(&proven), &[&ada], "").await.expect(200);
    assert_eq!(call(&claim(&other), &[&ada], "").await.status, 404);
    let token = format!("shopnode-order-token: {}", other["order_token"].as_str().unwrap());
    call(&claim(&other), &[&ada, &token], "").await.expect(200);

    let list = call("GET /store/v1/me/orders?sort=created_at&limit=3", &[&phone], "").await.expect(200);
    let rest =
        format!("GET /store/v1/me/orders?sort=created_at&cursor={}", list["next_cursor"].as_str().unwrap());
    assert_eq!(call(&rest, &[&eve], "").await.status, 400);
    let rest = call(&rest, &[&phone], "").await.expect(200);
    let ids = |page: &Value| -> Vec<Value> {
        page["data"].as_array().unwrap().iter().map(|order| order["id"].clone()).collect()
    };
    let expected = [&placed, &of_cart, &proven, &other].map(|order| order["id"].clone());
    assert_eq!([ids(&list), ids(&rest)].concat(), expected);
    assert_eq!(call("GET /store/v1/me/orders", &[&eve], "").await.expect(200)["data"], json!([]));

    // An order of a guest that went to an address. Only the postal code opens it.
    let mut to: Value = serde_json::from_str(&order("ada@example.com")).unwrap();
    to["shipping_address"] = json!({
        "name": "Ada", "line1": "1 Main St", "city": "Berlin", "postal_code": "10115", "country": "DE",
    });
    let sent = call("POST /store/v1/orders", &["x-other: 333"], &to.to_string()).await.expect(201);
    assert_eq!(call(&claim(&sent), &[&ada], "").await.status, 404);
    let unclaimed = "GET /store/v1/me/orders/unclaimed";
    assert_eq!(call(unclaimed, &[&eve], "").await.expect(200)["data"], json!([]));
    let shown = json!([{"id": sent["id"], "number": sent["number"], "created_at": sent["created_at"]}]);
    assert_eq!(call(unclaimed, &[&ada], "").await.expect(200)["data"], shown);
    let export = format!("GET /admin/v1/customers/{}/export", placed["customer_id"].as_str().unwrap());
    assert_eq!(harness.admin(&export, &[], "").await.expect(200)["unclaimed_orders"], shown);
    let by_code = async |who: &str, code: &str, number: &Value| {
        let body = json!({"postal_code": code, "number": number}).to_string();
        call("POST /store/v1/me/orders/unclaimed", &[who], &body).await
    };
    for (who, code, number) in
        [(&eve, "10115", &sent["number"]), (&ada, "10999", &sent["number"]), (&ada, "10115", &json!(1))]
    {
        assert_eq!(by_code(who, code, number).await.verdict(), (404, "not_found".into()), "{code} {number}");
    }
    assert_eq!(by_code(&ada, "10 115", &sent["number"]).await.expect(200)["data"], shown);
    assert_eq!(call(unclaimed, &[&ada], "").await.expect(200)["data"], json!([]));

    let refused = call("DELETE /store/v1/me", &[&phone], "").await;
    assert_eq!(
        refused.verdict(),
        (409, "conflict".into()),
        "orders that are to be shipped keep their address"
    );
}

#[tokio::test]
async fn without_https_nobody_signs_in_and_guessing_is_slow() {
    let off = harness_with(|config| config.http.public_url = Some("http://shop.example".parse().unwrap()));
    for line in ["POST /store/v1/session/code", "POST /store/v1/session"] {
        let body = if line.ends_with("code") { r#"{"email": "a@b.c"}"# } else { r#"{"code": "12345678"}"# };
        let refused = off.call(line, &[], body).await;
        assert_eq!(refused.verdict(), (409, "sign_in_off".into()));
        assert!(refused.text.contains("http.public_url"), "{}", refused.text);
    }
    assert_eq!(off.call("GET /store/v1/me", &[], "").await.status, 401);
    let without_mail = harness_with(|config| config.mail.smtp_url = None);
    assert_eq!(ask(&without_mail, &[], "a@b.c").await.verdict(), (409, "sign_in_off".into()));

    let limited = harness_with(|config| {
        config.rate_limit.enabled = true;
        config.rate_limit.auth.burst = 3;
    });
    let asked = ask(&limited, &[], "a@b.c").await.expect(202);
    let body = json!({"code": "00000000", "device_token": asked["device_token"]}).to_string();
    let mut told = Vec::new();
    for _ in 0..4 {
        told.push(limited.call("POST /store/v1/session", &[], &body).await.status.as_u16());
    }
    assert_eq!(told, [422, 422, 429, 429]);
}

#[tokio::test]
async fn a_customer_changes_the_mail_address_and_its_owner_can_undo_that() {
    let harness = harness();
    let ada = app(&harness, "ada@example.com").await;
    let phone = app(&harness, "ada@example.com").await;
    let call = async |line: &str, field: &str, body: &str| harness.call(line, &[field], body).await;
    let ask = async |email: &str| {
        tokio::time::sleep(Duration::from_millis(2)).await;
        let asked = call("POST /store/v1/me/email/code", &ada, &json!({"email": email}).to_string()).await;
        assert_eq!(asked.expect(202)["expires_in"], 600);
        assert!(newest(&harness).to == email);
        mailed(&harness)
    };
    let code = ask("new@example.com").await;
    let body = |code: &str| json!({"email": "New@Example.com", "code": code}).to_string();
    let wrong = if code == "00000000" { "00000001" } else { "00000000" };
    let invalid = (422, "sign_in_code_invalid".to_owned());
    assert_eq!(call("PUT /store/v1/me/email", &ada, &body(wrong)).await.verdict(), invalid);
    assert_eq!(
        call("PUT /store/v1/me/email", &phone, &body(&code)).await.verdict(),
        invalid,
        "another session's"
    );
    let changed = call("PUT /store/v1/me/email", &ada, &body(&code)).await.expect(200);
    assert_eq!(changed["email"], "new@example.com");
    assert_eq!(call("GET /store/v1/me", &phone, "").await.status, 401, "the other session has ended");
    assert_eq!(call("GET /store/v1/me", &ada, "").await.status, 200);

    let notice = newest(&harness);
    assert!(notice.to == "ada@example.com" && notice.message == Message::AddressChanged);
    let mails = account_mails(&harness.core.store().view().in_scope(STORE), 100).unwrap();
    let token = harness.app.keys.account_mails.undo_token(mails.last().unwrap().0);
    let undo = async |token: &str| {
        harness.call("POST /store/v1/email/undo", &[], &json!({"token": token}).to_string()).await
    };
    assert_eq!(undo(&token[1..]).await.verdict(), (422, "invalid_value".into()));
    assert_eq!(undo(&token).await.status, 204);
    assert_eq!(undo(&token).await.verdict(), (404, "not_found".into()));
    assert_eq!(call("GET /store/v1/me", &ada, "").await.status, 401);
    let back = app(&harness, "ada@example.com").await;
    assert_eq!(call("GET /store/v1/me", &back, "").await.expect(200)["id"], changed["id"]);
}

#[tokio::test]
async fn an_old_session_neither_changes_the_mail_address_nor_erases_the_account() {
    let harness = harness();
    harness.core.behind_ms.store(601_000, Ordering::Relaxed);
    let ada = app(&harness, "ada@example.com").await;
    let refused =
        harness.call("POST /store/v1/me/email/code", &[&ada], r#"{"email": "new@example.com"}"#).await;
    assert_eq!(refused.verdict(), (401, "recent_sign_in_needed".into()));
    assert!(
        refused
            .header("www-authenticate")
            .ends_with(r#"error="insufficient_user_authentication", max_age="600""#)
    );
    assert_eq!(harness.call("DELETE /store/v1/me", &[&ada], "").await.verdict(), refused.verdict());
}

/// All guests share their idempotency keys.
#[tokio::test]
async fn a_stored_answer_is_for_one_device_and_one_address() {
    let harness = harness();
    let key = "idempotency-key: a";
    let asked = ask(&harness, &[], "ada@example.com").await.expect(202);
    let code = mailed(&harness);
    let body = |device: &Value| json!({"code": code, "device_token": device}).to_string();
    let sign_in = async |device: &Value| harness.call("POST /store/v1/session", &[key], &body(device)).await;
    let first = sign_in(&asked["device_token"]).await;
    assert!(first.expect(201)["session_token"].is_string());
    let other = ask(&harness, &[], "eve@example.com").await.expect(202);
    assert_eq!(sign_in(&other["device_token"]).await.verdict(), (422, "idempotency_key_reused".into()));
    // The same device, which has asked for another address since.
    let again = json!({"email": "eve@example.com", "device_token": asked["device_token"]}).to_string();
    let again = harness.call("POST /store/v1/session/code", &[], &again).await.expect(202);
    assert_eq!(sign_in(&again["device_token"]).await.verdict(), (422, "idempotency_key_reused".into()));
}
