//! The origins from which pages of apps may call the shop. They follow from the redirect addresses of all apps, and stay in memory
//! for a moment.

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use reqwest::Url;
use shop::oauth::redirect_uris;
use tokio::sync::Mutex;

use super::app::App;

/// How long they are kept before the node reads them again.
const KEPT: Duration = Duration::from_secs(2);
/// How long a request waits for them. It has no deadline yet.
const READ_LIMIT: Duration = Duration::from_secs(2);
/// The most apps that are read. Pages of further ones cannot call the shop.
const MAX_APPS: usize = 10_000;

/// The origins of all apps, and when they were read.
#[derive(Debug, Default)]
pub struct Origins(Mutex<Option<(Instant, BTreeSet<String>)>>);

impl Origins {
    /// Returns whether an app has registered a redirect address of this origin. If the state cannot be read, the last known
    /// origins count.
    pub async fn has(&self, app: &App, origin: &str) -> bool {
        let mut known = self.0.lock().await;
        if known.as_ref().is_none_or(|(read_at, _)| read_at.elapsed() >= KEPT) {
            let reading = app.read_local(|view| Ok(redirect_uris(view, MAX_APPS)?));
            match tokio::time::timeout(READ_LIMIT, reading).await {
                Ok(Ok(read)) => {
                    let origins = read.value.iter().filter_map(|uri| origin_of(uri)).collect();
                    *known = Some((Instant::now(), origins));
                }
                Ok(Err(problem)) => {
                    tracing::debug!(code = problem.code().as_str(), "the apps cannot be read")
                }
                // The requests that wait for the lock do not try again.
                Err(_) => known.get_or_insert_with(|| (Instant::now(), BTreeSet::new())).0 = Instant::now(),
            }
        }
        known.as_ref().is_some_and(|(_, origins)| origins.contains(origin))
    }
}

/// Returns the origin of an address as browsers write it (RFC 6454, section 6.2), or `None` without https.
fn origin_of(uri: &str) -> Option<String> {
    let url = Url::parse(uri).ok().filter(|url| url.scheme() == "https")?;
    Some(url.origin().ascii_serialization())
}

#[cfg(test)]
mod tests {
    use super::origin_of;

    #[test]
    fn only_addresses_with_https_have_an_origin() {
        let check = |uri: &str, expect: Option<&str>| assert_eq!(origin_of(uri).as_deref(), expect, "{uri}");
        check("https://APP.example/cb?a=b", Some("https://app.example"));
        check("https://app.example:443/cb", Some("https://app.example"));
        check("https://app.example:8443/cb", Some("https://app.example:8443"));
        for none in ["http://127.0.0.1/cb", "http://localhost:3000/cb", "com.example.app:/cb", ""] {
            check(none, None);
        }
    }
}
