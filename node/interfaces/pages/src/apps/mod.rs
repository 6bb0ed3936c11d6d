//! Pages for apps: a person signs in for an app, agrees to what it may do, lets a device in, and signs out.
//! `node/interfaces/api/src/oauth` has the endpoints that the apps call themselves.

mod authorize;
mod device;
mod logout;
pub mod parameters;
mod person;
mod request;

use axum::response::Response;
use http::header::REFERER;
use http::{HeaderName, StatusCode};
use serde::Serialize;
use shop::oauth::Audience;
use shop::user::{Scope, Scopes};
use shopnode_gateway::{Call, Problem, Routes, is_console_host};

use super::{page, see_other};

const FETCH_SITE: HeaderName = HeaderName::from_static("sec-fetch-site");

pub fn routes(routes: Routes) -> Routes {
    let routes = authorize::routes(routes);
    let routes = logout::routes(routes);
    device::routes(routes)
}

/// Sends the browser to an app. After a form of the shop it needs a page for that, because browsers do not follow a form to another
/// site (`form-action` in `response.rs`).
fn leave(call: &Call, app: &str, uri: &str) -> Result<Response, Problem> {
    #[derive(Serialize)]
    struct Leave<'a> {
        app: &'a str,
        uri: &'a str,
    }
    let may_follow_form = match call.headers.get(FETCH_SITE) {
        Some(site) => site == "same-origin",
        // Safari sends that field only from 16.4.
        None => {
            let referrer = call.headers.get(REFERER).and_then(|referrer| referrer.to_str().ok());
            referrer
                .and_then(|url| url.strip_prefix(&call.app.public_base))
                .is_some_and(|path| path.starts_with('/'))
        }
    };
    if may_follow_form {
        return page(call, StatusCode::OK, "apps/leave.html", &Leave { app, uri });
    }
    Ok(see_other(uri))
}

/// Sends the browser to `target` on the host that has the cookies of these people, unless it is there.
fn to_their_host(call: &Call, audience: Audience, target: &str) -> Option<Result<Response, Problem>> {
    let console = call.app.http.console_origin()?;
    let base = match (audience, is_console_host(&call.app.http, &call.headers)) {
        (Audience::Staff, false) => &console,
        (Audience::Customers, true) => &call.app.public_base,
        _ => return None,
    };
    Some(leave(call, base, &format!("{base}{target}")))
}

/// Returns the names of the texts that say what an app may do.
pub fn texts_of(scopes: Scopes) -> Vec<&'static str> {
    let every = scopes.covers(Scopes::EVERY).then_some("every");
    let named = Scope::ALL.iter().filter(|scope| scopes.names(**scope)).map(|scope| scope.as_str());
    every.into_iter().chain(named).collect()
}
