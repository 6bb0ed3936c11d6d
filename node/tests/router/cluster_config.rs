//! Who may change the cluster's configuration.

use std::sync::atomic::Ordering;

use serde_json::json;
use shop::version::SHARED_CONFIG_SINCE;

use crate::Harness;

const CHANGE: &str = "POST /admin/v1/cluster/config/changes";

#[tokio::test]
async fn only_the_scope_of_everything_changes_the_configuration() {
    let harness = Harness::with(|_| {});
    harness.core.active_version.store(SHARED_CONFIG_SINCE, Ordering::Relaxed);
    let change = json!({"values": {"backup.keep": "3"}}).to_string();
    let operator = format!("authorization: Bearer {}", harness.key(None, "cluster:write".parse().unwrap()));
    harness.call(CHANGE, &[&operator], &change).await.expect(403);
    harness.call("POST /admin/v1/cluster/nodes/1/adopt-config", &[&operator], "{}").await.expect(403);
    assert_eq!(harness.admin(CHANGE, &[], &change).await.expect(200)["revision"], 1);
}
