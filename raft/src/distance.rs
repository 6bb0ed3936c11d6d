//! Time limits grow with the measured round trip, so that the same settings serve one site and several.

use std::time::Duration;

use net::Transport;
use openraft::{RaftMetrics, async_runtime::WatchReceiver};

use crate::{host::Host, launch::Inner, types::TypeConfig};

/// The round trips of a request and its answer, if packets are lost and queued.
pub(crate) const EXCHANGE: u32 = net::EXCHANGE_ROUND_TRIPS;

/// The round trips of a request that meets the loss of the leader: the wait for a late heartbeat, the election, and
/// an exchange each to reach the new leader and to commit.
const FAIL_OVER: u32 = 4 * EXCHANGE;

/// Returns the round trip to the farthest voter.
pub(crate) fn to_voters(metrics: &RaftMetrics<TypeConfig>, transport: &dyn Transport) -> Duration {
    let voters = metrics.membership_config.get_joint_config().iter().flatten();
    voters.filter(|id| **id != metrics.id).map(|id| transport.round_trip(*id)).max().unwrap_or_default()
}

impl Host {
    /// Returns how much longer a command or a read may take in this cluster than within one site.
    pub fn distance_allowance(&self) -> Duration {
        self.inner.round_trip() * FAIL_OVER
    }
}

impl Inner {
    pub(crate) fn round_trip(&self) -> Duration {
        to_voters(&self.raft.metrics().borrow_watched(), &*self.transport)
    }

    /// Returns the silence after which a peer has most likely failed or is cut off.
    pub(crate) fn silence_limit(&self) -> Duration {
        self.config.timings.election_max * 2 + self.round_trip() * EXCHANGE
    }
}
