//! What caches between the shop and its customers may do with public responses. They are not invalidated, so by default they
//! ask each time.

use http::HeaderMap;
use http::header::{CACHE_CONTROL, HeaderName, HeaderValue};
use shopnode_base::config;

/// For content delivery networks alone (RFC 9213).
pub(crate) const CDN_CACHE_CONTROL: HeaderName = HeaderName::from_static("cdn-cache-control");
/// For how long such a network may show an old response while it fetches the new one, and while no node answers (RFC 5861).
const STALE_S: [u64; 2] = [60, 86_400];

#[derive(Debug)]
pub struct Outside {
    shared_s: u64,
    cdn_s: u64,
}

impl Outside {
    pub fn new(settings: &config::Cache) -> Outside {
        Outside { shared_s: settings.shared_max_age_s.into(), cdn_s: settings.cdn_max_age_s.into() }
    }

    /// Adds the fields to a public answer.
    pub fn add_to(&self, headers: &mut HeaderMap) {
        self.end_in(u64::MAX, headers);
    }

    /// Sets the fields of a response that stays valid for `millis`. No event tells a merchant to purge it when a sale ends.
    pub fn end_in(&self, millis: u64, headers: &mut HeaderMap) {
        let value = |text: String| HeaderValue::try_from(text).ok();
        // `s-maxage` forbids old answers after that time (RFC 9111, section 5.2.2.10), so `STALE_S` would say nothing here.
        let shared = match self.shared_s.min(millis / 1_000) {
            0 => None,
            seconds => value(format!("public, max-age=0, s-maxage={seconds}")),
        };
        headers.insert(CACHE_CONTROL, shared.unwrap_or(HeaderValue::from_static("no-cache")));
        let fresh = self.cdn_s.min(millis / 1_000);
        let [fetching, failing] = STALE_S.map(|seconds| seconds.min(millis / 1_000 - fresh));
        if self.cdn_s > 0
            && let Some(cdn) = value(format!(
                "public, max-age={fresh}, stale-while-revalidate={fetching}, stale-if-error={failing}"
            ))
        {
            headers.insert(CDN_CACHE_CONTROL, cdn);
        }
    }
}
