//! The host name by which a client has reached the shop.

use std::net::IpAddr;

use axum::extract::Request;
use http::header::HOST;

/// Returns the host name of a request, or nothing if it has none. It is not validated.
pub(crate) fn of_request(request: &Request) -> &str {
    let field = request.headers().get(HOST).and_then(|host| host.to_str().ok());
    field.map(without_port).or(request.uri().host()).unwrap_or_default()
}

/// Returns the host name of an absolute URL.
pub(crate) fn of_url(url: &str) -> &str {
    without_port(url.split('/').nth(2).unwrap_or_default())
}

fn without_port(authority: &str) -> &str {
    authority.rsplit_once(':').filter(|(_, port)| !port.ends_with(']')).map_or(authority, |(host, _)| host)
}

/// Returns whether a host name stands for the client's own machine (Secure Contexts, section 3.1).
pub(crate) fn is_loopback(host: &str) -> bool {
    host.rsplit('.').next().is_some_and(|last| last.eq_ignore_ascii_case("localhost"))
        || host.trim_matches(['[', ']']).parse::<IpAddr>().is_ok_and(|address| address.is_loopback())
}
