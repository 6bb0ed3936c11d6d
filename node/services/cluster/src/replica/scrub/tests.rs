use std::path::Path;
use std::time::Duration;

use shop::{Actor, tables};
use shopnode_base::config::Storage as Settings;
use shopnode_base::quarantine::Reason;
use shopnode_telemetry::Metrics;
use storage::{Batch, Direction, Engine, KeyRange, SledEngine};
use tokio_util::sync::CancellationToken;

use super::{AFTER_CRASH, Resources, damaged, first_pause, scrub};
use crate::replica::fresh_copy;
use crate::testing::{Cluster, LIMIT, category, until};

fn resources(cluster: &Cluster, node: u64) -> Resources {
    Resources {
        replica: cluster.replica(node).clone(),
        clock: cluster.clock(node),
        settings: Settings::default(),
        metrics: Metrics::new().unwrap(),
        root: cluster.directory(node).root().to_path_buf(),
    }
}

/// Removes a category from the files of a stopped node, as a failing disk does. The digests of the store do not
/// change.
async fn lose_a_record(state: &Path) {
    let generation = std::fs::read_to_string(state.join("CURRENT")).unwrap();
    let files = state.join(generation.trim());
    let mut opened = None;
    until("the engine stays open", || {
        opened = SledEngine::open(&files, 8 << 20).ok();
        opened.is_some()
    })
    .await;
    let engine = opened.unwrap();
    let range = KeyRange { start: vec![tables::CATEGORIES], end: Some(vec![tables::CATEGORIES + 1]) };
    let (key, _) = engine.scan(range, Direction::Forward).next().unwrap().unwrap();
    let mut batch = Batch::default();
    batch.delete(key);
    engine.commit(batch).unwrap();
    engine.flush().unwrap();
}

/// Stops a node, removes one of its records, and starts it again.
async fn damage(cluster: &mut Cluster, node: u64) {
    cluster.stop(node).await;
    // The store is closed first, so that the record is in the files of the engine.
    let state = cluster.directory(node).state();
    until("the state stays open", || {
        std::fs::read_to_string(state.join("FORMAT")).is_ok_and(|format| format == "state 1\n")
    })
    .await;
    lose_a_record(&state).await;
    cluster.restart(node).await;
    cluster.replica(node).ready(LIMIT).await.unwrap();
}

#[test]
fn it_comes_soon_after_a_crash_and_never_when_told_so() {
    let check = |scrub_every_hours, was_closed, expect: Option<Duration>| {
        let settings = Settings { scrub_every_hours, ..Settings::default() };
        assert_eq!(first_pause(&settings, was_closed), expect);
    };
    check(24, true, Some(Duration::from_secs(86_400)));
    check(24, false, Some(AFTER_CRASH));
    check(0, true, None);
    check(0, false, None);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_damaged_follower_is_taken_out_of_service_and_comes_back_with_a_copy() {
    let mut cluster = Cluster::over_quic(3).await;
    let leader = cluster.leader().await;
    let follower = cluster.follower().await;
    let made = cluster.replica(leader).proposer.run(Actor::System, category("tea")).await.unwrap();
    let stop = CancellationToken::new();
    let replica = cluster.replica(follower).clone();
    until("it does not follow", || replica.host.status().applied_index >= made.index).await;
    drop(replica);
    let whole = resources(&cluster, follower);
    assert!(scrub(&whole, &stop).await.unwrap().unwrap().is_clean());
    let text = whole.metrics.render().unwrap();
    assert!(text.contains("shopnode_scrub_damaged_tables 0\n"), "{text}");
    assert!(!text.contains("shopnode_scrub_last_end_timestamp_seconds 0\n"), "{text}");
    drop(whole);

    damage(&mut cluster, follower).await;
    let resources = resources(&cluster, follower);
    let report = scrub(&resources, &stop).await.unwrap().unwrap();
    assert_eq!(report.damaged_tables(), [tables::CATEGORIES]);
    // The node's digests equal those of the others, so no majority outvotes it.
    assert!(
        crate::replica::quarantine::check(
            &resources.replica,
            cluster.directory(follower),
            &resources.metrics
        )
        .await
        .is_none()
    );
    let reason = damaged(&resources, &report, &stop).await.unwrap();
    assert_eq!(reason, Some(Reason::Damaged { tables: vec![tables::CATEGORIES] }));
    assert!(
        resources
            .replica
            .unready()
            .iter()
            .any(|why| why.starts_with(shopnode_base::quarantine::REASON_PREFIX))
    );
    let text = resources.metrics.render().unwrap();
    assert!(
        text.contains("shopnode_scrub_damaged_tables 1\n") && text.contains("shopnode_fenced 1\n"),
        "{text}"
    );
    assert!(fresh_copy::pending(&resources.root).unwrap().is_some());
    drop(resources);

    cluster.stop(follower).await;
    cluster.restart(follower).await;
    let replica = cluster.replica(follower);
    assert!(replica.took_copy && replica.store.scrub().unwrap().is_clean());
    replica.ready(LIMIT).await.unwrap();
    cluster.close().await;
}

/// The remaining nodes could not continue without it.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_damaged_node_stays_while_no_majority_could_replace_it() {
    let mut cluster = Cluster::over_quic(3).await;
    let leader = cluster.leader().await;
    let follower = cluster.follower().await;
    cluster.replica(leader).proposer.run(Actor::System, category("tea")).await.unwrap();
    let third = cluster.ids().find(|id| ![leader, follower].contains(id)).unwrap();
    cluster.stop(third).await;
    let resources = resources(&cluster, follower);
    let quarantine = &resources.replica.quarantine;
    // The answer of a node is cached for a second.
    tokio::time::sleep(Duration::from_millis(1_500)).await;
    assert_eq!(
        crate::replica::quarantine::close_damaged(
            &[0x20],
            &resources.replica,
            &resources.root,
            &resources.metrics
        )
        .await,
        None
    );
    assert!(quarantine.reason().is_none() && fresh_copy::pending(&resources.root).unwrap().is_none());
    cluster.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn alone_it_is_a_fault_that_ends_the_node() {
    let mut cluster = Cluster::over_quic(1).await;
    cluster.replica(1).proposer.run(Actor::System, category("tea")).await.unwrap();
    damage(&mut cluster, 1).await;
    let resources = resources(&cluster, 1);
    let stop = CancellationToken::new();
    let report = scrub(&resources, &stop).await.unwrap().unwrap();
    let fault = damaged(&resources, &report, &stop).await.unwrap_err();
    assert_eq!(fault.code(), "storage_digest_mismatch");
    assert!(resources.replica.quarantine.reason().is_none());
    drop(resources);
    cluster.close().await;
}
