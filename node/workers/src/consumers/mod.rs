//! Removes dead consumers. A member of a consumer group that sends no heartbeat for a session is removed from
//! its group, and the others read its partitions.
//!
//! The leader receives all heartbeats, including those that reach other nodes, and writes nothing for them.
//! Ending a membership is an ordinary command.
//!
//! A new leader knows no heartbeats, so every session starts again. A change of leaders therefore delays the
//! end of a membership, and never causes one.
//!
//! An end that comes too early does no harm: the consumer joins again and continues from its committed offsets.

mod sessions;

use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use raft::Role;
use shop::Actor;
use shop::broker::{LeaveGroup, queries};
use shopnode_base::terms::STORE;
use shopnode_base::unavailable::Unavailable;
use shopnode_cluster::peers::Peers;
use shopnode_cluster::replica::Replica;
use shopnode_telemetry::Metrics;
use storage::Fault;
use tokio::time::{Instant, sleep};

use self::sessions::{MemberOf, Sessions};

/// The pause between two checks.
const LOOK_EVERY: Duration = Duration::from_secs(1);

/// The heartbeats that one node received. Cheap to clone; all clones share them.
#[derive(Debug, Clone, Default)]
pub struct Consumers(Arc<Mutex<Sessions>>);

impl Consumers {
    /// Accepts heartbeats that other nodes forward.
    pub fn listen(&self, replica: &Replica) {
        let consumers = self.clone();
        let host = replica.host.clone();
        replica.peers.on_heartbeat(move |group, member| {
            let leads = host.status().role == Role::Leader;
            if leads {
                consumers.record(group, member);
            }
            leads
        });
    }

    /// Reports the heartbeat of a member to the leader.
    ///
    /// # Errors
    /// `not_ready` when the heartbeat does not reach the leader.
    pub async fn heartbeat(
        &self,
        replica: &Replica,
        group: &str,
        member: &str,
        deadline: Instant,
    ) -> Result<(), Unavailable> {
        let status = replica.host.status();
        if status.role == Role::Leader {
            self.record(group, member);
            return Ok(());
        }
        let leader =
            status.leader.filter(|leader| *leader != replica.peers.node()).ok_or(Unavailable::NotReady)?;
        pass_on(&replica.peers, leader, group, member, deadline).await
    }

    /// Ends the memberships of silent consumers, until the future is dropped.
    pub async fn watch(self, replica: Replica, metrics: Metrics) {
        loop {
            self.remove_silent(&replica, &metrics).await;
            sleep(LOOK_EVERY).await;
        }
    }

    async fn remove_silent(&self, replica: &Replica, metrics: &Metrics) {
        if replica.host.status().role != Role::Leader {
            self.sessions(Sessions::forget);
            return;
        }
        let members = match members(replica).await {
            Ok(members) => members,
            Err(why) => {
                tracing::warn!(why, "the members of consumer groups cannot be read");
                return;
            }
        };
        for (group, member) in self.sessions(|sessions| sessions.silent(&members, Instant::now())) {
            let command = LeaveGroup { group: group.clone(), member: member.clone() };
            match replica.proposer.run(Actor::System, command.into()).await {
                Ok(_) => {
                    tracing::info!(
                        group,
                        member,
                        "a consumer's session timed out: it was removed from its group"
                    );
                    metrics.shop.consumer_lost();
                }
                // The next check finds the consumer again.
                Err(error) => {
                    tracing::warn!(group, member, %error, "could not remove a timed-out consumer from its group");
                    return;
                }
            }
        }
    }

    fn record(&self, group: &str, member: &str) {
        let member = (group.to_owned(), member.to_owned());
        self.sessions(|sessions| sessions.record(member, Instant::now()));
    }

    fn sessions<T>(&self, use_them: impl FnOnce(&mut Sessions) -> T) -> T {
        use_them(&mut self.0.lock().unwrap_or_else(PoisonError::into_inner))
    }
}

async fn pass_on(
    peers: &Peers,
    leader: u64,
    group: &str,
    member: &str,
    deadline: Instant,
) -> Result<(), Unavailable> {
    match peers.heartbeat(leader, group, member, deadline).await {
        Ok(true) => Ok(()),
        Ok(false) | Err(_) => Err(Unavailable::NotReady),
    }
}

async fn members(replica: &Replica) -> Result<Vec<MemberOf>, String> {
    let store = replica.store.clone();
    let read = tokio::task::spawn_blocking(move || queries::members(&store.view().in_scope(STORE)));
    read.await.map_err(|error| error.to_string())?.map_err(|fault: Fault| fault.to_string())
}
