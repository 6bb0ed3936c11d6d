//! Tests of backups over HTTP: create, list, verify, and reject any other directory.

use std::os::unix::fs::OpenOptionsExt;
use std::time::{Duration, Instant};

use serde_json::Value;
use shop::catalog::CreateCategory;
use shopnode_base::config::SecretFile;

use crate::Harness;

fn harness() -> (tempfile::TempDir, Harness) {
    let home = tempfile::tempdir().unwrap();
    let file = home.path().join("passphrase");
    let mut options = std::fs::OpenOptions::new();
    let mut out = options.write(true).create_new(true).mode(0o600).open(&file).unwrap();
    std::io::Write::write_all(&mut out, b"correct horse battery\n").unwrap();
    let harness = Harness::with(|config| {
        config.backup.directory = Some(home.path().join("backups").to_string_lossy().into_owned());
        config.backup.passphrase_file = Some(SecretFile::new(file.to_string_lossy()));
        config.backup.keep = 2;
    });
    harness.run(CreateCategory {
        slug: "tea".parse().unwrap(),
        title: "Tea".to_owned(),
        details: Box::default(),
    });
    (home, harness)
}

async fn ended(harness: &Harness, accepted: &Value) -> Value {
    let line = format!("GET /admin/v1/jobs/{}", accepted["id"].as_str().unwrap());
    let deadline = Instant::now() + Duration::from_secs(60);
    loop {
        let job = harness.admin(&line, &[], "").await.expect(200);
        if job["status"] != "running" {
            return job;
        }
        assert!(Instant::now() < deadline, "{job}");
        tokio::time::sleep(Duration::from_millis(50)).await;
    }
}

#[tokio::test]
async fn a_backup_is_made_listed_and_verified() {
    let (home, harness) = harness();
    let key = ["idempotency-key: once"];
    let accepted = harness.admin("POST /admin/v1/backups", &key, "").await.expect(202);
    let job = ended(&harness, &accepted).await;
    assert_eq!((&job["status"], &job["kind"]), (&"completed".into(), &"backup".into()), "{job}");
    let again = harness.admin("POST /admin/v1/backups", &key, "").await.expect(202);
    assert_eq!(again, accepted);
    let list = harness.admin("GET /admin/v1/backups", &[], "").await.expect(200);
    let backup = &list["data"][0];
    let data = list["data"].as_array().unwrap();
    assert_eq!(data.len(), 1, "repeated once, made once");
    let name = backup["name"].as_str().unwrap();
    assert!(job["detail"].as_str().unwrap().contains(name));
    let records = &backup["manifest"]["records"];
    assert_eq!((&job["progress"]["done"], &job["progress"]["total"]), (records, records), "{job}");
    assert!(backup["manifest"]["index"].as_u64().unwrap() > 0);

    let verify = format!("POST /admin/v1/backups/{name}/verify");
    let job = ended(&harness, &harness.admin(&verify, &[], "").await.expect(202)).await;
    assert_eq!(job["status"], "completed", "{job}");
    assert_eq!((&job["progress"]["done"], &job["progress"]["total"]), (records, records), "{job}");
    let file = home.path().join(format!("backups/{name}.shopbackup"));
    let mut bytes = std::fs::read(&file).unwrap();
    let last = bytes.len() - 20;
    bytes[last] ^= 1;
    std::fs::write(&file, bytes).unwrap();
    let job = ended(&harness, &harness.admin(&verify, &[], "").await.expect(202)).await;
    assert_eq!(job["status"], "failed");
    assert!(job["detail"].as_str().unwrap().starts_with("backup_damaged: "), "{job}");
}

#[tokio::test]
async fn a_request_names_no_path_and_needs_the_scope() {
    let (home, harness) = harness();
    std::fs::write(home.path().join("secret.shopbackup"), b"x").unwrap();
    for name in ["..%2Fsecret", "%2Fetc%2Fpasswd", "..", "nothing"] {
        let answer = harness.admin(&format!("POST /admin/v1/backups/{name}/verify"), &[], "").await;
        assert!([400, 404].contains(&answer.status.as_u16()), "{name}: {}", answer.text);
    }
    let answer = harness.admin("POST /admin/v1/backups", &[], r#"{"directory": "/tmp"}"#).await;
    assert_eq!(answer.status, 400, "{}", answer.text);
    let (_, partner) = harness.client("backups:write");
    let authorization = format!("authorization: Bearer {partner}");
    assert_eq!(harness.call("GET /admin/v1/backups", &[&authorization], "").await.status, 403);

    let without = Harness::new();
    let refused = without.admin("POST /admin/v1/backups", &[], "").await;
    assert_eq!(refused.verdict(), (409, "backup_not_configured".to_owned()));
    let list = without.admin("GET /admin/v1/backups", &[], "").await.expect(200);
    assert_eq!(list["data"].as_array().unwrap().len(), 0);
}

#[tokio::test]
async fn a_backup_that_fails_before_it_begins_is_a_finding() {
    let findings = async |harness: &Harness| {
        harness.admin("GET /admin/v1/cluster/findings", &[], "").await.expect(200)["data"].clone()
    };
    let (home, harness) = harness();
    harness.admin("POST /admin/v1/backups/nothing/verify", &[], "").await;
    assert_eq!(findings(&harness).await, serde_json::json!([]));

    let file = home.path().join("passphrase");
    let away = home.path().join("away");
    std::fs::rename(&file, &away).unwrap();
    let key = ["idempotency-key: nightly"];
    let refused = harness.admin("POST /admin/v1/backups", &key, "").await;
    assert_eq!(refused.verdict(), (503, "backup_unusable".to_owned()));
    let found = findings(&harness).await;
    assert_eq!(found[0]["code"], "backup_failed", "{found}");
    assert!(found[0]["cause"].as_str().unwrap().contains("backup_passphrase_unreadable"), "{found}");

    std::fs::rename(&away, &file).unwrap();
    // Jobs of the same millisecond have no order.
    tokio::time::sleep(Duration::from_millis(5)).await;
    ended(&harness, &harness.admin("POST /admin/v1/backups", &key, "").await.expect(202)).await;
    assert_eq!(findings(&harness).await, serde_json::json!([]));

    let without = Harness::new();
    without.admin("POST /admin/v1/backups", &[], "").await.expect(409);
    assert_eq!(findings(&without).await, serde_json::json!([]), "this node makes no backups");
}
