//! The storefront behind the node.

use prometheus::{Error, IntCounterVec, IntGauge};

use super::Register;

#[derive(Debug)]
pub struct UpstreamMetrics {
    requests: IntCounterVec,
    /// The servers that get requests.
    pub available: IntGauge,
    pub entries: IntGauge,
    pub bytes: IntGauge,
}

impl UpstreamMetrics {
    pub(super) fn new(register: &Register) -> Result<UpstreamMetrics, Error> {
        let requests = register.counters(
            "upstream_requests_total",
            "Requests for the storefront behind the node, by outcome.",
            &["outcome"],
        )?;
        for outcome in ["hit", "miss", "failed"] {
            requests.with_label_values(&[outcome]);
        }
        let available = "Storefront servers that currently receive requests.";
        let entries = "Storefront URLs with cached responses.";
        let bytes = "Memory used by cached storefront responses.";
        Ok(UpstreamMetrics {
            requests,
            available: register.gauge("upstreams_available", available)?,
            entries: register.gauge("upstream_cache_entries", entries)?,
            bytes: register.gauge("upstream_cache_size_bytes", bytes)?,
        })
    }

    /// Counts a request as `hit`, `miss` or `failed`.
    pub fn answered(&self, outcome: &str) {
        self.requests.with_label_values(&[outcome]).inc();
    }
}
