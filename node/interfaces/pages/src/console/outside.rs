//! Staff sign-in through the company's identity provider.

use axum::extract::Extension;
use axum::response::Response;
use http::Uri;
use http::header::SET_COOKIE;
use serde::Serialize;
use shopnode_app::identity_provider::CallbackParams;
use shopnode_app::staff::identity_provider::{CallbackResult, handle_callback, start_sign_in};
use shopnode_gateway::{Call, ClientAddress, Policy, Problem, Routes, get};

use super::login::lead_on;
use super::passkeys::LIST;
use crate::form::{Form, parameter};
use crate::response::{refused_page, see_other};

pub fn routes(routes: Routes) -> Routes {
    // A provider may add parameters to its response.
    let policy = Policy::open().linearizable().takes_any_query();
    routes.page("/console/login/provider", &[], get(leave), policy).page(
        "/console/login/provider/back",
        &[],
        get(come_back),
        policy,
    )
}

async fn leave(
    call: Call,
    Extension(address): Extension<ClientAddress>,
    uri: Uri,
) -> Result<Response, Problem> {
    let intent = parameter(&uri, "errand");
    let next = parameter(&uri, "next").unwrap_or_default();
    match start_sign_in(&call, address, intent.as_deref(), &next).await {
        Ok((url, cookie)) => {
            let mut response = see_other(&url);
            response.headers_mut().append(SET_COOKIE, cookie);
            Ok(response)
        }
        Err(problem) => refused(&call, &problem),
    }
}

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
    let (mut response, signed_in) = match handle_callback(&call, address, &returned).await {
        Ok(CallbackResult::SignedIn { signed_in, next }) => (lead_on(&next), signed_in),
        // A response with the codes, and not a redirect: nothing shows them again.
        Ok(CallbackResult::Joined { signed_in, codes }) => {
            (super::account::show_codes(&call, codes)?, signed_in)
        }
        Ok(CallbackResult::Added) => return Ok(see_other(LIST)),
        Err(problem) => return refused(&call, &problem),
    };
    signed_in.set_cookies(response.headers_mut())?;
    Ok(response)
}

/// The content of `console/provider.html`.
#[derive(Serialize)]
struct Refused {
    form: Form,
}

fn refused(call: &Call, problem: &Problem) -> Result<Response, Problem> {
    refused_page(call, problem, "console/provider.html", &Refused { form: Form::default().refused(problem) })
}
