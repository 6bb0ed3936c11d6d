//! A revocation holds on a node that had not applied it when the request arrived.

use std::sync::atomic::Ordering::Relaxed;

use serde_json::json;
use shop::Command;
use shop::staff::AssignRole;
use shop::user::{RevokeApiKey, RevokeClient};
use shopnode_gateway::testing::TestResponse;

use crate::Harness;
use crate::product_forms::open;
use crate::staff::session_of_role;

const CATEGORY: &str = r#"{"slug": "tea", "title": "Tea"}"#;

fn bearer(key: &str) -> String {
    format!("authorization: Bearer {key}")
}

/// Commits a command that this node applies only when it asks the leader.
fn commit_elsewhere(harness: &Harness, command: impl Into<Command>) {
    harness.core.unapplied.lock().unwrap().push(Harness::envelope(command));
}

/// Creates a category, and commits `change` between the request's authentication and its command.
async fn overtaken(harness: &Harness, credentials: &str, change: impl Into<Command>) -> TestResponse {
    let closed = harness.core.gate.write().await;
    harness.core.quorum_calls.store(0, Relaxed);
    let fields = [credentials];
    let request = harness.call("POST /admin/v1/categories", &fields, CATEGORY);
    let overtake = async {
        while harness.core.quorum_calls.load(Relaxed) == 0 {
            tokio::task::yield_now().await;
        }
        harness.run(change);
        drop(closed);
    };
    let (response, ()) = tokio::join!(request, overtake);
    response
}

async fn has_category(harness: &Harness) -> bool {
    harness.admin("GET /admin/v1/categories/tea", &[], "").await.status == 200
}

#[tokio::test]
async fn a_write_is_refused_at_its_commit() {
    let harness = Harness::new();
    let key = harness.client("catalog:write").1;
    let refused = overtaken(&harness, &bearer(&key), RevokeApiKey { id: Harness::key_id(&key) }).await;
    assert_eq!(refused.verdict(), (401, "unauthenticated".into()));
    assert!(refused.header("www-authenticate").starts_with("Bearer"));

    let (id, key) = harness.client("catalog:write");
    assert_eq!(overtaken(&harness, &bearer(&key), RevokeClient { id }).await.status, 401);
    assert!(!has_category(&harness).await);
}

#[tokio::test]
async fn a_member_writes_with_the_role_and_the_session_of_the_commit() {
    let harness =
        Harness::with(|config| config.http.public_url = Some("https://shop.example".parse().unwrap()));
    let session = session_of_role(&harness, "manager").await;
    let me = harness.call("GET /admin/v1/staff/me", &[&session], "").await.expect(200);
    let member = me["id"].as_str().unwrap().parse().unwrap();
    let assign = |role: &str| AssignRole { by: shop::user::Scopes::EVERY, id: member, role: role.to_owned() };
    assert_eq!(
        overtaken(&harness, &session, assign("accountant")).await.verdict(),
        (403, "forbidden".into())
    );

    harness.run(assign("manager"));
    let sign_out = shop::staff::EndSessions { member, which: shop::staff::WhichSessions::AllBut(None) };
    assert_eq!(overtaken(&harness, &session, sign_out).await.status, 401);
    assert!(!has_category(&harness).await);
}

#[tokio::test]
async fn no_response_shows_a_state_after_the_revocation() {
    let harness = Harness::new();
    for line in ["GET /admin/v1/clients", "GET /admin/v1/orders", "DELETE /admin/v1/cache"] {
        let key = harness.client("*").1;
        commit_elsewhere(&harness, RevokeApiKey { id: Harness::key_id(&key) });
        assert_eq!(harness.call(line, &[&bearer(&key)], "").await.status, 401, "{line}");
    }
}

#[tokio::test]
async fn a_key_that_revokes_itself_is_told_so() {
    let harness = Harness::new();
    let key = harness.client("*").1;
    let revoke = format!("DELETE /admin/v1/keys/{}", Harness::key_id(&key));
    assert_eq!(harness.call(&revoke, &[&bearer(&key)], "").await.status, 204);
}

#[tokio::test]
async fn a_node_that_is_cut_off_asks_the_cluster_before_it_shows_personal_data() {
    let harness = Harness::new();
    let calls = async |line: &str, silence_ms| {
        harness.core.silence_ms.store(silence_ms, Relaxed);
        harness.core.quorum_calls.store(0, Relaxed);
        harness.admin(line, &["consistency: local"], "").await.expect(200);
        harness.core.quorum_calls.load(Relaxed)
    };
    assert_eq!(calls("GET /admin/v1/staff", 100).await, 0);
    assert_eq!(calls("GET /admin/v1/staff", 4_000).await, 1);
    assert_eq!(calls("GET /admin/v1/categories", 4_000).await, 0);
}

#[tokio::test]
async fn the_console_marks_a_key_that_has_expired() {
    let harness = Harness::new();
    let mut grant = json!({"name": "erp", "scopes": ["orders:read"]});
    let client = harness.admin("POST /admin/v1/clients", &[], &grant.to_string()).await.expect(201);
    grant["expires_at"] = json!(harness.app.health.shop_time().plus_millis(600_000));
    let line = format!("POST /admin/v1/clients/{}/keys", client["client_id"].as_str().unwrap());
    harness.admin(&line, &[], &grant.to_string()).await.expect(201);

    assert!(!open(&harness, "/console/settings/clients").await.contains(">Expired<"));
    harness.core.ahead_ms.store(600_000, Relaxed);
    assert!(open(&harness, "/console/settings/clients").await.contains(">Expired<"));
}
