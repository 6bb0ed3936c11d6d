//! Routes for customers' passkeys, and to sign in with one. `node/shop/src/passkey/` describes what is stored.

use axum::response::Response;
use http::StatusCode;
use http::header::SET_COOKIE;
use shop::passkey::Outcome;
use shop::user::{self, SESSION_MILLIS};
use shopnode_api_types::passkey::{PasskeyAddedView, PasskeySignInInput};
use shopnode_api_types::user::SignedInView;
use shopnode_app::customer::passkeys::{passkey_owner, registration_options, sign_in_with_passkey};
use shopnode_app::customer::sign_in::require_enabled;
use shopnode_app::passkeys;
use shopnode_auth::passkey::People;
use shopnode_gateway::cookies::{self, set_cookie};
use shopnode_gateway::{Call, ClientAddress, Json, Problem, json, unexpected};
use shopnode_operations as op;

use crate::adapter::Api;

pub fn routes(api: &mut Api) {
    api.add(op::RequestPasskeyOptions, async |call, ()| {
        require_enabled(&call)?;
        let (options, cookie) = passkeys::request_options(&call, People::Customers)?;
        let mut response = json(StatusCode::OK, &options, None)?;
        response.headers_mut().append(SET_COOKIE, cookie);
        Ok(response)
    });
    api.add(op::SignInWithPasskey, sign_in);
    api.add(op::ListMyPasskeys, async |call, ()| {
        passkeys::list(&call, passkey_owner(&call)?.owner).await?.answer()
    });
    api.add(op::CreatePasskeyOptions, async |call, ()| {
        json(StatusCode::OK, &registration_options(&call).await?, None)
    });
    api.add(op::AddMyPasskey, async |call, body| {
        let done = passkeys::add(&call, &passkey_owner(&call)?, body.value, body.fingerprint).await?;
        match &done.outcome {
            shop::Outcome::Passkey(Outcome::Added { id }) => {
                done.created(&format!("/store/v1/me/passkeys/{id}"), &PasskeyAddedView { id: *id })
            }
            other => Err(unexpected(other)),
        }
    });
    api.add(op::RenameMyPasskey, async |call, (id, body)| {
        let owner = passkey_owner(&call)?.owner;
        Ok(passkeys::rename(&call, owner, id, &body.value, body.fingerprint).await?.no_content())
    });
    api.add(op::RemoveMyPasskey, async |call, id| {
        Ok(passkeys::remove(&call, passkey_owner(&call)?.owner, id).await?.no_content())
    });
}

async fn sign_in(call: Call, body: Json<PasskeySignInInput>) -> Result<Response, Problem> {
    let address = ClientAddress(call.address);
    let done = sign_in_with_passkey(&call, address, &body.value.credential, body.fingerprint).await?;
    let (customer_id, session_id) = match &done.outcome {
        shop::Outcome::User(user::Outcome::SignedIn { customer, session }) => (*customer, *session),
        other => return Err(unexpected(other)),
    };
    let view = SignedInView {
        customer_id,
        session_id,
        expires_at: session_id.created_at().plus_millis(SESSION_MILLIS),
        session_token: None,
        device_token: None,
    };
    let mut response = done.answer(StatusCode::CREATED, &view)?;
    let token = call.app.keys.sign_in.session_token(session_id);
    response.headers_mut().append(SET_COOKIE, set_cookie(cookies::SESSION, &token, SESSION_MILLIS / 1_000)?);
    Ok(response)
}
