//! Adds, promotes, demotes, updates and removes members.

use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use net::NodeId;
use openraft::{
    ChangeMembers, Instant as _,
    async_runtime::WatchReceiver,
    errors::{ChangeMembershipError, ClientWriteError, RaftError},
};
use tokio::{
    sync::MutexGuard,
    time::{Instant, sleep, timeout_at},
};

use super::{
    MembershipError,
    guard::{GroupHealth, MemberHealth},
};
use crate::{
    distance,
    error::SubmitError,
    host::{Host, check_node},
    launch::Inner,
    types::{NodeInfo, TypeConfig},
};

/// How long a new leader waits for its members' first answers. After that, members without an answer count as
/// silent.
const FIRST_ANSWER_LIMIT: Duration = Duration::from_millis(500);

/// The interval of the checks while a new leader waits.
const CHECK_INTERVAL: Duration = Duration::from_millis(20);

/// A member is reachable if it answered within this time, or within [`Inner::silence_limit`] if that is longer.
const MIN_REACHABLE: Duration = Duration::from_secs(1);

type Change = ChangeMembers<NodeId, NodeInfo>;

impl Host {
    /// Adds `id` as a learner: it receives the log and does not vote. Only the leader can.
    ///
    /// # Errors
    /// See [`MembershipError`].
    pub async fn add_learner(
        &self,
        id: NodeId,
        info: NodeInfo,
        deadline: Instant,
    ) -> Result<(), MembershipError> {
        check_node(&info).map_err(|fault| MembershipError::Refused(fault.to_string()))?;
        let _turn = self.inner.wait_for_turn(deadline).await?;
        self.inner.check_address(id, &info)?;
        self.inner.change(ChangeMembers::AddNodes(BTreeMap::from([(id, info)])), true, deadline).await
    }

    /// Promotes the learner `id` to a voter. It must answer and lack at most `max_lag` entries. A voter stays
    /// a voter. Only the leader can.
    ///
    /// # Errors
    /// See [`MembershipError`].
    pub async fn promote(&self, id: NodeId, max_lag: u64, deadline: Instant) -> Result<(), MembershipError> {
        let _turn = self.inner.wait_for_turn(deadline).await?;
        if self.inner.votes(id) {
            return Ok(());
        }
        self.inner.check(deadline, |group| group.promotion(id, max_lag)).await?;
        self.inner.change(ChangeMembers::AddVoterIds(BTreeSet::from([id])), true, deadline).await
    }

    /// Demotes the voter `id` to a learner. The other voters must have a majority that answers. Only the
    /// leader can. A leader that demotes itself first transfers leadership, and names the new leader in
    /// [`SubmitError::NotLeader`].
    ///
    /// # Errors
    /// See [`MembershipError`].
    pub async fn demote(&self, id: NodeId, deadline: Instant) -> Result<(), MembershipError> {
        let _turn = self.inner.wait_for_turn(deadline).await?;
        self.remove_vote(id, true, deadline).await
    }

    /// Removes `id` from the group: it no longer receives the log. A voter is removed under the conditions of
    /// [`Host::demote`]. For a node that is no member, nothing changes.
    ///
    /// # Errors
    /// See [`MembershipError`].
    pub async fn remove(&self, id: NodeId, deadline: Instant) -> Result<(), MembershipError> {
        let _turn = self.inner.wait_for_turn(deadline).await?;
        let members = self.inner.group_health()?.members;
        if !members.contains_key(&id) {
            return Ok(());
        }
        if self.inner.votes(id) {
            return self.remove_vote(id, false, deadline).await;
        }
        self.inner.change(ChangeMembers::RemoveNodes(BTreeSet::from([id])), true, deadline).await
    }

    /// Checks whether [`Host::remove`] would succeed now. Nothing changes.
    ///
    /// # Errors
    /// As [`Host::remove`].
    pub async fn may_remove(&self, id: NodeId, deadline: Instant) -> Result<(), MembershipError> {
        if !self.inner.votes(id) {
            return self.inner.group_health().map(drop);
        }
        self.inner.check(deadline, |group| group.demotion(id)).await.map(drop)
    }

