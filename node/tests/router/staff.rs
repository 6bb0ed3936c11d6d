//! Tests how staff join and sign in, what their roles allow, and which changes need a recent sign-in.

use std::sync::atomic::Ordering;

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use serde_json::{Value, json};
use sha2::{Digest, Sha256};
use shop::ids::StaffId;
use shopnode_auth::totp::code_at;
use shopnode_base::config::{Config, RateLimitClass};
use shopnode_gateway::testing::TestResponse;

use crate::Harness;

const OWN_PAGE: &str = "sec-fetch-site: same-origin";
const PAGE: &str = "accept: text/html,application/xhtml+xml,*/*;q=0.8";
const FORM: &str = "content-type: application/x-www-form-urlencoded";
const PASSWORD: &str = "correct horse battery";

fn harness_with(change: impl FnOnce(&mut Config)) -> Harness {
    Harness::with(|config| {
        config.http.public_url = Some("https://shop.example".parse().unwrap());
        change(config);
    })
}

/// A member who has accepted an invitation.
struct Member {
    id: String,
    email: String,
    /// The secret of the authenticator app.
    totp: Vec<u8>,
    /// The header field with the session token.
    session: String,
    device: Value,
    codes: Vec<String>,
}

impl Member {
    /// Returns the body of a sign-in with the next code of the app. The present one was used to join.
    fn sign_in(&self, harness: &Harness) -> Value {
        let code = code_at(&self.totp, harness.app.clock.now_ms() / 1_000 + 30);
        json!({"email": self.email, "password": PASSWORD, "code": code, "wants_token": true})
    }
}

pub async fn invited(harness: &Harness, email: &str, role: &str) -> String {
    let body = json!({"email": email, "role": role}).to_string();
    let invited = harness.admin("POST /admin/v1/staff", &[], &body).await.expect(201);
    let link = invited["url"].as_str().unwrap();
    link.strip_prefix("https://shop.example/console/invitation#c=").unwrap().to_owned()
}

/// Returns the secret that the authenticator app gets with an invitation.
fn totp_of(harness: &Harness, invitation: &str) -> Vec<u8> {
    let secret = URL_SAFE_NO_PAD.decode(invitation).unwrap();
    harness.app.keys.staff.next_totp(&Sha256::digest(secret)).to_vec()
}

async fn joined(harness: &Harness, email: &str, role: &str) -> Member {
    let invitation = invited(harness, email, role).await;
    let totp = totp_of(harness, &invitation);
    let code = code_at(&totp, harness.app.clock.now_ms() / 1_000);
    let body = json!({"invitation": invitation, "password": PASSWORD, "code": code, "wants_token": true})
        .to_string();
    let joined = harness.call("PUT /admin/v1/staff/invitation", &[], &body).await.expect(201);
    let session = &joined["session"];
    let codes = joined["recovery_codes"].as_array().unwrap().iter();
    Member {
        id: session["staff_id"].as_str().unwrap().to_owned(),
        email: email.to_owned(),
        totp,
        session: format!("authorization: Bearer {}", session["session_token"].as_str().unwrap()),
        device: session["device_token"].clone(),
        codes: codes.map(|code| code.as_str().unwrap().to_owned()).collect(),
    }
}

/// Returns the header with the session of a new member.
pub async fn session_of_role(harness: &Harness, role: &str) -> String {
    joined(harness, &format!("{role}@example.com"), role).await.session
}

async fn sign_in(harness: &Harness, body: &Value) -> TestResponse {
    harness.call("POST /admin/v1/session", &[], &body.to_string()).await
}

/// Returns the body with another value of a member.
fn with(body: &Value, member: &str, value: impl Into<Value>) -> Value {
    let mut body = body.clone();
    body[member] = value.into();
    body
}

