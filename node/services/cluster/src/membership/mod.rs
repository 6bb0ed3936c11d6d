//! This node as a member of the cluster: it executes operators' membership changes, follows gossip, and drains when it
//! is told to.
//!
//! This module decides nothing about the shop and stores nothing. A node's standing is a record of the state, and raft
//! owns the votes.

pub(crate) mod copies;
mod gossip_view;
mod overview;
pub mod tolerance;

use std::fmt;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use net::NodeId;
use raft::Role;
use shop::Code;
use shop::cluster::{self, Standing};
use tokio::time::{Instant, sleep, timeout_at};
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;

pub use self::gossip_view::GossipView;
use shopnode_base::terms::{STORE, SUBMIT_TIMEOUT};

use crate::autopilot::Autopilot;
use crate::peers::membership::{ChangeRejected, MembershipChange, ORDER_LIMIT};
use crate::replica::Replica;

/// How long a change waits for a leader. It covers several elections, and a client without a quorum gets an answer
/// within two seconds.
const SEARCH_LIMIT: Duration = SUBMIT_TIMEOUT;
/// The pause before a change looks for a leader again.
const RETRY_AFTER: Duration = Duration::from_millis(50);
/// The time between two reads of this node's own record while the log grows.
const READ_EVERY: Duration = Duration::from_millis(200);

/// The membership of this node. Cheap to clone; all clones share one state.
#[derive(Clone)]
pub struct Membership {
    replica: Replica,
    node: NodeId,
    draining: Arc<AtomicBool>,
    gossip: GossipView,
}

/// The background tasks of the membership.
#[derive(Debug)]
pub struct MembershipTasks {
    stop: CancellationToken,
    tasks: TaskTracker,
    gossip: GossipView,
}

impl Membership {
    pub fn new(replica: Replica, node: NodeId) -> Membership {
        Membership { replica, node, draining: Arc::default(), gossip: GossipView::default() }
    }

    /// Starts gossip, the autopilot, and the task that follows this node's own standing.
    pub fn start(
        &self,
        gossip: net::GossipConfig,
        load: impl Fn() -> u16 + Send + Sync + 'static,
    ) -> MembershipTasks {
        let stop = CancellationToken::new();
        let tasks = TaskTracker::new();
        self.gossip.start(gossip, self.replica.peers.transport());
        tasks.spawn(Autopilot::new(self.replica.clone()).run(stop.clone()));
        tasks.spawn(self.clone().follow_own_standing(stop.clone()));
        tasks.spawn(self.clone().run_gossip(load, stop.clone()));
        tasks.close();
        MembershipTasks { stop, tasks, gossip: self.gossip.clone() }
    }

    /// Returns whether this node drains. It then gives up leadership and its leases, and load balancers send it no new
    /// requests.
    pub fn is_draining(&self) -> bool {
        self.draining.load(Ordering::Relaxed)
    }

    /// Returns the gossip view of the other nodes.
    pub fn gossip(&self) -> &GossipView {
        &self.gossip
    }

    /// Sends a membership change to the leader, which may be this node, and waits for the result.
    ///
    /// # Errors
    /// When the change was rejected, or `outcome_unknown` when it may have been executed. Repeating a change does no
    /// harm.
    pub async fn order(&self, order: MembershipChange, deadline: Instant) -> Result<(), ChangeRejected> {
        let began = Instant::now();
        let deadline = deadline.min(began + ORDER_LIMIT);
        let search_until = deadline.min(began + SEARCH_LIMIT);
        let mut hint = None;
        loop {
            let status = self.replica.host.status();
            // If this node is out of touch, the known leader no longer leads or cannot be reached.
            let known = status.leader.filter(|_| self.replica.host.is_in_touch());
            let leader = hint.take().or(known);
            let taken = async {
                match leader {
                    Some(leader) if leader == self.node || status.role == Role::Leader => {
                        order.execute(&self.replica.host, &self.replica.peers, deadline).await
                    }
                    Some(leader) => order.send(&self.replica.peers, leader, deadline).await,
                    None => Err(ChangeRejected::not_leader(None)),
                }
            };
            let result = tokio::select! {
                biased;
                result = taken => result,
                () = self.out_of_touch() => {
                    let detail = "this node lost contact with the cluster before the leader confirmed the change";
                    Err(ChangeRejected::new(Code::OutcomeUnknown, detail))
                }
            };
            match result {
                Err(refusal) if refusal.code == Code::NotLeader => {
                    if Instant::now() + RETRY_AFTER >= search_until {
                        let detail = "no leader accepted the change in time; nothing was changed";
                        return Err(ChangeRejected::new(Code::NoQuorum, detail));
                    }
                    hint = refusal.leader.filter(|leader| *leader != self.node);
                    sleep(RETRY_AFTER).await;
                }
                result => return result,
            }
        }
    }

