//! The freshness of reads, and answers that need not be sent again.

use crate::Harness;

const TEA: &str = r#"{"title": "Tea", "slug": "tea", "status": "published", "variants": [{"sku": "TEA-1"}]}"#;

#[tokio::test]
async fn every_answer_from_the_state_says_at_which_index() {
    let harness = Harness::new();
    let made = harness.admin("POST /admin/v1/products", &[], TEA).await;
    let index: u64 = made.header("shopnode-index").parse().unwrap();
    let list = harness.call("GET /store/v1/products", &[], "").await;
    assert!(list.header("shopnode-index").parse::<u64>().unwrap() >= index);
    assert_eq!(list.header("shopnode-lag"), "7");
    let min = format!("shopnode-min-index: {index}");
    assert_eq!(harness.call("GET /store/v1/products", &[&min], "").await.status, 200);
    let later = format!("shopnode-min-index: {}", index + 1_000);
    let late = harness.call("GET /store/v1/products", &[&later], "").await;
    assert_eq!((late.verdict(), late.header("retry-after")), ((503, "index_not_reached".into()), "1"));
    for level in ["linearizable", "lease", "local"] {
        let field = format!("consistency: {level}");
        assert_eq!(harness.call("GET /store/v1/products", &[&field], "").await.status, 200);
    }
}

#[tokio::test]
async fn the_catalogue_has_strong_tags() {
    let harness = Harness::new();
    let made = harness.admin("POST /admin/v1/products", &[], TEA).await.expect(201);
    let id = made["id"].as_str().unwrap();
    for path in [
        "/store/v1/products".to_owned(),
        "/store/v1/products/tea".to_owned(),
        format!("/admin/v1/products/{id}"),
    ] {
        let line = format!("GET {path}");
        let first = harness.admin(&line, &[], "").await;
        let etag = first.header("etag");
        assert!(etag.starts_with('"') && etag.len() > 3, "{path}: {etag}");
        let known = format!("if-none-match: {etag}");
        let again = harness.admin(&line, &[&known], "").await;
        assert_eq!(
            (again.status.as_u16(), again.text.as_str(), again.header("etag")),
            (304, "", etag),
            "{path}"
        );
        harness
            .admin(
                &format!("PATCH /admin/v1/products/{id}"),
                &["if-match: *"],
                &format!(r#"{{"title": "{path}"}}"#),
            )
            .await
            .expect(200);
        let changed = harness.admin(&line, &[&known], "").await;
        assert_eq!(changed.status, 200, "{path}: it has changed");
    }
}

/// RFC 9110, section 13.1.1.
#[tokio::test]
async fn of_several_tags_one_has_to_be_the_current_one() {
    let harness = Harness::new();
    let priced = TEA.replace(r#""TEA-1""#, r#""TEA-1", "prices": [{"amount": 999, "currency": "EUR"}]"#);
    let made = harness.admin("POST /admin/v1/products", &[], &priced).await.expect(201);
    let path = format!("/admin/v1/products/{}", made["id"].as_str().unwrap());
    let patch = async |fields: &[&str], title: &str| {
        let body = format!(r#"{{"title": "{title}"}}"#);
        harness.admin(&format!("PATCH {path}"), fields, &body).await
    };
    for (fields, title) in [
        (&["if-match: \"r7\", \"r1\""][..], "2"),
        (&["if-match: \"r2\"", "if-match: \"r1\", \"a,b\""], "3"),
        (&["if-match: W/\"r1\",\"r3\"", "idempotency-key: x"], "4"),
    ] {
        assert_eq!(patch(fields, title).await.expect(200)["title"], title);
    }
    // A repeated request gets the first answer, whatever the revision is by now.
    let again = patch(&["if-match: W/\"r1\",\"r3\"", "idempotency-key: x"], "4").await;
    assert_eq!((again.status.as_u16(), again.header("idempotent-replayed")), (200, "true"));
    for stale in ["if-match: \"r1\", \"r2\"", "if-match: W/\"r4\", \"r3\""] {
        assert_eq!(patch(&[stale], "x").await.verdict(), (412, "precondition_failed".into()), "{stale}");
    }
    let get = async |field: &str| harness.admin(&format!("GET {path}"), &[field], "").await;
    assert_eq!(get("if-match: \"r3\", \"r4\"").await.expect(200)["title"], "4");
    assert_eq!(get("if-match: \"r3\"").await.verdict(), (412, "precondition_failed".into()));

    let made = harness.call("POST /store/v1/carts", &[], r#"{"currency": "EUR"}"#).await.expect(201);
    let token = format!("shopnode-cart-token: {}", made["cart_token"].as_str().unwrap());
    let cart = format!("/store/v1/carts/{}", made["id"].as_str().unwrap());
    let check = async |line: &str, tags: &str, body: &str, expect: u16| {
        let fields = [&token, "idempotency-key: p", &format!("if-match: {tags}")];
        let answer = harness.call(&format!("POST {cart}/{line}"), &fields, body).await;
        assert_eq!(answer.status.as_u16(), expect, "{line} {tags}: {}", answer.text);
    };
    let line = r#"{"sku": "TEA-1", "quantity": 1}"#;
    check("items", "\"r9\", \"r1\"", line, 201).await;
    let order = r#"{"email": "ada@example.com", "payment": {"provider": "manual"}}"#;
    check("place", "\"r3\", \"r1\"", order, 412).await;
    // The shop takes no manual payments. It reports this only for the current revision.
    check("place", "\"r3\", \"r2\"", order, 422).await;
}

#[tokio::test]
async fn a_change_needs_the_tag_of_what_it_changes() {
    let harness = Harness::new();
    let draft = TEA.replace("published", "draft");
    let made = harness.admin("POST /admin/v1/products", &[], &draft).await;
    let id = made.json()["id"].as_str().unwrap().to_owned();
    let etag = made.header("etag").to_owned();
    let delete = format!("DELETE /admin/v1/products/{id}");
    assert_eq!(harness.admin(&delete, &[], "").await.verdict(), (428, "precondition_required".into()));
    assert_eq!(
        harness.admin(&delete, &["if-match: \"r7\""], "").await.verdict(),
        (412, "precondition_failed".into())
    );
    assert_eq!(
        harness.admin(&delete, &["if-match: W/\"r1\""], "").await.verdict(),
        (412, "precondition_failed".into())
    );
    assert_eq!(harness.admin(&delete, &[&format!("if-match: {etag}")], "").await.status, 204);
    assert_eq!(harness.admin(&delete, &["if-match: *"], "").await.verdict(), (404, "not_found".into()));
}

#[tokio::test]
async fn only_what_is_published_is_in_the_store() {
    let harness = Harness::new();
    let draft = TEA.replace("published", "draft");
    harness.admin("POST /admin/v1/products", &[], &draft).await.expect(201);
    assert_eq!(harness.call("GET /store/v1/products", &[], "").await.json()["data"], serde_json::json!([]));
    assert_eq!(harness.call("GET /store/v1/products/tea", &[], "").await.status, 404);
    assert_eq!(harness.admin("GET /admin/v1/products", &[], "").await.json()["data"][0]["slug"], "tea");
}
