//! `[node]`, `[http]` and `[cluster]`: this node's name, addresses and request limits.

use std::net::{IpAddr, Ipv4Addr, SocketAddr};

use reqwest::Url;
use serde::{Deserialize, Serialize};

use super::cidr::Cidr;
use super::problems::Problems;
use super::secret_file::SecretFile;
use super::shared::has_shareable;
use super::tls::Tls;
use super::unset;

/// The node's name in logs, its zone and its data directory.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Node {
    /// The name in logs and traces. Unset: the host's name.
    #[serde(with = "unset")]
    pub name: Option<String>,
    /// The node's zone. Nodes in the same zone are expected to fail together.
    pub zone: String,
    /// The data directory. `run --data` overrides it.
    #[serde(with = "unset")]
    pub data: Option<String>,
    /// The file with the key that encrypts secrets. Unset: `DIR/secrets/seal.key`.
    #[serde(with = "unset")]
    pub seal_key_file: Option<SecretFile>,
}

impl Default for Node {
    fn default() -> Node {
        Node { name: None, zone: "default".to_owned(), data: None, seal_key_file: None }
    }
}

/// The address of the HTTP server, and the limits of requests.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Http {
    pub listen: SocketAddr,
    /// The base URL that clients use. It is the issuer of tokens and the base of links. Unset: the
    /// listening address.
    #[serde(with = "unset")]
    pub public_url: Option<Url>,
    /// The console's own origin. Unset: the console shares the shop's host, and no third-party script is loaded.
    #[serde(with = "unset")]
    pub console_url: Option<Url>,
    /// The number of connections that are served at once. More wait in the kernel's queue.
    pub connections: u32,
    pub body_limit_bytes: u64,
    /// The limit of all header lines of a request together.
    pub header_limit_bytes: u32,
    pub header_limit_count: u32,
    /// The time from the first byte of a request to the end of its headers, and from the start of a connection to its
    /// first request.
    pub header_timeout_ms: u64,
    /// The time from an answer to the next request on the same connection.
    pub idle_timeout_ms: u64,
    /// The time from the headers to the answer, including the body.
    pub request_timeout_ms: u64,
    /// How long a node still answers after SIGTERM, while `/readyz` reports that it is not ready.
    pub stop_delay_ms: u64,
    /// How long requests in flight may take to finish after a shutdown has started.
    pub drain_timeout_ms: u64,
    /// A follower that has not heard from a leader for longer is not ready. Neither is a leader without contact to a
    /// majority for longer.
    pub ready_max_silence_ms: u64,
    /// A node that has more committed entries than this to apply is not ready.
    pub ready_max_lag_entries: u64,
    /// The proxies whose `X-Forwarded-For` and `X-Request-Id` the node trusts.
    pub trusted_proxies: Vec<Cidr>,
    /// Whether connections of these proxies begin with the PROXY protocol, version 2.
    pub proxy_protocol: bool,
    /// The file with the countries of addresses, for the guard's rules.
    #[serde(with = "unset")]
    pub countries_file: Option<String>,
    pub tls: Tls,
}

impl Default for Http {
    fn default() -> Http {
        Http {
            listen: loopback(8080),
            public_url: None,
            console_url: None,
            connections: 4096,
            body_limit_bytes: 1024 * 1024,
            header_limit_bytes: 32 * 1024,
            header_limit_count: 100,
            header_timeout_ms: 10_000,
            idle_timeout_ms: 75_000,
            request_timeout_ms: 30_000,
            stop_delay_ms: 0,
            drain_timeout_ms: 10_000,
            ready_max_silence_ms: 2_000,
            ready_max_lag_entries: 10_000,
            trusted_proxies: Vec::new(),
            proxy_protocol: false,
            countries_file: None,
            tls: Tls::default(),
        }
    }
}