    /// Confirms that the clock of `node` is right, as an operator has decided. That node then stamps log entries, so it
    /// must lead.
    ///
    /// # Errors
    /// When the node does not vote, does not answer, or does not become the leader.
    pub async fn confirm_clock(&self, node: NodeId, deadline: Instant) -> Result<(), ChangeRejected> {
        let status = self.replica.host.status();
        match status.members.iter().find(|member| member.id == node) {
            None => return Err(ChangeRejected::new(Code::MemberUnknown, format!("there is no node {node}"))),
            Some(member) if !member.voter => {
                let detail = format!("node {node} is not a voter, so it cannot become the leader");
                return Err(ChangeRejected::new(Code::MemberNotVoter, detail));
            }
            Some(_) => {}
        }
        if node == self.node {
            self.replica.host.confirm_clock();
        } else {
            let told = self.replica.peers.confirm_clock(node, deadline).await;
            told.map_err(|error| {
                ChangeRejected::new(
                    Code::MemberSilent,
                    format!("node {node} did not receive the confirmation: {error}"),
                )
            })?;
        }
        if self.replica.host.leader() == Some(node) {
            return Ok(());
        }
        self.order(MembershipChange::Transfer { to: Some(node) }, deadline).await
    }

    /// Returns once this node has heard nothing from the cluster for two election timeouts.
    async fn out_of_touch(&self) {
        while self.replica.host.is_in_touch() {
            sleep(RETRY_AFTER).await;
        }
    }

    /// Reads this node's record again whenever the log has grown.
    async fn follow_own_standing(self, stop: CancellationToken) {
        let mut applied = self.replica.host.applied();
        loop {
            let store = self.replica.store.clone();
            let node = self.node;
            let read =
                tokio::task::spawn_blocking(move || cluster::node(&store.view().in_scope(STORE), node));
            match read.await {
                Ok(Ok(record)) => {
                    let draining = record.is_some_and(|record| record.standing == Standing::Draining);
                    if self.draining.swap(draining, Ordering::Relaxed) != draining {
                        tracing::info!(draining, "this node's drain status changed");
                    }
                }
                Ok(Err(fault)) => tracing::error!(%fault, "this node's record cannot be read"),
                Err(_) => {}
            }
            tokio::select! {
                () = stop.cancelled() => return,
                () = sleep(READ_EVERY) => {}
            }
            tokio::select! {
                () = stop.cancelled() => return,
                changed = applied.changed() => if changed.is_err() { return },
            }
        }
    }
}

impl MembershipTasks {
    /// Leaves gossip and stops the tasks, within `limit`.
    pub async fn stop(&self, limit: Duration) {
        let deadline = Instant::now() + limit;
        // A peer that misses the message notices this node's silence.
        let _ = timeout_at(deadline, self.gossip.leave()).await;
        self.stop.cancel();
        let _ = timeout_at(deadline, self.tasks.wait()).await;
    }
}

impl fmt::Debug for Membership {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Membership").field("node", &self.node).finish_non_exhaustive()
    }
}
