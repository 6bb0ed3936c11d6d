//! What proxies and other applications on the shop's domain add to a request does not change who the caller is.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;

use super::sign_in::{browser, harness};
use crate::Harness;

const ME: &str = "GET /store/v1/me";
const PAGE: &str = "accept: text/html";
/// `staging:secret`.
const BASIC: &str = "authorization: Basic c3RhZ2luZzpzZWNyZXQ=";

#[tokio::test]
async fn other_cookies_never_matter() {
    let harness = harness();
    let session = browser(&harness, "ada@example.com").await;
    let own = session.strip_prefix("cookie: ").unwrap();
    for other in ["city=Köln", "名前=値", "json={\"a\":\"b", "nameless", "=", "quoted=\"a b\""] {
        for field in [format!("cookie: {other}; {own}"), format!("cookie: {own};{other}")] {
            assert_eq!(harness.call(ME, &[&field], "").await.status, 200, "{other}");
        }
    }
}

#[tokio::test]
async fn a_browser_may_send_each_cookie_in_a_field_of_its_own() {
    let harness = harness();
    let mut fields: Vec<String> = (0..150).map(|number| format!("cookie: tracker{number}=1")).collect();
    fields.push(browser(&harness, "ada@example.com").await);
    let fields: Vec<&str> = fields.iter().map(String::as_str).collect();
    harness.call(ME, &fields, "").await.expect(200);
}

#[tokio::test]
async fn the_password_of_a_proxy_is_ignored() {
    let harness = harness();
    let session = browser(&harness, "ada@example.com").await;
    for field in [BASIC, "authorization: Negotiate YII=", "authorization: digest username=\"a\""] {
        for line in ["GET /login", "GET /console/login", "GET /store/v1/products"] {
            assert_eq!(harness.call(line, &[field, PAGE], "").await.status, 200, "{line} {field}");
        }
        assert_eq!(harness.call("GET /account", &[field, PAGE, &session], "").await.status, 200);
        assert_eq!(harness.call("GET /admin/v1/orders", &[field], "").await.status, 401);
        harness.admin("GET /admin/v1/orders", &[field], "").await.expect(200);
    }
}

#[tokio::test]
async fn a_client_gets_a_token_behind_a_proxy_with_a_password() {
    let harness = Harness::new();
    let client = r#"{"name": "erp", "scopes": ["catalog:read"]}"#;
    let client = harness.admin("POST /admin/v1/clients", &[], client).await.expect(201);
    let [id, secret] = ["client_id", "client_secret"].map(|name| client[name].as_str().unwrap());
    let form = format!("grant_type=client_credentials&client_id={id}&client_secret={secret}");
    let fields = [BASIC, "content-type: application/x-www-form-urlencoded"];
    harness.call("POST /oauth/token", &fields, &form).await.expect(200);

    // Whoever sends the shop's own credentials in this way does not expect to be a guest.
    for pair in [format!("{id}:{secret}"), format!("{}:", harness.admin)] {
        let field = format!("authorization: Basic {}", STANDARD.encode(pair));
        assert_eq!(harness.call("GET /store/v1/products", &[&field], "").await.status, 401);
    }
}

#[tokio::test]
async fn the_password_of_a_proxy_does_not_evade_the_rate_limit() {
    let harness = Harness::with(|config| {
        config.rate_limit.enabled = true;
        config.rate_limit.read = shopnode_base::config::RateLimitClass { per_minute: 1, burst: 1 };
    });
    assert_eq!(harness.call("GET /store/v1/products", &[BASIC], "").await.status, 200);
    assert_eq!(harness.call("GET /store/v1/products", &[BASIC], "").await.status, 429);
}

#[tokio::test]
async fn a_sign_in_page_never_redirects_to_itself() {
    let harness = harness();
    for line in ["GET /login?next=%2Faccount", "GET /console/login"] {
        let answer = harness.call(line, &["authorization: Bearer of-a-proxy", PAGE], "").await;
        assert_eq!((answer.status.as_u16(), answer.header("location")), (401, ""), "{line}");
    }
}