impl Http {
    pub(super) fn check(&self, problems: &mut Problems<'_>) {
        problems.range("http.connections", self.connections, 1..=65_536);
        problems.range("http.body_limit_bytes", self.body_limit_bytes, 1024..=16 * 1024 * 1024);
        // hyper rejects a read buffer below 8 KiB, and that buffer limits the size of the headers.
        problems.range("http.header_limit_bytes", self.header_limit_bytes, 8 * 1024..=1024 * 1024);
        problems.range("http.header_limit_count", self.header_limit_count, 16..=1000);
        problems.range("http.header_timeout_ms", self.header_timeout_ms, 100..=60_000);
        problems.range("http.idle_timeout_ms", self.idle_timeout_ms, 1_000..=600_000);
        problems.range("http.request_timeout_ms", self.request_timeout_ms, 100..=300_000);
        problems.range("http.stop_delay_ms", self.stop_delay_ms, 0..=60_000);
        problems.range("http.drain_timeout_ms", self.drain_timeout_ms, 0..=60_000);
        problems.range("http.ready_max_silence_ms", self.ready_max_silence_ms, 500..=60_000);
        problems.range("http.ready_max_lag_entries", self.ready_max_lag_entries, 100..=10_000_000);
        if self.proxy_protocol && self.trusted_proxies.is_empty() {
            problems
                .value("http.proxy_protocol", "requires the proxies to be listed in http.trusted_proxies");
        }
        check_url("http.public_url", self.public_url.as_ref(), problems);
        let has_files = self.tls.files().is_some();
        if let Some(url) = self.public_url.as_ref().filter(|url| url.scheme() == "http" && has_files) {
            let text = "must start with https://, because http.tls.certificate_file is set";
            problems.value("http.public_url", format_args!("{text}; got {url}"));
        }
        self.tls.check(self.public_url.as_ref(), problems);
        self.check_console_url(problems);
    }

    fn check_console_url(&self, problems: &mut Problems<'_>) {
        let (key, Some(console)) = ("http.console_url", &self.console_url) else { return };
        check_url(key, Some(console), problems);
        let has_name = console.domain().is_some_and(|name| !name.ends_with('.'));
        if !has_name || console.path() != "/" || console.query().or(console.fragment()).is_some() {
            problems.value(key, "must be a host name without a path, such as https://admin.shop.example");
        }
        match &self.public_url {
            None => problems.value(key, "requires http.public_url, the address of the storefront"),
            Some(public) if public.host() == console.host() => {
                problems.value(
                    key,
                    "must have another host name than http.public_url: all ports of a host share its cookies",
                );
            }
            Some(public) if public.scheme() != console.scheme() => {
                problems.value(
                    key,
                    format_args!("must start with {}://, as http.public_url does", public.scheme()),
                );
            }
            Some(_) => {}
        }
    }

    /// Returns the console's origin, if it has its own.
    pub fn console_origin(&self) -> Option<String> {
        self.console_url.as_ref().map(|url| url.origin().ascii_serialization())
    }

    /// Returns the base of links to `/console`, without a trailing slash.
    pub fn console_base(&self) -> String {
        self.console_origin().unwrap_or_else(|| self.public_base())
    }

    /// Returns the names to order from an ACME certificate authority, sorted.
    pub fn certificate_names(&self) -> Vec<String> {
        let mut names = self.tls.acme.ordered_names(self.public_url.as_ref());
        names.extend(self.console_url.as_ref().and_then(Url::domain).map(str::to_owned));
        names.sort_unstable();
        names.dedup();
        names
    }

    /// Returns whether an address is that of a trusted proxy.
    pub fn trusts(&self, address: IpAddr) -> bool {
        self.trusted_proxies.iter().any(|range| range.contains(address))
    }

    /// Returns whether clients connect with TLS.
    pub fn is_tls(&self) -> bool {
        self.tls.is_on()
    }

    /// Returns the base URL that clients use, without a trailing slash.
    pub fn public_base(&self) -> String {
        match &self.public_url {
            Some(url) => url.as_str().trim_end_matches('/').to_owned(),
            None if self.is_tls() => format!("https://{}", self.listen),
            None => format!("http://{}", self.listen),
        }
    }
}

/// The number of addresses in `cluster.seeds`.
const MAX_SEEDS: usize = 16;

