//! Step 2: rejects ambiguous requests, removes header fields that only a proxy or one hop may set, and finds the
//! client's address.

use std::net::{IpAddr, Ipv4Addr};

use axum::extract::Request;
use http::header::{CONNECTION, CONTENT_LENGTH, HOST, HeaderName, TE, TRAILER, TRANSFER_ENCODING, UPGRADE};
use http::{HeaderMap, Version};
use shop::Code;
use shopnode_base::config::Cidr;

use super::{internal, proxy_credentials};
use crate::connection::head_guard::REFUSED;
use crate::connection::serve::Peer;
use crate::handler::problem::Problem;
use crate::state::app::App;

/// The address of the client: that of the peer, or the one that trusted proxies report.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ClientAddress(pub IpAddr);

const FORWARDED_FOR: HeaderName = HeaderName::from_static("x-forwarded-for");
/// Header fields that are valid for one hop only (RFC 9110, section 7.6.1).
const HOP_BY_HOP: [HeaderName; 8] = [
    CONNECTION,
    TE,
    TRAILER,
    TRANSFER_ENCODING,
    UPGRADE,
    HeaderName::from_static("keep-alive"),
    HeaderName::from_static("proxy-connection"),
    HeaderName::from_static("proxy-authorization"),
];
/// The most addresses of `X-Forwarded-For` that are read.
const MAX_PROXIES: usize = 16;

/// Rejects a request, or removes the fields that it must not have.
///
/// # Errors
/// `bad_request` and similar codes for a request that two parsers could read differently.
pub fn clean(app: &App, request: &mut Request) -> Result<(), Problem> {
    refuse(request)?;
    let peer =
        request.extensions().get::<Peer>().map_or(IpAddr::V4(Ipv4Addr::UNSPECIFIED), |peer| peer.0.ip());
    let address = client_address(peer.to_canonical(), request.headers(), &app.http.trusted_proxies);
    request.extensions_mut().insert(ClientAddress(address));
    internal::mark(&app.http, request);
    strip(request.headers_mut());
    proxy_credentials::take(request);
    Ok(())
}

fn refuse(request: &Request) -> Result<(), Problem> {
    let bad = |detail: &str| Err(Problem::new(Code::BadRequest, detail));
    let headers = request.headers();
    if let Some(refused) = headers.get(REFUSED) {
        let (code, detail) = refused.to_str().ok().and_then(|text| text.split_once("; ")).unwrap_or_default();
        return Err(Problem::new(Code::parse(code).unwrap_or(Code::BadRequest), detail));
    }
    // On a socket, `HeadGuard` has already checked these. The checks here cover every other way into the pipeline.
    if headers.contains_key(CONTENT_LENGTH) && headers.contains_key(TRANSFER_ENCODING) {
        return bad("the request has both Content-Length and Transfer-Encoding");
    }
    if headers.get_all(CONTENT_LENGTH).iter().count() > 1 {
        return bad("the request has multiple Content-Length headers");
    }
    check_host(request)?;
    check_path(request.uri().path()).or_else(bad)
}

fn check_host(request: &Request) -> Result<(), Problem> {
    let bad = |detail: &str| Err(Problem::new(Code::BadRequest, detail));
    let mut hosts = request.headers().get_all(HOST).iter();
    let authority = request.uri().authority().map(http::uri::Authority::as_str);
    match (hosts.next(), hosts.next()) {
        (Some(_), Some(_)) => bad("the request has multiple Host headers"),
        (None, _) if authority.is_none() && request.version() >= Version::HTTP_11 => {
            bad("the Host header is missing")
        }
        (Some(host), None) => {
            let host = host.to_str().unwrap_or_default();
            let sound = host.parse::<http::uri::Authority>().is_ok() && !host.contains('@');
            match authority {
                _ if !sound => bad("the Host header is not a valid host and port"),
                Some(authority) if !authority.eq_ignore_ascii_case(host) => {
                    bad("the Host header does not match the request target")
                }
                _ => Ok(()),
            }
        }
        (None, _) => Ok(()),
    }
}

