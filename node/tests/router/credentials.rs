//! What each kind of credentials may do, and how soon a revocation takes effect.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use serde_json::json;
use shop::user::{RetireSigningKey, RevokeApiKey, RevokeClient};

use crate::Harness;

const FORM: &str = "content-type: application/x-www-form-urlencoded";

async fn client(harness: &Harness, scopes: &[&str]) -> (String, String) {
    let body = json!({"name": "test", "scopes": scopes}).to_string();
    let made = harness.admin("POST /admin/v1/clients", &[], &body).await.expect(201);
    let text = |name: &str| made[name].as_str().unwrap().to_owned();
    (text("client_id"), text("client_secret"))
}

fn bearer(token: &serde_json::Value) -> String {
    format!("authorization: Bearer {}", token["access_token"].as_str().unwrap())
}

#[tokio::test]
async fn a_client_gets_a_token_in_either_way() {
    let harness = Harness::new();
    let (id, secret) = client(&harness, &["catalog:read", "orders:place"]).await;
    let form =
        format!("grant_type=client_credentials&client_id={id}&client_secret={secret}&scope=catalog%3Aread");
    let answer = harness.call("POST /oauth/token", &[FORM], &form).await;
    assert_eq!((answer.header("cache-control"), answer.header("pragma")), ("no-store", "no-cache"));
    let token = answer.expect(200);
    assert_eq!(
        (&token["scope"], &token["token_type"], &token["expires_in"]),
        (&json!("catalog:read"), &json!("Bearer"), &json!(900))
    );
    assert_eq!(harness.call("GET /admin/v1/products", &[&bearer(&token)], "").await.status, 200);

    let basic = format!("authorization: Basic {}", STANDARD.encode(format!("{id}:{secret}")));
    let token =
        harness.call("POST /oauth/token", &[FORM, &basic], "grant_type=client_credentials").await.expect(200);
    assert_eq!(token["scope"], "catalog:read orders:place", "all that it has");
    let keys = harness.call("GET /.well-known/jwks.json", &[], "").await.expect(200);
    assert_eq!((&keys["keys"][0]["kty"], &keys["keys"][0]["crv"]), (&json!("OKP"), &json!("Ed25519")));
    let metadata = harness.call("GET /.well-known/oauth-authorization-server", &[], "").await.expect(200);
    assert!(metadata["token_endpoint"].as_str().unwrap().ends_with("/oauth/token"));
    // RFC 8414 requires `response_types_supported` (section 2), and omits claims without a value (section 3.2).
    for (claim, value) in metadata.as_object().unwrap() {
        assert!(value.as_array().is_none_or(|list| !list.is_empty()), "{claim}");
    }
    assert_eq!(metadata["response_types_supported"], json!(["code"]));
}

/// RFC 6749, sections 2.3.1 and 3.2: what real clients send beside HTTP Basic.
#[tokio::test]
async fn a_parameter_without_a_value_is_none() {
    let harness = Harness::new();
    let (id, secret) = client(&harness, &["catalog:read"]).await;
    let encoded = id.replace('_', "%5F");
    for (pair, form) in [
        (format!("{id}:{secret}"), "&client_secret="),
        (format!("{id}:{secret}"), "&client_id=&client_secret=&scope="),
        (format!("{id}:{secret}"), &format!("&client_id={id}&client_secret")),
        (format!("{encoded}:{secret}"), &format!("&client_id={id}")),
    ] {
        let basic = format!("authorization: Basic {}", STANDARD.encode(pair));
        let form = format!("grant_type=client_credentials{form}");
        let answer = harness.call("POST /oauth/token", &[FORM, &basic], &form).await;
        assert_eq!(answer.status, 200, "{form}: {}", answer.text);
    }
    let nothing = "grant_type=client_credentials&client_id=&client_secret=";
    assert_eq!(harness.call("POST /oauth/token", &[FORM], nothing).await.status, 401);
    let none = format!("grant_type=&client_id={id}&client_secret={secret}");
    assert_eq!(harness.call("POST /oauth/token", &[FORM], &none).await.json()["error"], "invalid_request");
}

