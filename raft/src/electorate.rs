//! The members and voters, for decisions that need a quorum but not the log.

use std::collections::BTreeSet;

use net::NodeId;
use openraft::async_runtime::WatchReceiver;
use serde::{Deserialize, Serialize};

use crate::host::Host;

/// The last membership in a node's log. Peers send it by position.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Electorate {
    /// The index of its entry.
    pub index: u64,
    pub members: BTreeSet<NodeId>,
    /// One set or, during a change, the old and the new one.
    pub voters: Vec<BTreeSet<NodeId>>,
}

impl Electorate {
    /// Returns whether `nodes` has a majority of each set of voters.
    pub fn is_quorum(&self, nodes: &BTreeSet<NodeId>) -> bool {
        let has_majority = |voters: &BTreeSet<NodeId>| 2 * voters.intersection(nodes).count() > voters.len();
        !self.voters.is_empty() && self.voters.iter().all(has_majority)
    }
}

impl Host {
    pub fn electorate(&self) -> Electorate {
        let stored = self.inner.raft.metrics().borrow_watched().membership_config.clone();
        let membership = stored.membership();
        Electorate {
            index: stored.log_id().as_ref().map_or(0, |id| id.index),
            members: membership.nodes().map(|(id, _)| *id).collect(),
            voters: membership.get_joint_config().clone(),
        }
    }
}
