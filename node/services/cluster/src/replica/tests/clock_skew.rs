//! A leader whose clock differs from the others' transfers leadership.

use std::time::Duration;

use raft::Role;
use shop::Actor;
use shopnode_base::clock::SystemClock;
use shopnode_base::unavailable::Unavailable;
use shopnode_telemetry::Metrics;
use tokio_util::task::AbortOnDropHandle;

use crate::clock_skew::{ClockSkewWatch, Clocks};
use crate::testing::{Cluster, LIMIT, category, until};

/// Compares the clocks often, so that the test is short.
const LOOK_EVERY: Duration = Duration::from_millis(20);

fn compare(cluster: &Cluster, id: u64, metrics: &Metrics) -> AbortOnDropHandle<()> {
    let keeping = ClockSkewWatch::new(cluster.replica(id).clone(), cluster.clock(id), metrics.clone());
    AbortOnDropHandle::new(tokio::spawn(keeping.run(LOOK_EVERY)))
}

async fn lead(cluster: &Cluster, id: u64) {
    let deadline = tokio::time::Instant::now() + LIMIT;
    loop {
        let leader = cluster.replica(cluster.leader().await).host.clone();
        // If the same node is elected again, an attempt waits until its own deadline.
        match leader.transfer_leader(id, tokio::time::Instant::now() + LIMIT / 10).await {
            Ok(()) => break,
            // The leader may not have heard from the node since both started.
            Err(error) => assert!(tokio::time::Instant::now() < deadline, "{error}"),
        }
        tokio::time::sleep(LOOK_EVERY).await;
    }
    until("it does not lead", || cluster.replica(id).host.status().role == Role::Leader).await;
}

