//! All open connections, and the peers that are refused: removed nodes, and nodes whose authority is no
//! longer trusted. The connections of a refused peer are closed at once, in both directions, and it gets no
//! new ones.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::{Arc, Mutex, MutexGuard},
    time::Duration,
};

use quinn::Connection;
use rustls_pki_types::CertificateDer;

use super::endpoint::{CLOSE_REMOVED, CLOSE_RENEWED};
use crate::{error::NetError, identity::is_issued_by, transport::NodeId};

/// The reason for a closed or refused connection, shown on both sides.
pub(super) const PEER_REMOVED: &str = "it was removed from the cluster";
const NOT_TRUSTED: &str = "its certificate is no longer trusted";

/// The registry of connections, shared by all tasks that accept and dial.
#[derive(Clone, Default)]
pub(super) struct Connections(Arc<Mutex<Entries>>);

#[derive(Default)]
struct Entries {
    /// The first peer that said that this node was removed.
    removed_by: Option<NodeId>,
    /// Node ids are never reused, so this set only grows.
    refused: BTreeSet<NodeId>,
    /// The authorities that this node trusts.
    trusted: Vec<CertificateDer<'static>>,
    /// By peer, oldest first.
    open: BTreeMap<(NodeId, usize), Open>,
    added: usize,
    /// Bytes sent and received over connections that have ended, by peer.
    ended: BTreeMap<NodeId, (u64, u64)>,
}

/// A connection whose hello was answered.
struct Open {
    connection: Connection,
    /// The protocol that both sides negotiated.
    protocol: u16,
}

/// The totals of all connections with one peer.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Traffic {
    pub connections: u64,
    pub protocol: Option<u16>,
    pub round_trip: Option<Duration>,
    pub sent_bytes: u64,
    pub received_bytes: u64,
}

impl Connections {
    /// Returns whether `node` was removed from the cluster.
    pub(super) fn is_refused(&self, node: NodeId) -> bool {
        self.entries().refused.contains(&node)
    }

    /// Refuses `node` from now on, and closes its connections. Returns whether it was not refused before.
    pub(super) fn refuse(&self, node: NodeId) -> bool {
        let mut entries = self.entries();
        for (_, open) in entries.open.range((node, 0)..=(node, usize::MAX)) {
            open.connection.close(CLOSE_REMOVED.into(), b"removed from the cluster");
        }
        entries.refused.insert(node)
    }

    /// Records that `peer` refused this node because it was removed. That is permanent.
    pub(super) fn record_removed_by(&self, peer: NodeId) {
        self.entries().removed_by.get_or_insert(peer);
    }

    /// Returns the first peer that said that this node was removed.
    pub(super) fn removed_by(&self) -> Option<NodeId> {
        self.entries().removed_by
    }

    /// Adds a connection and its protocol, until the connection ends.
    ///
    /// # Errors
    /// If the peer is refused, or its authority is no longer trusted, the connection is closed. TLS checked
    /// the authority only when the handshake began.
    pub(super) fn add(&self, peer: NodeId, connection: &Connection, protocol: u16) -> Result<(), NetError> {
        let mut entries = self.entries();
        let refused = |code: u32, why: &str| {
            connection.close(code.into(), why.as_bytes());
            Err(NetError::Unreachable { peer, why: why.to_owned() })
        };
        if entries.refused.contains(&peer) {
            return refused(CLOSE_REMOVED, PEER_REMOVED);
        }
        if !entries.is_trusted(connection) {
            return refused(CLOSE_RENEWED, NOT_TRUSTED);
        }
        entries.added += 1;
        let entry = (peer, entries.added);
        entries.open.insert(entry, Open { connection: connection.clone(), protocol });
        drop(entries);
        let connections = self.clone();
        let connection = connection.clone();
        tokio::spawn(async move {
            connection.closed().await;
            let stats = connection.stats();
            let mut entries = connections.entries();
            entries.open.remove(&entry);
            let (sent, received) = entries.ended.entry(peer).or_default();
            *sent += stats.udp_tx.bytes;
            *received += stats.udp_rx.bytes;
        });
        Ok(())
    }

