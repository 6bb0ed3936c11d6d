//! Makes the shop's cookies work over plain HTTP on a loopback host: with `shopnode dev`, or through an SSH tunnel.
//!
//! WebKit refuses `Secure` cookies there, which the prefix `__Host-` requires. So each cookie is also set as a copy without
//! either, and a copy counts where the original is missing. Handlers see only the originals.

use std::collections::BTreeSet;

use axum::extract::Request;
use http::header::{COOKIE, HeaderMap, HeaderValue, ORIGIN, SET_COOKIE};
use shopnode_base::config::Http;

use crate::handler::host;

/// A copy's name is this and the original's name, so scripts that search for that name find it.
pub(crate) const COPY_PREFIX: &str = "local-";
const HOST_PREFIX: &str = "__Host-";

/// The cookies of a request to a loopback host of a shop without an HTTPS address.
#[derive(Default)]
pub struct LocalCookies {
    /// Whether the browser uses HTTPS after all, through a proxy that replaces `Host`.
    is_behind_https: bool,
}

impl LocalCookies {
    /// Gives the copies in a request their original names. Returns `None` for any other host or shop.
    pub(crate) fn restore(http: &Http, request: &mut Request) -> Option<Self> {
        let mut urls = http.public_url.iter().chain(&http.console_url);
        let has_https = http.is_tls() || urls.any(|url| url.scheme() == "https");
        if has_https || !host::is_loopback(host::of_request(request)) {
            return None;
        }
        let headers = request.headers_mut();
        if let Some(restored) = restored(headers) {
            headers.insert(COOKIE, restored);
        }
        let schemes = [headers.get(ORIGIN), headers.get("x-forwarded-proto")];
        let is_behind_https = schemes.iter().flatten().any(|value| value.as_bytes().starts_with(b"https"));
        Some(Self { is_behind_https })
    }

    /// Adds a copy of each cookie that a response sets or deletes.
    pub fn add_copies(&self, response: &mut HeaderMap) {
        let fields = response.get_all(SET_COOKIE).iter().filter_map(|field| field.to_str().ok());
        let copies: Vec<HeaderValue> = fields
            .filter(|field| field.starts_with(HOST_PREFIX))
            .filter(|field| !self.is_behind_https || field.contains("; Max-Age=0;"))
            .filter_map(|field| format!("{COPY_PREFIX}{}", field.replace("; Secure", "")).parse().ok())
            .collect();
        for copy in copies {
            response.append(SET_COOKIE, copy);
        }
    }
}

/// Returns the new value of `Cookie`, or `None` if it has no copy.
fn restored(request: &HeaderMap) -> Option<HeaderValue> {
    let fields = request.get_all(COOKIE).iter();
    let pairs = fields.flat_map(|field| field.as_bytes().split(|byte| *byte == b';')).map(<[u8]>::trim_ascii);
    let (copies, mut kept): (Vec<_>, Vec<_>) = pairs.partition(|pair| original(pair).is_some());
    if copies.is_empty() {
        return None;
    }
    let names: BTreeSet<_> = kept.iter().map(|pair| name(pair)).collect();
    kept.extend(copies.into_iter().filter_map(original).filter(|pair| !names.contains(name(pair))));
    HeaderValue::from_bytes(&kept.join(&b"; "[..])).ok()
}

fn original(pair: &[u8]) -> Option<&[u8]> {
    pair.strip_prefix(COPY_PREFIX.as_bytes()).filter(|rest| rest.starts_with(HOST_PREFIX.as_bytes()))
}

fn name(pair: &[u8]) -> &[u8] {
    pair.split(|byte| *byte == b'=').next().unwrap_or_default()
}
