//! The errors of membership changes and leadership transfers.

use std::collections::BTreeSet;

use net::NodeId;

use crate::error::SubmitError;

/// Why a membership change failed. Only [`SubmitError::OutcomeUnknown`] leaves open whether it took effect.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum MembershipError {
    /// The change was not proposed, or its outcome is unknown.
    #[error(transparent)]
    Submit(#[from] SubmitError),
    /// No member has this id.
    #[error("node {node} is not a member of the group")]
    UnknownMember { node: NodeId },
    /// The node must be a voter for this.
    #[error("node {node} is not a voter; promote it first")]
    NotVoter { node: NodeId },
    /// The new set of voters has no majority that answers.
    #[error(
        "the change would leave {voters} voters, with {reachable} reachable and {needed} required; \
         unreachable: {}. Start the unreachable nodes, or first remove those that are permanently lost",
        list(.silent)
    )]
    LosesQuorum { voters: usize, reachable: usize, needed: usize, silent: BTreeSet<NodeId> },
    /// A group needs at least one voter.
    #[error("node {node} is the only voter; promote another node first")]
    LastVoter { node: NodeId },
    /// The learner lacks too many entries, and would delay the others as a voter.
    #[error(
        "node {node} is {lag} log entries behind, and the limit is {allowed}; wait until it has caught up"
    )]
    Behind { node: NodeId, lag: u64, allowed: u64 },
    /// The member has not answered recently.
    #[error("node {node} does not respond")]
    Silent { node: NodeId },
    /// Another member serves at this address already.
    #[error("node {other} already uses {address}")]
    AddressTaken { address: String, other: NodeId },
    /// Leadership did not move to the node that was named.
    #[error("node {to} did not become the leader: {why}")]
    NotTransferred { to: NodeId, why: String },
    /// The change is not possible now, for example because another change is in progress.
    #[error("the membership cannot be changed now: {0}")]
    Refused(String),
}

impl MembershipError {
    /// Returns a stable code, as shown to operators.
    pub fn code(&self) -> &'static str {
        match self {
            MembershipError::Submit(error) => error.code(),
            MembershipError::UnknownMember { .. } => "member_unknown",
            MembershipError::NotVoter { .. } => "member_not_voter",
            MembershipError::LosesQuorum { .. } => "quorum_would_be_lost",
            MembershipError::LastVoter { .. } => "last_voter",
            MembershipError::Behind { .. } => "member_behind",
            MembershipError::Silent { .. } => "member_silent",
            MembershipError::AddressTaken { .. } => "address_taken",
            MembershipError::NotTransferred { .. } => "leader_not_transferred",
            MembershipError::Refused(_) => "membership_refused",
        }
    }
}

fn list(nodes: &BTreeSet<NodeId>) -> String {
    let names: Vec<String> = nodes.iter().map(|id| format!("node {id}")).collect();
    names.join(", ")
}
