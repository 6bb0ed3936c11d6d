//! An HTTP client for URLs that users supply. It connects only to public addresses and to the networks that the
//! configuration allows, so that a URL cannot reach the node's own network (OWASP, "Server-Side Request Forgery
//! Prevention Cheat Sheet").
//!
//! The check is part of name resolution, so the address that was checked is the one that is connected to.

mod address;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;
use std::error::Error;
use std::net::{IpAddr, SocketAddr};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use bytes::Bytes;
use reqwest::dns::{Addrs, Name, Resolve, Resolving};
use reqwest::header::{ACCEPT, LOCATION};
use reqwest::{Client, Method, RequestBuilder, Url, redirect, retry};
use shopnode_base::config::Outbound;
use shopnode_base::http_client;

use self::address::is_public;

const MAX_REDIRECTS: usize = 5;
const CONNECT_TIMEOUT: Duration = Duration::from_secs(10);

/// Why a request failed.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum RequestError {
    #[error("outbound.enabled is false in the node's configuration")]
    Disabled,
    #[error("not a valid http or https URL")]
    InvalidUrl,
    #[error("the host has no public address: to allow it, add its network to outbound.allowed_networks")]
    NotPublic,
    #[error("the host name cannot be resolved")]
    UnknownHost,
    #[error("the connection failed: {0}")]
    Connection(String),
    #[error("the server took too long")]
    Timeout,
    #[error("the server responded with status {0}")]
    Status(u16),
    #[error("the server redirected more than {MAX_REDIRECTS} times")]
    Redirects,
    #[error("the file is larger than {0} bytes")]
    TooLarge(usize),
}

impl RequestError {
    /// Returns whether the same request may succeed in a moment.
    pub fn is_transient(&self) -> bool {
        matches!(self, Self::Connection(_) | Self::Status(429 | 500..=599))
    }
}

impl From<reqwest::Error> for RequestError {
    fn from(error: reqwest::Error) -> Self {
        if error.is_timeout() {
            return Self::Timeout;
        }
        let error = error.without_url();
        let mut cause: &(dyn Error + 'static) = &error;
        while let Some(source) = cause.source() {
            cause = source;
        }
        cause.downcast_ref::<Self>().cloned().unwrap_or_else(|| Self::Connection(cause.to_string()))
    }
}

#[derive(Debug)]
pub struct GuardedClient {
    guard: Guard,
    /// Built on first use, because loading the system's CA certificates is slow.
    http: OnceLock<Result<Client, RequestError>>,
}

#[derive(Debug, Clone)]
struct Guard {
    settings: Arc<Outbound>,
    /// Replaces the system's resolver.
    hosts: Option<Arc<BTreeMap<String, Vec<IpAddr>>>>,
}

impl GuardedClient {
    pub fn new(settings: Outbound) -> Self {
        Self { guard: Guard { settings: Arc::new(settings), hosts: None }, http: OnceLock::new() }
    }

    /// Returns a client for tests. It knows only these host names, and never queries DNS.
    pub fn with_hosts(settings: Outbound, hosts: BTreeMap<String, Vec<IpAddr>>) -> Self {
        Self {
            guard: Guard { settings: Arc::new(settings), hosts: Some(Arc::new(hosts)) },
            http: OnceLock::new(),
        }
    }

    pub fn is_enabled(&self) -> bool {
        self.guard.settings.enabled
    }

    /// Returns the allowed addresses of a host, for a protocol other than HTTP. The caller must connect to these only.
    ///
    /// # Errors
    /// If the host is unknown or not allowed.
    pub async fn addresses(&self, host: &str) -> Result<Vec<IpAddr>, RequestError> {
        if !self.is_enabled() {
            return Err(RequestError::Disabled);
        }
        self.guard.addresses(host).await
    }

