//! Changes of membership wait for blobs. No node here copies by itself, so the tests decide who holds what.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use net::NodeId;
use shop::Code;
use storage::{BlobHash, BlobStore};

use super::membership::order;
use crate::membership::copies::Transition;
use crate::peers::BlobClass;
use crate::peers::membership::MembershipChange::{Demote, MayRemove, Promote};
use crate::replica::images::Blobs;
use crate::testing::Cluster;

fn images(cluster: &Cluster, node: NodeId) -> Blobs {
    let store = BlobStore::open(&cluster.directory(node).blobs()).unwrap();
    Blobs::new(BlobClass::Images, Arc::new(store), cluster.replica(node))
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_node_leaves_and_votes_only_when_the_images_are_copied() {
    let mut cluster = Cluster::over_quic(3).await;
    let leader = cluster.leader().await;
    let node = cluster.follower().await;
    let third = cluster.ids().find(|id| ![leader, node].contains(id)).unwrap();
    let [at_leader, at_node, at_third] = [leader, node, third].map(|id| images(&cluster, id));
    let replica = cluster.replica(leader).clone();
    let change = async |change| order(&replica, leader, change).await;

    at_node.store.put(b"tea").unwrap();
    assert!(at_leader.gather().await);
    let rejected = tokio::join!(change(Demote { node }), change(MayRemove { node }));
    assert_eq!(rejected, (Err(Code::MemberBehind), Err(Code::MemberBehind)));
    assert_eq!([leader, third].map(|id| replica.peers.blobs_to_copy(id)), [Some(0), Some(1)]);
    assert!(at_third.gather().await);
    assert_eq!(change(Demote { node }).await, Ok(()));

    // An image whose only copy is damaged holds nothing up once that is known.
    let damaged = at_leader.store.put(b"mate").unwrap();
    std::fs::write(at_leader.store.directory().join(damaged.to_string()), b"rot").unwrap();
    let kept = at_leader.keep(Bytes::from_static(b"coffee")).await.unwrap();
    let promotion = Transition::promoting(&replica.host.status(), node);
    let uncopied = promotion.wait(&replica.host, &replica.peers, Duration::ZERO).await.unwrap_err();
    assert!(uncopied.rejection.detail.ends_with(&format!("node {node}: 2")), "{uncopied:?}");
    assert_eq!(at_node.lost([kept].into()).await.unwrap(), BTreeSet::new());
    assert!(!at_node.gather().await);
    assert_eq!(at_node.lost([kept, damaged].into()).await.unwrap(), [damaged].into());
    assert_eq!(change(Promote { node, max_lag: 1_000 }).await, Ok(()));

    at_node.store.put(b"only here").unwrap();
    at_leader.store.put(b"not copied yet").unwrap();
    cluster.stop(node).await;
    assert_eq!(change(Demote { node }).await, Ok(()), "a dead node can leave");
    cluster.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_transfer_outlasts_a_slow_link() {
    let (cluster, network) = Cluster::cuttable(2).await;
    let [first, second] = [1, 2].map(|id| images(&cluster, id));
    let bytes = Bytes::from(vec![7; 100_000]);
    let taken = second.store.put(&bytes[1..]).unwrap();
    network.set_delay(Duration::from_secs(2), Duration::from_secs(2));
    let taking = cluster.replica(1).peers.take_blob(BlobClass::Images, 2, taken);
    let (given, taken) = tokio::join!(first.keep(bytes.clone()), taking);
    assert_eq!(given.unwrap(), BlobHash::of(&bytes));
    assert!(taken.unwrap() == bytes[1..]);
    cluster.close().await;
}
