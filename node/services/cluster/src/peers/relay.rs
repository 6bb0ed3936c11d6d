//! The channels over which a cut-off node relays its clients' requests. The gateway writes and reads their frames.

use net::{Channel, GroupId, Lane, NetError, NodeId, Route};
use tokio::sync::mpsc;
use tokio::time::Instant;

use super::{Peers, Shared, kind};

/// The number of channels that may wait for the gateway.
const MAX_WAITING: usize = 256;

impl Peers {
    /// Returns the channels that other nodes open. Only the first call gets any.
    pub fn accept_relays(&self) -> mpsc::Receiver<Channel> {
        let (sender, receiver) = mpsc::channel(MAX_WAITING);
        // An error means that this is not the first call.
        let _ = self.0.relays.set(sender);
        receiver
    }

    /// Opens a channel for one request. It uses the bulk lane, so that slow clients cannot hold up the log.
    ///
    /// # Errors
    /// When the node cannot be reached.
    pub async fn open_relay(&self, peer: NodeId, deadline: Instant) -> Result<Channel, NetError> {
        let route = Route { peer, group: GroupId::NODE, kind: kind::RELAY };
        self.0.transport.open(route, Lane::Bulk, deadline).await
    }
}

pub(super) fn accept(shared: &Shared, channel: Channel) {
    if let Some(relays) = shared.relays.get() {
        // A dropped channel tells the sender to try another node.
        let _ = relays.try_send(channel);
    }
}
