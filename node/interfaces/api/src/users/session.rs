//! Routes to sign in with an emailed code, and to sign out.

use axum::body::Body;
use axum::response::Response;
use http::StatusCode;
use http::header::SET_COOKIE;
use shop::private::Private;
use shop::user::{CODE_MILLIS, SESSION_MILLIS};
use shopnode_api_types::user::{SignInCodeView, SignInInput, SignedInView};
use shopnode_app::customer::sign_in::{
    clear_session_cookie, open_session, pending_sign_in_cookie, revoke_current_session, send_code,
};
use shopnode_gateway::{Call, ClientAddress, Json, Problem};
use shopnode_operations as op;

use crate::adapter::Api;

pub fn routes(api: &mut Api) {
    api.add(op::RequestSignInCode, async |call, body| {
        let address = ClientAddress(call.address);
        let (done, token) = send_code(&call, address, &body.value, body.fingerprint).await?;
        let cookie = pending_sign_in_cookie(&token)?;
        let view = SignInCodeView { device_token: Private(token), expires_in: CODE_MILLIS / 1_000 };
        let mut response = done.answer(StatusCode::ACCEPTED, &view)?;
        response.headers_mut().append(SET_COOKIE, cookie);
        Ok(response)
    });
    api.add(op::SignIn, sign_in);
    api.add(op::SignOut, |call, ()| sign_out(call));
}

async fn sign_in(call: Call, body: Json<SignInInput>) -> Result<Response, Problem> {
    let address = ClientAddress(call.address);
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
