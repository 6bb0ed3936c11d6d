//! The header fields that a proxy removes and adds.

use std::net::IpAddr;

use http::header::{
    CONNECTION, COOKIE, FORWARDED, HOST, PROXY_AUTHENTICATE, PROXY_AUTHORIZATION, TE, TRAILER,
    TRANSFER_ENCODING, UPGRADE, VIA,
};
use http::{HeaderMap, HeaderName, HeaderValue};

const X_FORWARDED_FOR: HeaderName = HeaderName::from_static("x-forwarded-for");
const X_FORWARDED_HOST: HeaderName = HeaderName::from_static("x-forwarded-host");
const X_FORWARDED_PROTO: HeaderName = HeaderName::from_static("x-forwarded-proto");
const HOP_BY_HOP: [HeaderName; 9] = [
    CONNECTION,
    HeaderName::from_static("keep-alive"),
    HeaderName::from_static("proxy-connection"),
    PROXY_AUTHENTICATE,
    PROXY_AUTHORIZATION,
    TE,
    TRAILER,
    TRANSFER_ENCODING,
    UPGRADE,
];

/// The sender of a request, as the caller knows it.
#[derive(Debug, Clone)]
pub struct Client {
    pub address: IpAddr,
    /// `http` or `https`.
    pub scheme: &'static str,
    /// The host that the client asked for.
    pub host: String,
}

/// Removes the fields that are for one connection alone (RFC 9110, section 7.6.1).
pub fn remove_hop_by_hop(headers: &mut HeaderMap) {
    let fields = headers.get_all(CONNECTION).iter().filter_map(|value| value.to_str().ok());
    let named = fields.flat_map(|field| field.split(',')).filter_map(|name| name.trim().parse().ok());
    let named: Vec<HeaderName> = named.collect();
    for name in named.iter().chain(&HOP_BY_HOP) {
        headers.remove(name);
    }
}

/// Joins the cookies that HTTP/2 sends in several fields. An upstream expects one (RFC 9113, section 8.2.3).
pub fn join_cookies(headers: &mut HeaderMap) {
    let fields: Vec<&[u8]> = headers.get_all(COOKIE).iter().map(HeaderValue::as_bytes).collect();
    if fields.len() > 1
        && let Ok(joined) = HeaderValue::from_bytes(&fields.join(&b"; "[..]))
    {
        headers.insert(COOKIE, joined);
    }
}

/// Says who asked, in place of what the client says of itself (RFC 7239).
pub fn add_forwarded(headers: &mut HeaderMap, client: &Client) {
    let address = match client.address {
        IpAddr::V4(address) => address.to_string(),
        IpAddr::V6(address) => format!("\"[{address}]\""),
    };
    let forwarded = format!("for={address};host=\"{}\";proto={}", client.host, client.scheme);
    let values = [
        (FORWARDED, forwarded),
        (X_FORWARDED_FOR, client.address.to_string()),
        (X_FORWARDED_HOST, client.host.clone()),
        (X_FORWARDED_PROTO, client.scheme.to_owned()),
        (HOST, client.host.clone()),
    ];
    for (name, value) in values {
        match HeaderValue::from_str(&value) {
            Ok(value) => headers.insert(name, value),
            Err(_) => headers.remove(name),
        };
    }
    add_via(headers);
}

pub fn add_via(headers: &mut HeaderMap) {
    headers.append(VIA, HeaderValue::from_static("1.1 shopnode"));
}

#[cfg(test)]
mod tests {
    use http::header::{ACCEPT, CONNECTION};
    use http::{HeaderMap, HeaderValue};

    use super::{Client, add_forwarded, remove_hop_by_hop};

    #[test]
    fn fields_of_the_connection_stay_behind() {
        let mut headers = HeaderMap::new();
        headers.insert(CONNECTION, HeaderValue::from_static("close, X-Own"));
        headers.insert("x-own", HeaderValue::from_static("1"));
        headers.insert("keep-alive", HeaderValue::from_static("5"));
        headers.insert(ACCEPT, HeaderValue::from_static("*/*"));
        remove_hop_by_hop(&mut headers);
        assert_eq!(headers.keys().collect::<Vec<_>>(), [ACCEPT]);
    }

    #[test]
    fn a_client_cannot_say_that_it_is_another() {
        let mut headers = HeaderMap::new();
        headers.insert("x-forwarded-for", HeaderValue::from_static("10.0.0.1"));
        let address = "2001:db8::1".parse().unwrap();
        add_forwarded(&mut headers, &Client { address, scheme: "https", host: "shop.example".to_owned() });
        assert_eq!(headers["x-forwarded-for"], "2001:db8::1");
        assert_eq!(headers["forwarded"], "for=\"[2001:db8::1]\";host=\"shop.example\";proto=https");
    }
}