/// The cluster's name, and this node's address for its peers.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Cluster {
    pub name: String,
    /// The listening address: QUIC over UDP with mutual TLS.
    pub listen: SocketAddr,
    /// The address at which other nodes reach this one, `HOST:PORT`. Unset: the listening address.
    #[serde(with = "unset")]
    pub advertise: Option<String>,
    /// Addresses to try for nodes that do not answer at their known addresses.
    pub seeds: Vec<String>,
    /// The keys and sections of the cluster's configuration that this node does not use.
    pub ignore_config: Vec<String>,
}

impl Default for Cluster {
    fn default() -> Cluster {
        Cluster {
            name: "shop".to_owned(),
            listen: loopback(7080),
            advertise: None,
            seeds: Vec::new(),
            ignore_config: Vec::new(),
        }
    }
}

impl Cluster {
    pub(super) fn check(&self, problems: &mut Problems<'_>) {
        if self.name.is_empty() || self.name.len() > 64 || self.name.chars().any(char::is_control) {
            problems.value("cluster.name", "must have 1 to 64 bytes and no control characters");
        }
        let seeds = self.seeds.iter().map(|seed| ("cluster.seeds", seed));
        for (key, address) in self.advertise.iter().map(|address| ("cluster.advertise", address)).chain(seeds)
        {
            check_address(key, address, problems);
        }
        for section in self.ignore_config.iter().filter(|section| !has_shareable(section)) {
            let problem =
                format!("contains {section:?}, which is not a key or section that the cluster can store");
            problems.value("cluster.ignore_config", problem);
        }
        if self.seeds.len() > MAX_SEEDS {
            problems.value(
                "cluster.seeds",
                format_args!("has {} addresses, but the maximum is {MAX_SEEDS}", self.seeds.len()),
            );
        }
    }

    /// Returns the address at which other nodes reach this one. `bound` is the listening address with the port that the
    /// system chose.
    pub fn advertised(&self, bound: Option<SocketAddr>) -> String {
        match &self.advertise {
            Some(address) => address.clone(),
            None => SocketAddr::new(self.listen.ip(), bound.unwrap_or(self.listen).port()).to_string(),
        }
    }

    /// Returns whether the advertised address is reachable only from this machine.
    pub fn is_for_this_machine(&self) -> bool {
        is_loopback(&self.advertised(None))
    }

    /// Returns whether the advertised address is the unspecified address, which no node can reach.
    pub fn is_unreachable(&self) -> bool {
        self.advertise.is_none() && self.listen.ip().is_unspecified()
    }
}

/// Returns whether `HOST:PORT` is a loopback address.
pub fn is_loopback(address: &str) -> bool {
    let host = address.rsplit_once(':').map_or(address, |(host, _)| host).trim_matches(['[', ']']);
    host.eq_ignore_ascii_case("localhost") || host.parse::<IpAddr>().is_ok_and(|ip| ip.is_loopback())
}

pub(super) fn check_address(key: &str, address: &str, problems: &mut Problems<'_>) {
    let port = address.rsplit_once(':').filter(|(host, _)| !host.is_empty()).map(|(_, port)| port);
    let is_port = port.is_some_and(|port| port.parse::<u16>().is_ok_and(|port| port > 0));
    if !is_port || address.len() > 255 || address.chars().any(|c| c.is_control() || c == ' ') {
        problems.value(key, format_args!("must be HOST:PORT, got {address:?}"));
    }
}

pub(super) fn check_url(key: &str, url: Option<&Url>, problems: &mut Problems<'_>) {
    let Some(url) = url else { return };
    if !matches!(url.scheme(), "http" | "https") || url.cannot_be_a_base() {
        problems.value(key, format_args!("must start with http:// or https://, got {url}"));
    }
    if !url.username().is_empty() || url.password().is_some() {
        problems.value(key, "must not contain a user name or password: secrets belong in a file");
    }
}

const fn loopback(port: u16) -> SocketAddr {
    SocketAddr::new(IpAddr::V4(Ipv4Addr::LOCALHOST), port)
}