#[tokio::test]
async fn no_guard_rule_locks_out_an_owner_or_the_admin_s_key() {
    const LIST: &str = "GET /admin/v1/guard/rules";
    const SET: &str = "PUT /admin/v1/guard/rules";
    let harness = harness_with(|_| {});
    let owner = joined(&harness, "ada@example.com", "owner").await;
    let manager = joined(&harness, "bob@example.com", "manager").await;
    let block = async || {
        for action in ["log", "block"] {
            let rule = json!({"name": "all", "action": action, "path": "/admin"});
            let rules = json!({"rules": [rule], "confirmed": true}).to_string();
            harness.admin(SET, &[], &rules).await.expect(204);
        }
    };
    let refused = (403, "refused_by_rule".to_owned());
    block().await;
    assert_eq!(harness.admin("GET /admin/v1/orders", &[], "").await.verdict(), refused);
    for fields in [&[manager.session.as_str()][..], &["authorization: Bearer wrong"], &[]] {
        assert_eq!(harness.call(LIST, fields, "").await.verdict(), refused);
    }
    // The token of `shopctl login` has further scopes beside `*`.
    let key = format!("authorization: Bearer {}", harness.key(None, "* offline_access".parse().unwrap()));
    harness.call(LIST, &[&key], "").await.expect(200);
    harness.admin(SET, &[], r#"{"rules": []}"#).await.expect(204);

    block().await;
    let wrong = with(&owner.sign_in(&harness), "password", "not the password");
    for body in [manager.sign_in(&harness), wrong, json!({})] {
        assert_eq!(sign_in(&harness, &body).await.verdict(), refused);
    }
    let session = sign_in(&harness, &owner.sign_in(&harness)).await.expect(201);
    let session = format!("authorization: Bearer {}", session["session_token"].as_str().unwrap());
    harness.call(SET, &[&session], r#"{"rules": []}"#).await.expect(204);
    harness.call("GET /admin/v1/orders", &[&manager.session], "").await.expect(200);
}

#[tokio::test]
async fn a_member_joins_and_has_the_rights_of_the_role_at_every_moment() {
    let harness = harness_with(|_| {});
    let ada = joined(&harness, "Ada@Example.com", "warehouse").await;
    let call = async |line: &str, body: &str| harness.call(line, &[&ada.session], body).await.status.as_u16();
    assert_eq!(call("GET /admin/v1/orders", "").await, 200);
    assert_eq!(call("GET /admin/v1/payments", "").await, 403);
    assert_eq!(call("GET /store/v1/me", "").await, 403);
    let me = harness.call("GET /admin/v1/staff/me", &[&ada.session], "").await.expect(200);
    assert_eq!((&me["email"], &me["state"]), (&json!("ada@example.com"), &json!("active")));

    let digest = harness.core.store_digest();
    assert_eq!(call("GET /admin/v1/orders", "").await, 200);
    assert_eq!(harness.core.store_digest(), digest, "a request with a session writes nothing");

    let path = |verb: &str| format!("/admin/v1/staff/{}/{verb}", ada.id);
    harness.admin(&format!("PUT {}", path("role")), &[], r#"{"role": "accountant"}"#).await;
    assert_eq!(call("GET /admin/v1/payments", "").await, 200);
    assert_eq!(harness.admin(&format!("POST {}", path("disable")), &[], "").await.status, 204);
    assert_eq!(call("GET /admin/v1/payments", "").await, 401);
    assert_eq!(sign_in(&harness, &ada.sign_in(&harness)).await.verdict(), (422, "sign_in_failed".into()));
}

#[tokio::test]
async fn a_browser_signs_in_with_a_cookie_that_only_the_console_uses() {
    let harness = harness_with(|_| {});
    let ada = joined(&harness, "ada@example.com", "owner").await;
    let typed = with(&ada.sign_in(&harness), "wants_token", false);
    assert_eq!(sign_in(&harness, &typed).await.verdict(), (403, "cross_site".into()));
    let signed_in = harness.call("POST /admin/v1/session", &[OWN_PAGE], &typed.to_string()).await;
    assert!(!signed_in.text.contains("token"), "no script reads the session: {}", signed_in.text);
    let mut fields = signed_in.headers.get_all("set-cookie").iter().map(|field| field.to_str().unwrap());
    let cookie = fields.find(|field| field.starts_with("__Host-staff=")).unwrap().split(';').next().unwrap();
    let cookie = format!("cookie: {cookie}");

    assert_eq!(harness.call("GET /admin/v1/clients", &[&cookie], "").await.status, 200);
    let role = r#"{"scopes": ["stock:read"]}"#;
    let put =
        async |fields: &[&str]| harness.call("PUT /admin/v1/roles/counter", fields, role).await.verdict();
    assert_eq!(put(&[&cookie]).await, (403, "cross_site".into()));
    assert_eq!(put(&[&cookie, OWN_PAGE]).await, (204, String::new()));
    assert_eq!(harness.call("GET /store/v1/orders", &[&cookie], "").await.status, 401, "a guest in the shop");
    assert_eq!(harness.call("DELETE /admin/v1/session", &[&cookie, OWN_PAGE], "").await.status, 204);
    assert_eq!(harness.call("GET /admin/v1/clients", &[&cookie], "").await.status, 401);
}

#[tokio::test]
async fn known_and_unknown_accounts_get_the_same_answers_and_later_ones_tell_less() {
    let harness = harness_with(|config| {
        config.rate_limit.enabled = true;
        config.rate_limit.auth.burst = 1_000;
    });
    let ada = joined(&harness, "ada@example.com", "owner").await;
    let right = ada.sign_in(&harness);
    let pointer = async |body: &Value| {
        let refused = sign_in(&harness, body).await.expect(422);
        assert_eq!(refused["code"], "sign_in_failed");
        refused["errors"][0]["pointer"].as_str().unwrap_or_default().to_owned()
    };
    let guess = with(&right, "password", "wrong horse battery");
    for email in ["ada@example.com", "nobody@example.com"] {
        for _ in 0..10 {
            assert_eq!(pointer(&with(&guess, "email", email)).await, "/password");
        }
        assert_eq!(pointer(&with(&guess, "email", email)).await, "");
    }
    // Nobody learns now that the password is right.
    assert_eq!(pointer(&with(&right, "code", "000000")).await, "");
    // A device that has signed in before has a count of its own.
    let known = with(&guess, "device_token", ada.device.clone());
    assert_eq!(pointer(&known).await, "/password");
    sign_in(&harness, &right).await.expect(201);
    assert_eq!(pointer(&with(&right, "device_token", ada.device.clone())).await, "/code", "the code is used");
}

#[tokio::test]
async fn guessing_slows_an_address_and_never_the_owner_s_browser() {
    let harness = harness_with(|config| {
        config.rate_limit.enabled = true;
        config.rate_limit.auth = RateLimitClass { per_minute: 1, burst: 3 };
    });
    let ada = joined(&harness, "ada@example.com", "owner").await;
    let right = ada.sign_in(&harness);
    let guess = with(&right, "password", "wrong horse battery");
    let mut told = Vec::new();
    for _ in 0..4 {
        told.push(sign_in(&harness, &guess).await.status.as_u16());
    }
    assert_eq!(told, [422, 422, 422, 429]);
    assert_eq!(sign_in(&harness, &right).await.status, 429, "a stranger's browser at the same address");
    sign_in(&harness, &with(&right, "device_token", ada.device.clone())).await.expect(201);
}

#[tokio::test]
async fn each_second_factor_is_good_once() {
    let harness = harness_with(|_| {});
    let ada = joined(&harness, "ada@example.com", "owner").await;
    let by_app = ada.sign_in(&harness);
    sign_in(&harness, &by_app).await.expect(201);
    assert_eq!(sign_in(&harness, &by_app).await.verdict(), (422, "sign_in_failed".into()));
    let by_code = with(&by_app, "code", ada.codes[0].to_uppercase());
    sign_in(&harness, &by_code).await.expect(201);
    assert_eq!(sign_in(&harness, &by_code).await.verdict(), (422, "sign_in_failed".into()));
    let sessions = harness.call("GET /admin/v1/staff/me/sessions", &[&ada.session], "").await.expect(200);
    assert_eq!(sessions["data"].as_array().unwrap().len(), 3);
    harness.call("DELETE /admin/v1/staff/me/sessions", &[&ada.session], "").await;
    let sessions = harness.call("GET /admin/v1/staff/me/sessions", &[&ada.session], "").await.expect(200);
    assert_eq!(sessions["data"][0]["is_current"], true);
    assert_eq!(sessions["data"].as_array().unwrap().len(), 1);
}

#[tokio::test]
async fn an_old_session_changes_no_staff_until_the_member_proves_to_be_there() {
    let harness = harness_with(|_| {});
    // The session's age is measured from the time in the log.
    harness.core.behind_ms.store(901_000, Ordering::Relaxed);
    let ada = joined(&harness, "ada@example.com", "owner").await;
    harness.core.behind_ms.store(0, Ordering::Relaxed);
    let invite = r#"{"email": "eve@example.com", "role": "support"}"#;
    for (line, body) in [
        ("POST /admin/v1/staff", invite),
        ("POST /admin/v1/clients", r#"{"name": "till", "scopes": ["orders:place"]}"#),
        ("PUT /admin/v1/roles/counter", r#"{"scopes": ["stock:read"]}"#),
        ("POST /admin/v1/cluster/tokens", "{}"),
        ("PATCH /admin/v1/providers/stripe", "{}"),
        ("PUT /admin/v1/providers/smtp", r#"{"host": "localhost"}"#),
    ] {
        let refused = harness.call(line, &[&ada.session], body).await;
        assert_eq!(refused.verdict(), (401, "recent_sign_in_needed".into()), "{line}");
        let challenge = refused.header("www-authenticate");
        assert!(
            challenge.ends_with(r#"error="insufficient_user_authentication", max_age="900""#),
            "{challenge}"
        );
    }
    assert_eq!(harness.call("GET /admin/v1/staff", &[&ada.session], "").await.status, 200);

    let typed = ada.sign_in(&harness);
    let proof = json!({"password": PASSWORD, "code": typed["code"]}).to_string();
    let proven = harness.call("POST /admin/v1/session/proof", &[&ada.session], &proof).await.expect(201);
    let session = format!("authorization: Bearer {}", proven["session_token"].as_str().unwrap());
    harness.call("POST /admin/v1/staff", &[&session], invite).await.expect(201);
    assert_eq!(harness.call("GET /admin/v1/staff", &[&ada.session], "").await.status, 401, "it is replaced");
}

#[tokio::test]
async fn an_old_session_refunds_up_to_the_limit_and_gets_stored_answers() {
    let harness = harness_with(|_| {});
    harness.core.behind_ms.store(901_000, Ordering::Relaxed);
    let ada = joined(&harness, "ada@example.com", "owner").await;
    harness.core.behind_ms.store(0, Ordering::Relaxed);
    let newest = sign_in(&harness, &ada.sign_in(&harness)).await.expect(201);
    let recent = format!("authorization: Bearer {}", newest["session_token"].as_str().unwrap());

    let settings = r#"{"manual_payments": true, "manual_payments_for": "everyone"}"#;
    harness.admin("PATCH /admin/v1/settings", &["if-match: *"], settings).await.expect(200);
    let limit = r#"{"refund_limit_minor": 500}"#;
    assert_eq!(harness.admin("PUT /admin/v1/staff/settings", &[], limit).await.status, 204);
    harness.admin("POST /admin/v1/locations", &[], r#"{"name": "Main"}"#).await.expect(201);
    let product = r#"{"title": "Tea", "slug": "tea", "status": "published",
        "variants": [{"sku": "TEA-1", "prices": [{"amount": 999, "currency": "EUR"}]}]}"#;
    harness.admin("POST /admin/v1/products", &[], product).await.expect(201);
    let stock = r#"{"sku": "TEA-1", "on_hand": 10}"#;
    harness.admin("POST /admin/v1/stock/set", &["idempotency-key: stock"], stock).await.expect(200);
    let order = json!({
        "currency": "EUR", "email": "eve@example.com", "payment": {"provider": "manual"},
        "lines": [{"sku": "TEA-1", "quantity": 1}],
    });
    let placed =
        harness.call("POST /store/v1/orders", &["idempotency-key: a"], &order.to_string()).await.expect(201);
    let of_order = |verb: &str| format!("POST /admin/v1/orders/{}/{verb}", placed["id"].as_str().unwrap());
    harness.admin(&of_order("mark-paid"), &["idempotency-key: b"], "").await.expect(200);

    let cancel =
        async |session: &str| harness.call(&of_order("cancel"), &[session, "idempotency-key: c"], "").await;
    let refused = cancel(&ada.session).await;
    assert_eq!(refused.verdict(), (401, "recent_sign_in_needed".into()));
    assert!(refused.header("www-authenticate").ends_with("max_age=\"900\""));
    let canceled = cancel(&recent).await.expect(200);
    assert_eq!(cancel(&ada.session).await.expect(200), canceled, "it repeats a request that was carried out");
}

#[tokio::test]
async fn gift_cards_count_against_the_limit_of_members_who_cannot_change_it() {
    let harness = harness_with(|_| {});
    let support = joined(&harness, "ada@example.com", "support").await;
    let manager = joined(&harness, "eve@example.com", "manager").await;
    let requests = std::cell::Cell::new(0);
    let send = async |member: &Member, path: &str, body: Value| {
        let key = format!("idempotency-key: {}", requests.replace(requests.get() + 1));
        harness
            .call(&format!("POST /admin/v1/gift-cards{path}"), &[&member.session, &key], &body.to_string())
            .await
    };
    let issue = async |member, amount: i64| {
        send(member, "", json!({"amount": {"amount": amount, "currency": "EUR"}})).await
    };
    let renew = async |card: &Value| {
        send(&support, &format!("/{}/renew", card["id"].as_str().unwrap()), json!({})).await
    };
    let refused = (403, "gift_card_limit_exceeded".to_owned());
    let large = issue(&manager, 100_000_000).await.expect(201);
    assert_eq!(issue(&support, 100_000_000).await.verdict(), refused);
    assert_eq!(renew(&large).await.verdict(), refused, "a new code gives the card to whoever sees it");

    harness.core.behind_ms.store(24 * 3_600_000, Ordering::Relaxed);
    let small = issue(&support, 8_000).await.expect(201);
    renew(&small).await.expect(200);
    assert_eq!(issue(&support, 4_001).await.verdict(), refused);
    issue(&support, 4_000).await.expect(201);
    harness.core.behind_ms.store(0, Ordering::Relaxed);
    issue(&support, 20_000).await.expect(201);
    issue(&manager, 100_000_000).await.expect(201);
}

#[tokio::test]
async fn requests_with_a_token_of_staff_are_counted() {
    let harness = harness_with(|config| config.rate_limit.enabled = true);
    let ada = joined(&harness, "ada@example.com", "owner").await;
    let answer = harness.call("GET /admin/v1/staff/me", &[&ada.session], "").await;
    assert_eq!((answer.status.as_u16(), answer.header("ratelimit-policy")), (200, "\"staff\";q=15000;w=30"));
    let charge = |id| harness.app.rate_limits.charge_staff(id).is_ok();
    let id = ada.id.parse().unwrap();
    let admitted = (0..1_000_000).take_while(|_| charge(id)).count();
    assert!((14_000..1_000_000).contains(&admitted), "{admitted}");
    assert!(charge(StaffId([1; 16])), "another member has a limit of their own");
}

#[tokio::test]
async fn a_member_grants_and_resets_no_more_than_the_role_allows() {
    let harness = harness_with(|_| {});
    let ada = joined(&harness, "ada@example.com", "owner").await;
    let eve = joined(&harness, "eve@example.com", "manager").await;
    let call = async |line: &str, body: &str| harness.call(line, &[&eve.session], body).await.verdict();
    let forbidden = (403, "forbidden".to_owned());
    let owner = r#"{"email": "mia@example.com", "role": "owner"}"#;
    assert_eq!(call("POST /admin/v1/staff", owner).await, forbidden);
    assert_eq!(call(&format!("POST /admin/v1/staff/{}/reset", ada.id), "").await, forbidden);
    assert_eq!(call("PUT /admin/v1/roles/root", r#"{"scopes": ["*"]}"#).await, forbidden);
    assert_eq!(call("POST /admin/v1/staff", &owner.replace("owner", "support")).await, (201, String::new()));
    let last = harness.admin(&format!("DELETE /admin/v1/staff/{}", ada.id), &[], "").await;
    assert_eq!(last.verdict(), (409, "last_owner".into()));
}

#[tokio::test]
async fn a_person_joins_on_the_pages_without_scripts() {
    let harness = harness_with(|_| {});
    let invitation = invited(&harness, "ada@example.com", "owner").await;
    let send = async |path: &str, form: &str| {
        harness.call(&format!("POST {path}"), &[PAGE, OWN_PAGE, FORM], form).await
    };
    let first = harness.call("GET /console/invitation", &[PAGE], "").await;
    assert!(first.status == 200 && first.text.contains("name=\"code\""), "{}", first.text);
    assert_eq!(send("/console/invitation", "code=x").await.status, 422);
    for _ in 0..2 {
        let second = send("/console/invitation", &format!("code={invitation}")).await;
        assert!(second.text.contains("svg+xml;base64,"), "it uses nothing up: {}", second.text);
    }
    let code = code_at(&totp_of(&harness, &invitation), harness.app.clock.now_ms() / 1_000);
    let accept = |password: &str| format!("invitation={invitation}&password={password}&factor={code}");
    let weak = send("/console/invitation/accept", &accept("password1234")).await;
    assert!(weak.status == 422 && weak.text.contains("id=\"password-error\""), "{}", weak.text);
    assert!(!weak.text.contains("password1234"), "{}", weak.text);
    let joined = send("/console/invitation/accept", &accept("correct+horse+battery")).await;
    assert_eq!((joined.status.as_u16(), joined.text.matches("<li><code>").count()), (200, 10));
    let mut fields = joined.headers.get_all("set-cookie").iter().map(|field| field.to_str().unwrap());
    let cookie = fields.find(|field| field.starts_with("__Host-staff=")).unwrap().split(';').next().unwrap();
    let cookie = format!("cookie: {cookie}");
    for page in ["", "/password", "/app", "/recovery-codes", "/sessions"] {
        let seen = harness.call(&format!("GET /console/account{page}"), &[PAGE, &cookie], "").await;
        assert_eq!(seen.status, 200, "{page}: {}", seen.text);
    }
    let guest = harness.call("GET /console/account", &[PAGE], "").await;
    assert_eq!(guest.header("location"), "/console/login?next=%2Fconsole%2Faccount");
    let again = send("/console/invitation/accept", &accept("correct+horse+battery")).await;
    assert_eq!(again.status, 422, "it is good once");
}
