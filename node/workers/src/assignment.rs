//! Decides which node does the work of which queue.
//!
//! Each queue has a preferred node among those that take work, by rendezvous hashing (Thaler and Ravishankar,
//! 1998). When a node joins or leaves, only its own queues move.
//!
//! The lease in the state names the node that does the work. A present holder keeps its lease until it gives it
//! back. When the holder is gone, the preferred node takes the lease.
//!
//! Nodes may disagree for a moment about which nodes are present. A new lease must therefore name the epoch
//! before it, or it is refused.

use std::collections::BTreeSet;

use raft::NodeId;
use sha2::{Digest, Sha256};
use shop::lease::Lease;
use shopnode_cluster::peers::LiveMembers;

/// Stands for the holder of a lease that was released.
pub const NO_HOLDER: NodeId = 0;

/// What a node should do about a queue whose lease it has not taken since it started.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum LeaseAction {
    Wait,
    /// Take the lease that follows this epoch.
    Take {
        after_epoch: u64,
    },
    /// Give back the lease: it names this node, and another node is preferred.
    GiveBack {
        after_epoch: u64,
    },
}

/// Returns which of the `willing` nodes should do the work of `queue`.
pub fn preferred(queue: &str, willing: &BTreeSet<NodeId>) -> Option<NodeId> {
    willing.iter().copied().max_by_key(|node| weight(queue, *node))
}

fn weight(queue: &str, node: NodeId) -> [u8; 32] {
    Sha256::new().chain_update(node.to_be_bytes()).chain_update(queue).finalize().into()
}

/// Returns what the node `own` should do about a queue with this lease. `willing` are the nodes that take its
/// work.
pub fn decide(
    own: NodeId,
    queue: &str,
    willing: &BTreeSet<NodeId>,
    present: &LiveMembers,
    lease: Option<&Lease>,
) -> LeaseAction {
    let (holder, after_epoch) = lease.map_or((NO_HOLDER, 0), |lease| (lease.holder, lease.epoch));
    let is_preferred = preferred(queue, willing) == Some(own);
    // A present holder hands the lease over by itself.
    let is_held = holder != NO_HOLDER && holder != own && present.workers.contains(&holder);
    match (is_preferred, is_held) {
        (true, false) => LeaseAction::Take { after_epoch },
        (false, _) if holder == own => LeaseAction::GiveBack { after_epoch },
        _ => LeaseAction::Wait,
    }
}

#[cfg(test)]
mod tests {
    use std::collections::{BTreeMap, BTreeSet};

    use shop::Timestamp;
    use shop::lease::Lease;
    use shopnode_cluster::peers::LiveMembers;

    use super::{LeaseAction, NO_HOLDER, decide, preferred};

    fn queues() -> impl Iterator<Item = String> {
        (0..64).map(|n| format!("queue-{n}"))
    }

    #[test]
    fn queues_spread_and_only_those_of_a_node_move_with_it() {
        let (three, two) = (BTreeSet::from([1, 2, 3]), BTreeSet::from([1, 3]));
        let mut shares = BTreeMap::<u64, u32>::new();
        for queue in queues() {
            let node = preferred(&queue, &three).unwrap();
            *shares.entry(node).or_default() += 1;
            if node != 2 {
                assert_eq!(preferred(&queue, &two), Some(node), "{queue}");
            }
        }
        assert!(shares.values().all(|share| *share >= 12), "{shares:?}");
        assert_eq!(preferred("queue", &BTreeSet::new()), None);
    }

    #[test]
    fn a_lease_moves_when_its_holder_is_gone_or_gave_it_back() {
        let present = |workers: &[u64], willing: &[u64]| LiveMembers {
            workers: workers.iter().copied().collect(),
            willing: willing.iter().copied().collect(),
            ..LiveMembers::default()
        };
        let all = present(&[1, 2, 3], &[1, 2, 3]);
        let queue = queues().find(|queue| preferred(queue, &all.willing) == Some(1)).unwrap();
        let lease = |holder| Lease { holder, epoch: 7, acquired_at: Timestamp::from_millis(1) };
        let check = |own, present: &LiveMembers, holder: Option<u64>, expect| {
            let lease = holder.map(lease);
            let moved = decide(own, &queue, &present.willing, present, lease.as_ref());
            assert_eq!(moved, expect, "{own} {present:?} {lease:?}");
        };
        check(1, &all, None, LeaseAction::Take { after_epoch: 0 });
        check(1, &all, Some(NO_HOLDER), LeaseAction::Take { after_epoch: 7 });
        // Its own lease, from before a restart.
        check(1, &all, Some(1), LeaseAction::Take { after_epoch: 7 });
        check(1, &all, Some(2), LeaseAction::Wait);
        check(1, &present(&[1, 3], &[1, 3]), Some(2), LeaseAction::Take { after_epoch: 7 });
        // Node 2 drains: it still works, and gives the lease back by itself.
        check(1, &present(&[1, 2, 3], &[1, 3]), Some(2), LeaseAction::Wait);
        check(2, &present(&[1, 2, 3], &[1, 3]), Some(2), LeaseAction::GiveBack { after_epoch: 7 });
        check(3, &all, None, LeaseAction::Wait);
        check(3, &all, Some(2), LeaseAction::Wait);
    }
}
