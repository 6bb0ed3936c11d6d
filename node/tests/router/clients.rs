//! API clients.

use std::sync::atomic::Ordering;

use serde_json::json;
use shop::user::{Scope, Scopes};

use crate::Harness;

#[tokio::test]
async fn nobody_sets_the_app_of_a_client_that_may_do_more() {
    let harness = Harness::new();
    harness.core.active_version.store(8, Ordering::Relaxed);
    let (id, _) = harness.client("*");
    let line = format!("PUT /admin/v1/clients/{id}/app");
    let body = json!({"redirect_uris": ["https://app.example/cb"]}).to_string();
    let key = harness.key(None, Scopes::of(&[Scope::ClientsWrite]));
    let answer = harness.call(&line, &[&format!("authorization: Bearer {key}")], &body).await;
    assert_eq!(answer.verdict(), (403, "forbidden".to_owned()));
    harness.admin(&line, &[], &body).await.expect(200);
}

const V0_3: &str = "shopnode-version: 0.3";

/// Returns a shop whose product `tea` has fields that came after 0.3.0.
async fn with_later_fields() -> Harness {
    let harness = Harness::new();
    harness.core.active_version.store(11, Ordering::Relaxed);
    let prices = json!([{"amount": 500, "currency": "EUR"}]);
    let variant = json!({"sku": "TEA-1", "prices": prices, "details": {"quantity_rules": [{"step": 2}]}});
    let details = json!({"seo_title": "Tea", "max_per_customer": 4});
    let tea = json!({"title": "Tea", "status": "published", "details": details, "variants": [variant]});
    harness.admin("POST /admin/v1/products", &[], &tea.to_string()).await.expect(201);
    harness
}

#[tokio::test]
async fn the_version_comes_from_the_header_or_else_from_the_client_whatever_is_cached() {
    let harness = with_later_fields().await;
    let (id, key) = harness.client("catalog:read");
    let bearer = format!("authorization: Bearer {key}");
    let is_converted = async |fields: &[&str]| {
        let answer = harness.call("GET /store/v1/products/tea", fields, "").await;
        let is_private = answer.header("cache-control") == "no-store";
        let is_converted = answer.expect(200)["details"].get("max_per_customer").is_none();
        assert!(is_private || !is_converted);
        is_converted
    };
    let set = async |body: &str| harness.admin(&format!("PATCH /admin/v1/clients/{id}"), &[], body).await;
    for _ in 0..2 {
        assert!(is_converted(&[V0_3]).await);
        assert!(!is_converted(&[]).await && !is_converted(&[&bearer]).await);
    }
    set(r#"{"api_version": "0.3.0"}"#).await.expect(200);
    assert_eq!(set("{}").await.expect(200)["api_version"], "0.3");
    assert!(is_converted(&[&bearer]).await);
    assert!(!is_converted(&[&bearer, "shopnode-version: 0.4"]).await);
    set(r#"{"api_version": null}"#).await.expect(200);
    assert!(!is_converted(&[&bearer]).await);

    assert_eq!(set(r#"{"api_version": "3"}"#).await.expect(422)["errors"][0]["pointer"], "/api_version");
    let unknown = harness.call("GET /store/v1/products/tea", &["shopnode-version: 3"], "").await;
    assert_eq!(unknown.verdict(), (400, "invalid_parameter".to_owned()));
}

#[tokio::test]
async fn a_client_of_0_3_clears_only_the_details_that_it_knows() {
    let harness = with_later_fields().await;
    for path in ["tea", "tea/variants/TEA-1"] {
        let line = format!("PATCH /admin/v1/products/{path}");
        harness.admin(&line, &[V0_3, "if-match: *"], r#"{"details": null}"#).await.expect(200);
    }
    let tea = harness.admin("GET /admin/v1/products/tea", &[], "").await.expect(200);
    assert!(tea["details"]["seo_title"].is_null());
    assert_eq!(tea["details"]["max_per_customer"], 4);
    assert_eq!(tea["variants"][0]["details"]["quantity_rules"][0]["step"], 2);
}

#[tokio::test]
async fn a_client_of_0_3_can_repeat_a_write_after_a_later_field_has_changed() {
    let harness = with_later_fields().await;
    let put = async |fields: &[&str], address: Option<&str>| {
        let mut method =
            json!({"name": "pickup", "pickup_at": "DE", "price": {"amount": 0, "currency": "EUR"}});
        if let Some(address) = address {
            method["pickup_address"] = address.into();
        }
        let answer =
            harness.admin("PUT /admin/v1/shipping", fields, &json!({"methods": [method]}).to_string()).await;
        assert_eq!(answer.status, 204, "{}", answer.text);
        harness.admin("GET /admin/v1/shipping", &[], "").await.expect(200)["methods"][0]["pickup_address"]
            .clone()
    };
    for address in ["Mill Lane 1", "Mill Lane 2"] {
        put(&[], Some(address)).await;
        assert_eq!(put(&[V0_3, "idempotency-key: once"], None).await, address);
    }
    assert!(put(&[], None).await.is_null(), "a client of 0.4.0 removes the field by leaving it out");
}
