//! Changes of members and transfers of leadership never leave the group without a majority.

use std::{collections::BTreeSet, sync::atomic::Ordering::Relaxed, time::Duration};

use bytes::Bytes;
use net::sim::Random;
use raft::{Consistency, Host, MembershipError, NodeInfo, SubmitError};

use crate::three_nodes::{
    cluster::{Cluster, NODES, info, seconds, within},
    journal::lines,
    scenarios::{roles, simulate, write},
};

/// Returns the code of a refused change.
fn code(result: Result<(), MembershipError>) -> &'static str {
    result.map_or_else(|error| error.code(), |()| "done")
}

fn voters(host: &Host) -> BTreeSet<u64> {
    host.status().members.iter().filter(|member| member.voter).map(|member| member.id).collect()
}

fn members(host: &Host) -> BTreeSet<u64> {
    host.status().members.iter().map(|member| member.id).collect()
}

#[test]
fn leadership_goes_only_to_a_voter_that_can_lead() {
    simulate(21, async {
        let mut random = Random::new(21);
        let mut cluster = Cluster::start(&mut random).await;
        let (leader, follower) = roles(&cluster).await;
        let host = cluster.host(leader).unwrap();
        assert_eq!(code(host.transfer_leader(9, seconds(2)).await), "member_unknown");
        assert_eq!(code(host.transfer_leader(leader, seconds(2)).await), "done");
        let elsewhere = cluster.host(follower).unwrap();
        assert_eq!(code(elsewhere.transfer_leader(follower, seconds(2)).await), "not_leader");
        cluster.install(4, &mut random).await;
        host.add_learner(4, info(4), seconds(5)).await.unwrap();
        assert_eq!(code(host.transfer_leader(4, seconds(2)).await), "member_not_voter");
        cluster.crash(follower, &mut random).await;
        tokio::time::sleep(Duration::from_secs(2)).await;
        assert_eq!(code(host.transfer_leader(follower, seconds(2)).await), "member_silent");
        // The transfer has not begun, so the node still leads.
        write(&host, 3).await;
        assert_eq!(cluster.current_leader(), Some(leader));
        assert_eq!(cluster.transfers.leads.load(Relaxed), 0);
        cluster.shutdown().await;
    });
}

#[test]
fn a_leader_that_stops_first_transfers_leadership() {
    simulate(22, async {
        let mut random = Random::new(22);
        let mut cluster = Cluster::start(&mut random).await;
        let (leader, _) = roles(&cluster).await;
        write(&cluster.host(leader).unwrap(), 20).await;
        cluster.stop(leader).await;
        assert_eq!(cluster.transfers.leads.load(Relaxed), 1);
        // The next node leads without an election timeout, because the old leader asked it to.
        let next = cluster.current_leader().expect("another node leads already");
        assert_ne!(next, leader);
        write(&cluster.host(next).unwrap(), 5).await;
        cluster.boot(leader).await;
        // The last running node has no successor, and still stops.
        for id in NODES {
            let stopping = tokio::time::Instant::now();
            cluster.stop(id).await;
            assert!(stopping.elapsed() < Duration::from_secs(5), "node {id} stops slowly");
        }
    });
}

#[test]
fn a_voter_that_the_majority_needs_cannot_leave() {
    simulate(23, async {
        let mut random = Random::new(23);
        let mut cluster = Cluster::start(&mut random).await;
        let (leader, follower) = roles(&cluster).await;
        let dead = NODES.into_iter().find(|id| *id != leader && *id != follower).unwrap();
        let host = cluster.host(leader).unwrap();
        cluster.crash(dead, &mut random).await;
        tokio::time::sleep(Duration::from_secs(2)).await;
        assert_eq!(code(host.demote(follower, seconds(2)).await), "quorum_would_be_lost");
        assert_eq!(code(host.remove(follower, seconds(2)).await), "quorum_would_be_lost");
        assert_eq!(
            code(host.set_voters(BTreeSet::from([leader, dead]), seconds(2)).await),
            "quorum_would_be_lost"
        );
        assert_eq!(voters(&host), BTreeSet::from(NODES));
        // The dead node can be removed. Two voters are left, and both answer.
        host.remove(dead, seconds(5)).await.unwrap();
        host.remove(dead, seconds(5)).await.unwrap();
        assert_eq!(members(&host), BTreeSet::from([leader, follower]));
        host.demote(follower, seconds(5)).await.unwrap();
        assert_eq!(voters(&host), BTreeSet::from([leader]));
        assert_eq!(code(host.demote(leader, seconds(2)).await), "last_voter");
        assert_eq!(code(host.remove(leader, seconds(2)).await), "last_voter");
        write(&host, 3).await;
        cluster.shutdown().await;
    });
}

