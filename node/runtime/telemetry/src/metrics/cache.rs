//! The node's response cache.

use prometheus::{Error, IntCounter, IntGauge};

use super::Register;

#[derive(Debug)]
pub struct CacheMetrics {
    /// Requests that were answered from the cache. The counters are looked up once, because a hit is short.
    pub hits: IntCounter,
    /// Requests whose response was made anew.
    pub misses: IntCounter,
    /// Requests that waited for the response to another one.
    pub collapsed: IntCounter,
    pub entries: IntGauge,
    pub bytes: IntGauge,
}

impl CacheMetrics {
    pub(super) fn new(register: &Register) -> Result<CacheMetrics, Error> {
        let requests = register.counters(
            "http_cache_requests_total",
            "Requests for cacheable responses, by outcome.",
            &["outcome"],
        )?;
        Ok(CacheMetrics {
            hits: requests.with_label_values(&["hit"]),
            misses: requests.with_label_values(&["miss"]),
            collapsed: requests.with_label_values(&["collapsed"]),
            entries: register.gauge("http_cache_entries", "Responses in the node's cache.")?,
            bytes: register.gauge("http_cache_size_bytes", "Memory used by cached responses.")?,
        })
    }
}
