//! A repeated request gets the same answer.

use std::time::Duration;

use crate::Harness;

const TEA: &str = r#"{"title": "Tea", "slug": "tea", "variants": [{"sku": "TEA-1"}]}"#;
const CREATE: &str = "POST /admin/v1/products";

#[tokio::test]
async fn the_same_key_and_body_get_the_same_bytes() {
    let harness = Harness::new();
    let first = harness.admin(CREATE, &["idempotency-key: k"], TEA).await;
    assert_eq!((first.status.as_u16(), first.header("idempotent-replayed")), (201, ""), "{}", first.text);
    // Later changes do not show in the answer.
    let id = first.json()["id"].as_str().unwrap().to_owned();
    let path = format!("PATCH /admin/v1/products/{id}");
    harness.admin(&path, &["if-match: *"], r#"{"title": "Green tea"}"#).await.expect(200);
    let again = harness.admin(CREATE, &["idempotency-key: k"], TEA).await;
    assert_eq!((again.status.as_u16(), again.header("idempotent-replayed")), (201, "true"));
    assert_eq!(again.text, first.text);
    for name in ["location", "etag", "shopnode-index"] {
        assert_eq!(again.header(name), first.header(name), "{name}");
    }
    let other = harness.admin(CREATE, &["idempotency-key: k"], &TEA.replace("Tea", "Tee")).await;
    assert_eq!(other.verdict(), (422, "idempotency_key_reused".into()));
}

#[tokio::test]
async fn guests_get_the_same_cart_only_with_a_random_key() {
    let harness = Harness::new();
    for (key, is_same) in [
        ("1", false),
        ("00000000-0000-0000-0000-000000000001", false),
        ("3f1c9a52-7be0-4d16-9c48-05e2a7d3b861", true),
    ] {
        let key = format!("idempotency-key: {key}");
        let mut tokens = Vec::new();
        for _ in 0..2 {
            let cart = harness.call("POST /store/v1/carts", &[&key], r#"{"currency": "EUR"}"#).await;
            tokens.push(cart.expect(201)["cart_token"].take());
        }
        assert_eq!(tokens[0] == tokens[1], is_same, "{key}");
    }
}

#[tokio::test]
async fn another_principal_s_key_is_another_key() {
    let harness = Harness::new();
    harness.admin(CREATE, &["idempotency-key: k"], TEA).await.expect(201);
    let (_, key) = harness.client("catalog:write");
    let theirs =
        harness.call(CREATE, &["idempotency-key: k", &format!("authorization: Bearer {key}")], TEA).await;
    assert_eq!(theirs.verdict(), (409, "already_exists".into()), "it was carried out, and met what is there");
}

#[tokio::test]
async fn a_refusal_is_not_remembered() {
    let harness = Harness::new();
    let patch = |etag: &'static str| {
        let harness = &harness;
        async move {
            harness
                .admin("PATCH /admin/v1/categories/tea", &["idempotency-key: k", etag], r#"{"title": "Tee"}"#)
                .await
        }
    };
    assert_eq!(patch("if-match: *").await.verdict(), (404, "not_found".into()));
    harness.admin("POST /admin/v1/categories", &[], r#"{"title": "Tea"}"#).await.expect(201);
    assert_eq!(patch("if-match: \"r9\"").await.verdict(), (412, "precondition_failed".into()));
    let done = patch("if-match: \"r1\"").await;
    assert_eq!((done.status.as_u16(), done.header("etag")), (200, "\"r2\""), "{}", done.text);
    assert_eq!(patch("if-match: \"r1\"").await.header("idempotent-replayed"), "true");
}

#[tokio::test]
async fn a_repeated_patch_of_a_product_is_answered_as_before() {
    let harness = Harness::new();
    let made = harness.admin(CREATE, &[], TEA).await.expect(201);
    let line = format!("PATCH /admin/v1/products/{}", made["id"].as_str().unwrap());
    let fields = ["idempotency-key: k", "if-match: \"r1\""];
    let first = harness.admin(&line, &fields, r#"{"title": "Green tea"}"#).await;
    assert_eq!((first.status.as_u16(), first.header("etag")), (200, "\"r2\""), "{}", first.text);
    let again = harness.admin(&line, &fields, r#"{"title": "Green tea"}"#).await;
    assert_eq!((&again.text, again.header("idempotent-replayed")), (&first.text, "true"));
    let stale = harness.admin(&line, &["if-match: \"r1\""], r#"{"title": "Green tea"}"#).await;
    assert_eq!(stale.verdict(), (412, "precondition_failed".into()));
}

#[tokio::test]
async fn a_secret_is_shown_again_to_who_repeats_the_request() {
    let harness = Harness::new();
    let body = r#"{"name": "shopfront", "scopes": ["orders:place"]}"#;
    let line = "POST /admin/v1/clients";
    let first = harness.admin(line, &["idempotency-key: k"], body).await;
    let again = harness.admin(line, &["idempotency-key: k"], body).await;
    assert_eq!((first.status.as_u16(), &again.text), (201, &first.text));
    let other = harness.admin(line, &[], body).await.expect(201);
    assert_ne!(other["client_secret"], first.json()["client_secret"]);
    let token = token(&harness, &first.json()).await;
    assert_eq!(token.status, 200, "the secret in force is the one that was shown: {}", token.text);
}

async fn token(harness: &Harness, client: &serde_json::Value) -> shopnode_gateway::testing::TestResponse {
    let text = |name: &str| client[name].as_str().unwrap().to_owned();
    let form = format!(
        "grant_type=client_credentials&client_id={}&client_secret={}",
        text("client_id"),
        text("client_secret")
    );
    harness.call("POST /oauth/token", &["content-type: application/x-www-form-urlencoded"], &form).await
}

#[tokio::test]
async fn a_running_twin_is_told_so() {
    let harness = Harness::new();
    let closed = harness.core.gate.clone().write_owned().await;
    let first = harness.admin(CREATE, &["idempotency-key: k"], TEA);
    tokio::pin!(first);
    // The first request waits for its command. The second must not wait behind it.
    tokio::select! {
        biased;
        answer = &mut first => panic!("it was not to be carried out yet: {}", answer.text),
        () = until(|| harness.app.in_flight.count() == 1) => {}
    }
    let twin = harness.admin(CREATE, &["idempotency-key: k"], TEA);
    let twin = tokio::time::timeout(Duration::from_secs(10), twin).await.expect("the twin is not queued");
    assert_eq!(twin.verdict(), (409, "idempotency_in_progress".into()));
    assert_eq!(twin.header("retry-after"), "1");
    drop(closed);
    assert_eq!(first.await.status, 201);
    assert_eq!(
        harness.admin(CREATE, &["idempotency-key: k"], TEA).await.header("idempotent-replayed"),
        "true"
    );
}

async fn until(there: impl Fn() -> bool) {
    while !there() {
        tokio::time::sleep(Duration::from_millis(2)).await;
    }
}
