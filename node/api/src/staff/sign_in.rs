//! Routes with which staff sign in with a password, re-authenticate and sign out.

use axum::body::Body;
use axum::extract::Extension;
use axum::response::Response;
use http::StatusCode;
use http::header::{self, SET_COOKIE};
use shopnode_api_types::staff::{ProofInput, StaffSignInInput, StaffSignedInView};
use shopnode_app::staff::sign_in::{
    SignedIn, clear_session_cookie, reauthenticate, revoke_current_session, sign_in_with_password,
};
use shopnode_gateway::{Call, ClientAddress, Json, OwnersOnly, Policy, Problem, Routes, routes};

pub fn routes(routes: Routes) -> Routes {
    routes
        .add(routes!(sign_in), Policy::open().linearizable())
        .add(routes!(prove), Policy::member())
        .add(routes!(sign_out), Policy::open())
}

/// Signs in a staff member.
#[utoipa::path(
    post, path = "/admin/v1/session", tag = "staff", operation_id = "sign_in_staff",
    request_body = StaffSignInInput,
    responses(
        (status = 201, description = "The session: a cookie, or a token if `wants_token` is set", body = StaffSignedInView),
        (status = 403, description = "The request is cross-site: it did not come from the shop's own pages", body = shopnode_api_types::Problem, content_type = "application/problem+json")
    )
)]
async fn sign_in(
    call: Call,
    Extension(address): Extension<ClientAddress>,
    owners_only: Option<Extension<OwnersOnly>>,
    body: Json<StaffSignInInput>,
) -> Result<Response, Problem> {
    let signed_in =
        sign_in_with_password(&call, address, &body.value, owners_only.is_some(), body.fingerprint).await?;
    session_response(&signed_in, body.value.wants_token)
}

/// Re-authenticates a signed-in staff member, for operations that require a recent sign-in.
///
/// The new session replaces the old one.
#[utoipa::path(
    post, path = "/admin/v1/session/proof", tag = "staff", operation_id = "prove_staff_session",
    request_body = ProofInput,
    responses((status = 201, description = "The new session: a token if the request used one, otherwise a cookie", body = StaffSignedInView))
)]
async fn prove(
    call: Call,
    Extension(address): Extension<ClientAddress>,
    body: Json<ProofInput>,
) -> Result<Response, Problem> {
    let signed_in = reauthenticate(&call, address, &body.value, body.fingerprint).await?;
    session_response(&signed_in, call.headers.contains_key(header::AUTHORIZATION))
}

/// Signs out, which revokes the session on every node.
///
/// A request without a session also succeeds.
#[utoipa::path(
    delete, path = "/admin/v1/session", tag = "staff", operation_id = "sign_out_staff",
    responses(
        (status = 204, description = "Signed out"),
        (status = 403, description = "The request is cross-site: it did not come from the shop's own pages", body = shopnode_api_types::Problem, content_type = "application/problem+json")
    )
)]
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