fn value(metrics: &Metrics, name: &str) -> f64 {
    let text = metrics.render().unwrap();
    text.lines().find_map(|line| line.strip_prefix(name)?.trim().parse().ok()).unwrap()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_leader_with_a_wrong_clock_hands_over() {
    for (ahead_ms, goes) in [(3_000, false), (-3_000, false), (20_000, true), (-20_000, true)] {
        let mut cluster = Cluster::over_quic(3).await;
        let off = cluster.follower().await;
        cluster.stop(off).await;
        cluster.restart_with_clock(off, ahead_ms).await;
        cluster.replica(off).ready(LIMIT).await.unwrap();
        lead(&cluster, off).await;
        let metrics = Metrics::new().unwrap();
        let _comparing = compare(&cluster, off, &metrics);
        let host = cluster.replica(off).host.clone();
        if goes {
            until("it goes on to lead", || host.leader().is_some_and(|leader| leader != off)).await;
        } else {
            until("it does not compare", || value(&metrics, "shopnode_clocks_compared ") == 3.0).await;
            tokio::time::sleep(LOOK_EVERY * 20).await;
            assert_eq!(host.leader(), Some(off), "{ahead_ms}");
        }
        let offset = value(&metrics, "shopnode_clock_offset_seconds ") * 1_000.0;
        assert!((offset - ahead_ms as f64).abs() < 1_500.0, "{offset} of {ahead_ms}");
        cluster.close().await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn two_clocks_are_too_few() {
    let mut cluster = Cluster::over_quic(2).await;
    cluster.stop(2).await;
    cluster.restart_with_clock(2, 20_000).await;
    cluster.replica(2).ready(LIMIT).await.unwrap();
    lead(&cluster, 2).await;
    let metrics = Metrics::new().unwrap();
    let _comparing = compare(&cluster, 2, &metrics);
    until("it does not compare", || value(&metrics, "shopnode_clocks_compared ") == 2.0).await;
    tokio::time::sleep(LOOK_EVERY * 20).await;
    assert_eq!(cluster.replica(2).host.leader(), Some(2));
    cluster.close().await;
}

const HOUR_MS: i64 = 3_600_000;
const DAY_MS: i64 = 24 * HOUR_MS;

/// Stops all nodes, and starts them with their clocks ahead by these times.
async fn restart_all(cluster: &mut Cluster, ahead_ms: &[i64]) {
    for id in cluster.ids() {
        cluster.stop(id).await;
    }
    for (id, ahead_ms) in cluster.ids().zip(ahead_ms) {
        cluster.restart_with_clock(id, *ahead_ms).await;
    }
}

/// Repeats a command until it is accepted. Returns the difference between its timestamp and the real time.
async fn accepted(cluster: &Cluster, by: u64, slug: &str) -> i64 {
    let replica = cluster.replica(by);
    let before = replica.host.status().last_stamp_ms;
    let began = std::time::Instant::now();
    while let Err(error) = replica.proposer.run(Actor::System, category(slug)).await {
        assert!(began.elapsed() < LIMIT, "{slug}: {error}");
    }
    // Another node may have applied it first.
    until("it is not applied here", || replica.host.status().last_stamp_ms > before).await;
    replica.host.status().last_stamp_ms as i64 - SystemClock::start().now_ms() as i64
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_cluster_that_was_off_for_long_goes_on() {
    let (mut cluster, _network) = Cluster::cuttable(3).await;
    let mut off_ms = 0;
    for (slug, more_ms) in [("hours", 2 * HOUR_MS), ("month", 30 * DAY_MS), ("years", 730 * DAY_MS)] {
        off_ms += more_ms;
        // The clocks have drifted apart meanwhile.
        restart_all(&mut cluster, &[off_ms, off_ms + 70_000, off_ms - 120_000]).await;
        let metrics = Metrics::new().unwrap();
        let _comparing: Vec<_> = cluster.ids().map(|id| compare(&cluster, id, &metrics)).collect();
        let late_ms = accepted(&cluster, 2, slug).await;
        assert!(late_ms.abs_diff(off_ms) < 10 * 60_000, "{late_ms} after {off_ms}");
    }
    cluster.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn after_a_long_pause_a_clock_that_is_ahead_of_its_peers_is_still_refused() {
    let (mut cluster, _network) = Cluster::cuttable(3).await;
    restart_all(&mut cluster, &[730 * DAY_MS, 30 * DAY_MS, 30 * DAY_MS + 60_000]).await;
    let metrics = Metrics::new().unwrap();
    lead(&cluster, 1).await;
    let wrong = cluster.replica(1).host.clone();
    assert_eq!(wrong.excessive_clock_skew().map(|ahead| ahead.as_secs() / 86_400), Some(730));
    let _comparing: Vec<_> = cluster.ids().map(|id| compare(&cluster, id, &metrics)).collect();
    let late_ms = accepted(&cluster, 1, "tea").await;
    assert!(late_ms.abs_diff(30 * DAY_MS) < 10 * 60_000, "{late_ms}");
    assert_ne!(wrong.leader(), Some(1), "it leads with a clock that nobody shares");
    assert!(wrong.excessive_clock_skew().is_some(), "it would stamp");
    // An operator is shown which one it is.
    let status = wrong.status();
    let told = Clocks::ask(cluster.replica(1), &cluster.clock(1), &status).await.view(&status);
    let agreed: Vec<_> = told.clocks.iter().map(|clock| (clock.node, clock.agreed)).collect();
    assert_eq!(agreed, [(1, Some(false)), (2, Some(true)), (3, Some(true))]);
    cluster.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn where_the_clocks_do_not_agree_an_operator_says_which_is_right() {
    let (mut cluster, _network) = Cluster::cuttable(2).await;
    restart_all(&mut cluster, &[30 * DAY_MS, 730 * DAY_MS]).await;
    let metrics = Metrics::new().unwrap();
    let _comparing: Vec<_> = cluster.ids().map(|id| compare(&cluster, id, &metrics)).collect();
    for id in cluster.ids() {
        let began = std::time::Instant::now();
        loop {
            match cluster.replica(id).proposer.run(Actor::System, category("tea")).await {
                Err(Unavailable::ClockAhead(_)) => break,
                // The nodes still elect a leader, or one answers slowly.
                Err(error) => assert!(began.elapsed() < LIMIT, "{error}"),
                Ok(applied) => panic!("{applied:?}"),
            }
        }
    }
    until("it is not told", || value(&metrics, "shopnode_clock_refused ") == 1.0).await;
    lead(&cluster, 1).await;
    cluster.replica(1).host.confirm_clock();
    let late_ms = accepted(&cluster, 2, "tea").await;
    assert!(late_ms.abs_diff(30 * DAY_MS) < 60_000, "{late_ms}");
    tokio::time::sleep(LOOK_EVERY * 20).await;
    assert_eq!(cluster.replica(2).host.leader(), Some(1), "the lead went from a clock that is confirmed");
    cluster.close().await;
}

/// Starts all nodes again with clocks that are ahead, and that no time service confirms.
async fn restart_unsynchronized(cluster: &mut Cluster, ahead_ms: i64) {
    for id in cluster.ids() {
        cluster.stop(id).await;
    }
    for id in cluster.ids() {
        cluster.restart_with(id, SystemClock::ahead_by(ahead_ms).assume_synchronized(false)).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_doubt_about_a_leap_outlasts_a_restart_and_one_confirmation_ends_it_everywhere() {
    let (mut cluster, _network) = Cluster::cuttable(2).await;
    accepted(&cluster, 1, "tea").await;
    assert!(!cluster.replica(1).host.doubts_time());
    let metrics = Metrics::new().unwrap();
    restart_unsynchronized(&mut cluster, 20 * DAY_MS).await;
    {
        let _comparing: Vec<_> = cluster.ids().map(|id| compare(&cluster, id, &metrics)).collect();
        for id in cluster.ids() {
            accepted(&cluster, id, "coffee").await;
        }
    }
    restart_unsynchronized(&mut cluster, 20 * DAY_MS).await;
    assert!(cluster.ids().all(|id| cluster.replica(id).host.doubts_time()));
    let _comparing = compare(&cluster, 2, &metrics);
    cluster.replica(1).host.confirm_clock();
    until("a node still doubts", || cluster.ids().all(|id| !cluster.replica(id).host.doubts_time())).await;
    cluster.close().await;
}
