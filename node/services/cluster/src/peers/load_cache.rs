//! The last reported load of each other node, with its time. A node that passes requests on must know how old that is.

use std::collections::BTreeMap;
use std::sync::{Mutex, MutexGuard, PoisonError};

use net::NodeId;
use shop::cluster::DiskSpace;
use tokio::time::Instant;

use super::Peers;
use super::status::Condition;

/// The last report of a peer.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct PeerLoad {
    pub at: Instant,
    /// Requests in flight, in thousandths of the peer's limit.
    pub load_per_mille: u32,
    /// Whether the peer can serve and does not drain.
    pub serves: bool,
    pub disk: Option<DiskSpace>,
}

/// The last report of each member.
#[derive(Debug, Default)]
pub(super) struct LoadCache(Mutex<BTreeMap<NodeId, PeerLoad>>);

impl LoadCache {
    pub(super) fn note(&self, node: NodeId, condition: &Condition) {
        let serves = condition.unready.is_empty() && !condition.draining;
        let load_per_mille = condition.load_per_mille;
        let load = PeerLoad { at: Instant::now(), load_per_mille, serves, disk: condition.disk };
        self.lock().insert(node, load);
    }

    /// Updates only the load of a peer that is known to serve.
    pub(super) fn note_load(&self, node: NodeId, load_per_mille: u32) {
        if let Some(load) = self.lock().get_mut(&node) {
            load.at = Instant::now();
            load.load_per_mille = load_per_mille;
        }
    }

    pub(super) fn retain(&self, is_member: impl Fn(NodeId) -> bool) {
        self.lock().retain(|node, _| is_member(*node));
    }

    fn lock(&self) -> MutexGuard<'_, BTreeMap<NodeId, PeerLoad>> {
        // The lock protects one entry at a time, so a panic cannot leave it half changed.
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Peers {
    /// Returns the last reports of the other members. They are refreshed twice a second while a subscription of
    /// [`Peers::watch`] exists.
    pub fn loads(&self) -> Vec<(NodeId, PeerLoad)> {
        self.0.loads.lock().iter().map(|(node, load)| (*node, *load)).collect()
    }
}
