//! This node's clock, compared with those of other nodes.

use prometheus::{Error, Gauge, IntGauge};

use super::Register;

#[derive(Debug)]
pub struct ClockMetrics {
    offset: Gauge,
    compared: IntGauge,
    refused: IntGauge,
    synchronized: IntGauge,
    doubted: IntGauge,
    stepped: Gauge,
    behind_shop: Gauge,
}

impl ClockMetrics {
    pub(super) fn new(register: &Register) -> Result<ClockMetrics, Error> {
        let offset = "How far this node's clock is ahead of the median of the compared clocks; 0 without a comparison.";
        let compared = "Clocks compared recently, this node's own included; fewer than 3 give no offset.";
        let refused = "1 while this node's clock is too far ahead of the log, and no command from this node is accepted.";
        let synchronized = "1 while a time service agrees with this node's clock.";
        let doubted =
            "1 while cancellations and deletions wait, because the time has leaped and may be wrong.";
        let stepped = "How far the machine's clock is ahead of this node's, which read it when it started.";
        let behind_shop = "How far this node's clock is behind the shop's time.";
        Ok(ClockMetrics {
            offset: register.seconds("clock_offset_seconds", offset)?,
            compared: register.gauge("clocks_compared", compared)?,
            refused: register.gauge("clock_refused", refused)?,
            synchronized: register.gauge("clock_synchronized", synchronized)?,
            doubted: register.gauge("clock_doubted", doubted)?,
            stepped: register.seconds("clock_stepped_seconds", stepped)?,
            behind_shop: register.seconds("clock_behind_shop_seconds", behind_shop)?,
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

    pub fn synchronized(&self, is_synchronized: bool) {
        self.synchronized.set(is_synchronized.into());
    }

    pub fn doubted(&self, is_doubted: bool) {
        self.doubted.set(is_doubted.into());
    }

    pub fn stepped(&self, stepped_ms: i64) {
        self.stepped.set(stepped_ms as f64 / 1_000.0);
    }

    pub fn behind_shop(&self, behind_ms: u64) {
        self.behind_shop.set(behind_ms as f64 / 1_000.0);
    }
}
