//! Routes with which customers change the email address that they sign in with.

use axum::extract::Extension;
use axum::response::Response;
use http::StatusCode;
use shop::user::CODE_MILLIS;
use shopnode_api_types::user::{ChangeEmailInput, CustomerView, NewEmailInput, NewEmailView, UndoEmailInput};
use shopnode_app::customer::email::{change_email, send_verification_code, undo_email_change};
use shopnode_auth::CODE_DIGITS;
use shopnode_gateway::{Call, ClientAddress, Json, Policy, Problem, Routes, routes};

pub fn routes(routes: Routes) -> Routes {
    routes
        .add(routes!(request_code), Policy::customer())
        .add(routes!(change), Policy::customer())
        .add(routes!(undo), Policy::open())
}

/// Sends a verification code to a new email address.
///
/// Requires a sign-in within the last 10 minutes.
#[utoipa::path(
    post, path = "/store/v1/me/email/code", tag = "store", operation_id = "request_new_email_code",
    request_body = NewEmailInput,
    responses((status = 202, description = "A code is emailed, unless the address has reached its rate limit", body = NewEmailView))
)]
async fn request_code(
    call: Call,
    Extension(address): Extension<ClientAddress>,
    body: Json<NewEmailInput>,
) -> Result<Response, Problem> {
    let email = body.value.address()?;
    send_verification_code(&call, address, &email, body.fingerprint)
        .await?
        .answer(StatusCode::ACCEPTED, &NewEmailView { expires_in: CODE_MILLIS / 1_000 })
}

/// Changes the customer's email address, and revokes their other sessions.
///
/// Requires the code that was sent to the new address. The owner of the old address can undo the change for seven days.
#[utoipa::path(
    put, path = "/store/v1/me/email", tag = "store", operation_id = "change_my_email",
    request_body = ChangeEmailInput,
    responses((status = 200, description = "The updated customer", body = CustomerView))
)]
async fn change(
    call: Call,
    Extension(address): Extension<ClientAddress>,
    body: Json<ChangeEmailInput>,
) -> Result<Response, Problem> {
    let (email, code) = body.value.read(CODE_DIGITS)?;
    let (done, view) = change_email(&call, address, email, &code, body.fingerprint).await?;
    done.answer(StatusCode::OK, &view)
}

/// Reverts an email address change, and revokes all sessions of the account.
///
/// The token is in the link that was sent to the old address.
#[utoipa::path(
    post, path = "/store/v1/email/undo", tag = "store", operation_id = "undo_email_change",
    request_body = UndoEmailInput,
    responses((status = 204, description = "The previous email address was restored"))
)]
async fn undo(
    call: Call,
    Extension(address): Extension<ClientAddress>,
    body: Json<UndoEmailInput>,
) -> Result<Response, Problem> {
    Ok(undo_email_change(&call, address, body.value.token.reveal(), body.fingerprint).await?.no_content())
}
