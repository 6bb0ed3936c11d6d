//! A visitor's consent to third-party services. Its cookie has the version of the services, and then each purpose after a dot.

use http::HeaderMap;
use shop::storefront::{Purpose, Services};

use crate::handler::cookies::{CONSENT, cookie};

/// Returns whether the visitor has agreed to a purpose of these very services.
pub fn has_consent(services: &Services, headers: &HeaderMap, purpose: Purpose) -> bool {
    cookie(headers, CONSENT).and_then(|value| value.split_once('.')).is_some_and(|(asked, purposes)| {
        asked == version(services)
            && purposes.split('.').any(|agreed| agreed == purpose.as_str())
            && !has_opted_out(headers, purpose)
    })
}

/// Returns whether the browser refuses a purpose on every site (W3C, Global Privacy Control).
pub fn has_opted_out(headers: &HeaderMap, purpose: Purpose) -> bool {
    purpose == Purpose::Marketing && headers.get_all("sec-gpc").iter().any(|value| value == "1")
}

/// It has the time, because a restored shop uses revisions again.
pub fn version(services: &Services) -> String {
    format!("{}-{}", services.revision, services.updated_at.millis())
}
