//! Leaders change under load, and majorities are lost.

use std::time::{Duration, Instant};

use shop::catalog::Categories;
use shop::command::Dedupe;
use shop::ids::RequestId;
use shop::lease::{AcquireLease, Leases};
use shop::{Actor, Outcome, broker};
use shopnode_base::terms::STORE;
use shopnode_base::unavailable::Unavailable;
use storage::Read;

use crate::replica::Replica;
use crate::replica::proposer::Proposer;
use crate::testing::{Cluster, LIMIT, category, until};

/// The replies that the client of one queue has got. The epoch of a lease counts how often the command was carried
/// out.
#[derive(Debug, Default)]
struct Replies {
    /// The epochs that were acknowledged.
    epochs: Vec<u64>,
    unknown: usize,
}

/// Takes the lease of a queue repeatedly. The log recognises a repeated command.
async fn take(proposer: Proposer, queue: String, count: usize) -> Replies {
    let mut replies = Replies::default();
    for _ in 0..count {
        let acquire = AcquireLease { queue: queue.clone(), holder: 1 };
        match proposer.run(Actor::System, acquire.into()).await {
            Ok(reply) => {
                assert!(!reply.replayed, "a retry inside the cluster is no replay to the client");
                match reply.result {
                    Ok(Outcome::Broker(broker::Outcome::Lease(epoch))) => replies.epochs.push(epoch),
                    other => panic!("{other:?}"),
                }
            }
            Err(Unavailable::OutcomeUnknown(_)) => replies.unknown += 1,
            Err(error) => assert_eq!(error, Unavailable::NoQuorum),
        }
    }
    replies
}

