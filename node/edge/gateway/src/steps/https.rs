//! Redirects plain HTTP to https, and tells browsers to use only https.

use axum::body::Body;
use axum::extract::Request;
use axum::response::{IntoResponse, Response};
use http::header::{HeaderValue, LOCATION, STRICT_TRANSPORT_SECURITY};
use http::{HeaderMap, StatusCode, Uri};
use reqwest::Url;
use shop::Code;

use super::console_host::is_console_host;
use crate::connection::listener::Channel;
use crate::handler::problem::Problem;
use crate::handler::response::url_value;
use crate::state::app::App;

/// The routes of health probes. Load balancers do not follow redirects.
const PROBES: [&str; 2] = ["/livez", "/readyz"];

/// Returns the response to a request that has to use https, or `None` if the request may go on.
pub fn redirect(app: &App, request: &Request) -> Option<Response> {
    match request.extensions().get::<Channel>()? {
        Channel::Http | Channel::Https => None,
        // The health check of a load balancer may not speak https.
        Channel::HttpOnHttpsPort | Channel::Redirect if PROBES.contains(&request.uri().path()) => None,
        Channel::HttpOnHttpsPort => {
            let detail = "this port requires HTTPS: use a URL that starts with https://";
            Some(Problem::new(Code::BadRequest, detail).into_response())
        }
        Channel::Redirect => {
            let http = &app.http;
            let own =
                if is_console_host(http, request.headers()) { &http.console_url } else { &http.public_url };
            let location = own.as_ref().and_then(|url| location(url, request.uri()));
            let detail = "this port only redirects, but http.public_url provides no URL to redirect to";
            Some(match location {
                // With 308 the client keeps the method and the body (RFC 9110, section 15.4.9).
                Some(location) => {
                    (StatusCode::PERMANENT_REDIRECT, [(LOCATION, location)], Body::empty()).into_response()
                }
                None => Problem::new(Code::BadRequest, detail).into_response(),
            })
        }
    }
}

/// Returns the same path at the host of `public`.
fn location(public: &Url, asked: &Uri) -> Option<HeaderValue> {
    let path = asked.path_and_query().map_or("/", |path| path.as_str());
    url_value(&format!("{}{path}", public.origin().ascii_serialization()))
}

/// Adds `Strict-Transport-Security`, which a server sends over https only (RFC 6797, section 7.2).
pub fn add_hsts(channel: Option<Channel>, max_age_s: u32, headers: &mut HeaderMap) {
    if channel == Some(Channel::Https)
        && let Ok(value) = HeaderValue::try_from(format!("max-age={max_age_s}"))
    {
        headers.insert(STRICT_TRANSPORT_SECURITY, value);
    }
}

#[cfg(test)]
mod tests {
    use reqwest::Url;

    use super::location;

    #[test]
    fn the_redirect_keeps_the_path_and_uses_the_public_host() {
        let check = |public: &str, asked: &str, expect: &str| {
            let location = location(&Url::parse(public).unwrap(), &asked.parse().unwrap());
            assert_eq!(location.unwrap(), expect, "{public} {asked}");
        };
        check("https://shop.example", "/", "https://shop.example/");
        check(
            "https://shop.example/",
            "/store/v1/products?q=tea&q=%C3%A9",
            "https://shop.example/store/v1/products?q=tea&q=%C3%A9",
        );
        check("https://shop.example:8443", "http://other.example/a", "https://shop.example:8443/a");
        check(
            "https://shop.example",
            "/products/grüner-tee",
            "https://shop.example/products/gr%C3%BCner-tee",
        );
        check("https://müller.example", "//evil.example", "https://xn--mller-kva.example//evil.example");
    }
}
