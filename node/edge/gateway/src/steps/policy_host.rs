//! Names the shop's host in the sources of a content security policy that limit only the path, such as `*:*/cart/`.
//!
//! CSP Level 3 allows these (section 2.3.1), but WebKit ignores them. A page names the public host when it is rendered. Any
//! other host is added after the cache, so one request's `Host` never reaches another's page. The wildcard stays for hosts
//! that a proxy hides, or that the grammar cannot express.

use axum::extract::Request;
use http::header::{CONTENT_SECURITY_POLICY, Entry, HeaderMap, HeaderValue};

use crate::handler::host;
use crate::handler::reader::is_page;

/// RFC 1035, section 2.3.4.
const MAX_HOST_BYTES: usize = 255;

/// Returns the sources that allow a path of the shop at `public_base`, on any of its hosts.
pub fn path_sources(public_base: &str, path: &str) -> String {
    with_host(&format!("*:*{path}"), host::of_url(public_base))
}

/// Returns the host of a request for a page, unless that is the public one.
pub(crate) fn other_host(public_base: &str, request: &Request) -> Option<String> {
    let name = host::of_request(request);
    (name != host::of_url(public_base) && is_page(request.uri().path())).then(|| name.to_owned())
}

pub(crate) fn add(host: &str, response: &mut HeaderMap) {
    let Entry::Occupied(policies) = response.entry(CONTENT_SECURITY_POLICY) else { return };
    for policy in policies {
        let text = policy.to_str().ok().filter(|text| text.contains("*:*/"));
        if let Some(Ok(named)) = text.map(|text| HeaderValue::try_from(with_host(text, host))) {
            *policy = named;
        }
    }
}

fn with_host(policy: &str, host: &str) -> String {
    // Any other character could end the source or the directive.
    let is_valid = (1..=MAX_HOST_BYTES).contains(&host.len())
        && host.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-.".contains(&byte));
    let mut named = String::with_capacity(2 * policy.len());
    for source in policy.split_inclusive([' ', ';']) {
        if is_valid && let Some(path) = source.strip_prefix("*:*/") {
            named.extend([host, ":*/", path.trim_end_matches([' ', ';']), " "]);
        }
        named.push_str(source);
    }
    named
}
