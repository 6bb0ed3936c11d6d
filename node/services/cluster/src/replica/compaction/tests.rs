//! Three replicas in one process: which node compacts, that the leader is last, and what postpones a compaction.

use shop::Actor;
use shopnode_base::config::Storage as Settings;
use shopnode_base::terms::STORE;
use shopnode_telemetry::Metrics;
use tokio_util::sync::CancellationToken;

use super::lease::{CompactionLease, QUEUE};
use super::{CompactionAttempt, Compactor, LEADER_ATTEMPTS, Memory, Resources};
use crate::testing::{Cluster, LIMIT, category, until};

fn resources(cluster: &Cluster, node: u64) -> Resources {
    Resources {
        replica: cluster.replica(node).clone(),
        node,
        settings: Settings { compact_ratio: 2, compact_min_mb: 1, ..Settings::default() },
        metrics: Metrics::new().unwrap(),
        directory: cluster.directory(node).state(),
    }
}

/// A node with its memory of earlier attempts.
struct One {
    resources: Resources,
    compactor: Compactor,
    memory: Memory,
}

impl One {
    /// The state of the node is new and not yet in blocks.
    fn fresh(cluster: &Cluster, node: u64) -> One {
        One {
            resources: resources(cluster, node),
            compactor: Compactor::default(),
            memory: Memory::default(),
        }
    }

    fn new(cluster: &Cluster, node: u64) -> One {
        let one = One::fresh(cluster, node);
        one.resources.replica.store.rebuild(|_| std::ops::ControlFlow::Continue(())).unwrap();
        one
    }

    async fn attempt(&mut self) -> CompactionAttempt {
        self.compactor.attempt(&self.resources, &mut self.memory, &CancellationToken::new()).await.unwrap()
    }

    fn compactions(&self) -> usize {
        let done = "shopnode_compactions_total{result=\"done\"} ";
        let text = self.resources.metrics.render().unwrap();
        text.lines().find_map(|line| line.strip_prefix(done)).unwrap().parse().unwrap()
    }
}

/// Returns whether a file in the directory contains the text. Files can disappear during the search.
fn has_text(directory: &std::path::Path, text: &str) -> bool {
    std::fs::read_dir(directory)
        .unwrap()
        .filter_map(|entry| std::fs::read(entry.unwrap().path()).ok())
        .any(|bytes| String::from_utf8_lossy(&bytes).contains(text))
}

