//! Connections with the other nodes. Each peer has a series of its own: a cluster has few.

use std::collections::BTreeSet;
use std::sync::{Mutex, PoisonError};

use net::{NodeId, PeerStats};
use prometheus::{Error, GaugeVec, IntCounterVec, IntGauge, IntGaugeVec};

use super::Register;

#[derive(Debug)]
pub struct NetMetrics {
    connected_peers: IntGauge,
    connected: IntGaugeVec,
    connections: IntGaugeVec,
    protocol: IntGaugeVec,
    round_trip: GaugeVec,
    sent: IntCounterVec,
    received: IntCounterVec,
    in_flight: IntGaugeVec,
    failures: IntCounterVec,
    reconnects: IntCounterVec,
    /// The peers that have series.
    known_peers: Mutex<BTreeSet<NodeId>>,
}

impl NetMetrics {
    pub(super) fn new(register: &Register) -> Result<NetMetrics, Error> {
        let peer = &["peer"];
        let connected_peers = "Nodes with an open connection that has completed its handshake.";
        let connected = "1 while a connection to the peer is open and has completed its handshake.";
        let connections =
            "Open connections to the peer: the permanent ones, and one for each state transfer in progress.";
        let protocol = "The protocol version used with the peer; the oldest, if connections differ.";
        let round_trip = "Smoothed round-trip time to the peer.";
        let sent = "UDP payload sent to the peer.";
        let received = "UDP payload received from the peer.";
        let in_flight = "Calls from this node to the peer that are in flight.";
        let failures = "Failed calls and channels to the peer, excluding those that the peer rejected.";
        let reconnects = "Times that the connection to the peer was lost and restored.";
        Ok(NetMetrics {
            connected_peers: register.gauge("net_connected_peers", connected_peers)?,
            connected: register.gauges("net_peer_connected", connected, peer)?,
            connections: register.gauges("net_peer_connections", connections, peer)?,
            protocol: register.gauges("net_peer_protocol", protocol, peer)?,
            round_trip: register.float_gauges("net_peer_round_trip_seconds", round_trip, peer)?,
            sent: register.counters("net_peer_sent_bytes_total", sent, peer)?,
            received: register.counters("net_peer_received_bytes_total", received, peer)?,
            in_flight: register.gauges("net_peer_calls_in_flight", in_flight, peer)?,
            failures: register.counters("net_peer_failures_total", failures, peer)?,
            reconnects: register.counters("net_peer_reconnects_total", reconnects, peer)?,
            known_peers: Mutex::default(),
        })
    }

    /// Copies the endpoint's counts. Removes the series of peers that are not among them.
    pub fn sample(&self, tally: &[PeerStats]) {
        let mut known_peers = self.known_peers.lock().unwrap_or_else(PoisonError::into_inner);
        let now: BTreeSet<NodeId> = tally.iter().map(|peer| peer.peer).collect();
        known_peers.difference(&now).for_each(|gone| self.forget(*gone));
        *known_peers = now;
        self.connected_peers.set(tally.iter().filter(|peer| peer.connected).count() as i64);
        for peer in tally {
            let name = peer.peer.to_string();
            let label = &[name.as_str()];
            self.connected.with_label_values(label).set(peer.connected.into());
            self.connections.with_label_values(label).set(peer.connections as i64);
            self.in_flight.with_label_values(label).set(peer.in_flight as i64);
            match peer.protocol {
                Some(protocol) => self.protocol.with_label_values(label).set(protocol.into()),
                // An error means that there is no such series.
                None => drop(self.protocol.remove_label_values(label)),
            }
            match peer.round_trip {
                Some(time) => self.round_trip.with_label_values(label).set(time.as_secs_f64()),
                // An old time would look like a measurement. An error means that there is none.
                None => drop(self.round_trip.remove_label_values(label)),
            }
            for (counter, total) in [
                (&self.sent, peer.sent_bytes),
                (&self.received, peer.received_bytes),
                (&self.failures, peer.failures),
                (&self.reconnects, peer.reconnects),
            ] {
                let counter = counter.with_label_values(label);
                counter.inc_by(total.saturating_sub(counter.get()));
            }
        }
    }

    fn forget(&self, peer: NodeId) {
        let name = peer.to_string();
        let label = &[name.as_str()];
        // Errors mean that there is no such series.
        let _ = self.connected.remove_label_values(label);
        let _ = self.connections.remove_label_values(label);
        let _ = self.protocol.remove_label_values(label);
        let _ = self.round_trip.remove_label_values(label);
        let _ = self.in_flight.remove_label_values(label);
        for counter in [&self.sent, &self.received, &self.failures, &self.reconnects] {
            let _ = counter.remove_label_values(label);
        }
    }
}
