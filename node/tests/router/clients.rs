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
