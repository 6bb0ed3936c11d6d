//! This node's clock, compared with those of other nodes.

use prometheus::{Error, Gauge, IntGauge};

use super::Register;

#[derive(Debug)]
pub struct ClockMetrics {
    offset: Gauge,
    compared: IntGauge,
    refused: IntGauge,
}

impl ClockMetrics {
    pub(super) fn new(register: &Register) -> Result<ClockMetrics, Error> {
        let offset = "How far this node's clock is ahead of the median of the compared clocks; 0 without a comparison.";
        let compared = "Clocks compared recently, this node's own included; fewer than 3 give no offset.";
        let refused = "1 while this node's clock is too far ahead of the log, and no command from this node is accepted.";
        Ok(ClockMetrics {
            offset: register.seconds("clock_offset_seconds", offset)?,
            compared: register.gauge("clocks_compared", compared)?,
            refused: register.gauge("clock_refused", refused)?,
        })
    }

    /// Records a comparison. Without an offset there were too few clocks.
    pub fn compared(&self, clocks: usize, ahead_ms: Option<i64>) {
        self.compared.set(clocks as i64);
        self.offset.set(ahead_ms.unwrap_or(0) as f64 / 1_000.0);
    }

    pub fn refused(&self, refused: bool) {
        self.refused.set(refused.into());
    }
}
