//! When the worker orders again after a failure.

use std::sync::Arc;

use shop::certificate::{OrderTries, queries};
use shop::cluster::RaiseActiveVersion;
use shop::{Actor, Timestamp, VERSIONS};
use shopnode_base::clock::SystemClock;
use shopnode_base::config::{ChallengeKind, Config};
use shopnode_base::secrets::SealKey;
use shopnode_base::terms::STORE;
use shopnode_cluster::peers::{Condition, ExternalServices};
use shopnode_cluster::testing::{Cluster, LIMIT, until};
use shopnode_integrations::acme::{Authority, AuthorityConfig};
use shopnode_telemetry::Metrics;
use tokio_util::sync::CancellationToken;

use super::{Certificates, EARLY_AFTER_MILLIS, Orders, may_order};
use crate::WorkerContext;
use crate::supervisor::Supervisor;

#[test]
fn a_failure_is_waited_out_and_a_restart_shortens_the_wait() {
    let at = Timestamp::from_millis;
    let tries = OrderTries { begun: 4, last_at: at(1_000), next_at: at(86_401_000) };
    let check = |now, is_fresh, expect| {
        assert_eq!(may_order(Some(&tries), at(now), is_fresh), expect, "{now} {is_fresh}");
    };
    check(86_400_999, false, false);
    check(86_401_000, false, true);
    check(1_000 + EARLY_AFTER_MILLIS - 1, true, false);
    check(1_000 + EARLY_AFTER_MILLIS, true, true);
    assert!(may_order(None, at(0), false));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_wait_ends_although_the_log_is_ahead_of_the_clock() {
    // The client refuses plain HTTP, so each order fails before it sends anything.
    let config =
        AuthorityConfig { directory: "http://127.0.0.1/".parse().unwrap(), contact: None, roots: None };
    let orders = Orders {
        authority: Arc::new(Authority::new(config).unwrap()),
        names: vec!["shop.example".into()],
        challenge: ChallengeKind::Http01,
        seal: Arc::new(SealKey::from_bytes([0; 32].into())),
    };
    let mut cluster = Cluster::over_quic(1).await;
    for hours in [1, 2] {
        cluster.stop(1).await;
        cluster.restart_with_clock(1, i64::from(hours) * 3_600_000).await;
        let replica = cluster.replica(1);
        replica.ready(LIMIT).await.unwrap();
        for to in replica.host.active_version() + 1..=VERSIONS.most {
            let raise = RaiseActiveVersion { to, program: "1".into() };
            replica.proposer.run(Actor::System, raise.into()).await.unwrap().result.unwrap();
        }
        replica.peers.set_condition(|| Condition {
            works: true,
            unready: Vec::new(),
            services: ExternalServices { certificates: true, ..ExternalServices::default() },
            ..Condition::starting()
        });
        let right_clock = SystemClock::start();
        let stop = CancellationToken::new();
        let context = WorkerContext::new(
            replica.clone(),
            right_clock,
            Metrics::new().unwrap(),
            Config::default().workers,
        );
        let supervisor = Supervisor::for_test(1, replica, context, &stop);
        let worker = tokio::spawn(supervisor.run(Box::new(Certificates::new(orders.clone()))));
        let tries = || queries::tries(&replica.store.view().in_scope(STORE)).unwrap();
        until("an order begins", || tries().is_some_and(|tries| tries.begun == hours)).await;
        stop.cancel();
        worker.await.unwrap();
    }
    cluster.close().await;
}
