//! HTML responses.

use std::sync::Arc;

use axum::body::Body;
use axum::response::{IntoResponse, Response};
use http::header::{CACHE_CONTROL, CONTENT_TYPE, HeaderName, HeaderValue, RETRY_AFTER};
use http::{StatusCode, header};
use serde::Serialize;
use shop::Code;
use shop::settings::settings;
use shopnode_gateway::{App, Call, OwnErrorBody, Problem, is_console_host, url_value};
use shopnode_languages::Texts;

use super::render::render;
use crate::storefront::AccountFrame;

/// What the browser may load and do. Browsers apply `form-action` to redirects after a form too (CSP Level 3, 6.4.2), so a
/// page whose form leads to another site has to answer with a link.
const POLICY: &str = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data:; font-src 'self'; \
                      connect-src 'self'; form-action 'self'; base-uri 'none'; frame-ancestors 'none'";

/// The fields of every page. With `no-referrer` browsers would send `Origin: null` with forms, and the shop would reject
/// them.
const FIELDS: [(HeaderName, &str); 5] = [
    (CONTENT_TYPE, "text/html; charset=utf-8"),
    (CACHE_CONTROL, "no-store"),
    (header::CONTENT_SECURITY_POLICY, POLICY),
    (header::X_CONTENT_TYPE_OPTIONS, "nosniff"),
    (header::REFERRER_POLICY, "same-origin"),
];

/// Answers with a page in the reader's language.
///
/// # Errors
/// When the shop's name cannot be read, or the template does not fit its content.
pub fn page(
    call: &Call,
    status: StatusCode,
    template: &str,
    content: &impl Serialize,
) -> Result<Response, Problem> {
    page_in(call, &call.texts(), status, template, content)
}

/// As [`page`], with these texts.
pub fn page_in(
    call: &Call,
    texts: &Arc<Texts>,
    status: StatusCode,
    template: &str,
    content: &impl Serialize,
) -> Result<Response, Problem> {
    let is_for_staff = call.path.starts_with("/console") || is_console_host(&call.app.http, &call.headers);
    let frame = if is_for_staff { None } else { AccountFrame::read(&call.app, texts)? };
    let shop = shop_name(&call.app)?;
    rendered(status, template, texts, &shop, frame.as_ref(), &with_banner(&call.app, content))
}

/// Adds what `base.html` needs to mark the pages of a rehearsal, and the zone in which the filter `date` counts days.
pub fn with_banner(app: &App, content: impl Serialize) -> impl Serialize {
    #[derive(Serialize)]
    struct Marked<T> {
        is_rehearsal: bool,
        time_zone: Option<String>,
        #[serde(flatten)]
        content: T,
    }
    // An error page must appear even if the state cannot be read.
    let time_zone = app.read_now(|view| Ok(settings(view)?.time_zone)).ok().and_then(|seen| seen.value);
    Marked { is_rehearsal: app.backups.settings.is_rehearsal, time_zone, content }
}

/// Answers with the page of a form that was refused. The content has the form after [`Form::refused`](super::Form::refused).
///
/// # Errors
/// As [`page`].
pub fn refused_page(
    call: &Call,
    problem: &Problem,
    template: &str,
    content: &impl Serialize,
) -> Result<Response, Problem> {
    let mut response = page(call, problem.status(), template, content)?;
    if let Some(wait) = problem.clone().into_response().headers().get(RETRY_AFTER) {
        response.headers_mut().insert(RETRY_AFTER, wait.clone());
    }
    Ok(response)
}

/// Returns the shop's name.
///
/// # Errors
/// When the state cannot be read.
pub fn shop_name(app: &App) -> Result<String, Problem> {
    Ok(app.read_now(|view| Ok(settings(view)?.store_name))?.value)
}

/// Answers with a page.
///
/// # Errors
/// When the template does not fit its content.
pub fn rendered(
    status: StatusCode,
    template: &str,
    texts: &Arc<Texts>,
    shop: &str,
    frame: Option<&AccountFrame>,
    content: &impl Serialize,
) -> Result<Response, Problem> {
    let text = render(template, texts, shop, frame, content).map_err(|error| {
        tracing::error!(template, %error, "a page cannot be rendered");
        Problem::new(Code::Internal, "the page cannot be rendered")
    })?;
    Ok(html(status, text))
}

/// Responds with a page that no cache may keep.
pub fn html(status: StatusCode, text: String) -> Response {
    let mut response = Response::new(Body::from(text));
    *response.status_mut() = status;
    for (name, value) in FIELDS {
        response.headers_mut().insert(name, HeaderValue::from_static(value));
    }
    response.extensions_mut().insert(OwnErrorBody);
    response
}

/// Responds with 301, so that search engines follow. Browsers do not keep it, because the merchant can change it.
pub fn moved(url: &str) -> Response {
    let mut response = see_other(url);
    *response.status_mut() = StatusCode::MOVED_PERMANENTLY;
    response
}

/// Answers 303 after a form: the browser goes on with a GET (RFC 9110, section 15.4.4).
pub fn see_other(path: &str) -> Response {
    let mut response = Response::new(Body::empty());
    *response.status_mut() = StatusCode::SEE_OTHER;
    let location = url_value(path).unwrap_or(HeaderValue::from_static("/"));
    response.headers_mut().insert(header::LOCATION, location);
    response.headers_mut().insert(CACHE_CONTROL, HeaderValue::from_static("no-store"));
    response
}

pub fn with_cookie(cookie: Option<HeaderValue>, mut response: Response) -> Response {
    if let Some(cookie) = cookie {
        response.headers_mut().append(header::SET_COOKIE, cookie);
    }
    response
}

/// Returns the text if it is a path of this shop: a page may lead on to it. Browsers read `//` and `/\` as the begin of
/// another site's address, and skip control characters (WHATWG URL, section 4.4).
pub fn local_path(text: &str) -> Option<&str> {
    let rest = text.strip_prefix('/')?;
    let is_local = !rest.starts_with(['/', '\\']) && !text.contains(char::is_control);
    is_local.then_some(text)
}

#[cfg(test)]
mod tests {
    use super::{local_path, see_other};

    #[test]
    fn a_page_leads_on_within_the_shop_only() {
        for path in ["/", "/account", "/oauth/authorize?client_id=a&state=/x//y", "/caf\u{e9}", "/a\\b"] {
            assert_eq!(local_path(path), Some(path));
        }
        for other in [
            "",
            "account",
            "//evil.example",
            "/\\evil.example",
            "\\/evil.example",
            "https://evil.example",
            " /",
            "/\t/evil.example",
            "/\n/evil.example",
            "/\u{0}",
        ] {
            assert_eq!(local_path(other), None, "{other:?}");
        }
        assert_eq!(see_other("/caf\u{e9}?a=b").headers()["location"], "/caf%C3%A9?a=b");
    }
}
