//! Single faults, step by step.

use std::{future::Future, sync::atomic::Ordering::Relaxed, time::Duration};

use bytes::Bytes;
use net::sim::Random;
use raft::{Consistency, Host, ReadError, SubmitError};
use tokio::task::LocalSet;

use crate::three_nodes::{
    cluster::{Cluster, NODES, seconds, within},
    invariants::digests_agree,
    journal::{line, lines},
};

pub fn simulate(seed: u64, scenario: impl Future<Output = ()>) {
    raft::seed_this_thread(seed);
    let runtime =
        tokio::runtime::Builder::new_current_thread().enable_all().start_paused(true).build().unwrap();
    LocalSet::new().block_on(&runtime, scenario);
}

pub async fn write(host: &Host, count: u64) -> u64 {
    let mut last = 0;
    for n in 0..count {
        let command = Bytes::copy_from_slice(&n.to_be_bytes());
        last = host.submit(command, seconds(5)).await.unwrap().index;
    }
    last
}

/// Returns the leader and a follower of a cluster.
pub async fn roles(cluster: &Cluster) -> (u64, u64) {
    let leader = cluster.leader(seconds(10)).await;
    (leader, NODES.into_iter().find(|id| *id != leader).unwrap())
}

#[test]
fn a_commit_index_travels_with_the_next_entries_unless_the_follower_forwards() {
    simulate(1, async {
        let cluster = Cluster::start(&mut Random::new(1)).await;
        cluster.network.set_delay(Duration::ZERO, Duration::ZERO);
        for id in NODES {
            cluster.set_sync_time(id, Duration::ZERO);
        }
        let (leader, follower) = roles(&cluster).await;
        let host = cluster.host(leader).unwrap();
        let behind = cluster.host(follower).unwrap();
        let messages = async || {
            let before = cluster.network.stats().delivered;
            for _ in 0..20 {
                write(&host, 1).await;
                // Every message that is not delayed gets through before the next command.
                for _ in 0..100 {
                    tokio::task::yield_now().await;
                }
            }
            cluster.network.stats().delivered - before
        };
        let delayed = messages().await;
        // The last commit has no entries to carry it, and does not wait for a heartbeat.
        let last = write(&host, 1).await;
        behind.read(Consistency::Local, Some(last), within(Duration::from_millis(5))).await.unwrap();
        for id in NODES {
            host.record_forwarder(id);
        }
        let at_once = messages().await;
        assert!(delayed * 3 < at_once * 2, "{delayed} and {at_once} messages");
        cluster.shutdown().await;
    });
}

#[test]
fn a_node_behind_the_purged_log_gets_a_snapshot() {
    simulate(1, async {
        let mut random = Random::new(1);
        let mut cluster = Cluster::start(&mut random).await;
        let (leader, follower) = roles(&cluster).await;
        cluster.crash(follower, &mut random).await;
        let last = write(&cluster.host(leader).unwrap(), 300).await;
        tokio::time::sleep(Duration::from_secs(2)).await;
        assert!(cluster.host(leader).unwrap().status().purged_index > 200);
        cluster.boot(follower).await;
        let host = cluster.host(follower).unwrap();
        host.read(Consistency::Local, Some(last), seconds(20)).await.unwrap();
        assert!(cluster.installs.load(Relaxed) > 0);
        assert_eq!(lines(&host), lines(&cluster.host(leader).unwrap()));
        digests_agree::check(&[host.clone(), cluster.host(leader).unwrap()]);
        // The installed snapshot is durable, so a crash right after it does not undo it.
        cluster.crash(follower, &mut random).await;
        cluster.boot(follower).await;
        let host = cluster.host(follower).unwrap();
        host.read(Consistency::Local, Some(last), seconds(20)).await.unwrap();
        cluster.shutdown().await;
    });
}

