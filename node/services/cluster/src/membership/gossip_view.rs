//! The gossip view: which nodes seem to be alive. It serves people and routing only.

use std::collections::BTreeSet;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use net::{Gossip, GossipConfig, Liveness, Members, NodeId, Profile, Transport};
use shop::cluster::{self, NodeRecord};
use shopnode_base::terms::STORE;
use tokio::time::interval;
use tokio_util::sync::CancellationToken;

use super::Membership;

/// How often this node publishes its status.
const PUBLISH_EVERY: Duration = Duration::from_secs(1);
/// After this many publications it also reads the list of nodes again.
const READ_EVERY: u32 = 5;

/// The other nodes by gossip. Empty until gossip has started. Cheap to clone.
#[derive(Debug, Clone, Default)]
pub struct GossipView(Arc<OnceLock<Gossip>>);

impl GossipView {
    pub(super) fn start(&self, config: GossipConfig, transport: Arc<dyn Transport>) {
        self.0.get_or_init(|| Gossip::start(config, transport));
    }

    /// Returns all nodes that gossip knows.
    pub fn members(&self) -> Members {
        self.0.get().map(|gossip| gossip.members().borrow().clone()).unwrap_or_default()
    }

    /// Returns the liveness of `node`, or `None` if gossip has never heard of it.
    pub fn liveness(&self, node: NodeId) -> Option<Liveness> {
        self.members().liveness(node)
    }

    pub(super) async fn leave(&self) {
        if let Some(gossip) = self.0.get() {
            gossip.leave().await;
        }
    }

    /// Introduces the cluster's nodes to gossip, and removes nodes that were removed from the cluster.
    fn update_nodes(&self, nodes: &[(NodeId, NodeRecord)], forgotten: &mut BTreeSet<NodeId>) {
        let Some(gossip) = self.0.get() else { return };
        for (id, node) in nodes {
            if node.is_member() {
                gossip.add_member(*id, &node.cluster);
            } else if forgotten.insert(*id) {
                gossip.remove_member(*id);
            }
        }
    }

    fn publish(&self, profile: Profile) {
        if let Some(gossip) = self.0.get() {
            gossip.set_profile(profile);
        }
    }
}

impl Membership {
    /// Keeps gossip informed about the cluster's nodes and this node's status.
    pub(super) async fn run_gossip(self, load: impl Fn() -> u16 + Send + Sync, stop: CancellationToken) {
        let mut ticks = interval(PUBLISH_EVERY);
        let mut count = 0u32;
        let mut forgotten = BTreeSet::new();
        loop {
            tokio::select! {
                () = stop.cancelled() => return,
                _ = ticks.tick() => {}
            }
            if count.is_multiple_of(READ_EVERY) {
                let store = self.replica.store.clone();
                let read = tokio::task::spawn_blocking(move || cluster::nodes(&store.view().in_scope(STORE)));
                if let Ok(Ok(nodes)) = read.await {
                    self.gossip.update_nodes(&nodes, &mut forgotten);
                }
            }
            count = count.wrapping_add(1);
            self.gossip.publish(Profile {
                load_per_mille: load(),
                draining: self.is_draining(),
                applied_index: self.replica.host.status().applied_index,
            });
        }
    }
}