    async fn remove_vote(&self, id: NodeId, retain: bool, deadline: Instant) -> Result<(), MembershipError> {
        self.inner.check(deadline, |group| group.demotion(id)).await?;
        if !self.inner.votes(id) {
            return Ok(());
        }
        if id == self.inner.config.node {
            let to = self.inner.hand_over(deadline).await?;
            return Err(SubmitError::NotLeader { leader: Some(to) }.into());
        }
        self.inner.change(ChangeMembers::RemoveVoters(BTreeSet::from([id])), retain, deadline).await
    }

    /// Makes `voters` the exact set of voters, through a joint majority, if a majority of them answers.
    /// Members that no longer vote stay as learners. Only the leader can.
    ///
    /// # Errors
    /// See [`MembershipError`].
    pub async fn set_voters(
        &self,
        voters: BTreeSet<NodeId>,
        deadline: Instant,
    ) -> Result<(), MembershipError> {
        let _turn = self.inner.wait_for_turn(deadline).await?;
        self.inner.check(deadline, |group| group.check_voters(&voters)).await?;
        self.inner.change(ChangeMembers::ReplaceAllVoters(voters), true, deadline).await
    }

    /// Replaces the name, the addresses and the zone of the member `id`. Only the leader can.
    ///
    /// A new address cannot give a node another identity: a peer that connects to it requires the certificate
    /// of `id`.
    ///
    /// # Errors
    /// See [`MembershipError`].
    pub async fn update_member(
        &self,
        id: NodeId,
        info: NodeInfo,
        deadline: Instant,
    ) -> Result<(), MembershipError> {
        check_node(&info).map_err(|fault| MembershipError::Refused(fault.to_string()))?;
        let _turn = self.inner.wait_for_turn(deadline).await?;
        self.inner.check_address(id, &info)?;
        if !self.inner.group_health()?.members.contains_key(&id) {
            return Err(MembershipError::UnknownMember { node: id });
        }
        self.inner.change(ChangeMembers::SetNodes(BTreeMap::from([(id, info)])), true, deadline).await
    }

    /// Completes a change of voters that an earlier leader left unfinished: see [`crate::Status::joint`].
    /// Only the leader can.
    ///
    /// # Errors
    /// See [`MembershipError`].
    pub async fn finish_change(&self, deadline: Instant) -> Result<(), MembershipError> {
        let _turn = self.inner.wait_for_turn(deadline).await?;
        if !self.status().joint {
            return Ok(());
        }
        self.inner.change(ChangeMembers::AddVoterIds(BTreeSet::new()), true, deadline).await
    }
}

