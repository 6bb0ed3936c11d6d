//! Checks and rebuilds of the read model.

use std::time::Duration;

use serde_json::{Value, json};

use crate::Harness;

#[tokio::test]
async fn a_reader_checks_and_only_a_writer_rebuilds() {
    let harness = Harness::new();
    let customer = json!({"email": "ada@example.com"}).to_string();
    harness.admin("POST /store/v1/customers", &[], &customer).await.expect(201);
    let reader = format!("authorization: Bearer {}", harness.client("cluster:read").1);

    let checked = harness.call("POST /admin/v1/sql/check", &[&reader], "").await;
    assert_eq!(checked.header("content-type"), "application/x-ndjson", "{}", checked.text);
    let last: Value = serde_json::from_str(checked.text.lines().last().unwrap()).unwrap();
    assert_eq!((&last["status"], &last["differences"]), (&json!("completed"), &json!(0)), "{last}");
    assert!(last["records"].as_u64() > Some(0) && last["node"] == harness.app.node, "{last}");

    let before = harness.app.read_model.status().rebuilds;
    harness.call("POST /admin/v1/sql/rebuild", &[&reader], "").await.expect(403);
    let started = harness.admin("POST /admin/v1/sql/rebuild", &[], "").await.expect(202);
    assert_eq!(started, json!({"node": harness.app.node}));
    let rebuilt = async {
        while harness.app.read_model.status().rebuilds == before {
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
    };
    tokio::time::timeout(Duration::from_secs(60), rebuilt).await.unwrap();
}
