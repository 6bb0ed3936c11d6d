//! Recognises requests that come straight from a private network.
//!
//! A proxy usually has a private address too, whether or not `http.trusted_proxies` lists it. So any sign of one counts.

use std::net::IpAddr;

use axum::extract::Request;
use http::HeaderName;
use http::header::{HOST, HeaderValue};
use reqwest::Url;
use shopnode_base::config::Http;

use super::console_host::is_host_of;
use crate::connection::serve::{Peer, ViaProxy};

/// The fields that proxies add, beside `X-Forwarded-*`.
const OF_PROXIES: [&str; 7] = [
    "forwarded",
    "via",
    "x-real-ip",
    "x-client-ip",
    "true-client-ip",
    "cf-connecting-ip",
    "x-envoy-external-address",
];

/// Marks a request that comes from a private network, and not through a proxy.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Internal;

/// Must be called before the fields of proxies are removed.
pub(super) fn mark(http: &Http, request: &mut Request) {
    let extensions = request.extensions();
    let is_internal = extensions.get::<Peer>().is_some_and(|peer| is_private(peer.0.ip()))
        && extensions.get::<ViaProxy>().is_none()
        && !request.headers().keys().any(is_of_proxy)
        && !names_public_host(http, request);
    if is_internal {
        request.extensions_mut().insert(Internal);
    }
}

/// A TCP proxy adds no field, but its visitors ask for the shop by its public name.
fn names_public_host(http: &Http, request: &Request) -> bool {
    let target = request.uri().authority().and_then(|host| HeaderValue::from_str(host.as_str()).ok());
    let host = request.headers().get(HOST).or(target.as_ref());
    let mut urls = [&http.public_url, &http.console_url].into_iter().flatten();
    urls.any(|url| has_public_name(url) && is_host_of(Some(url), host))
}

fn has_public_name(url: &Url) -> bool {
    url.domain().is_some_and(|name| name != "localhost" && !name.ends_with(".localhost"))
}

fn is_of_proxy(name: &HeaderName) -> bool {
    name.as_str().starts_with("x-forwarded-") || OF_PROXIES.contains(&name.as_str())
}

fn is_private(address: IpAddr) -> bool {
    match address.to_canonical() {
        IpAddr::V4(address) => {
            // VPNs and Kubernetes use the shared address space (RFC 6598).
            let is_shared = matches!(address.octets(), [100, 64..=127, _, _]);
            address.is_loopback() || address.is_private() || address.is_link_local() || is_shared
        }
        IpAddr::V6(address) => {
            address.is_loopback() || address.is_unique_local() || address.is_unicast_link_local()
        }
    }
}