/// Over a bad connection, a large state would never arrive if each attempt started at the beginning.
#[test]
fn an_interrupted_snapshot_is_resumed() {
    const COMMANDS: u64 = 120;
    const COMMAND_BYTES: u64 = 100_000;
    const CUT_AFTER_FRAMES: u64 = 20;
    simulate(6, async {
        let mut random = Random::new(6);
        let mut cluster = Cluster::start(&mut random).await;
        let (leader, follower) = roles(&cluster).await;
        cluster.crash(follower, &mut random).await;
        let host = cluster.host(leader).unwrap();
        let mut last = 0;
        for number in 0..COMMANDS {
            let command = Bytes::from(vec![number as u8; COMMAND_BYTES as usize]);
            last = host.submit(command, seconds(5)).await.unwrap().index;
        }
        tokio::time::sleep(Duration::from_secs(2)).await;
        assert!(host.status().purged_index > 40, "{:?}", host.status());

        // The delay slows the frames down, so that the test can cut the transfer in the middle.
        cluster.network.set_delay(Duration::from_millis(20), Duration::from_millis(20));
        cluster.boot(follower).await;
        let transfers = cluster.transfers.clone();
        let frames = || transfers.frames.load(Relaxed);
        let resumed_and_installed = || (transfers.resumed.load(Relaxed), cluster.installs.load(Relaxed));
        let deadline = seconds(20);
        let (_, installed) = resumed_and_installed();
        while frames() < CUT_AFTER_FRAMES {
            assert!(tokio::time::Instant::now() < deadline, "no snapshot is on its way");
            tokio::time::sleep(Duration::from_millis(1)).await;
        }
        let others: Vec<u64> = NODES.into_iter().filter(|id| *id != follower).collect();
        cluster.network.cut(&[follower], &others);
        // Both sides give up on the channel after 15 s; the leader keeps the export for 30 s.
        tokio::time::sleep(Duration::from_secs(17)).await;
        assert_eq!(resumed_and_installed(), (0, installed), "it was not cut off in the middle");
        let arrived = transfers.bytes.load(Relaxed);
        cluster.network.heal();
        let host = cluster.host(follower).unwrap();
        host.read(Consistency::Local, Some(last), seconds(25)).await.unwrap();
        assert_eq!(resumed_and_installed(), (1, installed + 1));
        // The leader has not sent again what had arrived.
        let all = transfers.bytes.load(Relaxed);
        let state = COMMANDS * COMMAND_BYTES;
        assert!(
            arrived > state / 8 && all < state + state / 16,
            "{arrived} and then {all} bytes for {state}"
        );
        assert_eq!(lines(&host), lines(&cluster.host(leader).unwrap()));
        digests_agree::check(&[host.clone(), cluster.host(leader).unwrap()]);
        cluster.shutdown().await;
    });
}

/// The next leader needs the follower, which still waits for the rest of a snapshot from the dead leader.
#[test]
fn a_leader_that_dies_while_it_sends_a_snapshot_does_not_hold_up_the_next() {
    simulate(7, async {
        let mut random = Random::new(7);
        let mut cluster = Cluster::start(&mut random).await;
        let (leader, follower) = roles(&cluster).await;
        cluster.crash(follower, &mut random).await;
        let host = cluster.host(leader).unwrap();
        for number in 0..120u8 {
            host.submit(Bytes::from(vec![number; 100_000]), seconds(5)).await.unwrap();
        }
        tokio::time::sleep(Duration::from_secs(2)).await;
        cluster.network.set_delay(Duration::from_millis(20), Duration::from_millis(20));
        cluster.boot(follower).await;
        let deadline = seconds(20);
        let arrived = cluster.transfers.frames.load(Relaxed);
        while cluster.transfers.frames.load(Relaxed) < arrived + 20 {
            assert!(tokio::time::Instant::now() < deadline, "no snapshot is on its way");
            tokio::time::sleep(Duration::from_millis(1)).await;
        }
        // This is like a power failure: the other nodes do not learn that their channels have ended.
        let others: Vec<u64> = NODES.into_iter().filter(|id| *id != leader).collect();
        cluster.network.cut(&[leader], &others);
        let deadline = seconds(5);
        let next = loop {
            match cluster.current_leader() {
                Some(id) if id != leader => break id,
                _ => assert!(tokio::time::Instant::now() < deadline, "no node leads"),
            }
            tokio::time::sleep(Duration::from_millis(10)).await;
        };
        write(&cluster.host(next).unwrap(), 1).await;
        cluster.network.heal();
        cluster.shutdown().await;
    });
}

#[test]
fn leadership_moves_on_request_and_when_the_leader_dies() {
    simulate(2, async {
        let mut random = Random::new(2);
        let mut cluster = Cluster::start(&mut random).await;
        let (leader, follower) = roles(&cluster).await;
        cluster.host(leader).unwrap().transfer_leader(follower, seconds(2)).await.unwrap();
        assert_eq!(cluster.current_leader(), Some(follower));
        let term = cluster.host(follower).unwrap().status().term;
        write(&cluster.host(follower).unwrap(), 10).await;
        cluster.crash(follower, &mut random).await;
        let next = cluster.leader(seconds(5)).await;
        assert!(cluster.host(next).unwrap().status().term > term);
        write(&cluster.host(next).unwrap(), 10).await;
        cluster.shutdown().await;
    });
}