    /// Begins a request that follows no redirect. The caller sets the deadline.
    ///
    /// # Errors
    /// If the URL is not allowed. A host name is checked when the request is sent.
    pub fn request(&self, method: Method, url: Url) -> Result<RequestBuilder, RequestError> {
        if !self.is_enabled() {
            return Err(RequestError::Disabled);
        }
        let host = url.host_str().filter(|_| matches!(url.scheme(), "http" | "https"));
        let host = host.ok_or(RequestError::InvalidUrl)?;
        // An address is not resolved. The URL parser has normalized forms such as `0x7f.1`.
        if host.trim_matches(['[', ']']).parse().is_ok_and(|address| !self.guard.allows(address)) {
            return Err(RequestError::NotPublic);
        }
        let http = self.http.get_or_init(|| {
            // A proxy would resolve the name itself.
            let builder =
                http_client::builder("http://").no_proxy().dns_resolver(Arc::new(self.guard.clone()));
            let builder = builder.redirect(redirect::Policy::none()).retry(retry::never());
            Ok(builder.connect_timeout(CONNECT_TIMEOUT).user_agent("shopnode").build()?)
        });
        Ok(http.as_ref().map_err(Clone::clone)?.request(method, url))
    }

    /// Downloads a file of one of the media types in `accept`. Each redirect is checked like the first URL.
    ///
    /// # Errors
    /// If a URL is not allowed, the server does not send the file, or a limit is exceeded.
    pub async fn download(
        &self,
        url: &str,
        accept: &str,
        max_bytes: usize,
        limit: Duration,
    ) -> Result<Bytes, RequestError> {
        let download = self.follow(url, accept, max_bytes);
        tokio::time::timeout(limit, download).await.unwrap_or(Err(RequestError::Timeout))
    }

    async fn follow(&self, url: &str, accept: &str, max_bytes: usize) -> Result<Bytes, RequestError> {
        let mut url = Url::parse(url).map_err(|_| RequestError::InvalidUrl)?;
        for _ in 0..=MAX_REDIRECTS {
            let mut response = self.request(Method::GET, url.clone())?.header(ACCEPT, accept).send().await?;
            let status = response.status();
            if let Some(location) = response.headers().get(LOCATION).filter(|_| status.is_redirection()) {
                url = url
                    .join(&String::from_utf8_lossy(location.as_bytes()))
                    .map_err(|_| RequestError::InvalidUrl)?;
                continue;
            }
            if status != reqwest::StatusCode::OK {
                return Err(RequestError::Status(status.as_u16()));
            }
            let mut body = Vec::new();
            while let Some(chunk) = response.chunk().await? {
                if body.len() + chunk.len() > max_bytes {
                    return Err(RequestError::TooLarge(max_bytes));
                }
                body.extend_from_slice(&chunk);
            }
            return Ok(body.into());
        }
        Err(RequestError::Redirects)
    }
}

impl Guard {
    fn allows(&self, address: IpAddr) -> bool {
        is_public(address) || self.settings.allowed_networks.iter().any(|network| network.contains(address))
    }

    /// Returns the allowed addresses of a host.
    async fn addresses(&self, host: &str) -> Result<Vec<IpAddr>, RequestError> {
        let mut addresses: Vec<IpAddr> = match &self.hosts {
            Some(hosts) => hosts.get(host).cloned().unwrap_or_default(),
            None => tokio::net::lookup_host((host, 0))
                .await
                .into_iter()
                .flatten()
                .map(|found| found.ip())
                .collect(),
        };
        if addresses.is_empty() {
            return Err(RequestError::UnknownHost);
        }
        addresses.retain(|address| self.allows(*address));
        if addresses.is_empty() { Err(RequestError::NotPublic) } else { Ok(addresses) }
    }
}

impl Resolve for Guard {
    fn resolve(&self, name: Name) -> Resolving {
        let guard = self.clone();
        Box::pin(async move {
            let addresses = guard.addresses(name.as_str()).await?;
            Ok(Box::new(addresses.into_iter().map(|address| SocketAddr::new(address, 0))) as Addrs)
        })
    }
}
