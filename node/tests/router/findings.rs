//! Findings.

use std::time::Duration;

use serde_json::json;
use shop::broker::Outcome;
use shop::job::{CreateJob, FinishJob, JobKind, JobStatus};

use crate::Harness;

#[tokio::test]
async fn the_last_backup_counts() {
    let harness = Harness::new();
    let found = async || harness.admin("GET /admin/v1/cluster/findings", &[], "").await.expect(200);
    assert_eq!(found().await, json!({"data": []}));
    let ends = async |kind, status| {
        // Jobs of the same millisecond have no order.
        tokio::time::sleep(Duration::from_millis(5)).await;
        let id = match harness.run(CreateJob { kind, node: 7, dry_run: false, total: 0 }) {
            shop::Outcome::Broker(Outcome::Job { id }) => id,
            other => panic!("{other:?}"),
        };
        harness.run(FinishJob { id, status, detail: Some("no room".into()) });
    };
    ends(JobKind::Backup, JobStatus::Failed).await;
    ends(JobKind::ProductImport, JobStatus::Completed).await;
    let told = found().await;
    let finding = &told["data"][0];
    assert_eq!((&finding["code"], &finding["node"]), (&json!("backup_failed"), &json!(7)), "{told}");
    assert!(finding["cause"].as_str().unwrap().contains("no room") && finding["since"].is_string());
    ends(JobKind::Backup, JobStatus::Completed).await;
    assert_eq!(found().await, json!({"data": []}));
}