#[test]
fn without_a_majority_nothing_is_acknowledged() {
    simulate(3, async {
        let mut random = Random::new(3);
        let cluster = Cluster::start(&mut random).await;
        let (leader, follower) = roles(&cluster).await;
        let others: Vec<u64> = NODES.into_iter().filter(|id| *id != leader).collect();
        cluster.network.cut(&[leader], &others);
        let host = cluster.host(leader).unwrap();
        let first = host.submit(Bytes::from_static(b"early"), within(Duration::from_millis(300))).await;
        assert!(matches!(first, Err(SubmitError::OutcomeUnknown { .. })), "{first:?}");
        tokio::time::sleep(Duration::from_secs(2)).await;
        let later = host.submit(Bytes::from_static(b"late"), within(Duration::from_secs(1))).await;
        assert!(
            matches!(later, Err(SubmitError::NoQuorum | SubmitError::NotLeader { leader: Some(_) })),
            "{later:?}"
        );
        for consistency in [Consistency::Linearizable, Consistency::Lease] {
            let read = host.read(consistency, None, within(Duration::from_secs(1))).await;
            assert!(matches!(read, Err(ReadError::NoQuorum | ReadError::NotLeader { .. })), "{read:?}");
        }
        host.read(Consistency::Local, None, within(Duration::from_millis(1))).await.unwrap();
        // The other two nodes elect a leader and continue. Once the network is whole, the old leader follows.
        let next = loop {
            match cluster.current_leader() {
                Some(id) if id != leader => break id,
                _ => tokio::time::sleep(Duration::from_millis(10)).await,
            }
        };
        let last = write(&cluster.host(next).unwrap(), 20).await;
        cluster.network.heal();
        host.read(Consistency::Local, Some(last), seconds(10)).await.unwrap();
        assert_eq!(lines(&host), lines(&cluster.host(next).unwrap()));
        let _ = follower;
        cluster.shutdown().await;
    });
}

#[test]
fn any_node_gives_linearizable_reads() {
    simulate(4, async {
        let mut random = Random::new(4);
        let cluster = Cluster::start(&mut random).await;
        let (leader, _) = roles(&cluster).await;
        for round in 1..=20u64 {
            let last = write(&cluster.host(leader).unwrap(), round % 3 + 1).await;
            for (_, host) in cluster.hosts() {
                let consistency = [Consistency::Linearizable, Consistency::Lease][round as usize % 2];
                let index = host.read(consistency, None, seconds(2)).await.unwrap();
                assert!(index >= last);
                assert_eq!(lines(&host).last().map(|(index, _)| *index), Some(last));
            }
        }
        cluster.shutdown().await;
    });
}

/// In simulated time a sync takes 50 ms, and everything else next to nothing.
#[test]
fn concurrent_requests_share_syncs_and_round_trips() {
    simulate(29, async {
        let mut random = Random::new(29);
        let cluster = Cluster::start(&mut random).await;
        let (leader, follower) = roles(&cluster).await;
        let leader = cluster.host(leader).unwrap();
        let follower = cluster.host(follower).unwrap();
        for id in NODES {
            cluster.set_sync_time(id, Duration::from_millis(50));
        }
        let submit = async || drop(leader.submit(Bytes::from_static(b"order"), seconds(30)).await.unwrap());
        let read = async || {
            follower.read(Consistency::Linearizable, None, seconds(30)).await.unwrap();
        };
        let one = together(1, submit).await;
        let many = together(64, submit).await;
        assert!(many < one * 5, "{one:?} for one command, {many:?} for 64");
        // The first read waits until the commands have arrived.
        read().await;
        let one = together(1, read).await;
        let many = together(100, read).await;
        assert!(many < one * 5, "{one:?} for one read, {many:?} for 100");
        cluster.shutdown().await;
    });
}

/// Returns how long `count` simultaneous requests take until all are answered.
async fn together(count: usize, ask: impl AsyncFn()) -> Duration {
    let began = tokio::time::Instant::now();
    futures::future::join_all((0..count).map(|_| ask())).await;
    began.elapsed()
}

/// The two followers can commit a command before the leader's own disk has it. If power fails then, the
/// leader restarts without the entry. It must not give the entry's log id to another one.
#[test]
fn a_leader_that_lost_the_end_of_its_log_does_not_reuse_its_log_ids() {
    simulate(5, async {
        let mut random = Random::new(5);
        let mut cluster = Cluster::start(&mut random).await;
        let (leader, _) = roles(&cluster).await;
        let host = cluster.host(leader).unwrap();
        write(&host, 5).await;
        for id in NODES {
            let slow = if id == leader { Duration::from_secs(2) } else { Duration::from_millis(1) };
            cluster.set_sync_time(id, slow);
        }
        let done = host.submit(Bytes::from_static(b"acknowledged"), within(Duration::from_secs(1))).await;
        let acknowledged = done.unwrap().index;
        drop(host);
        cluster.blackout_losing_everything(&mut random).await;
        cluster.set_sync_time(leader, Duration::from_millis(1));
        cluster.boot(leader).await;
        // If the node led again at once, it would accept this command.
        let _ = cluster
            .host(leader)
            .unwrap()
            .submit(Bytes::from_static(b"another"), within(Duration::from_millis(100)))
            .await;
        for id in NODES.into_iter().filter(|id| *id != leader) {
            cluster.boot(id).await;
        }
        let next = cluster.leader(seconds(10)).await;
        let last = write(&cluster.host(next).unwrap(), 3).await;
        for (id, host) in cluster.hosts() {
            host.read(Consistency::Local, Some(last), seconds(10)).await.unwrap();
            let found = line(&host, acknowledged).map(|line| line.command);
            assert_eq!(found.as_deref(), Some(b"acknowledged".as_slice()), "on node {id}");
        }
        cluster.shutdown().await;
    });
}