/// Rejects a path that a proxy could read differently: with `.` or `..` segments, encoded separators or control
/// characters.
fn check_path(path: &str) -> Result<(), &'static str> {
    // A SKU may have separators. Without two dots, even a proxy that decodes them stays among the routes of products.
    let may_have_sku = || {
        path.starts_with("/admin/v1/products/")
            && !["..", "%252e", "%252E"].iter().any(|dots| path.contains(dots))
    };
    let bytes = path.as_bytes();
    let mut at = 0;
    while let Some(found) = bytes[at..].iter().position(|byte| *byte == b'%') {
        at += found + 1;
        let decoded = bytes.get(at..at + 2).and_then(|pair| {
            let text = std::str::from_utf8(pair).ok()?;
            pair.iter().all(u8::is_ascii_hexdigit).then(|| u8::from_str_radix(text, 16).ok())?
        });
        match decoded {
            None => return Err("the path has an invalid percent-encoding"),
            Some(b'/' | b'\\' | b'%') if may_have_sku() => {}
            Some(b'/' | b'\\' | b'.' | b'%') => {
                return Err("the path has an encoded separator, dot or percent sign");
            }
            Some(control) if control < 0x20 || control == 0x7f => {
                return Err("the path has an encoded control character");
            }
            Some(_) => {}
        }
    }
    if path.contains('\\') || path.contains("//") {
        return Err("the path has an empty segment or a backslash");
    }
    if path.split('/').any(|segment| segment == "." || segment == "..") {
        return Err("the path has a `.` or `..` segment");
    }
    Ok(())
}

/// Returns the peer's address. If the peer is a trusted proxy, returns the last forwarded address that is not a
/// trusted proxy.
fn client_address(peer: IpAddr, headers: &HeaderMap, trusted: &[Cidr]) -> IpAddr {
    let is_trusted = |address: IpAddr| trusted.iter().any(|range| range.contains(address));
    if !is_trusted(peer) {
        return peer;
    }
    let mut address = peer;
    // As bytes, because the client writes the first elements, and must not make the proxy's unreadable.
    let fields = headers.get_all(FORWARDED_FOR).iter().rev();
    let elements = fields.flat_map(|field| field.as_bytes().rsplit(|byte| *byte == b','));
    for element in elements.map(<[u8]>::trim_ascii).filter(|element| !element.is_empty()).take(MAX_PROXIES) {
        let Some(next) = forwarded_address(element) else { break };
        address = next.to_canonical();
        if !is_trusted(address) {
            break;
        }
    }
    address
}

/// Reads an element of `X-Forwarded-For`. Some proxies add the client's port, brackets or quotation marks.
fn forwarded_address(element: &[u8]) -> Option<IpAddr> {
    let text = std::str::from_utf8(element).ok()?.trim_matches('"');
    let address = |text: &str| text.trim_matches(['[', ']']).parse().ok();
    address(text)
        .or_else(|| address(text.rsplit_once(':').filter(|(_, port)| port.parse::<u16>().is_ok())?.0))
}

fn strip(headers: &mut HeaderMap) {
    let named: Vec<HeaderName> = headers
        .get_all(CONNECTION)
        .iter()
        .filter_map(|value| value.to_str().ok())
        .flat_map(|text| text.split(','))
        .filter_map(|name| name.trim().parse().ok())
        .collect();
    // `Connection` must not remove fields that later steps need.
    let spared = [HOST, CONTENT_LENGTH, http::header::AUTHORIZATION, http::header::CONTENT_TYPE];
    for name in named.iter().filter(|name| !spared.contains(name)) {
        headers.remove(name);
    }
    let unwanted: Vec<HeaderName> = headers
        .keys()
        .filter(|name| {
            let is_for_one_hop = HOP_BY_HOP.contains(name);
            let name = name.as_str();
            is_for_one_hop
                || name.starts_with("x-forwarded-")
                || matches!(name, "forwarded" | "x-real-ip" | "x-original-url" | "x-rewrite-url")
        })
        .cloned()
        .collect();
    for name in unwanted {
        headers.remove(name);
    }
}