#[tokio::test]
async fn refusals_speak_oauth_and_tell_nothing() {
    let harness = Harness::new();
    let (id, secret) = client(&harness, &["catalog:read"]).await;
    let grant = "grant_type=client_credentials";
    let basic = format!("authorization: Basic {}", STANDARD.encode(format!("{id}:{secret}")));
    let check = async |fields: &[&str], form: String, status: u16, error: &str| {
        let mut fields = fields.to_vec();
        fields.push(FORM);
        let answer = harness.call("POST /oauth/token", &fields, &form).await;
        assert_eq!(
            (answer.status.as_u16(), answer.json()["error"].clone()),
            (status, json!(error)),
            "{form}: {}",
            answer.text
        );
        assert_eq!(answer.header("www-authenticate").is_empty(), status != 401);
        answer.text
    };
    let unknown = "cli_00000000000000000000000000";
    let wrong = check(&[], format!("{grant}&client_id={id}&client_secret=x"), 401, "invalid_client").await;
    let nobody =
        check(&[], format!("{grant}&client_id={unknown}&client_secret=x"), 401, "invalid_client").await;
    assert_eq!(wrong, nobody);
    check(&[], format!("{grant}&client_id={id}"), 401, "invalid_client").await;
    check(&[], grant.to_owned(), 401, "invalid_client").await;
    check(&[], format!("client_id={id}&client_secret={secret}"), 400, "invalid_request").await;
    check(&[], format!("{grant}&{grant}&client_id={id}&client_secret={secret}"), 400, "invalid_request")
        .await;
    check(&[&basic], format!("{grant}&client_secret={secret}"), 400, "invalid_request").await;
    check(&[&basic], format!("{grant}&client_id={unknown}"), 400, "invalid_request").await;
    check(&["authorization: Basic %%%"], grant.to_owned(), 401, "invalid_client").await;
    check(
        &[],
        format!("grant_type=password&client_id={id}&client_secret={secret}"),
        400,
        "unsupported_grant_type",
    )
    .await;
    check(&[&basic], format!("{grant}&scope=orders%3Aplace"), 400, "invalid_scope").await;
    check(&[&basic], format!("{grant}&scope=nonsense"), 400, "invalid_scope").await;
    check(&[&basic], format!("{grant}&scope=*"), 400, "invalid_scope").await;
}

#[tokio::test]
async fn a_revocation_bites_at_once() {
    let harness = Harness::new();
    let (id, secret) = client(&harness, &["catalog:read"]).await;
    let form = format!("grant_type=client_credentials&client_id={id}&client_secret={secret}");
    let token = harness.call("POST /oauth/token", &[FORM], &form).await.expect(200);
    let key = harness.key(Some(id.parse().unwrap()), "catalog:read".parse().unwrap());
    let key_field = format!("authorization: Bearer {key}");
    let list = async |field: &str| harness.call("GET /admin/v1/products", &[field], "").await.status.as_u16();
    assert_eq!((list(&bearer(&token)).await, list(&key_field).await), (200, 200));
    harness.run(RevokeApiKey { id: Harness::key_id(&key) });
    assert_eq!((list(&bearer(&token)).await, list(&key_field).await), (200, 401));
    harness.run(RevokeClient { id: id.parse().unwrap() });
    assert_eq!(list(&bearer(&token)).await, 401);
    assert_eq!(harness.call("POST /oauth/token", &[FORM], &form).await.status, 401);
}

