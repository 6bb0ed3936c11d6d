//! Implements the traits through which the gateway uses the node: commands, reads and health.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, Instant};

use futures::future::BoxFuture;
use shop::cluster::{self, AddAuthority};
use shop::{Code, Envelope, Reply};
use shopnode_api_types::cluster::{ClocksView, ClusterView};
use shopnode_auth::CredentialCache;
use shopnode_base::terms::{Consistency, STORE};
use shopnode_base::unavailable::Unavailable;
use shopnode_cluster::clock_skew::Clocks;
use shopnode_cluster::enrolment;
use shopnode_cluster::peers::membership::{ChangeRejected, MembershipChange};
use shopnode_cluster::peers::{ConfigRequest, ConfigResponse, Finalization, SearchResult};
use shopnode_cluster::replica::changes::Changes;
use shopnode_cluster::services::{Cluster, Core, Health};
use shopnode_telemetry::store::Query;
use shopnode_telemetry::traffic::TrafficRequest;
use storage::{Fault, Store, View};

use crate::node::Node;

impl Core for Node {
    fn submit<'a>(
        &'a self,
        envelope: &'a Envelope,
        deadline: Instant,
    ) -> BoxFuture<'a, Result<Reply, Unavailable>> {
        if !self.is_trusted() {
            return Box::pin(async { Err(Unavailable::NotReady) });
        }
        self.replica.proposer.submit(envelope, deadline)
    }

    fn barrier(
        &self,
        consistency: Consistency,
        min_index: Option<u64>,
        deadline: Instant,
    ) -> BoxFuture<'_, Result<(), Unavailable>> {
        let consistency = match consistency {
            Consistency::Linearizable => raft::Consistency::Linearizable,
            Consistency::Lease => raft::Consistency::Lease,
            Consistency::Local => raft::Consistency::Local,
        };
        Box::pin(async move {
            if self.replica.quarantine.reason().is_some() {
                return Err(Unavailable::NotReady);
            }
            let read = self.replica.host.read(consistency, min_index, deadline.into()).await;
            read.map(drop).map_err(|error| Unavailable::from(error).or_fault(&self.replica.host))?;
            if self.has_served_version() { Ok(()) } else { Err(Unavailable::NotReady) }
        })
    }

    fn store(&self) -> &Arc<Store> {
        &self.replica.store
    }

    fn applied_index(&self, view: &View<'_>) -> Result<u64, Fault> {
        raft::applied_index(view)
    }

    fn applied(&self) -> u64 {
        *self.replica.host.applied().borrow()
    }

    fn credentials(&self) -> &CredentialCache {
        &self.replica.known
    }

    fn changes(&self) -> &Changes {
        &self.replica.changes
    }

    fn is_trusted(&self) -> bool {
        self.replica.quarantine.reason().is_none() && self.has_served_version()
    }
}

impl Health for Node {
    fn unready(&self) -> Vec<String> {
        self.why_unready()
    }

    fn refuses_data(&self) -> bool {
        self.replica.peers.disk_reserve().refuses_data()
    }

    fn refuses_clock(&self) -> bool {
        self.replica.host.excessive_clock_skew().is_some()
    }

    fn shop_time(&self) -> shop::Timestamp {
        shop::Timestamp::from_millis(self.replica.host.log_time_ms())
    }

    fn doubts_time(&self) -> bool {
        self.replica.host.doubts_time()
    }

    fn active_version(&self) -> u32 {
        self.replica.host.active_version()
    }

    fn silence(&self) -> Option<Duration> {
        self.replica.host.silence()
    }

    fn metrics_text(&self) -> Result<String, prometheus::Error> {
        self.replica.sample(&self.metrics);
        self.sample_read_model();
        self.sample_mirror();
        self.metrics.net.sample(&self.endpoint.peer_stats());
        self.metrics.render()
    }
}

impl Cluster for Node {
    fn view(&self) -> BoxFuture<'_, ClusterView> {
        Box::pin(self.membership.overview(&self.config.cluster.name, self.config.backup.is_rehearsal))
    }

    fn change(
        &self,
        change: MembershipChange,
        deadline: Instant,
    ) -> BoxFuture<'_, Result<(), ChangeRejected>> {
        Box::pin(self.membership.order(change, deadline.into()))
    }

    fn keep_way_back(&self) -> BoxFuture<'_, Result<(), String>> {
        Box::pin(self.way_back.keep())
    }

    fn compact(&self, node: u64, deadline: Instant) -> BoxFuture<'_, Result<(), ChangeRejected>> {
        Box::pin(async move {
            if node == self.identity.node {
                self.compactor.ask();
                return Ok(());
            }
            let asked = self.replica.peers.compact(node, deadline.into()).await;
            asked.map_err(|error| {
                ChangeRejected::new(
                    Code::NotReady,
                    format!("node {node} did not accept the request: {error}"),
                )
            })
        })
    }

    fn others_with_cards(&self) -> BoxFuture<'_, Vec<u64>> {
        Box::pin(async move {
            let members = self.replica.host.status().members.into_iter().map(|member| member.id);
            let others: Vec<u64> = members.filter(|id| *id != self.identity.node).collect();
            let reports = self.replica.peers.statuses(others).await.into_iter();
            reports.filter_map(|(id, report)| report.ok()?.condition.services.cards.then_some(id)).collect()
        })
    }

    fn signers(&self) -> BoxFuture<'_, BTreeMap<u64, Option<[u8; 32]>>> {
        Box::pin(async move {
            // If the state cannot be read, other tasks end the node.
            let nodes = {
                let view = self.replica.store.view().in_scope(STORE);
                cluster::nodes(&view).unwrap_or_default()
            };
            let belong = nodes.into_iter().filter(|(_, node)| node.is_member()).map(|(id, _)| id);
            let asked = belong.map(|id| async move { (id, self.replica.peers.authority(id).await) });
            futures::future::join_all(asked).await.into_iter().collect()
        })
    }

    fn new_authority(&self) -> anyhow::Result<AddAuthority> {
        let cluster = self.endpoint.identity().cluster();
        enrolment::new_authority(cluster, &self.seal, &self.clock).map(|(_, command)| command)
    }

    fn search<'a>(&'a self, node: u64, query: &'a Query) -> BoxFuture<'a, SearchResult> {
        Box::pin(self.replica.peers.search(node, query))
    }

    fn traffic<'a>(&'a self, node: u64, request: &'a TrafficRequest) -> BoxFuture<'a, ()> {
        Box::pin(self.replica.peers.traffic(node, request))
    }

    fn config<'a>(
        &'a self,
        node: u64,
        request: &'a ConfigRequest,
    ) -> BoxFuture<'a, Result<ConfigResponse, String>> {
        Box::pin(self.replica.peers.config(node, request))
    }

    fn finalization(&self) -> BoxFuture<'_, Finalization> {
        Box::pin(self.replica.peers.finalization())
    }

    fn clocks(&self) -> BoxFuture<'_, ClocksView> {
        Box::pin(async move {
            let status = self.replica.host.status();
            Clocks::ask(&self.replica, &self.clock, &status).await.view(&status)
        })
    }

    fn confirm_clock(&self, node: u64, deadline: Instant) -> BoxFuture<'_, Result<(), ChangeRejected>> {
        Box::pin(self.membership.confirm_clock(node, deadline.into()))
    }

    fn heartbeat<'a>(
        &'a self,
        group: &'a str,
        member: &'a str,
        deadline: Instant,
    ) -> BoxFuture<'a, Result<(), Unavailable>> {
        Box::pin(self.consumers.heartbeat(&self.replica, group, member, deadline.into()))
    }
}
