//! Transfers leadership without an election timeout: for an operator, and before the leader stops.

use std::time::Duration;

use net::NodeId;
use openraft::async_runtime::WatchReceiver;
use tokio::time::{Instant, sleep, timeout_at};

use super::MembershipError;
use crate::{distance, error::SubmitError, host::Host, launch::Inner};

/// The entries that a successor may lack. It receives them before it campaigns, because the leader accepts no
/// commands meanwhile.
const MAX_LAG: u64 = 1_024;

/// How long a leader that stops may take to find a successor and to transfer leadership.
const TRANSFER_LIMIT: Duration = Duration::from_secs(1);

/// The interval of the checks whether the successor has caught up.
const CHECK_INTERVAL: Duration = Duration::from_millis(10);

impl Host {
    /// Transfers leadership to the voter `to`, and returns when that node leads. Until then no command is
    /// accepted, for about a round trip and two fsyncs. Only the leader can.
    ///
    /// # Errors
    /// [`MembershipError::NotTransferred`] if another node leads in the end, or no node leads a few round
    /// trips after `deadline`. After any other error `to` cannot lead, and the transfer has not begun.
    pub async fn transfer_leader(&self, to: NodeId, deadline: Instant) -> Result<(), MembershipError> {
        self.inner.transfer_leader(to, deadline).await
    }

    /// Transfers leadership from this node to the voter that is best able to lead. Returns the new leader.
    /// Waits until `deadline`.
    ///
    /// # Errors
    /// As [`Host::transfer_leader`]. Also [`MembershipError::LastVoter`] if there is no other voter, and
    /// [`MembershipError::Refused`] if no other voter is able to lead.
    pub async fn hand_over(&self, deadline: Instant) -> Result<NodeId, MembershipError> {
        self.inner.hand_over(deadline).await
    }
}

impl Inner {
    pub(crate) async fn transfer_leader(&self, to: NodeId, deadline: Instant) -> Result<(), MembershipError> {
        if to == self.config.node && self.raft.is_leader() {
            return Ok(());
        }
        let group = self.group_health()?;
        if !group.members.contains_key(&to) {
            return Err(MembershipError::UnknownMember { node: to });
        }
        if !group.voters.contains(&to) {
            return Err(MembershipError::NotVoter { node: to });
        }
        group.caught_up(to, MAX_LAG)?;
        // A successor that lacks entries refuses, and the group then waits for an election timeout. So the
        // leader waits until it has caught up.
        while self.group_health()?.caught_up(to, 0).is_err() && Instant::now() + CHECK_INTERVAL < deadline {
            let lacks_little = self.group_health()?.caught_up(to, MAX_LAG / 16).is_ok();
            if lacks_little {
                break;
            }
            sleep(CHECK_INTERVAL).await;
        }
        self.raft.trigger().transfer_leader(to).await.map_err(|_| SubmitError::Stopped)?;
        match self.next_leader(deadline + self.round_trip() * distance::EXCHANGE).await {
            Some(leader) if leader == to => {
                self.config.observer.lead_transferred();
                Ok(())
            }
            Some(leader) => {
                let why = format!("node {leader} was elected instead");
                Err(MembershipError::NotTransferred { to, why })
            }
            None => {
                let why = "no node became leader in time; another election is in progress".to_owned();
                Err(MembershipError::NotTransferred { to, why })
            }
        }
    }

    pub(crate) async fn hand_over(&self, deadline: Instant) -> Result<NodeId, MembershipError> {
        let node = self.config.node;
        let group = self.group_health()?;
        let no_successor = || match group.voters.len() {
            0 | 1 => MembershipError::LastVoter { node },
            _ => MembershipError::Refused("no other voter is reachable and caught up".into()),
        };
        let to = group.successor(node, MAX_LAG).ok_or_else(no_successor)?;
        tracing::info!(to, "transferring the leadership");
        self.transfer_leader(to, deadline).await?;
        Ok(to)
    }

    /// Transfers leadership before the node stops, so that the group does not wait for an election timeout.
    pub(crate) async fn hand_over_before_stopping(&self) {
        if self.fault_line.is_broken() || !self.raft.is_leader() {
            return;
        }
        match self.hand_over(Instant::now() + TRANSFER_LIMIT).await {
            Ok(leader) => tracing::info!(leader, "transferred the leadership before stopping"),
            // A sole voter has no successor.
            Err(MembershipError::LastVoter { .. }) => {}
            Err(error) => {
                tracing::warn!(error = %error, code = error.code(), "stopping without a leadership transfer")
            }
        }
    }

    /// Returns the leader after this node, or `None` if there is none by `deadline`.
    async fn next_leader(&self, deadline: Instant) -> Option<NodeId> {
        let mut metrics = self.raft.metrics();
        loop {
            let leader = self.leader();
            if leader.is_some_and(|id| id != self.config.node) {
                return leader;
            }
            timeout_at(deadline, metrics.changed()).await.ok()?.ok()?;
        }
    }
}
