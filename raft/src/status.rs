//! The status of a node.

use std::{sync::atomic::Ordering, time::Duration};

use net::NodeId;
use openraft::{Instant as _, ServerState, async_runtime::WatchReceiver};
use storage::Digests;

use crate::{launch::Inner, types::NodeInfo};

/// The role of a node in its cluster.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Role {
    Leader,
    Follower,
    /// The node campaigns.
    Candidate,
    /// The node receives the log and does not vote. A node without a cluster has this role too.
    Learner,
    Stopped,
}

/// A member, as the last membership in the log has it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Member {
    pub id: NodeId,
    pub info: NodeInfo,
    pub voter: bool,
    /// The last index at which its log matches the leader's. Known on the leader only.
    pub matched_index: Option<u64>,
    /// How long ago it last answered the leader, in milliseconds; 0 for the leader itself. Known on the leader
    /// only, and not before the first answer.
    pub heard_ms_ago: Option<u64>,
    /// Whether it has answered recently. Known on the leader only, false elsewhere.
    pub answers: bool,
}

/// The status of a node and, as far as it knows, of its cluster. Indices are 0 while there is nothing.
#[derive(Debug, Clone, PartialEq)]
pub struct Status {
    pub node: NodeId,
    pub role: Role,
    pub term: u64,
    pub leader: Option<NodeId>,
    /// How long ago a majority last answered, in milliseconds. Known on a leader with peers only, and not before
    /// the first answers.
    pub quorum_heard_ms_ago: Option<u64>,
    /// Whether a change of voters is in progress. Until it ends, both the old and the new majority must agree.
    pub joint: bool,
    /// Whether the log has a cluster.
    pub initialized: bool,
    pub last_log_index: u64,
    pub commit_index: u64,
    pub applied_index: u64,
    /// The last index that is durable in the engine, and needs no replay of the log.
    pub durable_index: u64,
    /// The last index that is purged from the log.
    pub purged_index: u64,
    pub active_version: u32,
    /// The time of the last command, in milliseconds since the Unix epoch.
    pub last_stamp_ms: u64,
    /// The newest digest and its index.
    pub digest: Option<(u64, Digests)>,
    /// Bytes of the log's files; 0 for a log in memory.
    pub wal_bytes: u64,
    /// The size of the commands that could still wait now, in bytes.
    pub pending_room_bytes: usize,
    pub members: Vec<Member>,
}

impl Inner {
    pub(crate) fn status(&self) -> Status {
        let metrics = self.raft.metrics().borrow_watched().clone();
        let membership = metrics.membership_config.membership();
        let voters: Vec<NodeId> = membership.voter_ids().collect();
        let matched =
            |id: &NodeId| metrics.replication.as_ref()?.get(id)?.as_ref().map(|log_id| log_id.index);
        let recent_ms = ms(self.reachable_within());
        let is_leader = metrics.replication.is_some();
        let heard = |id: &NodeId| match &metrics.heartbeat {
            _ if is_leader && *id == self.config.node => Some(0),
            Some(heartbeat) => heartbeat.get(id).copied().flatten().map(|at| ms(at.into_inner().elapsed())),
            None => None,
        };
        let members = membership
            .nodes()
            .map(|(id, info)| Member {
                id: *id,
                info: info.clone(),
                voter: voters.contains(id),
                matched_index: matched(id),
                heard_ms_ago: heard(id),
                answers: heard(id).is_some_and(|ms_ago| ms_ago <= recent_ms),
            })
            .collect();
        let wal = self.wal.lock().unwrap_or_else(|poisoned| poisoned.into_inner());
        Status {
            node: self.config.node,
            role: role(&metrics),
            term: metrics.current_term,
            leader: metrics.current_leader,
            quorum_heard_ms_ago: metrics.last_quorum_acked.map(|at| ms(at.into_inner().elapsed())),
            joint: membership.get_joint_config().len() > 1,
            initialized: !voters.is_empty(),
            last_log_index: metrics.last_log_index.unwrap_or(0),
            commit_index: metrics
                .local_committed
                .map_or(0, |id| id.index)
                .max(self.leader_contact.committed()),
            applied_index: *self.progress.watch_index().borrow(),
            durable_index: self.progress.durable_index(),
            purged_index: metrics.purged.map_or(0, |id| id.index),
            active_version: self.progress.active_version.load(Ordering::Relaxed),
            last_stamp_ms: self.progress.last_stamp_ms.load(Ordering::Relaxed),
            digest: self.progress.last_digest(),
            wal_bytes: wal.as_ref().map_or(0, |wal| wal.size_bytes()),
            pending_room_bytes: self.pending.available_permits() * crate::submit::PERMIT_BYTES,
            members,
        }
    }
}

fn ms(duration: Duration) -> u64 {
    duration.as_millis().try_into().unwrap_or(u64::MAX)
}

fn role(metrics: &openraft::RaftMetrics<crate::types::TypeConfig>) -> Role {
    if metrics.running_state.is_err() {
        return Role::Stopped;
    }
    match metrics.state {
        ServerState::Leader => Role::Leader,
        ServerState::Follower => Role::Follower,
        ServerState::Candidate => Role::Candidate,
        ServerState::Learner => Role::Learner,
        ServerState::Shutdown => Role::Stopped,
    }
}
