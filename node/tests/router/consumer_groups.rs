//! Consumer groups.

use std::collections::BTreeSet;

use serde_json::{Value, json};
use shop::broker::{CreateTopic, PublishEvent};
use shopnode_base::unavailable::Unavailable;
use shopnode_gateway::testing::TestResponse;

use crate::Harness;

const HEARTBEAT: &str = r#"{"topics": ["acme"]}"#;

/// A topic of four partitions with `events` events.
fn with_events(events: usize) -> Harness {
    let harness = Harness::new();
    harness.run(CreateTopic { name: "acme".into(), partitions: 4, retention_days: None });
    for number in 0..events {
        let topic = "acme".to_owned();
        let kind = "acme.seen.v1".to_owned();
        harness.run(PublishEvent { topic, kind, key: format!("p-{number}"), data: "1".into() });
    }
    harness
}

async fn join(harness: &Harness, member: &str) -> Value {
    let body = json!({"member": member}).to_string();
    harness.admin("POST /admin/v1/groups/erp/members", &[], &body).await.expect(201)
}

async fn heartbeat(harness: &Harness, member: &str) -> TestResponse {
    let line = format!("POST /admin/v1/groups/erp/members/{member}/heartbeat");
    harness.admin(&line, &[], HEARTBEAT).await
}

async fn commit(harness: &Harness, epoch: &Value, positions: &[Value]) -> TestResponse {
    let body = json!({"epoch": epoch, "positions": positions}).to_string();
    harness.admin("POST /admin/v1/groups/erp/offsets", &[], &body).await
}

/// Reads all events of a member's assignment in pages of two. Returns their numbers and the positions to commit.
async fn read(harness: &Harness, assignment: &Value) -> (BTreeSet<u64>, Vec<Value>) {
    let mut seen = BTreeSet::new();
    let mut positions = Vec::new();
    for part in assignment["partitions"].as_array().unwrap() {
        let partition = &part["partition"];
        let mut after = part["seq"].clone();
        loop {
            let line =
                format!("GET /admin/v1/topics/acme/events?partition={partition}&after={after}&limit=2");
            let page = harness.admin(&line, &[], "").await.expect(200);
            seen.extend(page["data"].as_array().unwrap().iter().map(|event| event["seq"].as_u64().unwrap()));
            after = page["next_after"].clone();
            if page["more"] == false {
                break;
            }
        }
        positions.push(json!({"topic": "acme", "partition": partition, "seq": after}));
    }
    (seen, positions)
}

#[tokio::test]
async fn two_share_the_partitions_and_one_takes_over_from_what_was_committed() {
    let harness = with_events(40);
    let first = join(&harness, "a").await;
    assert_eq!(first, json!({"group": "erp", "member": "a", "epoch": 1, "session_seconds": 30}));
    let alone = heartbeat(&harness, "a").await.expect(200);
    assert_eq!(alone["partitions"].as_array().unwrap().len(), 4);
    assert_eq!(alone["partitions"][3], json!({"topic": "acme", "partition": 3, "seq": 0}));

    join(&harness, "b").await;
    let of_a = heartbeat(&harness, "a").await.expect(200);
    let of_b = heartbeat(&harness, "b").await.expect(200);
    assert_eq!((&of_a["epoch"], &of_b["epoch"]), (&json!(2), &json!(2)));
    let (seen_a, done_a) = read(&harness, &of_a).await;
    let (seen_b, done_b) = read(&harness, &of_b).await;
    assert!(seen_a.is_disjoint(&seen_b) && !seen_a.is_empty() && !seen_b.is_empty());
    assert_eq!(seen_a.len() + seen_b.len(), 40);
    assert_eq!(commit(&harness, &json!(1), &done_a).await.verdict(), (409, "stale_epoch".into()));
    assert_eq!(commit(&harness, &json!(2), &done_a).await.status, 204);

    // Member b leaves before it commits. Member a then reads b's events, and none of its own again.
    let leave = || harness.admin("DELETE /admin/v1/groups/erp/members/b", &[], "");
    assert_eq!((leave().await.status.as_u16(), leave().await.status.as_u16()), (204, 204));
    assert_eq!(commit(&harness, &json!(2), &done_b).await.verdict(), (409, "stale_epoch".into()));
    assert_eq!(heartbeat(&harness, "b").await.verdict(), (404, "not_found".into()));
    let taken_over = heartbeat(&harness, "a").await.expect(200);
    let (seen, done) = read(&harness, &taken_over).await;
    assert_eq!(seen, seen_b);
    assert_eq!(commit(&harness, &taken_over["epoch"], &done).await.status, 204);

    let group = harness.admin("GET /admin/v1/groups/erp", &[], "").await.expect(200);
    assert_eq!((&group["members"], &group["epoch"]), (&json!(["a"]), &json!(3)));
    let positions = group["positions"].as_array().unwrap();
    assert!(positions.iter().all(|at| at["lag"] == 0 && at["member"] == "a"), "{group}");
    assert_eq!(positions.len(), 4);
    let list = harness.admin("GET /admin/v1/groups", &[], "").await.expect(200);
    assert_eq!(list["data"], json!([group]));
    assert_eq!(harness.admin("GET /admin/v1/groups/other", &[], "").await.status, 404);
}

