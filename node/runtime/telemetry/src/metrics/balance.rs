//! Reads that one node forwards to another.

use prometheus::{Error, IntCounterVec, IntGauge};

use super::Register;

/// The result of passing on a read from this busy node.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Spilled {
    Answered,
    /// No other node was less busy.
    Kept,
    Late,
    Refused,
    Failed,
    /// The response was too long to pass on.
    TooLong,
}

#[derive(Debug)]
pub struct BalanceMetrics {
    spilled: IntCounterVec,
    for_peers: IntCounterVec,
    /// Reads that wait for another node's response.
    pub waiting: IntGauge,
    /// Nodes that get no reads from this one for a while.
    pub set_aside: IntGauge,
}

impl BalanceMetrics {
    pub(super) fn new(register: &Register) -> Result<BalanceMetrics, Error> {
        let spilled = "Reads that this busy node tried to forward to a less busy node, by outcome.";
        let for_peers = "Reads that other nodes forwarded to this node, by outcome.";
        let waiting = "Forwarded reads that are waiting for another node's response.";
        let set_aside = "Nodes temporarily excluded from read forwarding because they failed too often.";
        Ok(BalanceMetrics {
            spilled: register.counters("reads_spilled_total", spilled, &["outcome"])?,
            for_peers: register.counters("reads_for_peers_total", for_peers, &["outcome"])?,
            waiting: register.gauge("reads_spilled_in_flight", waiting)?,
            set_aside: register.gauge("peers_set_aside", set_aside)?,
        })
    }

    pub fn spilled(&self, outcome: Spilled) {
        let outcome = match outcome {
            Spilled::Answered => "answered",
            Spilled::Kept => "kept",
            Spilled::Late => "late",
            Spilled::Refused => "refused",
            Spilled::Failed => "failed",
            Spilled::TooLong => "too_long",
        };
        self.spilled.with_label_values(&[outcome]).inc();
    }

    pub fn for_peer(&self, is_answered: bool) {
        let outcome = if is_answered { "answered" } else { "refused" };
        self.for_peers.with_label_values(&[outcome]).inc();
    }
}