#[tokio::test]
async fn scopes_decide_and_nobody_grants_more_than_they_have() {
    let harness = Harness::new();
    let (_, key) = harness.client("catalog:read customers:read");
    let field = format!("authorization: Bearer {key}");
    let forbidden = harness.call("POST /admin/v1/products", &[&field], "{}").await;
    assert_eq!(forbidden.verdict(), (403, "forbidden".into()));
    assert!(forbidden.header("www-authenticate").contains("insufficient_scope"));
    let guest = harness.call("GET /admin/v1/products", &[], "").await;
    assert_eq!(guest.verdict(), (401, "unauthenticated".into()));
    assert!(guest.header("www-authenticate").starts_with("Bearer"));
    let partner = harness.call("GET /admin/v1/customers", &[&field], "").await;
    assert_eq!(partner.verdict(), (403, "forbidden".into()), "a partner does not see everybody's customers");
    let staff = harness.key(None, "clients:write catalog:read".parse().unwrap());
    let field = format!("authorization: Bearer {staff}");
    let more = harness
        .call("POST /admin/v1/clients", &[&field], r#"{"name": "x", "scopes": ["stock:write"]}"#)
        .await;
    assert_eq!(more.verdict(), (403, "forbidden".into()));
    let same = harness
        .call("POST /admin/v1/clients", &[&field], r#"{"name": "x", "scopes": ["catalog:read"]}"#)
        .await;
    assert_eq!(same.status, 201, "{}", same.text);
}

#[tokio::test]
async fn bad_credentials_are_refused_everywhere() {
    let harness = Harness::new();
    let wrong = harness.key(None, "*".parse().unwrap());
    let wrong = format!("{}{}", &wrong[..wrong.len() - 2], if wrong.ends_with("AA") { "BA" } else { "AA" });
    for value in [
        "Bearer x",
        "Bearer ",
        "Token x",
        "x",
        "Bearer sk_00000000000000000000000000_x",
        &format!("Bearer {wrong}"),
    ] {
        let field = format!("authorization: {value}");
        for line in ["GET /store/v1/products", "GET /admin/v1/products", "GET /livez"] {
            let answer = harness.call(line, &[&field], "").await;
            assert_eq!(answer.verdict(), (401, "unauthenticated".into()), "{line} {value}");
        }
    }
    let twice = format!("authorization: Bearer {}", harness.admin);
    assert_eq!(harness.call("GET /livez", &[&twice, &twice], "").await.status, 401);
}

#[tokio::test]
async fn a_client_with_every_scope_is_staff_and_erases_whom_another_has_made() {
    let harness = Harness::new();
    let [partner, staff] = ["customers:read customers:write", "*"]
        .map(|scopes| format!("authorization: Bearer {}", harness.client(scopes).1));
    let body = r#"{"email": "ada@example.com", "name": "Ada"}"#;
    let made = harness.call("POST /store/v1/customers", &[&partner], body).await.expect(201);
    let id = made["id"].as_str().unwrap();
    let erase = format!("POST /admin/v1/customers/{id}/erase");
    assert_eq!(harness.call(&erase, &[&partner], "").await.verdict(), (403, "forbidden".into()));
    let own = format!("DELETE /store/v1/customers/{id}");
    assert_eq!(
        harness.call(&own, &[&staff], "").await.verdict(),
        (404, "not_found".into()),
        "it is not its own"
    );
    assert_eq!(harness.call(&erase, &[&staff], "").await.status, 204);
    let left = harness.call(&format!("GET /admin/v1/customers/{id}"), &[&staff], "").await.expect(200);
    assert!(!left.to_string().contains("ada@"), "{left:#}");
}

#[tokio::test]
async fn one_client_s_customer_is_not_there_for_another() {
    let harness = Harness::new();
    let one = harness.client("customers:read customers:write").1;
    let other = harness.client("customers:read customers:write").1;
    let [one, other] = [one, other].map(|key| format!("authorization: Bearer {key}"));
    let body = r#"{"email": "ada@example.com", "name": "Ada"}"#;
    let made = harness.call("POST /store/v1/customers", &[&one], body).await.expect(201);
    let path = format!("/store/v1/customers/{}", made["id"].as_str().unwrap());
    let check = async |who: &str, expect: u16| {
        for (method, body) in [("GET", ""), ("PATCH", r#"{"name": "Eve"}"#), ("DELETE", "")] {
            let answer = harness.call(&format!("{method} {path}"), &[who], body).await;
            assert_eq!(
                answer.status.as_u16(),
                if expect == 200 && method == "DELETE" { 204 } else { expect },
                "{method}: {}",
                answer.text
            );
        }
    };
    check(&other, 404).await;
    assert_eq!(harness.call(&format!("GET {path}"), &[&one], "").await.expect(200)["name"], "Ada");
    check(&one, 200).await;
    assert_eq!(
        harness.call(&format!("GET {path}"), &[&one], "").await.expect(200)["email"],
        serde_json::Value::Null
    );
}

#[tokio::test]
async fn a_signing_key_in_memory_goes_with_the_commit_that_retires_it() {
    let harness = Harness::new();
    let (id, secret) = client(&harness, &["catalog:read"]).await;
    let form = format!("grant_type=client_credentials&client_id={id}&client_secret={secret}");
    let token = harness.call("POST /oauth/token", &[FORM], &form).await.expect(200);
    let read =
        || async { harness.call("GET /admin/v1/products", &[&bearer(&token)], "").await.status.as_u16() };
    assert_eq!(read().await, 200);
    let keys = harness.call("GET /.well-known/jwks.json", &[], "").await.expect(200);
    let key_id = keys["keys"][0]["kid"].as_str().unwrap().to_owned();
    // The key was retired longer ago than a token lives, so no token of it is valid.
    harness.core.behind_ms.store(16 * 60 * 1_000, std::sync::atomic::Ordering::Relaxed);
    harness.run(RetireSigningKey { key_id });
    assert_eq!(read().await, 401);
}