#[test]
fn a_node_is_replaced_while_the_group_goes_on() {
    simulate(24, async {
        let mut random = Random::new(24);
        let mut cluster = Cluster::start(&mut random).await;
        let (leader, _) = roles(&cluster).await;
        let host = cluster.host(leader).unwrap();
        write(&host, 100).await;
        cluster.install(4, &mut random).await;
        assert_eq!(code(host.promote(4, 10, seconds(2)).await), "member_unknown");
        let taken = NodeInfo { cluster: info(2).cluster, ..info(4) };
        assert_eq!(code(host.add_learner(4, taken, seconds(5)).await), "address_taken");
        cluster.network.cut(&[4], &NODES);
        host.add_learner(4, info(4), seconds(5)).await.unwrap();
        assert_eq!(code(host.promote(4, 10, seconds(2)).await), "member_silent");
        cluster.network.heal();
        let deadline = seconds(20);
        while host.promote(4, 10, seconds(2)).await.is_err() {
            assert!(tokio::time::Instant::now() < deadline, "{:?}", host.status());
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
        assert_eq!(voters(&host), BTreeSet::from([1, 2, 3, 4]));
        // The leader is asked to remove itself. It transfers leadership, and the next leader removes it.
        let next = match host.remove(leader, seconds(5)).await {
            Err(MembershipError::Submit(SubmitError::NotLeader { leader: Some(next) })) => next,
            other => panic!("{other:?}"),
        };
        let successor = cluster.host(next).unwrap();
        successor.remove(leader, seconds(5)).await.unwrap();
        assert!(!members(&successor).contains(&leader));
        let last = write(&successor, 20).await;
        let newcomer = cluster.host(4).unwrap();
        newcomer.read(Consistency::Local, Some(last), seconds(10)).await.unwrap();
        assert_eq!(lines(&newcomer), lines(&successor));
        // A removed node receives nothing more, and does not disturb the group.
        let term = successor.status().term;
        tokio::time::sleep(Duration::from_secs(5)).await;
        assert!(cluster.host(leader).unwrap().status().applied_index < last);
        assert_eq!((cluster.current_leader(), successor.status().term), (Some(next), term));
        cluster.shutdown().await;
    });
}

#[test]
fn a_member_moves_to_another_address() {
    simulate(25, async {
        let mut random = Random::new(25);
        let cluster = Cluster::start(&mut random).await;
        let (leader, follower) = roles(&cluster).await;
        let host = cluster.host(leader).unwrap();
        let moved = NodeInfo { cluster: "sim:elsewhere".into(), zone: "b".into(), ..info(follower) };
        host.update_member(follower, moved.clone(), seconds(5)).await.unwrap();
        let last = write(&host, 5).await;
        let moved_host = cluster.host(follower).unwrap();
        moved_host.read(Consistency::Local, Some(last), seconds(10)).await.unwrap();
        let seen = moved_host.status().members.into_iter().find(|member| member.id == follower).unwrap();
        assert_eq!((seen.info, seen.voter), (moved.clone(), true));
        assert_eq!(code(host.update_member(leader, moved, seconds(5)).await), "address_taken");
        assert_eq!(code(host.update_member(9, info(9), seconds(5)).await), "member_unknown");
        cluster.shutdown().await;
    });
}

#[test]
fn a_leader_whose_disk_stalls_transfers_leadership() {
    simulate(26, async {
        let mut random = Random::new(26);
        let cluster = Cluster::start(&mut random).await;
        let (leader, _) = roles(&cluster).await;
        let host = cluster.host(leader).unwrap();
        write(&host, 5).await;
        let term = host.status().term;
        cluster.set_sync_time(leader, Duration::from_secs(20));
        let started = tokio::time::Instant::now();
        let stalled = host.submit(Bytes::from_static(b"waits"), within(Duration::from_secs(1))).await;
        // The other two nodes commit the command, and this node applies it from memory. So it is not lost in
        // any case.
        drop(stalled);
        while cluster.current_leader() == Some(leader) {
            assert!(started.elapsed() < Duration::from_secs(5), "{:?}", host.status());
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
        let next = cluster.leader(seconds(5)).await;
        let successor = cluster.host(next).unwrap();
        assert_eq!(successor.status().term, term + 1, "one election, by transfer");
        write(&successor, 5).await;
        cluster.set_sync_time(leader, Duration::from_millis(1));
        cluster.shutdown().await;
    });
}

/// No command waits for the slow disk, because the other two nodes commit. With one of them down, commands
/// would wait.
#[test]
fn a_leader_with_the_slowest_disk_transfers_leadership() {
    simulate(28, async {
        let mut random = Random::new(28);
        let cluster = Cluster::start(&mut random).await;
        let (leader, _) = roles(&cluster).await;
        let host = cluster.host(leader).unwrap();
        // All disks are equally slow, so no other node would do better.
        for id in NODES {
            cluster.set_sync_time(id, Duration::from_millis(250));
        }
        let term = host.status().term;
        let busy = async |limit| {
            let until = tokio::time::Instant::now() + limit;
            while tokio::time::Instant::now() < until && cluster.current_leader() == Some(leader) {
                let _ = host.submit(Bytes::from_static(b"order"), within(Duration::from_secs(2))).await;
                // The simulated disk syncs each append separately, so more of them would only queue.
                tokio::time::sleep(Duration::from_millis(260)).await;
            }
        };
        busy(Duration::from_secs(20)).await;
        assert_eq!(
            cluster.current_leader(),
            Some(leader),
            "it transferred leadership to a node that is as slow"
        );
        // A simulated disk must be idle when it becomes faster.
        tokio::time::sleep(Duration::from_secs(3)).await;
        for id in NODES.into_iter().filter(|id| *id != leader) {
            cluster.set_sync_time(id, Duration::from_millis(1));
        }
        busy(Duration::from_secs(15)).await;
        let next = cluster.leader(seconds(5)).await;
        assert_ne!(next, leader, "it still leads, with the slowest disk");
        assert_eq!(cluster.host(next).unwrap().status().term, term + 1, "one election, by transfer");
        write(&cluster.host(next).unwrap(), 5).await;
        cluster.set_sync_time(leader, Duration::from_millis(1));
        cluster.shutdown().await;
    });
}

/// The followers hear the leader, so they do not campaign. The leader hears no follower, so it commits
/// nothing.
#[test]
fn a_leader_that_hears_no_follower_suspends_its_heartbeats() {
    simulate(27, async {
        let mut random = Random::new(27);
        let cluster = Cluster::start(&mut random).await;
        let (leader, follower) = roles(&cluster).await;
        for id in NODES.into_iter().filter(|id| *id != leader) {
            cluster.network.cut_one_way(id, leader);
        }
        let started = tokio::time::Instant::now();
        let others = |cluster: &Cluster| cluster.host(follower).unwrap().status().leader;
        while others(&cluster).is_none_or(|id| id == leader) {
            assert!(started.elapsed() < Duration::from_secs(10), "no other node was elected");
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
        let next = others(&cluster).unwrap();
        write(&cluster.host(next).unwrap(), 5).await;
        cluster.network.heal();
        cluster.shutdown().await;
    });
}

#[test]
fn changes_at_the_same_moment_take_turns() {
    simulate(29, async {
        let mut random = Random::new(29);
        let mut cluster = Cluster::start(&mut random).await;
        let (leader, follower) = roles(&cluster).await;
        let host = cluster.host(leader).unwrap();
        cluster.install(4, &mut random).await;
        // The autopilot sees the joint majority of an operator's change, and wants to finish it.
        let (demoted, finished, added) = tokio::join!(
            host.demote(follower, seconds(5)),
            host.finish_change(seconds(5)),
            host.add_learner(4, info(4), seconds(5)),
        );
        assert_eq!([demoted, finished, added].map(code), ["done"; 3]);
        assert_eq!(voters(&host), NODES.into_iter().filter(|id| *id != follower).collect());
        assert!(members(&host).contains(&4));
        cluster.shutdown().await;
    });
}

#[test]
fn a_new_leader_removes_the_old_one_before_its_first_commit() {
    simulate(30, async {
        let mut random = Random::new(30);
        let cluster = Cluster::start(&mut random).await;
        let (leader, follower) = roles(&cluster).await;
        // Members then respond to heartbeats well before they have stored the new leader's first entry.
        NODES.into_iter().for_each(|id| cluster.set_sync_time(id, Duration::from_millis(60)));
        cluster.host(leader).unwrap().transfer_leader(follower, seconds(5)).await.unwrap();
        let host = cluster.host(follower).unwrap();
        host.remove(leader, seconds(5)).await.unwrap();
        assert_eq!(members(&host), NODES.into_iter().filter(|id| *id != leader).collect());
        cluster.shutdown().await;
    });
}
