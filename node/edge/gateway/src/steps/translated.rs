//! Routes a path such as `/fr/cart` as `/cart`. The languages are in the state, so the router cannot list them.

use axum::Router;
use axum::extract::Request;
use axum::middleware::map_request;
use axum::response::{IntoResponse, Response};
use futures::future::BoxFuture;
use http::Uri;
use shop::Code;
use shop::storefront::storefront;
use shopnode_languages::offered;
use tower::ServiceExt;

use super::console_host::is_console_host;
use crate::handler::problem::Problem;
use crate::state::app::App;
use crate::visit::{is_prefix, split_language};

/// The target as the client sent it.
#[derive(Clone)]
struct Sent(Uri);

/// Returns the handler of requests that no other route matches. The handlers of `pages`, and its fallback, see the whole path.
pub(super) fn handler(
    pages: Router<App>,
    app: App,
) -> impl Fn(Request) -> BoxFuture<'static, Response> + Clone + Send + Sync + 'static {
    let restore = async |mut request: Request| {
        if let Some(Sent(uri)) = request.extensions_mut().remove() {
            *request.uri_mut() = uri;
        }
        request
    };
    let pages: Router = pages.layer(map_request(restore)).with_state(app.clone());
    move |mut request| {
        // The page for a wrong path is the theme's, and may have its scripts.
        if is_console_host(&app.http, request.headers()) {
            return Box::pin(async {
                Problem::new(Code::NotFound, "no route matches this path").into_response()
            });
        }
        if let Some(target) = without_language(&app, request.uri().path()).and_then(|path| path.parse().ok())
        {
            let sent = std::mem::replace(request.uri_mut(), target);
            request.extensions_mut().insert(Sent(sent));
        }
        let routed = pages.clone().oneshot(request);
        Box::pin(async { routed.await.unwrap_or_else(|never| match never {}) })
    }
}

/// Returns the rest of a path that starts with one of the shop's languages.
pub(super) fn without_language<'a>(app: &App, path: &'a str) -> Option<&'a str> {
    // `/de/` is not the home page, but leads to it.
    let (language, rest) = split_language(path);
    let language = language.filter(|_| !path.ends_with('/'))?;
    let seen = app.read_now(|view| Ok(offered(&storefront(view)?.settings))).ok()?;
    is_prefix(language, &seen.value).then_some(rest)
}
