//! Serves the files of themes. A path names the theme, the version of its files and the accent colour, so browsers can keep
//! them permanently.

use axum::body::Body;
use axum::extract::Path;
use axum::response::Response;
use http::header::{
    CACHE_CONTROL, CONTENT_SECURITY_POLICY, CONTENT_TYPE, HeaderValue, X_CONTENT_TYPE_OPTIONS,
};
use shop::storefront::live_theme;
use shopnode_gateway::{Call, Problem};
use shopnode_theme::Accent;

use super::visit::no_route;

pub async fn show(call: Call, Path((version, name)): Path<(String, String)>) -> Result<Response, Problem> {
    let mut parts = version.split('-');
    let number: u32 = parts.next().and_then(|number| number.parse().ok()).ok_or_else(no_route)?;
    let (version, accent) = parts.next().zip(parts.next().and_then(Accent::parse)).ok_or_else(no_route)?;
    let seen = call.read_records(|view| Ok((call.app.themes.get(view, number)?, live_theme(view)?.number)));
    let (theme, live) = seen.await?.value;
    // During an upgrade, a page may come from a node of another release.
    let is_published = number == 0 || live == Some(number);
    let theme = theme.filter(|theme| is_published || theme.version == version).ok_or_else(no_route)?;
    let (media, bytes) = theme.asset(&name, accent).ok_or_else(no_route)?;
    let cache = if theme.version == version { "public, max-age=31536000, immutable" } else { "no-store" };
    let mut response = Response::new(Body::from(bytes));
    for (name, value) in [
        (CONTENT_TYPE, media),
        (CACHE_CONTROL, cache),
        (X_CONTENT_TYPE_OPTIONS, "nosniff"),
        // An SVG file can contain a script.
        (CONTENT_SECURITY_POLICY, "default-src 'none'; style-src 'unsafe-inline'; sandbox"),
    ] {
        response.headers_mut().insert(name, HeaderValue::from_static(value));
    }
    Ok(response)
}
