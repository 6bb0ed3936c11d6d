//! Customer sign-in through the identity provider of `[sign_in]`.

use axum::extract::Extension;
use axum::response::Response;
use http::header::SET_COOKIE;
use http::{StatusCode, Uri};
use shopnode_app::customer::current_session;
use shopnode_app::customer::identity_provider::{
    CallbackResult, handle_callback, provider_name, start_sign_in, unlink,
};
use shopnode_app::identity_provider::CallbackParams;
use shopnode_gateway::{Call, ClientAddress, Policy, Problem, Routes, get, post};

use super::form::{Form, parameter};
use super::login::{Login, lead_on};
use crate::response::{page, see_other};

pub fn routes(routes: Routes) -> Routes {
    // A provider may add parameters to its response.
    let policy = Policy::open().takes_any_query();
    routes
        .page("/login/provider", &[], get(leave), policy)
        .page("/login/provider/back", &[], get(come_back), policy)
        .page("/account/unlink", &[], post(unlink_one), Policy::customer().form())
}

async fn leave(
    call: Call,
    Extension(address): Extension<ClientAddress>,
    uri: Uri,
) -> Result<Response, Problem> {
    let next = parameter(&uri, "next").unwrap_or_default();
    let (url, cookie) = start_sign_in(&call, address, &next).await?;
    let mut response = see_other(&url);
    response.headers_mut().append(SET_COOKIE, cookie);
    Ok(response)
}

/// Signs in the customer of the account. If there is none, the page asks for an email address, and the shop mails a code once.
async fn come_back(
    call: Call,
    Extension(address): Extension<ClientAddress>,
    uri: Uri,
) -> Result<Response, Problem> {
    let returned = CallbackParams {
        state: parameter(&uri, "state"),
        code: parameter(&uri, "code"),
        issuer: parameter(&uri, "iss"),
    };
    let (mut response, cookie) = match handle_callback(&call, address, &returned).await? {
        CallbackResult::SignedIn { cookie, next } => (lead_on(&next), cookie),
        CallbackResult::Unknown { cookie, next, email } => {
            let form = Form::of([("email", email.unwrap_or_default()), ("next", next)]);
            let content = Login { form, linked: provider_name(&call), ..Login::default() };
            (page(&call, StatusCode::OK, "login.html", &content)?, cookie)
        }
    };
    response.headers_mut().append(SET_COOKIE, cookie);
    Ok(response)
}

/// Removes the account in the field `account`.
async fn unlink_one(call: Call, form: Form) -> Result<Response, Problem> {
    let (customer, _) = current_session(&call)?;
    unlink(&call, customer, form.text("account")).await?;
    Ok(see_other("/account/passkeys"))
}
