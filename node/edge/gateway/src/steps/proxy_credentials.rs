//! A proxy that asks for a password, as in front of a staging shop, passes the browser's `Authorization` on. That field is
//! not meant for the shop, so later steps do not see it.

use axum::extract::Request;
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use http::header::{AUTHORIZATION, HeaderMap, HeaderValue};
use percent_encoding::percent_decode;
use shop::ids::ClientId;
use shopnode_auth::ApiKeySecret;

/// The schemes beside `Basic` that browsers send by themselves.
const BROWSER_SCHEMES: [&str; 3] = ["digest", "negotiate", "ntlm"];

/// The field that was removed from a request. A storefront may get it.
#[derive(Debug, Clone)]
pub struct ProxyCredentials(pub HeaderValue);

/// Moves a proxy's `Authorization` from the header fields to the extensions.
pub fn take(request: &mut Request) {
    let fields = || request.headers().get_all(AUTHORIZATION).iter();
    let Some(found) = fields().find(|field| is_for_proxy(field)).cloned() else { return };
    let own: Vec<HeaderValue> = fields().filter(|field| !is_for_proxy(field)).cloned().collect();
    request.headers_mut().remove(AUTHORIZATION);
    for field in own {
        request.headers_mut().append(AUTHORIZATION, field);
    }
    request.extensions_mut().insert(ProxyCredentials(found));
}

/// Returns whether a request has an `Authorization` that is meant for the shop.
pub fn has_own(headers: &HeaderMap) -> bool {
    !headers.get_all(AUTHORIZATION).iter().all(is_for_proxy)
}

fn is_for_proxy(field: &HeaderValue) -> bool {
    let mut words = field.as_bytes().split(|byte| *byte == b' ').filter(|word| !word.is_empty());
    let scheme = words.next().unwrap_or_default();
    if scheme.eq_ignore_ascii_case(b"basic") {
        return !is_of_shop(&STANDARD.decode(words.next().unwrap_or_default()).unwrap_or_default());
    }
    BROWSER_SCHEMES.iter().any(|known| scheme.eq_ignore_ascii_case(known.as_bytes()))
}

/// Returns whether `user:password` has a client's id, as the token endpoint takes it (RFC 6749, section 2.3.1), or an API
/// key. Their sender does not expect to be a guest.
fn is_of_shop(pair: &[u8]) -> bool {
    let pair = percent_decode(pair).decode_utf8_lossy();
    pair.split(':').any(|part| part.parse::<ClientId>().is_ok() || ApiKeySecret::parse(part).is_some())
}
