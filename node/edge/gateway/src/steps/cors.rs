//! Lets pages of apps call the shop from a browser, and read its responses (CORS; Fetch Standard, section 3.3).
//!
//! Only origins of registered apps may do that. They send a token in `Authorization`: no response allows credentials, so a browser
//! shows a page of another site nothing that the shop has answered to a cookie.
//!
//! This step comes before all limits. Otherwise a browser could not read that a node is overloaded, and when to ask again.

use axum::body::Body;
use axum::extract::Request;
use axum::response::{IntoResponse, Response};
use http::header::{
    ACCESS_CONTROL_ALLOW_HEADERS, ACCESS_CONTROL_ALLOW_METHODS, ACCESS_CONTROL_ALLOW_ORIGIN,
    ACCESS_CONTROL_EXPOSE_HEADERS, ACCESS_CONTROL_MAX_AGE, ACCESS_CONTROL_REQUEST_METHOD, HeaderValue,
    ORIGIN, VARY,
};
use http::{HeaderMap, Method, StatusCode};

use crate::state::app::App;

/// The endpoints that apps in browsers need.
const ENDPOINTS: [&str; 2] = ["/oauth/token", "/oauth/userinfo"];
/// The routes that they need, by the beginning of the path.
const ROUTES: [&str; 2] = ["/store/v1/", "/.well-known/"];

/// Otherwise a cache could give the response for one origin to another.
const BY_ORIGIN: HeaderValue = HeaderValue::from_static("origin");

/// What browsers may do with the response to a request.
#[derive(Debug)]
pub enum Sharing {
    /// No other site may call this path.
    Never,
    /// Other sites may call this path, but the request is from none of them.
    NotNow,
    With(HeaderValue),
}

impl Sharing {
    pub async fn of(app: &App, path: &str, headers: &HeaderMap) -> Sharing {
        if !ENDPOINTS.contains(&path) && !ROUTES.iter().any(|route| path.starts_with(route)) {
            return Sharing::Never;
        }
        // The shop's own pages need no permission.
        match headers.get(ORIGIN).filter(|origin| *origin != app.public_base.as_str()) {
            // Boxed, so that a hit of the cache stays a small future.
            Some(origin) if Box::pin(app.origins.has(app, origin.to_str().unwrap_or_default())).await => {
                Sharing::With(origin.clone())
            }
            _ => Sharing::NotNow,
        }
    }

    /// Returns the response to the question that a browser sends first (the preflight), if the request is one.
    pub fn preflight(&self, request: &Request) -> Option<Response> {
        let is_preflight = request.method() == Method::OPTIONS
            && request.headers().contains_key(ACCESS_CONTROL_REQUEST_METHOD);
        (is_preflight && matches!(self, Sharing::With(_))).then(preflight)
    }

    /// Marks a response for the browser, and for the caches between it and the node.
    pub fn mark(self, headers: &mut HeaderMap) {
        if !matches!(self, Sharing::Never) {
            headers.append(VARY, BY_ORIGIN);
        }
        if let Sharing::With(origin) = self {
            headers.insert(ACCESS_CONTROL_ALLOW_ORIGIN, origin);
            headers.insert(ACCESS_CONTROL_EXPOSE_HEADERS, HeaderValue::from_static("*"));
        }
    }
}

fn preflight() -> Response {
    let fields = [
        (ACCESS_CONTROL_ALLOW_METHODS, "GET, HEAD, POST, PUT, PATCH, DELETE"),
        // The star does not include `Authorization`.
        (ACCESS_CONTROL_ALLOW_HEADERS, "*, Authorization"),
        (ACCESS_CONTROL_MAX_AGE, "600"),
    ];
    (StatusCode::NO_CONTENT, fields, Body::empty()).into_response()
}