    /// Replaces the trusted authorities, and closes every connection whose peer they did not certify.
    pub(super) fn trust(&self, authorities: &[CertificateDer<'static>]) {
        let mut entries = self.entries();
        entries.trusted = authorities.to_vec();
        for Open { connection, .. } in entries.open.values() {
            if !entries.is_trusted(connection) {
                connection.close(CLOSE_RENEWED.into(), NOT_TRUSTED.as_bytes());
            }
        }
    }

    /// Returns the totals of all connections with a peer.
    pub(super) fn traffic(&self, peer: NodeId) -> Traffic {
        let entries = self.entries();
        let (sent_bytes, received_bytes) = entries.ended.get(&peer).copied().unwrap_or_default();
        let mut traffic = Traffic { sent_bytes, received_bytes, ..Traffic::default() };
        for (_, Open { connection, protocol }) in entries.open.range((peer, 0)..=(peer, usize::MAX)) {
            let stats = connection.stats();
            traffic.connections += 1;
            traffic.protocol = Some(traffic.protocol.map_or(*protocol, |least| least.min(*protocol)));
            traffic.round_trip =
                Some(traffic.round_trip.map_or(stats.path.rtt, |rtt| rtt.min(stats.path.rtt)));
            traffic.sent_bytes += stats.udp_tx.bytes;
            traffic.received_bytes += stats.udp_rx.bytes;
        }
        traffic
    }

    /// Returns the peers with an open connection.
    pub(super) fn connected(&self) -> Vec<NodeId> {
        let mut peers: Vec<NodeId> = self.entries().open.keys().map(|(peer, _)| *peer).collect();
        peers.dedup();
        peers
    }

    fn entries(&self) -> MutexGuard<'_, Entries> {
        // Each change is one entry, so a panic leaves the sets and maps whole.
        self.0.lock().unwrap_or_else(|poisoned| poisoned.into_inner())
    }
}

impl Entries {
    /// Returns whether a trusted authority itself signed the peer's certificate. TLS has verified the
    /// signatures, but an intermediate certificate could carry the name of any authority.
    fn is_trusted(&self, connection: &Connection) -> bool {
        let shown = peer_chain(connection).unwrap_or_default();
        let Some((leaf, above)) = shown.split_first() else { return false };
        above.iter().all(|certificate| self.trusted.contains(certificate))
            && self.trusted.iter().any(|authority| is_issued_by(leaf, authority))
    }
}

/// Returns the peer's certificate. TLS has verified its signature.
pub(super) fn peer_certificate(connection: &Connection) -> Option<CertificateDer<'static>> {
    peer_chain(connection)?.first().cloned()
}

/// Returns the peer's certificate and the ones sent with it.
fn peer_chain(connection: &Connection) -> Option<Vec<CertificateDer<'static>>> {
    connection.peer_identity()?.downcast().ok().map(|chain| *chain)
}

#[cfg(test)]
mod tests {
    use std::cmp::Reverse;

    use super::{Connection, Connections};
    use crate::quic::tests::{authority, dial, two, validity};
    use crate::transport::Transport;

    /// They are closed in this order, so a simulation repeats only if memory addresses do not decide it.
    #[tokio::test]
    async fn the_connections_of_a_peer_are_kept_oldest_first() {
        let authority = authority();
        let (two, address) = two(authority.issue(2, validity()).unwrap()).await;
        let mut dialed = [dial(address, &authority, None).await, dial(address, &authority, None).await];
        dialed.sort_by_key(|connection| Reverse(connection.stable_id()));
        let connections = Connections::default();
        connections.trust(std::slice::from_ref(authority.certificate()));
        for connection in &dialed {
            connections.add(2, connection, 1).unwrap();
        }
        let kept: Vec<_> =
            connections.entries().open.values().map(|open| open.connection.stable_id()).collect();
        assert_eq!(kept, dialed.each_ref().map(Connection::stable_id));
        two.stop().await;
    }
}