#[tokio::test]
async fn a_repeated_join_is_one_epoch_and_one_without_a_key_another() {
    let harness = with_events(0);
    let join = async |fields: &[&str]| {
        harness.admin("POST /admin/v1/groups/erp/members", fields, r#"{"member": "a"}"#).await
    };
    let key = "idempotency-key: once";
    let first = join(&[key]).await;
    let second = join(&[key]).await;
    assert_eq!((first.text, first.status), (second.text.clone(), second.status));
    assert_eq!(second.header("idempotent-replayed"), "true");
    assert_eq!(join(&[]).await.expect(201)["epoch"], 2);
    // The leader hears of a join as it hears of a heartbeat, and of each heartbeat after it.
    heartbeat(&harness, "a").await.expect(200);
    assert_eq!(*harness.core.heartbeats.lock().unwrap(), vec!["erp/a"; 4]);
}

#[tokio::test]
async fn a_heartbeat_that_the_leader_did_not_hear_is_told() {
    let harness = with_events(0);
    join(&harness, "a").await;
    *harness.core.refuse.lock().unwrap() = Some(Unavailable::NotReady);
    assert_eq!(heartbeat(&harness, "a").await.verdict(), (503, "not_ready".into()));
}

#[tokio::test]
async fn a_reset_goes_back_and_fences_commits_off() {
    let harness = with_events(10);
    join(&harness, "a").await;
    let (_, done) = read(&harness, &heartbeat(&harness, "a").await.expect(200)).await;
    assert_eq!(commit(&harness, &json!(1), &done).await.status, 204);
    let body = json!({"topic": "acme", "partition": 1, "seq": 3}).to_string();
    let reset = harness.admin("POST /admin/v1/groups/erp/offsets/reset", &[], &body).await.expect(200);
    assert_eq!(reset, json!({"epoch": 2}));
    assert_eq!(commit(&harness, &json!(1), &done).await.verdict(), (409, "stale_epoch".into()));
    let again = heartbeat(&harness, "a").await.expect(200);
    assert_eq!((&again["epoch"], &again["partitions"][1]["seq"]), (&json!(2), &json!(3)));
}

/// A key of the store is not longer than 4,096 bytes.
#[tokio::test]
async fn a_name_that_is_longer_than_any_is_not_there() {
    let harness = with_events(1);
    join(&harness, "a").await;
    let long = "g".repeat(5_000);
    let check = async |line: &str, body: Value, expect: (u16, &str)| {
        let body = if body.is_null() { String::new() } else { body.to_string() };
        let answer = harness.admin(line, &[], &body).await;
        assert_eq!(answer.verdict(), (expect.0, expect.1.to_owned()), "{line:.40} {}", answer.text);
    };
    let none = (404, "not_found");
    let topics = json!({"topics": ["acme"]});
    check(&format!("GET /admin/v1/groups/{long}"), Value::Null, none).await;
    check(&format!("DELETE /admin/v1/groups/{long}/members/a"), Value::Null, none).await;
    check(&format!("POST /admin/v1/groups/{long}/members/a/heartbeat"), topics.clone(), none).await;
    check(&format!("POST /admin/v1/groups/erp/members/{long}/heartbeat"), topics, none).await;
    let position = json!({"topic": long, "partition": 0, "seq": 1});
    let commit = json!({"epoch": 1, "positions": [position]});
    check("POST /admin/v1/groups/erp/offsets", commit, (422, "invalid_value")).await;
    check("POST /admin/v1/groups/erp/offsets/reset", position, (422, "invalid_value")).await;
    let event = json!({"type": "acme.seen.v1", "subject": "p-1", "data": 1});
    check(&format!("POST /admin/v1/topics/{long}/events"), event, none).await;
    check(&format!("GET /admin/v1/topics/{long}/events"), Value::Null, none).await;
}

#[tokio::test]
async fn what_is_not_allowed_is_told() {
    let harness = with_events(1);
    join(&harness, "a").await;
    let check = async |line: &str, body: Value, expect: (u16, &str)| {
        let answer = harness.admin(&format!("POST /admin/v1/groups/{line}"), &[], &body.to_string()).await;
        assert_eq!(answer.verdict(), (expect.0, expect.1.to_owned()), "{line} {body}: {}", answer.text);
    };
    let at = |partition: u16, seq: u64| json!({"topic": "acme", "partition": partition, "seq": seq});
    let many = vec![at(0, 1); 501];
    check("a%20b/members", json!({"member": "a"}), (400, "invalid_parameter")).await;
    check("erp/members", json!({"member": "a b"}), (422, "invalid_value")).await;
    check("erp/members", json!({"member": "a", "topics": []}), (400, "malformed_body")).await;
    check("erp/members/a/heartbeat", json!({"topics": []}), (422, "invalid_value")).await;
    check("erp/members/a/heartbeat", json!({"topics": ["none"]}), (422, "invalid_value")).await;
    check("none/members/a/heartbeat", json!({"topics": ["acme"]}), (404, "not_found")).await;
    check("none/offsets", json!({"epoch": 1, "positions": [at(0, 1)]}), (409, "stale_epoch")).await;
    check("erp/offsets", json!({"epoch": 1, "positions": many}), (422, "invalid_value")).await;
    check("erp/offsets", json!({"epoch": 1, "positions": [at(4, 1)]}), (422, "invalid_value")).await;
    check("erp/offsets", json!({"epoch": 1, "positions": [at(0, 999)]}), (422, "invalid_value")).await;
    check("erp/offsets/reset", at(4, 1), (422, "invalid_value")).await;
    check("none/offsets/reset", at(0, 1), (404, "not_found")).await;
}

#[tokio::test]
async fn groups_are_for_those_who_may_read_events_and_resets_for_those_who_may_write() {
    let harness = with_events(1);
    join(&harness, "a").await;
    let position = r#"{"topic": "acme", "partition": 0, "seq": 1}"#;
    let positions = format!(r#"{{"epoch": 1, "positions": [{position}]}}"#);
    let clients =
        ["orders:place", "events:read", "events:write"].map(|scope| (scope, harness.client(scope).1));
    for (line, body, may) in [
        ("GET /admin/v1/groups", "", "events:read"),
        ("GET /admin/v1/groups/erp", "", "events:read"),
        ("POST /admin/v1/groups/erp/members/a/heartbeat", HEARTBEAT, "events:read"),
        ("POST /admin/v1/groups/erp/offsets", &positions, "events:read"),
        ("POST /admin/v1/groups/erp/members", r#"{"member": "b"}"#, "events:read"),
        ("DELETE /admin/v1/groups/erp/members/b", "", "events:read"),
        ("POST /admin/v1/groups/erp/offsets/reset", position, "events:write"),
    ] {
        assert_eq!(harness.call(line, &[], body).await.status, 401, "{line}");
        for (scope, key) in &clients {
            let status = harness.call(line, &[&format!("authorization: Bearer {key}")], body).await.status;
            assert_eq!(status.is_success(), *scope == may, "{line} with {scope}: {status}");
            assert!(status.is_success() || status == 403, "{line} with {scope}: {status}");
        }
    }
}
