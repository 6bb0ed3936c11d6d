//! The sign-in page of a held form. A password and a passkey work on the page itself. The company's provider opens in another
//! tab, because leaving the page would lose the form.

use axum::extract::{Extension, Request};
use axum::response::Response;
use http::StatusCode;
use http::header::{HeaderValue, WWW_AUTHENTICATE};
use serde_json::json;
use shopnode_auth::Principal;
use shopnode_gateway::{
    Call, ClientAddress, Media, Policy, Problem, Routes, form_pairs, get, post, recent_staff,
};

use super::held::{Held, read};
use super::login::with_credentials;
use crate::form::Form;
use crate::response::{page, refused_page, see_other};

const TEMPLATE: &str = "console/confirm.html";
/// More than the console's largest forms, which have 32 MiB of files.
const LARGEST_FORM_BYTES: usize = 33 << 20;
/// The most that is read of the fields of the sign-in.
const CREDENTIALS_BYTES: usize = 8 << 10;

pub fn routes(routes: Routes) -> Routes {
    let policy = Policy::open().linearizable().reads(Media::Form, Some(LARGEST_FORM_BYTES));
    let routes = routes.page("/console/login/confirm", &[], post(confirm), policy);
    routes.page("/console/login/done", &[], get(show_done), Policy::member())
}

/// Responds with the page. `refused` has the email address of a sign-in that failed, and the reason.
pub(super) fn ask(call: &Call, held: &Held, refused: Option<(&str, &Problem)>) -> Result<Response, Problem> {
    let form = refused.map(|(email, problem)| Form::of([("email", email)]).refused(problem));
    let content = json!({
        "form": form.unwrap_or_default(),
        "held": held.seal(call)?,
        "target": held.target,
        "source": held.source,
        "source_path": held.source.as_deref().and_then(|source| source.split('?').next()),
        "email": held.email,
        "is_again": matches!(call.principal, Principal::Staff { .. }),
        "has_passwords": call.app.staff_passwords,
        "provider": call.app.staff_provider.as_ref().map(|provider| provider.name().to_owned()),
    });
    if let Some((_, problem)) = refused {
        return refused_page(call, problem, TEMPLATE, &content);
    }
    let mut response = page(call, StatusCode::UNAUTHORIZED, TEMPLATE, &content)?;
    response.headers_mut().insert(WWW_AUTHENTICATE, HeaderValue::from_static("Bearer realm=\"shopnode\""));
    Ok(response)
}

/// Responds to a held form that is too old, or cannot be read.
pub(super) fn expired(call: &Call) -> Result<Response, Problem> {
    page(call, StatusCode::BAD_REQUEST, "console/form_expired.html", &json!({}))
}

async fn confirm(
    call: Call,
    Extension(address): Extension<ClientAddress>,
    request: Request,
) -> Result<Response, Problem> {
    let (parts, body) = request.into_parts();
    let body = read(&call, &parts, body).await?;
    let Some((held, fields)) = Held::open(&call, &body) else { return expired(&call) };
    // With 307, the browser sends this body on to the form's own address (RFC 9110, section 15.4.8).
    let mut response = see_other(&held.target);
    *response.status_mut() = StatusCode::TEMPORARY_REDIRECT;
    // A code works once, so a second click must not sign in again.
    if held.is_own(&call).await? && recent_staff(&call.principal, call.app.clock.now()).is_ok() {
        return Ok(response);
    }
    let form =
        Form::of(form_pairs(&String::from_utf8_lossy(fields.get(..CREDENTIALS_BYTES).unwrap_or(fields))));
    match with_credentials(&call, address, &form).await {
        Ok(signed_in) => signed_in.set_cookies(response.headers_mut()).map(|()| response),
        Err(problem) => ask(&call, &held, Some((form.text("email"), &problem))),
    }
}

/// The last page of the other tab.
async fn show_done(call: Call) -> Result<Response, Problem> {
    page(&call, StatusCode::OK, "console/confirmed.html", &json!({}))
}
