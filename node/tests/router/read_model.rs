//! Checks and rebuilds of the read model, and waiting for it.

use std::sync::atomic::Ordering;
use std::time::Duration;

use serde_json::{Value, json};
use shopnode_base::terms::READ_TIMEOUT;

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

#[tokio::test]
async fn staff_wait_longer_than_a_shopper_for_a_read_model_that_is_behind() {
    let harness = Harness::new();
    let limit = &harness.core.read_model_limit;
    limit.store(harness.core.applied_now(), Ordering::Relaxed);
    let customer = json!({"email": "ada@example.com"}).to_string();
    harness.admin("POST /store/v1/customers", &[], &customer).await.expect(201);
    let catch_up = async {
        let late = harness.call("GET /store/v1/products?q=tea", &["consistency: linearizable"], "").await;
        tokio::time::sleep(READ_TIMEOUT / 10).await;
        limit.store(u64::MAX, Ordering::Relaxed);
        late
    };
    let (export, report, list, search) = tokio::join!(
        harness.admin("GET /admin/v1/exports/customers", &[], ""),
        harness.admin("GET /admin/v1/reports/stock", &[], ""),
        harness.admin("GET /admin/v1/orders?view=to_ship", &[], ""),
        catch_up
    );
    assert_eq!(search.verdict(), (503, "index_not_reached".to_owned()));
    report.expect(200);
    list.expect(200);
    assert!(export.text.contains("ada@example.com"), "{}", export.text);
}
