//! Serves paths that the shop does not have from the merchant's own storefront. The crate `edge` proxies requests and
//! stores answers.

use std::time::Duration;

use axum::body::Body;
use axum::extract::{Request, State};
use axum::response::{IntoResponse, Response};
use http::HeaderMap;
use http::header::{AUTHORIZATION, COOKIE, HOST, HeaderName, HeaderValue, SET_COOKIE};
use shop::Code;
use shopnode_api_types::cache::StorefrontCacheView;
use shopnode_base::config::Upstream;
use shopnode_telemetry::Metrics;

use super::connection::listener::Channel;
use super::handler::cookies;
use super::handler::problem::{OwnErrorBody, Problem};
use super::state::app::App;
use super::steps::compress::Foreign;
use super::steps::hygiene::ClientAddress;
use super::steps::limits::{LARGEST_BODY_BYTES, Upload};
use super::steps::local_cookies::COPY_PREFIX;
use super::steps::proxy_credentials::ProxyCredentials;
use super::steps::route::RouteName;

/// Paths that stay the shop's, also where it has no route: a later release may have one, and requests there carry secrets.
const SHOP: [&str; 4] = ["/store/v1/", "/admin/v1/", "/oauth/", "/hooks/"];
const CACHE_STATUS: HeaderName = HeaderName::from_static("cache-status");

/// The storefront behind this node.
#[derive(Debug)]
pub struct UpstreamProxy {
    proxy: shopnode_proxy::Proxy,
    cache_bytes: u64,
    gets_credentials: bool,
}

impl UpstreamProxy {
    /// Returns the configured storefront, or `None` without addresses. It gets at most `connections` requests at once.
    ///
    /// # Errors
    /// When an address is wrong, which the configuration excludes.
    pub fn open(settings: &Upstream, connections: usize) -> Result<Option<Self>, shopnode_proxy::Error> {
        if settings.addresses.is_empty() {
            return Ok(None);
        }
        let proxy = shopnode_proxy::Proxy::new(shopnode_proxy::Settings {
            addresses: settings.addresses.clone(),
            health_path: Some(settings.health_path.clone()).filter(|path| !path.is_empty()),
            health_interval: Duration::from_millis(settings.health_interval_ms),
            timeout: Duration::from_millis(settings.timeout_ms),
            outlier_failures: settings.outlier_failures,
            set_aside: Duration::from_millis(settings.set_aside_ms),
            cache_bytes: (settings.cache_mb as usize) << 20,
            body_bytes: LARGEST_BODY_BYTES as usize,
            connections,
            ..shopnode_proxy::Settings::default()
        })?;
        Ok(Some(Self {
            proxy,
            cache_bytes: settings.cache_mb << 20,
            gets_credentials: settings.forward_credentials,
        }))
    }

    pub fn cache_view(&self) -> StorefrontCacheView {
        let shopnode_proxy::Counts { hits, misses, cache_bytes, cache_entries, .. } = self.proxy.counts();
        let entries = cache_entries as u64;
        let bytes = cache_bytes as u64;
        StorefrontCacheView { entries, bytes, limit_bytes: self.cache_bytes, hits, misses }
    }

    /// Drops all stored responses.
    pub fn empty_cache(&self) {
        self.proxy.empty();
    }

    /// Writes the present sizes into the metrics.
    pub fn sample(&self, metrics: &Metrics) {
        let counts = self.proxy.counts();
        metrics.upstream.available.set(counts.upstreams_available as i64);
        metrics.upstream.entries.set(counts.cache_entries as i64);
        metrics.upstream.bytes.set(counts.cache_bytes as i64);
    }
}

/// Returns whether the storefront may get a request whose credentials the shop refuses: they may be the storefront's own, or a
/// cookie whose session has ended.
pub fn takes_refused(app: &App, headers: &HeaderMap) -> bool {
    app.storefront
        .as_ref()
        .is_some_and(|storefront| storefront.gets_credentials || !headers.contains_key(AUTHORIZATION))
}

/// Returns whether a path matches the route `/errors/{code}`, but is the storefront's, such as `/errors/404.html`.
pub fn has_error_page(app: &App, path: &str) -> bool {
    app.storefront.is_some() && path.strip_prefix("/errors/").is_some_and(|code| Code::find(code).is_none())
}

/// Answers a request whose path no route has.
pub async fn answer(State(app): State<App>, mut request: Request) -> Response {
    let path = request.uri().path();
    let storefront = app.storefront.as_ref().filter(|_| !SHOP.iter().any(|prefix| path.starts_with(prefix)));
    let Some(storefront) = storefront.filter(|_| !crate::is_console_host(&app.http, request.headers()))
    else {
        return Problem::new(Code::NotFound, "no route matches this path").into_response();
    };
    let Some(client) = client(&app, &request) else {
        return Problem::new(Code::Internal, "a step of the pipeline is missing").into_response();
    };
    if !storefront.gets_credentials {
        remove_credentials(request.headers_mut());
    } else if let Some(ProxyCredentials(field)) = request.extensions_mut().remove() {
        request.headers_mut().append(AUTHORIZATION, field);
    }
    if let Some(upload) = request.extensions().get::<Upload>() {
        upload.allow();
    }
    let mut response = match storefront.proxy.answer(request, &client).await {
        Ok(answer) => {
            let told = answer
                .headers()
                .get_all(CACHE_STATUS)
                .iter()
                .next_back()
                .is_some_and(|status| is_hit(status.as_bytes()));
            app.metrics.upstream.answered(if told { "hit" } else { "miss" });
            let mut answer = answer.map(Body::new);
            keep_own_cookies(answer.headers_mut());
            // The storefront's error pages are its own.
            answer.extensions_mut().insert(OwnErrorBody);
            answer.extensions_mut().insert(Foreign);
            answer
        }
        Err(error) => {
            app.metrics.upstream.answered("failed");
            problem(&error).into_response()
        }
    };
    response.extensions_mut().insert(RouteName("storefront".into()));
    response
}

