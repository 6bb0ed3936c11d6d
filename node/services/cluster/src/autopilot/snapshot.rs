//! The autopilot's input: the cluster at one moment, collected by the leader. It has plain values only, so that
//! decisions can be tested.

use std::collections::{BTreeMap, BTreeSet};

use raft::{NodeId, NodeInfo};
use shop::cluster::{Autopilot, Standing};

/// The cluster at one moment, as its leader sees it.
#[derive(Debug, Clone, Default)]
pub struct ClusterSnapshot {
    /// The leader, which takes the snapshot.
    pub leader: NodeId,
    pub settings: Autopilot,
    /// Every node in the replicated records, removed ones included.
    pub nodes: BTreeMap<NodeId, Enrolled>,
    /// The members of the Raft group.
    pub members: BTreeMap<NodeId, Member>,
    /// Whether a change of voters has started and not ended (joint consensus).
    pub joint: bool,
}

/// A node in the replicated records.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Enrolled {
    pub standing: Standing,
    pub info: NodeInfo,
}

/// A member of the Raft group.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Member {
    pub voter: bool,
    /// The member's name and addresses, as the Raft group knows them.
    pub info: NodeInfo,
    /// Whether the member has answered the leader recently.
    pub answers: bool,
    /// The number of log entries that the member has not received.
    pub lag: u64,
    /// For how many milliseconds the member has answered with an allowed lag.
    pub stable_ms: u64,
    /// For how many milliseconds the member has not answered; 0 when it answers.
    pub silent_ms: u64,
}

/// A change of the membership.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Action {
    /// Completes a change of voters that the previous leader has not completed.
    FinishChange,
    AddLearner(NodeId, NodeInfo),
    /// Replaces a member's name and addresses.
    UpdateMember(NodeId, NodeInfo),
    /// Removes a node from the Raft group.
    Remove(NodeId),
    /// Makes exactly these nodes the voters.
    SetVoters(BTreeSet<NodeId>),
    /// Transfers leadership to another node.
    HandOverTo(NodeId),
}

impl ClusterSnapshot {
    pub(super) fn voters(&self) -> BTreeSet<NodeId> {
        self.members.iter().filter(|(_, member)| member.voter).map(|(id, _)| *id).collect()
    }

    pub(super) fn standing(&self, id: NodeId) -> Option<Standing> {
        self.nodes.get(&id).map(|node| node.standing)
    }

    /// Returns the node's zone. The replicated records have a change before the Raft group has it.
    pub(super) fn zone(&self, id: NodeId) -> &str {
        let enrolled = self.nodes.get(&id).map(|node| &node.info);
        let info = enrolled.or_else(|| self.members.get(&id).map(|member| &member.info));
        info.map_or("", |info| &info.zone)
    }

    pub(super) fn answers(&self, id: NodeId) -> bool {
        self.members.get(&id).is_some_and(|member| member.answers)
    }

    /// Returns whether a majority of these voters answers.
    pub(super) fn is_safe(&self, voters: &BTreeSet<NodeId>) -> bool {
        voters.iter().filter(|id| self.answers(**id)).count() > voters.len() / 2
    }
}
