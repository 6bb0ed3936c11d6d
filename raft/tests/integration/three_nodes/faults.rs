//! The faults that a seed causes.

use std::time::Duration;

use bytes::Bytes;
use net::{NodeId, sim::Random};
use tokio::time::{Instant, timeout};

use crate::three_nodes::{
    cluster::{Cluster, NODES, seconds, within},
    run::Report,
};

/// Causes one fault, waits, and repairs a part of the damage.
pub async fn strike(cluster: &mut Cluster, random: &mut Random, report: &mut Report) {
    let node = NODES[random.below(3) as usize];
    match random.below(11) {
        0 | 1 => crash(cluster, node, random, report).await,
        2 => {
            let leader = cluster.current_leader().unwrap_or(node);
            crash(cluster, leader, random, report).await;
        }
        3 => {
            report.cuts += 1;
            let others: Vec<NodeId> = NODES.into_iter().filter(|id| *id != node).collect();
            cluster.network.cut(&[node], &others);
        }
        4 => {
            report.cuts += 1;
            let to = NODES[((node + random.below(2)) % 3) as usize];
            cluster.network.cut_one_way(node, to);
        }
        5 => {
            report.lossy += 1;
            cluster.network.set_loss(random.between(10, 200));
            cluster
                .network
                .set_delay(Duration::from_micros(100), Duration::from_millis(random.between(1, 30)));
        }
        6 => {
            report.transfers += 1;
            if let Some(leader) = cluster.current_leader()
                && let Some(host) = cluster.host(leader)
            {
                // The leader may stop meanwhile. The test accepts any next leader.
                let _ = host.transfer_leader(node, within(Duration::from_millis(300))).await;
            }
        }
        7 => {
            report.blackouts += 1;
            cluster.blackout(random).await;
        }
        8 => put_back(cluster, node, random, report).await,
        9 => {
            report.full_disks += 1;
            cluster.set_full(true);
            tokio::time::sleep(Duration::from_millis(random.between(10, 500))).await;
            // Nodes that could not write have stopped. The disks have room again before they restart.
            cluster.blackout(random).await;
            cluster.set_full(false);
        }
        _ => {
            if cluster.is_up(node) {
                report.restarts += 1;
                cluster.restart(node).await;
            }
        }
    }
    tokio::time::sleep(Duration::from_millis(random.between(50, 2000))).await;
    mend_some(cluster, random).await;
}

async fn crash(cluster: &mut Cluster, node: NodeId, random: &mut Random, report: &mut Report) {
    if cluster.is_up(node) {
        report.crashes += 1;
        cluster.crash(node, random).await;
    }
}

/// Restores one machine from an earlier snapshot, while the other two continue. The node lacks entries that
/// it acknowledged, and receives them again. The other two have every committed entry once they commit one
/// without it.
async fn put_back(cluster: &mut Cluster, node: NodeId, random: &mut Random, report: &mut Report) {
    mend_all(cluster).await;
    cluster.crash(node, random).await;
    let snapshot = cluster.snapshot(node);
    cluster.boot(node).await;
    tokio::time::sleep(Duration::from_millis(random.between(50, 2000))).await;
    cluster.crash(node, random).await;
    cluster.put_back(node, snapshot);
    let deadline = seconds(30);
    let agreed = loop {
        let leader = cluster.leader(seconds(30)).await;
        let host = cluster.host(leader).unwrap();
        if let Ok(done) = host.submit(Bytes::from_static(b"without it"), seconds(5)).await {
            break done.index;
        }
        let statuses = || cluster.hosts().into_iter().map(|(_, host)| host.status()).collect::<Vec<_>>();
        assert!(Instant::now() < deadline, "the others do not go on without node {node}: {:?}", statuses());
        // Simulated time advances only while a task waits.
        tokio::time::sleep(Duration::from_millis(50)).await;
    };
    cluster.boot(node).await;
    let mut applied = cluster.host(node).unwrap().applied();
    let caught_up = timeout(Duration::from_secs(30), applied.wait_for(|index| *index >= agreed)).await;
    assert!(
        matches!(caught_up, Ok(Ok(_))),
        "node {node} was restored from a snapshot and lacks the entry committed at {agreed}"
    );
    report.put_back += 1;
}

async fn mend_some(cluster: &mut Cluster, random: &mut Random) {
    for node in NODES {
        if !cluster.is_up(node) && random.chance(600) {
            cluster.boot(node).await;
        }
    }
    if random.chance(600) {
        cluster.network.heal();
        cluster.network.set_delay(Duration::from_micros(100), Duration::from_millis(1));
    }
}

/// Repairs everything.
pub async fn mend_all(cluster: &mut Cluster) {
    cluster.network.heal();
    cluster.network.set_delay(Duration::from_micros(100), Duration::from_millis(1));
    for node in NODES {
        if !cluster.is_up(node) {
            cluster.boot(node).await;
        }
    }
}
