//! `[edge.upstream]`: the merchant's own storefront, which the node proxies under the shop's URL.

use http::uri::{Authority, Scheme, Uri};
use serde::{Deserialize, Serialize};

use super::problems::Problems;

/// What the node does for other servers.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Edge {
    pub upstream: Upstream,
}

/// The servers of the storefront. Without addresses there is none.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Upstream {
    /// `http://HOST:PORT` of each server.
    pub addresses: Vec<String>,
    /// A path that a healthy server answers with 2xx. Empty: the node does not ask.
    pub health_path: String,
    pub health_interval_ms: u64,
    /// The time from the end of a request to the head of its answer, and the longest pause within a body that is no
    /// stream of events.
    pub timeout_ms: u64,
    /// The number of consecutive failures after which a server is set aside.
    pub outlier_failures: u32,
    /// For how long a server is set aside at first. Each further time is twice as long, up to 32 times this value.
    pub set_aside_ms: u64,
    /// The memory for stored answers. 0: the node stores none.
    pub cache_mb: u64,
    /// Whether the storefront gets the shop's cookies and `Authorization`.
    pub forward_credentials: bool,
}

impl Default for Upstream {
    fn default() -> Upstream {
        Upstream {
            addresses: Vec::new(),
            health_path: String::new(),
            health_interval_ms: 5_000,
            timeout_ms: 5_000,
            outlier_failures: 5,
            set_aside_ms: 5_000,
            cache_mb: 64,
            forward_credentials: false,
        }
    }
}

/// Reads `http://HOST:PORT`, and nothing else.
pub fn upstream_authority(address: &str) -> Option<Authority> {
    let uri: Uri = address.parse().ok()?;
    let is_plain = uri.scheme() == Some(&Scheme::HTTP) && uri.path() == "/" && uri.query().is_none();
    uri.authority().filter(|authority| is_plain && !authority.as_str().contains('@')).cloned()
}

impl Upstream {
    pub(super) fn check(&self, problems: &mut Problems<'_>) {
        for address in self.addresses.iter().filter(|address| upstream_authority(address).is_none()) {
            problems.value(
                "edge.upstream.addresses",
                format_args!(
                    "contains an invalid address: {address:?} is not a URL of the form http://HOST:PORT"
                ),
            );
        }
        let path = &self.health_path;
        if !path.is_empty() && (!path.starts_with('/') || path.parse::<http::uri::PathAndQuery>().is_err()) {
            problems.value("edge.upstream.health_path", "must be a path, such as /health");
        }
        problems.range("edge.upstream.health_interval_ms", self.health_interval_ms, 100..=600_000);
        problems.range("edge.upstream.timeout_ms", self.timeout_ms, 10..=60_000);
        problems.range("edge.upstream.outlier_failures", self.outlier_failures, 1..=1000);
        problems.range("edge.upstream.set_aside_ms", self.set_aside_ms, 100..=600_000);
        problems.range("edge.upstream.cache_mb", self.cache_mb, 0..=65_536);
    }
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use crate::config::Config;

    #[test]
    fn only_plain_addresses_are_accepted() {
        let read = |text: &str| {
            let text = format!("[edge.upstream]\naddresses = [\"{text}\"]\n");
            Config::parse(&text, Path::new("shop.toml"), [])
        };
        assert_eq!(read("http://10.0.0.5:3000").unwrap().edge.upstream.addresses.len(), 1);
        for wrong in
            ["10.0.0.5:3000", "https://10.0.0.5", "http://10.0.0.5/shop", "http://u:p@a", "http://", ""]
        {
            let error = read(wrong).unwrap_err().to_string();
            assert!(error.contains("edge.upstream.addresses"), "{error}");
        }
    }
}
