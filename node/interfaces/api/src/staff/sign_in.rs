//! Routes with which staff sign in with a password, re-authenticate and sign out.

use axum::body::Body;
use axum::response::Response;
use http::StatusCode;
use http::header::{self, SET_COOKIE};
use shopnode_app::staff::sign_in::{
    SignedIn, clear_session_cookie, reauthenticate, revoke_current_session, sign_in_with_password,
};
use shopnode_gateway::{Call, ClientAddress, Problem};
use shopnode_operations as op;

use crate::adapter::Api;

pub fn routes(api: &mut Api) {
    api.add(op::SignInStaff, async |call, body| {
        let address = ClientAddress(call.address);
        let signed_in =
            sign_in_with_password(&call, address, &body.value, call.is_for_owners_only, body.fingerprint)
                .await?;
        session_response(&signed_in, body.value.wants_token)
    });
    api.add(op::ProveStaffSession, async |call, body| {
        let address = ClientAddress(call.address);
        let signed_in = reauthenticate(&call, address, &body.value, body.fingerprint).await?;
        session_response(&signed_in, call.headers.contains_key(header::AUTHORIZATION))
    });
    api.add(op::SignOutStaff, |call, ()| sign_out(call));
}

async fn sign_out(call: Call) -> Result<Response, Problem> {
    let mut response = match revoke_current_session(&call).await? {
        Some(done) => done.no_content(),
        None => {
            let mut response = Response::new(Body::empty());
            *response.status_mut() = StatusCode::NO_CONTENT;
            response
        }
    };
    response.headers_mut().append(SET_COOKIE, clear_session_cookie()?);
    Ok(response)
}

pub(super) fn session_response(signed_in: &SignedIn, wants_token: bool) -> Result<Response, Problem> {
    created(signed_in, wants_token, &signed_in.view(wants_token))
}

/// Responds with 201 with `value`, and signs in a browser.
pub(super) fn created(
    signed_in: &SignedIn,
    wants_token: bool,
    value: &impl serde::Serialize,
) -> Result<Response, Problem> {
    let mut response = signed_in.done.answer(StatusCode::CREATED, value)?;
    if !wants_token {
        signed_in.set_cookies(response.headers_mut())?;
    }
    Ok(response)
}