fn epoch(replica: &Replica, queue: &str) -> u64 {
    let view = replica.store.view().in_scope(STORE);
    view.get::<Leases>(&queue.to_owned()).unwrap().map_or(0, |lease| lease.epoch)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn acknowledged_commands_survive_leaders_and_none_is_repeated() {
    const EACH: usize = 60;
    let mut cluster = Cluster::over_quic(3).await;
    // The commands go through nodes that stay up. The leader stops.
    let first = cluster.leader().await;
    let stay: Vec<u64> = cluster.ids().filter(|id| *id != first).collect();
    let queues: Vec<(u64, String)> =
        stay.iter().flat_map(|id| (0..3).map(move |task| (*id, format!("n{id}-{task}")))).collect();
    let load = queues
        .iter()
        .map(|(id, queue)| tokio::spawn(take(cluster.replica(*id).proposer.clone(), queue.clone(), EACH)));
    let load: Vec<_> = load.collect();
    let watched = cluster.replica(stay[0]).clone();
    until("the load makes no progress", || epoch(&watched, &queues[0].1) > 5).await;
    cluster.stop(first).await;
    let mut replies = Vec::new();
    for task in load {
        replies.push(task.await.unwrap());
    }
    cluster.restart(first).await;
    cluster.replica(first).ready(LIMIT).await.unwrap();
    let last = cluster.replica(stay[0]).proposer.run(Actor::System, category("last")).await.unwrap();
    for id in cluster.ids() {
        let replica = cluster.replica(id);
        let deadline = tokio::time::Instant::now() + LIMIT;
        replica.host.read(raft::Consistency::Local, Some(last.index), deadline).await.unwrap();
        for ((_, queue), replies) in queues.iter().zip(&replies) {
            assert!(replies.epochs.is_sorted_by(|a, b| a < b), "{queue}: {:?}", replies.epochs);
            let done = epoch(replica, queue) as usize;
            let known = replies.epochs.len();
            assert!(
                done >= known && done <= known + replies.unknown,
                "node {id}, {queue}: {done}, {replies:?}"
            );
        }
    }
    // This does not depend on luck: every command has five seconds, and an election takes less than one.
    let acknowledged: usize = replies.iter().map(|replies| replies.epochs.len()).sum();
    assert!(acknowledged > EACH * 5, "{acknowledged} acknowledged");
    cluster.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn without_a_majority_every_node_answers_in_time() {
    let (cluster, network) = Cluster::cuttable(3).await;
    let leader = cluster.leader().await;
    let others: Vec<u64> = cluster.ids().filter(|id| *id != leader).collect();
    network.cut(&[1], &[2, 3]);
    network.cut(&[2], &[3]);
    let limit = Duration::from_millis(1_800);
    let answers = cluster.ids().map(|id| {
        let replica = cluster.replica(id).clone();
        tokio::spawn(async move {
            let proposer = &replica.proposer;
            let request = RequestId([id as u8; 16]);
            let dedupe = Dedupe::Request;
            let envelope = proposer.envelope(request, Actor::System, dedupe, category(&format!("c{id}")));
            let began = Instant::now();
            let error = proposer.submit(&envelope, began + limit).await.unwrap_err();
            (id, error, began.elapsed())
        })
    });
    for answer in futures::future::join_all(answers).await {
        let (id, error, took) = answer.unwrap();
        // The margin is for a busy machine.
        assert!(took < limit + Duration::from_secs(5), "node {id} took {took:?}");
        assert!(matches!(error, Unavailable::NoQuorum | Unavailable::OutcomeUnknown(_)), "{id}: {error:?}");
    }
    // By now every node knows that it is alone, and reports that nothing was proposed.
    for id in &others {
        let proposer = &cluster.replica(*id).proposer;
        until("the silence is not noticed", || !cluster.replica(*id).host.is_in_touch()).await;
        let refused = proposer.run(Actor::System, category("late")).await;
        assert_eq!(refused, Err(Unavailable::NoQuorum), "node {id}");
        let deadline = tokio::time::Instant::now() + limit;
        let host = &cluster.replica(*id).host;
        let read = host.read(raft::Consistency::Linearizable, None, deadline).await;
        assert_eq!(read, Err(raft::ReadError::NoQuorum), "node {id}");
        host.read(raft::Consistency::Local, None, deadline).await.unwrap();
    }
    network.heal();
    let healed = cluster.replica(others[0]).proposer.clone();
    let began = Instant::now();
    while healed.run(Actor::System, category("healed")).await.is_err() {
        assert!(began.elapsed() < LIMIT, "it does not heal");
    }
    // A command that was rejected was never carried out.
    let reply = healed.run(Actor::System, category("end")).await.unwrap();
    let replica = cluster.replica(others[0]);
    let deadline = tokio::time::Instant::now() + LIMIT;
    replica.host.read(raft::Consistency::Local, Some(reply.index), deadline).await.unwrap();
    let view = replica.store.view().in_scope(STORE);
    assert!(view.get::<Categories>(&"late".parse().unwrap()).unwrap().is_none());
    drop(view);
    cluster.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_node_that_nobody_speaks_to_is_not_ready() {
    let mut cluster = Cluster::over_quic(3).await;
    let follower = cluster.follower().await;
    cluster.replica(follower).ready(LIMIT).await.unwrap();
    for id in cluster.ids().collect::<Vec<_>>() {
        cluster.stop(id).await;
    }
    // The files of the node name a leader, and the node as a member. Both may have changed since.
    cluster.restart(follower).await;
    for _ in 0..100 {
        assert!(!cluster.replica(follower).unready().is_empty());
        tokio::time::sleep(Duration::from_millis(10)).await;
    }
    cluster.close().await;
}

/// Opens the channel to the leader before the network is cut. A node sends nothing to a leader that it cannot hear.
async fn open_the_way(proposer: &Proposer) {
    let acquire = AcquireLease { queue: "way".into(), holder: 1 };
    assert!(proposer.run(Actor::System, acquire.into()).await.is_ok());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_command_whose_answer_was_lost_with_its_leader_is_not_repeated() {
    let (cluster, network) = Cluster::cuttable(3).await;
    let leader = cluster.leader().await;
    let others: Vec<u64> = cluster.ids().filter(|id| *id != leader).collect();
    let asks = others[0];
    let follows = others[1];
    let proposer = cluster.replica(asks).proposer.clone();
    open_the_way(&proposer).await;
    let acquire = AcquireLease { queue: "q".into(), holder: asks };
    let dedupe = Dedupe::Request;
    let envelope = proposer.envelope(RequestId([1; 16]), Actor::System, dedupe, acquire.into());
    // The leader and the other follower commit the command, but the answer is lost.
    network.cut_one_way(leader, asks);
    let submitted = tokio::spawn(async move { proposer.submit(&envelope, Instant::now() + LIMIT).await });
    let other = cluster.replica(follows).clone();
    until("it is not carried out", || epoch(&other, "q") == 1).await;
    assert!(!submitted.is_finished());
    network.cut(&[leader], &others);
    let reply = submitted.await.unwrap().unwrap();
    assert_eq!(reply.result, Ok(Outcome::Broker(broker::Outcome::Lease(1))));
    assert!(!reply.replayed, "it is the first answer to this request");
    assert_eq!(epoch(&other, "q"), 1);
    network.heal();
    cluster.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_retry_inside_the_cluster_is_told_from_an_earlier_request_with_the_same_key() {
    let (cluster, network) = Cluster::cuttable(3).await;
    let key = Dedupe::Key { scope: [7; 32], fingerprint: [8; 32] };
    let asked = |proposer: Proposer, request: u8| {
        let envelope =
            proposer.envelope(RequestId([request; 16]), Actor::System, key.clone(), category("tea"));
        tokio::spawn(async move { proposer.submit(&envelope, Instant::now() + LIMIT).await })
    };
    // The first answer has the outcome of an earlier attempt of the same request. The second has that of another
    // request with the same key.
    for (request, replayed) in [(1, false), (2, true)] {
        let leader = cluster.leader().await;
        let others: Vec<u64> = cluster.ids().filter(|id| *id != leader).collect();
        let asks = others[0];
        let follows = cluster.replica(others[1]).clone();
        open_the_way(&cluster.replica(asks).proposer).await;
        // The other follower has applied everything so far, so the next entry is this command.
        let deadline = tokio::time::Instant::now() + LIMIT;
        follows.host.read(raft::Consistency::Linearizable, None, deadline).await.unwrap();
        let before = follows.host.status().applied_index;
        network.cut_one_way(leader, asks);
        let submitted = asked(cluster.replica(asks).proposer.clone(), request);
        until("it is not carried out", || follows.host.status().applied_index > before).await;
        assert!(!submitted.is_finished());
        network.cut(&[leader], &others);
        let reply = submitted.await.unwrap().unwrap();
        assert!(reply.result.is_ok());
        assert_eq!(reply.replayed, replayed, "request {request}");
        network.heal();
    }
    cluster.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_node_that_lags_recognises_a_repeated_key_of_a_command_without_events() {
    let (cluster, network) = Cluster::cuttable(3).await;
    let leader = cluster.leader().await;
    let others: Vec<u64> = cluster.ids().filter(|id| *id != leader).collect();
    let submit = |node: u64, request: u8| {
        let proposer = cluster.replica(node).proposer.clone();
        let key = Dedupe::Key { scope: [7; 32], fingerprint: [8; 32] };
        let acquire = AcquireLease { queue: "q".into(), holder: 1 };
        let envelope = proposer.envelope(RequestId([request; 16]), Actor::System, key, acquire.into());
        tokio::spawn(async move { proposer.submit(&envelope, Instant::now() + LIMIT).await })
    };
    open_the_way(&cluster.replica(others[0]).proposer).await;
    network.cut_one_way(leader, others[0]);
    assert!(!submit(leader, 1).await.unwrap().unwrap().replayed);
    let second = submit(others[0], 2);
    network.cut(&[leader], &others);
    assert!(second.await.unwrap().unwrap().replayed);
    network.heal();
    cluster.close().await;
}
