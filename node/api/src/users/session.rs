//! Routes to sign in with an emailed code, and to sign out.

use axum::body::Body;
use axum::extract::Extension;
use axum::response::Response;
use http::StatusCode;
use http::header::SET_COOKIE;
use shop::private::Private;
use shop::user::{CODE_MILLIS, SESSION_MILLIS};
use shopnode_api_types::user::{SignInCodeInput, SignInCodeView, SignInInput, SignedInView};
use shopnode_app::customer::sign_in::{
    clear_session_cookie, open_session, pending_sign_in_cookie, revoke_current_session, send_code,
};
use shopnode_gateway::{Call, ClientAddress, Json, Policy, Problem, Routes, routes};

pub fn routes(routes: Routes) -> Routes {
    routes
        .add(routes!(request_code), Policy::open())
        .add(routes!(sign_in), Policy::open())
        .add(routes!(sign_out), Policy::open())
}

/// Emails a code for signing in or signing up.
///
/// The response is the same whether or not a customer has this email address.
#[utoipa::path(
    post, path = "/store/v1/session/code", tag = "store", operation_id = "request_sign_in_code",
    request_body = SignInCodeInput,
    responses(
        (status = 202, description = "A code is emailed, unless the address has reached its rate limit", body = SignInCodeView),
        (status = 403, description = "The request is cross-site: it did not come from the shop's own pages", body = shopnode_api_types::Problem, content_type = "application/problem+json")
    )
)]
async fn request_code(
    call: Call,
    Extension(address): Extension<ClientAddress>,
    body: Json<SignInCodeInput>,
) -> Result<Response, Problem> {
    let (done, token) = send_code(&call, address, &body.value, body.fingerprint).await?;
    let cookie = pending_sign_in_cookie(&token)?;
    let view = SignInCodeView { device_token: Private(token), expires_in: CODE_MILLIS / 1_000 };
    let mut response = done.answer(StatusCode::ACCEPTED, &view)?;
    response.headers_mut().append(SET_COOKIE, cookie);
    Ok(response)
}

/// Signs in with the emailed code, on the device that requested it.
///
/// The first sign-in creates the customer.
#[utoipa::path(
    post, path = "/store/v1/session", tag = "store", operation_id = "sign_in",
    request_body = SignInInput,
    responses(
        (status = 201, description = "The session: a cookie, or a token for an app that sent its `device_token`", body = SignedInView),
        (status = 403, description = "The request is cross-site: it did not come from the shop's own pages", body = shopnode_api_types::Problem, content_type = "application/problem+json")
    )
)]
async fn sign_in(
    call: Call,
    Extension(address): Extension<ClientAddress>,
    body: Json<SignInInput>,
) -> Result<Response, Problem> {
    let signed_in = open_session(&call, address, &body.value, body.fingerprint).await?;
    let mut view = SignedInView {
        customer_id: signed_in.customer,
        session_id: signed_in.session,
        expires_at: signed_in.session.created_at().plus_millis(SESSION_MILLIS),
        session_token: None,
        device_token: None,
    };
    if body.value.device_token.is_some() {
        view.session_token = Some(Private(signed_in.session_token));
        view.device_token = Some(Private(signed_in.device_token));
        return signed_in.done.answer(StatusCode::CREATED, &view);
    }
    let mut response = signed_in.done.answer(StatusCode::CREATED, &view)?;
    signed_in.set_cookies(response.headers_mut())?;
    Ok(response)
}

/// Signs out, which revokes the session on every node.
///
/// A request without a session also succeeds.
#[utoipa::path(
    delete, path = "/store/v1/session", tag = "store", operation_id = "sign_out",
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
