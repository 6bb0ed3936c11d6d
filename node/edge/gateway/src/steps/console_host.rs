//! Keeps the console and the storefront on their own hosts, if `http.console_url` is set.
//!
//! Third-party scripts run on the shop's host. So staff's cookie counts only on the console's, and nothing of a storefront is served there.

use axum::extract::Request;
use axum::response::{IntoResponse, Response};
use http::header::{CACHE_CONTROL, HOST, HeaderValue, LOCATION, REFERRER_POLICY};
use http::uri::Authority;
use http::{HeaderMap, Method, StatusCode, Uri};
use reqwest::Url;
use shop::Code;
use shop::storefront::{Access, storefront};
use shopnode_auth::Principal;
use shopnode_base::config::Http;
use shopnode_theme::format::encoded;

use super::authenticate::signed_in_member;
use super::closed_shop::storefront_access;
use crate::handler::cookies::{self, FETCH_SITE, cookie, set_cookie};
use crate::handler::problem::{OwnErrorBody, Problem};
use crate::handler::response::url_value;
use crate::state::app::App;

/// The paths that both hosts serve, with all below them. The files of themes are excepted.
const SHARED: [&str; 11] = [
    "/.well-known",
    "/admin",
    "/assets",
    "/device",
    "/livez",
    "/metrics",
    "/oauth",
    "/openapi.json",
    "/readyz",
    "/store/v1/images",
    "/store/v1/media",
];

/// Returns whether the console has a host of its own, and a request is for it.
pub fn is_console_host(http: &Http, headers: &HeaderMap) -> bool {
    is_host_of(http.console_url.as_ref(), headers.get(HOST))
}

/// Ignores the port, as cookies do (RFC 6265, section 8.5).
pub(crate) fn is_host_of(url: Option<&Url>, host: Option<&HeaderValue>) -> bool {
    url.and_then(Url::host_str).zip(host).is_some_and(|(name, host)| {
        Authority::try_from(host.as_bytes())
            .is_ok_and(|host| host.host().trim_end_matches('.').eq_ignore_ascii_case(name))
    })
}

/// Gives a request of HTTP/2 the `Host` that the steps, and the nodes to which it is forwarded, read.
pub(crate) fn add_host(request: &mut Request) {
    if let Some(Ok(host)) = request.uri().authority().map(|host| HeaderValue::from_str(host.as_str())) {
        request.headers_mut().entry(HOST).or_insert(host);
    }
}

/// Returns the token in staff's cookie, unless a script of the storefront may have sent the request. The two hosts are
/// usually the same site, so `SameSite` does not keep the cookie from such a request.
pub(crate) fn staff_cookie<'a>(http: &Http, headers: &'a HeaderMap) -> Option<&'a str> {
    let token = cookie(headers, cookies::STAFF)?;
    let is_embedded = headers.get(FETCH_SITE).is_some_and(|site| site != "same-origin" && site != "none")
        && headers.get("sec-fetch-dest").is_some_and(|destination| destination != "document");
    (http.console_url.is_none() || is_console_host(http, headers) && !is_embedded).then_some(token)
}

/// Returns the `Set-Cookie` that deletes staff's cookie from before the console had its own host. A node that lacks the
/// setting would still accept it.
pub(crate) fn stale_cookie(headers: &HeaderMap) -> Option<HeaderValue> {
    cookie(headers, cookies::STAFF)?;
    set_cookie(cookies::STAFF, "", 0).ok()
}

/// Hides the address of a personal page from the scripts of the next one: it may have a token. With `origin`, browsers also
/// leave it out of `navigation.entries()` (HTML Standard, "The NavigationHistoryEntry interface").
pub(crate) fn hide_address(response: &mut HeaderMap) {
    let has = |name, value: &str| response.get(name).is_some_and(|found| found == value);
    if has(CACHE_CONTROL, "no-store") && has(REFERRER_POLICY, "same-origin") {
        response.insert(REFERRER_POLICY, HeaderValue::from_static("origin"));
    }
}

/// Returns whether a request's path belongs to the other host.
pub(crate) fn is_misdirected(http: &Http, request: &Request) -> bool {
    let path = request.uri().path();
    let is_below =
        |start: &str| path.strip_prefix(start).is_some_and(|rest| rest.is_empty() || rest.starts_with('/'));
    if http.console_url.is_none() || SHARED.into_iter().any(is_below) && !is_below("/assets/theme") {
        return false;
    }
    is_below("/console") != is_console_host(http, request.headers())
}

/// Sends a misdirected request to the other host.
pub(crate) async fn redirect(
    app: &App,
    method: &Method,
    uri: &Uri,
    headers: &HeaderMap,
) -> Result<Response, Problem> {
    let is_console = is_console_host(&app.http, headers);
    let base = if is_console { app.public_base.clone() } else { app.http.console_base() };
    let target = uri.path_and_query().map_or("/", |target| target.as_str());
    if !method.is_safe() || !target.starts_with('/') {
        return Err(Problem::new(Code::NotFound, format!("this path is served at {base}")));
    }
    // Behind a proxy that replaces `Host`, a redirect would never end.
    if !is_console && !is_host_of(app.http.public_url.as_ref(), headers.get(HOST)) {
        let text = format!(
            "The console is at {base}/console. If you have opened that address, make your proxy pass on the Host header.\n"
        );
        let mut response = (StatusCode::NOT_FOUND, text).into_response();
        response.extensions_mut().insert(OwnErrorBody);
        return Ok(response);
    }
    let is_own_link = headers.get(FETCH_SITE).is_some_and(|site| site == "same-origin");
    let location = match staff_pass(app, headers).await? {
        _ if target == "/" && !is_own_link => "/console".to_owned(),
        Some(pass) => format!("{base}/password?staff={pass}&next={}", encoded(target)),
        None => format!("{base}{target}"),
    };
    let location = url_value(&location).map(|location| [(LOCATION, location)]);
    Ok((StatusCode::SEE_OTHER, location, [(CACHE_CONTROL, "no-store")], ()).into_response())
}

/// Returns the pass with which a member who is signed in sees a storefront that has a password.
async fn staff_pass(app: &App, headers: &HeaderMap) -> Result<Option<String>, Problem> {
    let Some(Principal::Staff { session: Some(session), .. }) = signed_in_member(app, headers).await? else {
        return Ok(None);
    };
    let access = app.read_now(|view| Ok(storefront(view)?.settings.access))?.value;
    Ok((storefront_access(app, access) == Access::Password && app.storefront.is_none())
        .then(|| app.keys.storefront.staff_pass(session)))
}
