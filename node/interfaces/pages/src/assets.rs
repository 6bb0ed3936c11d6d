//! The files that pages load. Their paths contain a hash of their content, so browsers may keep them permanently.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use axum::body::Body;
use axum::response::Response;
use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use http::header::{CACHE_CONTROL, CONTENT_TYPE, HeaderValue, X_CONTENT_TYPE_OPTIONS};
use sha2::{Digest, Sha256};
use shopnode_gateway::{Policy, Routes, get};

/// A file: the name that templates use, its extension, its media type and its content.
type Asset = (&'static str, &'static str, &'static str, &'static str);

const ASSETS: &[Asset] = &[
    ("style", "css", "text/css; charset=utf-8", include_str!("assets/style.css")),
    ("forms", "js", SCRIPT, include_str!("assets/forms.js")),
    ("consent", "js", SCRIPT, include_str!("assets/consent.js")),
    ("consent_style", "css", "text/css; charset=utf-8", include_str!("assets/consent.css")),
    ("code", "js", SCRIPT, include_str!("assets/code.js")),
    ("passkey", "js", SCRIPT, include_str!("assets/passkey.js")),
];

/// The media type of scripts (RFC 9239).
const SCRIPT: &str = "text/javascript; charset=utf-8";

/// The path of each file, by the name that templates use.
static PATHS: LazyLock<BTreeMap<&'static str, String>> = LazyLock::new(|| {
    let path = |(name, extension, _, text): &Asset| {
        let hash = URL_SAFE_NO_PAD.encode(&Sha256::digest(text)[..12]);
        (*name, format!("/assets/{name}-{hash}.{extension}"))
    };
    ASSETS.iter().map(path).collect()
});

/// Returns the path of each file.
pub fn paths() -> BTreeMap<&'static str, String> {
    PATHS.clone()
}

/// Adds a route for each file. All other paths below `/assets/` are a storefront's.
pub fn routes(routes: Routes) -> Routes {
    ASSETS.iter().fold(routes, |routes, &(name, _, media, text)| {
        let file = get(async move || asset(media, text));
        let policy = Policy::open().stateless().same_for_all();
        routes.page_named("/assets/{file}", &PATHS[name], &[], file, policy)
    })
}

fn asset(media: &'static str, text: &'static str) -> Response {
    let mut response = Response::new(Body::from(text));
    let headers = response.headers_mut();
    headers.insert(CONTENT_TYPE, HeaderValue::from_static(media));
    headers.insert(CACHE_CONTROL, HeaderValue::from_static("public, max-age=31536000, immutable"));
    headers.insert(X_CONTENT_TYPE_OPTIONS, HeaderValue::from_static("nosniff"));
    response
}