/// Returns the holder of the lease, as far as the node has applied the log.
fn holder(resources: &Resources) -> u64 {
    let view = resources.replica.store.view().in_scope(STORE);
    shop::lease::lease(&view, QUEUE).unwrap().map_or(0, |lease| lease.holder)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_small_state_comes_into_blocks_at_once() {
    let cluster = Cluster::over_quic(3).await;
    let leader = cluster.leader().await;
    let mut one = One::fresh(&cluster, leader);
    let in_blocks = |one: &One| {
        let names =
            std::fs::read_dir(&one.resources.directory).unwrap().map(|entry| entry.unwrap().file_name());
        names.filter(|name| name.to_string_lossy().ends_with("-blocks")).count()
    };
    one.resources.settings.compact_ratio = 0;
    assert_eq!(in_blocks(&one), 0);
    for _ in 0..2 {
        assert_eq!((one.attempt().await, in_blocks(&one)), (CompactionAttempt::Done, 1));
        assert_eq!((one.compactions(), holder(&one.resources)), (0, 0), "it took a turn");
    }
    assert_eq!(cluster.leader().await, leader);
    assert!(one.resources.replica.store.scrub().unwrap().is_clean());
    cluster.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_follower_compacts_when_asked_and_the_leader_hands_over_first() {
    let mut cluster = Cluster::over_quic(3).await;
    let leader = cluster.leader().await;
    let follower = cluster.follower().await;
    let mut asked = One::new(&cluster, follower);
    assert_eq!(asked.attempt().await, CompactionAttempt::Done);
    assert_eq!(asked.compactions(), 0, "nobody asked, and the files are small");
    cluster.replica(leader).proposer.run(Actor::System, category("erika-mustermann")).await.unwrap();
    let log = cluster.directory(follower).wal().join("log");
    until("the name does not reach the log", || has_text(&log, "erika-mustermann")).await;
    asked.compactor.ask();
    assert_eq!(asked.attempt().await, CompactionAttempt::Done);
    assert_eq!(asked.compactions(), 1);
    assert_eq!(asked.attempt().await, CompactionAttempt::Done);
    assert_eq!(asked.compactions(), 1, "it was asked once");
    let began = std::time::Instant::now();
    while let Err(why) = super::old_log::remove(&asked.resources, asked.memory.old_log.unwrap()).await {
        assert!(began.elapsed() < LIMIT, "{why}");
        tokio::time::sleep(std::time::Duration::from_millis(20)).await;
    }
    until("the log keeps the name", || !has_text(&log, "erika-mustermann")).await;
    let digest = |id| cluster.replica(id).store.digest();
    until("the nodes differ", || digest(follower) == digest(leader)).await;
    assert!(cluster.replica(follower).store.scrub().unwrap().is_clean());

    let mut last = One::new(&cluster, leader);
    last.resources.settings.compact_min_mb = 0;
    // The count says that the content is tiny, so the files are far too large.
    last.memory.counted = Some(super::Counted::now(1, 1, 1 << 30, None));
    for _ in 0..LEADER_ATTEMPTS {
        assert!(
            matches!(last.attempt().await, CompactionAttempt::Postponed(why) if why.contains("is the leader"))
        );
    }
    until("the turn stays taken", || holder(&last.resources) == 0).await;
    assert_eq!(last.attempt().await, CompactionAttempt::Done);
    assert_eq!(last.compactions(), 1);
    assert_ne!(cluster.leader().await, leader, "it compacted while it led");
    assert_eq!(last.memory.old_log, None, "nobody asked");

    // The shortened log opens again.
    drop(asked);
    cluster.stop(follower).await;
    cluster.restart(follower).await;
    cluster.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn one_node_at_a_time_until_it_is_gone() {
    let mut cluster = Cluster::over_quic(3).await;
    let leader = cluster.leader().await;
    let others: Vec<u64> = cluster.ids().filter(|id| *id != leader).collect();
    let first = resources(&cluster, others[0]);
    let mut second = One::new(&cluster, others[1]);
    let lease = CompactionLease::acquire(&first).await.unwrap();
    until("the lease does not arrive", || holder(&second.resources) == first.node).await;
    second.compactor.ask();
    let expect = format!("node {} holds the compaction lease", first.node);
    assert_eq!(second.attempt().await, CompactionAttempt::Postponed(expect));
    lease.release(&first).await;
    until("the lease is not given back", || holder(&second.resources) == 0).await;
    assert_eq!(second.attempt().await, CompactionAttempt::Done);
    assert_eq!((second.compactions(), second.resources.replica.store.open_exports()), (1, 0));

    // The lease of a node that is down does not block the others.
    let _kept = loop {
        // The node is rejected until it has applied the release: its epoch is out of date.
        if let Ok(lease) = CompactionLease::acquire(&first).await {
            break lease;
        }
        tokio::time::sleep(std::time::Duration::from_millis(20)).await;
    };
    until("the lease does not arrive", || holder(&second.resources) == first.node).await;
    let gone = first.node;
    drop(first);
    cluster.stop(gone).await;
    second.compactor.ask();
    tokio::time::sleep(std::time::Duration::from_millis(1_100)).await;
    assert_eq!(second.attempt().await, CompactionAttempt::Done);
    assert_eq!(second.compactions(), 2);
    // After its restart the node finds that the lease is not its own.
    cluster.restart(gone).await;
    cluster.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_turn_of_an_earlier_life_is_given_back() {
    let cluster = Cluster::over_quic(1).await;
    let own = resources(&cluster, 1);
    let _of_an_earlier_life = CompactionLease::acquire(&own).await.unwrap();
    until("the lease does not arrive", || holder(&own) == 1).await;
    CompactionLease::release_leftover(&own).await;
    until("it is not given back", || holder(&own) == 0).await;
    cluster.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn alone_it_compacts_as_it_leads_but_not_while_a_copy_is_read() {
    let cluster = Cluster::over_quic(1).await;
    let mut one = One::new(&cluster, 1);
    one.compactor.ask();
    let export = one.resources.replica.store.export().unwrap();
    assert!(
        matches!(one.attempt().await, CompactionAttempt::Postponed(why) if why.contains("copy of the state"))
    );
    drop(export);
    // Orders continue meanwhile.
    let selling = tokio::spawn({
        let proposer = one.resources.replica.proposer.clone();
        async move {
            for number in 0..50 {
                proposer.run(Actor::System, category(&format!("tea-{number}"))).await.unwrap();
            }
        }
    });
    assert_eq!(one.attempt().await, CompactionAttempt::Done);
    assert_eq!(one.compactions(), 1);
    assert_eq!(one.memory.old_log, None, "only the log can rebuild this state");
    selling.await.unwrap();
    assert!(one.resources.replica.store.scrub().unwrap().is_clean());
    cluster.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn alone_it_gives_up_its_complete_log_for_an_erasure() {
    let cluster = Cluster::over_quic(1).await;
    let resources = resources(&cluster, 1);
    let proposer = &resources.replica.proposer;
    proposer.run(Actor::System, category("before-the-erasure")).await.unwrap();
    assert_eq!(super::old_log::close(&resources).await, None);
    let log = cluster.directory(1).wal().join("log");
    until("the command does not reach the log", || has_text(&log, "before-the-erasure")).await;

    let erase = shop::order::EraseOrders { orders: Vec::new() };
    proposer.run(Actor::System, erase.into()).await.unwrap();
    proposer.run(Actor::System, category("after-the-erasure")).await.unwrap();
    let last = super::old_log::close(&resources).await.unwrap();
    proposer.run(Actor::System, category("in-the-new-log")).await.unwrap();
    let deadline = std::time::Instant::now() + LIMIT;
    while let Err(why) = super::old_log::remove(&resources, last).await {
        assert!(std::time::Instant::now() < deadline, "{why}");
        tokio::time::sleep(std::time::Duration::from_millis(20)).await;
    }
    assert!(resources.replica.host.status().purged_index >= last);
    until("the log keeps the old commands", || !has_text(&log, "before-the-erasure")).await;
    cluster.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn one_that_is_told_to_stop_changes_nothing_and_is_asked_still() {
    let cluster = Cluster::over_quic(1).await;
    let mut one = One::new(&cluster, 1);
    one.attempt().await;
    one.compactor.ask();
    let stop = CancellationToken::new();
    // The content was counted before, so the stop interrupts the copying.
    one.memory.counted = Some(super::Counted::now(1, 1, 1 << 20, None));
    stop.cancel();
    let attempt = one.compactor.attempt(&one.resources, &mut one.memory, &stop).await.unwrap();
    assert!(matches!(attempt, CompactionAttempt::Postponed(why) if why.contains("was cancelled")));
    assert_eq!(one.compactions(), 0);
    assert_eq!(one.attempt().await, CompactionAttempt::Done);
    assert_eq!(one.compactions(), 1);
    cluster.close().await;
}
