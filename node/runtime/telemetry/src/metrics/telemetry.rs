//! The logs, spans and samples that this node stores.

use prometheus::{Error, IntCounterVec, IntGaugeVec};

use super::Register;

#[derive(Debug)]
pub struct TelemetryMetrics {
    pub dropped: IntCounterVec,
    pub kept_bytes: IntGaugeVec,
}

impl TelemetryMetrics {
    pub(super) fn new(register: &Register) -> Result<TelemetryMetrics, Error> {
        Ok(TelemetryMetrics {
            dropped: register.counters(
                "telemetry_dropped_total",
                "Records that this node dropped, by kind and reason: flood (more than the disk or the \
                 journal can accept), disk (full or failing).",
                &["kind", "reason"],
            )?,
            kept_bytes: register.gauges(
                "telemetry_kept_bytes",
                "Size of the stored records, by kind.",
                &["kind"],
            )?,
        })
    }
}
