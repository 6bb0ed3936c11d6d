//! A read on one node sees what was written through another.

use std::time::Duration;

use shop::{Actor, catalog};
use shopnode_base::config::Http;
use shopnode_base::terms::STORE;

use super::super::too_old;
use crate::testing::{Cluster, LIMIT, category};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_read_with_an_index_is_never_stale() {
    const WRITES: usize = 100;
    let cluster = Cluster::over_quic(3).await;
    for n in 0..WRITES {
        let writer = n as u64 % 3 + 1;
        let reader = (n as u64 + 1) % 3 + 1;
        let slug = format!("c{n}");
        let made = cluster.replica(writer).proposer.run(Actor::System, category(&slug)).await.unwrap();
        let replica = cluster.replica(reader);
        let deadline = tokio::time::Instant::now() + LIMIT;
        // Half of the reads name the index of the write. The others are linearizable and find the index themselves.
        let (consistency, min_index) = match n % 2 {
            0 => (raft::Consistency::Local, Some(made.index)),
            _ => (raft::Consistency::Linearizable, None),
        };
        replica.host.read(consistency, min_index, deadline).await.unwrap();
        let view = replica.store.view().in_scope(STORE);
        assert!(catalog::category(&view, &slug.parse().unwrap()).unwrap().is_some(), "write {n}");
    }
    cluster.close().await;
}

#[test]
fn a_node_that_lags_is_not_ready_from_its_limits_on() {
    let limits = Http { ready_max_silence_ms: 2_000, ready_max_lag_entries: 100, ..Http::default() };
    let told = |silence_ms, behind| too_old(Duration::from_millis(silence_ms), behind, &limits);
    assert_eq!(told(2_000, 100), None);
    assert!(told(2_001, 0).is_some_and(|why| why.contains("2001 ms")));
    assert!(told(0, 101).is_some_and(|why| why.contains("101 log entries")));
}