impl Inner {
    /// Waits until no other change is in progress. A change of voters takes two entries, and openraft fails it if
    /// another change comes between them. The checks of a change also hold only until the next one.
    async fn wait_for_turn(&self, deadline: Instant) -> Result<MutexGuard<'_, ()>, MembershipError> {
        let turn = timeout_at(deadline, self.changing.lock()).await;
        turn.map_err(|_| MembershipError::Refused("another change is in progress".to_owned()))
    }

    fn votes(&self, id: NodeId) -> bool {
        self.raft.voter_ids().any(|voter| voter == id)
    }

    /// Rejects an address that another member has. Calls for one node would reach the other, and fail on its
    /// certificate.
    fn check_address(&self, id: NodeId, info: &NodeInfo) -> Result<(), MembershipError> {
        let membership = self.raft.metrics().borrow_watched().membership_config.clone();
        let taken = membership.nodes().find(|(other, known)| **other != id && known.cluster == info.cluster);
        match taken {
            Some((other, _)) => {
                Err(MembershipError::AddressTaken { address: info.cluster.clone(), other: *other })
            }
            None => Ok(()),
        }
    }

    /// Returns the group's health, if this node leads.
    pub(crate) fn group_health(&self) -> Result<GroupHealth, MembershipError> {
        let metrics = self.raft.metrics().borrow_watched().clone();
        let (Some(replication), Some(heartbeat)) = (&metrics.replication, &metrics.heartbeat) else {
            return Err(SubmitError::NotLeader { leader: metrics.current_leader }.into());
        };
        let last_log_index = metrics.last_log_index.unwrap_or(0);
        let recent = self.reachable_within();
        let member_health = |id: &NodeId| {
            if *id == self.config.node {
                return MemberHealth { reachable: true, has_answered: true, matched_index: last_log_index };
            }
            let heard = heartbeat.get(id).copied().flatten();
            MemberHealth {
                reachable: heard.is_some_and(|at| at.into_inner().elapsed() <= recent),
                has_answered: heard.is_some(),
                matched_index: replication.get(id).and_then(|id| id.as_ref()).map_or(0, |id| id.index),
            }
        };
        let membership = metrics.membership_config.membership();
        Ok(GroupHealth {
            // During a joint change only the new set of voters counts, because it replaces the old one.
            voters: membership.get_joint_config().last().cloned().unwrap_or_default(),
            members: membership.nodes().map(|(id, _)| (*id, member_health(id))).collect(),
            last_log_index,
        })
    }

    /// Returns the time within which a reachable member has answered the leader.
    pub(crate) fn reachable_within(&self) -> Duration {
        MIN_REACHABLE.max(self.silence_limit())
    }

    /// Checks the group's health with `guard`. A new leader repeats the check until its members have had time
    /// to answer.
    async fn check<T>(
        &self,
        deadline: Instant,
        guard: impl Fn(&GroupHealth) -> Result<T, MembershipError>,
    ) -> Result<T, MembershipError> {
        let until =
            deadline.min(Instant::now() + FIRST_ANSWER_LIMIT + self.round_trip() * distance::EXCHANGE);
        loop {
            let group = self.group_health()?;
            match guard(&group) {
                Err(_) if group.awaits_first_answers() && Instant::now() < until => {
                    sleep(CHECK_INTERVAL).await
                }
                result => return result,
            }
        }
    }

    async fn change(&self, change: Change, retain: bool, deadline: Instant) -> Result<(), MembershipError> {
        self.wait_until_leading(deadline).await?;
        loop {
            match timeout_at(deadline, self.raft.change_membership(change.clone(), retain)).await {
                // A new leader must commit its first entry before it changes members. The refusal writes nothing
                // (openraft, "Dynamic Membership").
                Ok(Err(RaftError::APIError(ClientWriteError::ChangeMembershipError(
                    ChangeMembershipError::UncommittedLeaderLog(_),
                )))) if Instant::now() + CHECK_INTERVAL < deadline => sleep(CHECK_INTERVAL).await,
                changed => return finish(changed),
            }
        }
    }
}

type Changed<T> =
    Result<Result<T, RaftError<TypeConfig, ClientWriteError<TypeConfig>>>, tokio::time::error::Elapsed>;

fn finish<T>(change: Changed<T>) -> Result<(), MembershipError> {
    let error = match change {
        Ok(Ok(_)) => return Ok(()),
        Ok(Err(RaftError::APIError(ClientWriteError::ForwardToLeader(forward)))) => {
            SubmitError::NotLeader { leader: forward.leader_id }
        }
        Ok(Err(RaftError::APIError(ClientWriteError::LogEntryDiscarded(_)))) => {
            SubmitError::OutcomeUnknown { why: "another node became the leader" }
        }
        Ok(Err(RaftError::APIError(refused))) => return Err(MembershipError::Refused(refused.to_string())),
        Ok(Err(RaftError::Fatal(_))) => SubmitError::OutcomeUnknown { why: "this node stopped" },
        Err(_) => SubmitError::OutcomeUnknown { why: "no majority confirmed it in time" },
    };
    Err(error.into())
}