fn is_hit(status: &[u8]) -> bool {
    status.starts_with(b"shopnode; hit")
}

fn client(app: &App, request: &Request) -> Option<shopnode_proxy::Client> {
    let address = request.extensions().get::<ClientAddress>()?.0;
    let is_https = request.extensions().get::<Channel>() == Some(&Channel::Https)
        || app.public_base.starts_with("https://");
    let host = request.headers().get(HOST).and_then(|host| host.to_str().ok());
    let host = host.or_else(|| request.uri().authority().map(http::uri::Authority::as_str));
    let scheme = if is_https { "https" } else { "http" };
    Some(shopnode_proxy::Client { address, scheme, host: host.unwrap_or_default().to_owned() })
}

fn problem(error: &shopnode_proxy::Error) -> Problem {
    let code = match error {
        shopnode_proxy::Error::Timeout | shopnode_proxy::Error::NotCached => Code::UpstreamTimeout,
        shopnode_proxy::Error::Body | shopnode_proxy::Error::Target | shopnode_proxy::Error::Upgrade => {
            Code::BadRequest
        }
        shopnode_proxy::Error::Busy => {
            return Problem::new(Code::Overloaded, error.to_string()).retry_after(1);
        }
        shopnode_proxy::Error::Unreachable | shopnode_proxy::Error::Address(_) => Code::UpstreamUnavailable,
    };
    Problem::new(code, error.to_string())
}

/// Removes what proves to the shop who the caller is: tokens, and the shop's own cookies. Other cookies stay.
fn remove_credentials(headers: &mut HeaderMap) {
    headers.remove(AUTHORIZATION);
    let own: Vec<HeaderName> =
        headers.keys().filter(|name| name.as_str().starts_with("shopnode-")).cloned().collect();
    for name in own {
        headers.remove(name);
    }
    let fields: Vec<HeaderValue> = headers.get_all(COOKIE).iter().cloned().collect();
    headers.remove(COOKIE);
    let pairs = fields.iter().flat_map(|field| field.as_bytes().split(|byte| *byte == b';'));
    let others: Vec<&[u8]> = pairs.map(<[u8]>::trim_ascii).filter(|pair| !is_own(pair)).collect();
    if let Ok(field) = HeaderValue::from_bytes(&others.join(&b"; "[..]))
        && !field.is_empty()
    {
        headers.insert(COOKIE, field);
    }
}

/// Removes cookies by which the storefront would sign somebody in to the shop.
fn keep_own_cookies(headers: &mut HeaderMap) {
    let fields: Vec<HeaderValue> = headers.get_all(SET_COOKIE).iter().cloned().collect();
    if fields.iter().any(|field| is_own(field.as_bytes())) {
        headers.remove(SET_COOKIE);
        for field in fields.into_iter().filter(|field| !is_own(field.as_bytes())) {
            headers.append(SET_COOKIE, field);
        }
    }
}

/// Returns whether a pair `name=value` is a cookie of the shop.
fn is_own(pair: &[u8]) -> bool {
    let name = pair.split(|byte| *byte == b'=').next().unwrap_or_default().trim_ascii();
    let name = name.strip_prefix(COPY_PREFIX.as_bytes()).unwrap_or(name);
    cookies::OWN.iter().any(|own| name.eq_ignore_ascii_case(own.as_bytes()))
}

#[cfg(test)]
mod tests {
    use http::HeaderMap;
    use http::header::{AUTHORIZATION, COOKIE, SET_COOKIE};

    use super::{keep_own_cookies, remove_credentials};

    #[test]
    fn the_storefront_never_sees_who_is_signed_in() {
        let mut headers = HeaderMap::new();
        for (name, value) in [
            ("authorization", "Bearer x"),
            ("shopnode-cart-token", "x"),
            ("cookie", "theme=dark; __Host-shop=secret;__Host-staff=secret"),
            ("accept", "*/*"),
        ] {
            headers.insert(name, value.parse().unwrap());
        }
        headers.append(COOKIE, "__Host-ticket=secret; basket=1".parse().unwrap());
        remove_credentials(&mut headers);
        assert!(!headers.contains_key(AUTHORIZATION) && !headers.contains_key("shopnode-cart-token"));
        assert_eq!(headers.get_all(COOKIE).iter().collect::<Vec<_>>(), ["theme=dark; basket=1"]);
        headers.insert(COOKIE, "__Host-shop=secret".parse().unwrap());
        remove_credentials(&mut headers);
        assert!(!headers.contains_key(COOKIE));
    }

    #[test]
    fn the_storefront_cannot_sign_anybody_in() {
        let mut headers = HeaderMap::new();
        headers.append(SET_COOKIE, "theme=dark".parse().unwrap());
        headers.append(SET_COOKIE, "__Host-shop=stolen; Path=/".parse().unwrap());
        headers.append(SET_COOKIE, "local-__Host-shop=stolen; Path=/".parse().unwrap());
        keep_own_cookies(&mut headers);
        assert_eq!(headers.get_all(SET_COOKIE).iter().collect::<Vec<_>>(), ["theme=dark"]);
    }
}
