//! Statistics of each peer. They cover only members with a known address, so their number is bounded.

use std::{
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
    time::Duration,
};

use crate::{error::NetError, transport::NodeId};

/// Time limits grow with the usual round trip, so it has a limit too.
const MAX_ROUND_TRIP: Duration = Duration::from_millis(500);

/// The statistics of one peer, over all connections since the endpoint was created.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct PeerStats {
    pub peer: NodeId,
    /// Whether a connection with an accepted hello is open, in either direction.
    pub connected: bool,
    /// The number of such connections: the long-lived ones, and those for bulk work.
    pub connections: u64,
    /// The protocol on these connections; the oldest one, if connections from before an upgrade are still
    /// open.
    pub protocol: Option<u16>,
    /// The smoothed round-trip time (RFC 9002, section 5.3) of the fastest connection.
    pub round_trip: Option<Duration>,
    /// UDP payload, including handshakes and retransmissions.
    pub sent_bytes: u64,
    pub received_bytes: u64,
    /// Calls that are waiting for an answer.
    pub in_flight: u64,
    /// Calls and channels that failed: no connection, no answer in time, or a lost connection.
    pub failures: u64,
    /// How often the long-lived connection was lost and restored.
    pub reconnects: u64,
}

/// The counters that outlive a connection.
#[derive(Debug, Clone, Default)]
pub(super) struct Counters(Arc<Counts>);

#[derive(Debug, Default)]
struct Counts {
    in_flight: AtomicU64,
    failures: AtomicU64,
    reconnects: AtomicU64,
    round_trip_us: AtomicU64,
}

/// Counts a call as in flight until it is dropped.
pub(super) struct InFlight(Counters);

impl Counters {
    pub(super) fn begin(&self) -> InFlight {
        self.0.in_flight.fetch_add(1, Ordering::Relaxed);
        InFlight(self.clone())
    }

    /// Counts a failure. A refusal is an answer, not a failure.
    pub(super) fn record<T>(&self, result: &Result<T, NetError>) {
        if let Err(error) = result
            && !matches!(error, NetError::Refused { .. })
        {
            self.0.failures.fetch_add(1, Ordering::Relaxed);
        }
    }

    pub(super) fn reconnected(&self) {
        self.0.reconnects.fetch_add(1, Ordering::Relaxed);
    }

    /// The usual round trip falls at once and rises slowly, because a peer that pauses is no farther away.
    pub(super) fn record_round_trip(&self, measured: Duration) {
        let usual = self.round_trip();
        let measured = measured.min(MAX_ROUND_TRIP);
        let usual = if usual.is_zero() { measured } else { measured.min(usual * 3 / 2) };
        self.0.round_trip_us.store(usual.as_micros() as u64, Ordering::Relaxed);
    }

    pub(super) fn round_trip(&self) -> Duration {
        Duration::from_micros(self.0.round_trip_us.load(Ordering::Relaxed))
    }

    /// Returns the calls in flight, the failures and the reconnects.
    pub(super) fn read(&self) -> (u64, u64, u64) {
        let counts = &*self.0;
        let [in_flight, failures, reconnects] = [&counts.in_flight, &counts.failures, &counts.reconnects]
            .map(|count| count.load(Ordering::Relaxed));
        (in_flight, failures, reconnects)
    }
}

impl Drop for InFlight {
    fn drop(&mut self) {
        self.0.0.in_flight.fetch_sub(1, Ordering::Relaxed);
    }
}