#[cfg(test)]
mod tests {
    use http::HeaderMap;

    use super::{check_path, client_address, strip};

    #[test]
    fn a_path_has_one_meaning() {
        for path in ["/", "/store/v1/products/green-tea", "/store/v1/products/caf%C3%A9", "/a..b/.c"] {
            assert_eq!(check_path(path), Ok(()), "{path}");
        }
        for path in [
            "/a/../b",
            "/..",
            "/.",
            "/a/./b",
            "/a//b",
            "/a%2fb",
            "/a%2Fb",
            "/a%5cb",
            "/a\\b",
            "/a%00",
            "/a%0a",
            "/%2e%2e/b",
            "/a%",
            "/a%zz",
            "/a%2",
            "/a%252f",
            "/admin/v1/products/..%2Fsettings",
            "/admin/v1/products/%2e%2e%2Fsettings",
            "/admin/v1/products/%252e%252e%2Fsettings",
        ] {
            assert!(check_path(path).is_err(), "{path}");
        }
    }

    #[test]
    fn only_trusted_proxies_are_believed() {
        let check = |peer: &str, forwarded: &[&str], trusted: &[&str], expect: &str| {
            let mut headers = HeaderMap::new();
            for text in forwarded {
                headers.append("x-forwarded-for", text.as_bytes().try_into().unwrap());
            }
            let trusted: Vec<_> = trusted.iter().map(|range| range.parse().unwrap()).collect();
            let address = client_address(peer.parse().unwrap(), &headers, &trusted);
            assert_eq!(address.to_string(), expect, "{peer} {forwarded:?} {trusted:?}");
        };
        check("192.0.2.1", &["203.0.113.9"], &[], "192.0.2.1");
        check("192.0.2.1", &["203.0.113.9"], &["192.0.2.0/24"], "203.0.113.9");
        check("192.0.2.1", &["1.1.1.1, 203.0.113.9, 192.0.2.7"], &["192.0.2.0/24"], "203.0.113.9");
        check("192.0.2.1", &["1.1.1.1", "203.0.113.9"], &["192.0.2.0/24"], "203.0.113.9");
        check("192.0.2.1", &["nonsense"], &["192.0.2.0/24"], "192.0.2.1");
        for (forwarded, client) in [
            ("203.0.113.9:50123", "203.0.113.9"),
            ("203.0.113.9:50123, 192.0.2.7:443", "203.0.113.9"),
            ("[2001:db8::1]:50123", "2001:db8::1"),
            ("[2001:db8::1]", "2001:db8::1"),
            ("2001:db8::1:443", "2001:db8::1:443"),
            ("2001:db8::1:50123", "2001:db8::1"),
            ("\"[::ffff:203.0.113.9]:1\"", "203.0.113.9"),
            ("203.0.113.9, ", "203.0.113.9"),
            ("Köln, 203.0.113.9", "203.0.113.9"),
            ("203.0.113.9, unknown", "192.0.2.1"),
            ("203.0.113.9:port", "192.0.2.1"),
        ] {
            check("192.0.2.1", &[forwarded], &["192.0.2.0/24"], client);
        }
    }

    #[test]
    fn what_a_hop_says_is_stripped() {
        let mut headers = HeaderMap::new();
        for (name, value) in [
            ("connection", "keep-alive, x-inner, authorization"),
            ("keep-alive", "timeout=5"),
            ("x-inner", "1"),
            ("x-forwarded-for", "1.1.1.1"),
            ("x-forwarded-proto", "https"),
            ("forwarded", "for=1.1.1.1"),
            ("x-real-ip", "1.1.1.1"),
            ("te", "trailers"),
            ("authorization", "Bearer x"),
            ("idempotency-key", "k"),
        ] {
            headers.insert(name, value.parse().unwrap());
        }
        strip(&mut headers);
        let mut left: Vec<&str> = headers.keys().map(http::HeaderName::as_str).collect();
        left.sort_unstable();
        assert_eq!(left, ["authorization", "idempotency-key"]);
    }
}
