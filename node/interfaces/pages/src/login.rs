//! The pages on which customers sign in: the first asks for the email address, the second for the code that the shop has mailed.
//!
//! The mail links to the second page, with the code in the fragment of the address. Browsers send no fragment, so a mail scanner
//! that opens the link uses nothing up.

use axum::extract::Extension;
use axum::response::Response;
use http::header::SET_COOKIE;
use http::{StatusCode, Uri};
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use serde::Serialize;
use shop::private::Private;
use shopnode_api_types::user::{SignInCodeInput, SignInInput};
use shopnode_app::customer::identity_provider::{link, provider_name};
use shopnode_app::customer::sign_in::{
    open_session, pending_email, pending_sign_in_cookie, require_enabled, send_code,
};
use shopnode_gateway::{Call, ClientAddress, Policy, Problem, Routes, get};

use super::form::{Form, parameter};
use crate::language::entry_page;
use crate::response::{local_path, page, refused_page, see_other};

/// Where a customer goes on who has only signed in.
const ACCOUNT: &str = "/account";

pub fn routes(routes: Routes) -> Routes {
    // Links from mails and other sites may bring parameters of their own.
    let policy = Policy::open().form().takes_any_query();
    let routes = routes.page("/login", &[], get(show_email).post(send), policy);
    routes.page("/login/code", &[], get(show_code).post(sign_in), policy)
}

/// The content of `login.html` and `login_code.html`. The form has the fields `email`, `code` and `next`: the page that comes after
/// the sign-in.
#[derive(Default, Serialize)]
pub(super) struct Login {
    pub form: Form,
    /// Whether the browser has requested another code.
    pub is_again: bool,
    /// The way to the outside provider, if customers can sign in there.
    pub provider: Option<ProviderLink>,
    /// The name of the outside provider from which the customer has just come with an account that is new to the shop.
    pub linked: Option<String>,
}

/// A link to the outside provider.
#[derive(Serialize)]
pub(super) struct ProviderLink {
    pub name: String,
    pub href: String,
}

/// Returns the way to the outside provider and on to `next`.
fn provider_link(call: &Call, next: &str) -> Option<ProviderLink> {
    let next = utf8_percent_encode(next, NON_ALPHANUMERIC);
    provider_name(call).map(|name| ProviderLink { name, href: format!("/login/provider?next={next}") })
}

/// Shows the form for the email address. With `?again` customers who are signed in see it, too: a new sign-in proves that they are
/// still there.
async fn show_email(call: Call, uri: Uri) -> Result<Response, Problem> {
    let next = parameter(&uri, "next").unwrap_or_default();
    if call.principal.customer().is_some() && parameter(&uri, "again").is_none() {
        return Ok(lead_on(&next));
    }
    require_enabled(&call)?;
    let provider = provider_link(&call, &next);
    // An app may know who wants to sign in.
    let email = parameter(&uri, "email").or_else(|| pending_email(&call)).unwrap_or_default();
    let form = Form::of([("email", email), ("next", next)]);
    entry_page(&call, &uri, "login.html", &Login { form, provider, ..Login::default() })
}

/// Mails a code, and leads on to the form for it.
async fn send(
    call: Call,
    Extension(address): Extension<ClientAddress>,
    form: Form,
) -> Result<Response, Problem> {
    let input = SignInCodeInput { email: Private(form.text("email").to_owned()), device_token: None };
    let sent = match form.check_email_domain("email") {
        Ok(()) => send_code(&call, address, &input, form.fingerprint()).await,
        Err(problem) => Err(problem),
    };
    let token = match sent {
        Ok((_, token)) => token,
        Err(problem) => {
            let provider = provider_link(&call, form.text("next"));
            let content = Login { form: form.refused(&problem), provider, ..Login::default() };
            return refused_page(&call, &problem, "login.html", &content);
        }
    };
    let next = utf8_percent_encode(form.text("next"), NON_ALPHANUMERIC);
    let again = if form.has("again") { "&again" } else { "" };
    let mut response = see_other(&format!("/login/code?next={next}{again}"));
    response.headers_mut().append(SET_COOKIE, pending_sign_in_cookie(&token)?);
    Ok(response)
}

/// Shows the form for the code. In a browser that has not requested a code, it says so.
async fn show_code(call: Call, uri: Uri) -> Result<Response, Problem> {
    let next = parameter(&uri, "next").unwrap_or_default();
    let Some(email) = pending_email(&call) else {
        if call.principal.customer().is_some() {
            return Ok(lead_on(&next));
        }
        return page(&call, StatusCode::OK, "login_elsewhere.html", &Login::default());
    };
    let form = Form::of([("email", email), ("next", next)]);
    let is_again = parameter(&uri, "again").is_some();
    page(&call, StatusCode::OK, "login_code.html", &Login { form, is_again, ..Login::default() })
}

/// Signs in with the code.
async fn sign_in(
    call: Call,
    Extension(address): Extension<ClientAddress>,
    form: Form,
) -> Result<Response, Problem> {
    let asked = pending_email(&call);
    // The customer may have opened the mail's link, which has signed in this browser in another tab.
    if asked.is_none() && call.principal.customer().is_some() {
        return Ok(lead_on(form.text("next")));
    }
    let input = SignInInput { code: Private(form.text("code").to_owned()), device_token: None };
    let problem = match open_session(&call, address, &input, form.fingerprint()).await {
        Ok(signed_in) => {
            let mut response = lead_on(form.text("next"));
            signed_in.set_cookies(response.headers_mut())?;
            // The customer is signed in, even if the outside account cannot be kept.
            match link(&call, signed_in.customer).await {
                Ok(Some(cookie)) => {
                    response.headers_mut().append(SET_COOKIE, cookie);
                }
                Ok(None) => {}
                Err(problem) => {
                    tracing::warn!(code = %problem.code(), "an identity provider account was not linked")
                }
            }
            return Ok(response);
        }
        Err(problem) => problem,
    };
    let Some(email) = asked else {
        return refused_page(&call, &problem, "login_elsewhere.html", &Login::default());
    };
    let content = Login { form: form.with("email", email).refused(&problem), ..Login::default() };
    refused_page(&call, &problem, "login_code.html", &content)
}

pub(super) fn lead_on(next: &str) -> Response {
    see_other(local_path(next).unwrap_or(ACCOUNT))
}
