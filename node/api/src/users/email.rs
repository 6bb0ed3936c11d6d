//! Routes with which customers change the email address that they sign in with. `node/shop/src/user/email_change.rs` describes
//! what is stored.

use axum::extract::Extension;
use axum::response::Response;
use http::StatusCode;
use shop::Code;
use shop::private::Private;
use shop::user::{CODE_MILLIS, ChangeEmail, Outcome, RequestSignInCode, UndoEmailChange, customer};
use shopnode_api_types::user::{ChangeEmailInput, CustomerView, NewEmailInput, NewEmailView, UndoEmailInput};
use shopnode_auth::{CODE_DIGITS, Device, Message, code_of};
use shopnode_gateway::{
    Call, ClientAddress, CommandResult, Json, Policy, Problem, Routes, recent_sign_in, unexpected,
};
use utoipa_axum::routes;

use super::customers::missing;
use super::me::{me, stored};
use super::session::{check_is_on, sealed_mail, wrong};

/// The maximum age of a session that may change the email address, in seconds.
const RECENT_S: u64 = 10 * 60;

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
    ask(&call, address, &email, body.fingerprint)
        .await?
        .answer(StatusCode::ACCEPTED, &NewEmailView { expires_in: CODE_MILLIS / 1_000 })
}

/// Emails a code to the new address of a signed-in customer.
///
/// # Errors
/// `sign_in_off`, `recent_sign_in_needed`, `rate_limited`, and as [`Call::submit`].
pub async fn ask(
    call: &Call,
    address: ClientAddress,
    email: &str,
    fingerprint: [u8; 32],
) -> Result<CommandResult, Problem> {
    check_is_on(call)?;
    let device = device(call, email)?;
    // Each request may send an email to a stranger, so it counts like failed credentials.
    call.app.rate_limits.charge_failure(address)?;
    let random = call.app.keys.derived_secrets.secret(&call.dedupe(fingerprint)).map_err(|error| {
        tracing::error!(%error, "failed to generate a code");
        Problem::new(Code::Internal, "failed to generate a code")
    })?;
    let mut number = [0; 8];
    number.copy_from_slice(&random[..8]);
    let code = code_of(number);
    let keys = &call.app.keys.sign_in;
    let command = RequestSignInCode {
        address: keys.address_tag(email),
        device: device.id,
        is_known: false,
        tag: keys.code_tag(&device, &code),
        mail: sealed_mail(call, email, Message::NewAddressCode(code))?,
    };
    call.execute(command, fingerprint).await
}

/// Checks that the customer has signed in a short time ago.
///
/// # Errors
/// `recent_sign_in_needed`.
pub fn check_recent(call: &Call) -> Result<(), Problem> {
    let (_, session) = me(call)?;
    recent_sign_in(session.created_at(), call.app.clock.now(), RECENT_S)
}

/// Returns the session as the device that requests a code: the code is valid in this session only.
fn device(call: &Call, email: &str) -> Result<Device, Problem> {
    check_recent(call)?;
    let (_, session) = me(call)?;
    Ok(Device { id: session.0, email: email.to_owned(), is_known: false })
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
    let (done, view) = change_to(&call, address, email, &code, body.fingerprint).await?;
    done.answer(StatusCode::OK, &view)
}

/// Changes the email address of a signed-in customer, if the code is right.
///
/// # Errors
/// `sign_in_code_invalid`, `already_exists`, and as [`ask`].
pub async fn change_to(
    call: &Call,
    address: ClientAddress,
    email: String,
    code: &str,
    fingerprint: [u8; 32],
) -> Result<(CommandResult, CustomerView), Problem> {
    check_is_on(call)?;
    let device = device(call, &email)?;
    let (id, session) = me(call)?;
    let (_, personal) = stored(call, id).await?;
    let keys = &call.app.keys.sign_in;
    let command = ChangeEmail {
        customer: id,
        session,
        address: keys.address_tag(&email),
        device: device.id,
        tag: keys.code_tag(&device, code),
        notice: sealed_mail(call, &personal.email, Message::AddressChanged)?,
        from: Private(personal.email),
        to: Private(email),
    };
    let done = call.execute(command, fingerprint).await?;
    match &done.outcome {
        shop::Outcome::User(Outcome::Customer { .. }) => {}
        shop::Outcome::User(Outcome::WrongCode { tries_left }) => {
            call.app.rate_limits.charge_failure(address)?;
            return Err(wrong(&format!("the code is incorrect: {tries_left} attempts remaining")));
        }
        other => return Err(unexpected(other)),
    }
    let seen = call.read_after(done.index, move |view| {
        Ok(CustomerView::of(id, &customer(view, id, None)?.ok_or_else(missing)?))
    });
    let view = seen.await?.value;
    Ok((done, view))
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
    Ok(undo_with(&call, address, body.value.token.reveal(), body.fingerprint).await?.no_content())
}

/// Undoes the change that the token names.
///
/// # Errors
/// `invalid_value` for a token that is not this shop's, `not_found` for one that is used or too old, and as [`Call::submit`].
pub async fn undo_with(
    call: &Call,
    address: ClientAddress,
    token: &str,
    fingerprint: [u8; 32],
) -> Result<CommandResult, Problem> {
    let Some(change) = call.app.keys.account_mails.undoes(token) else {
        call.app.rate_limits.charge_failure(address)?;
        return Err(Problem::at(
            Code::InvalidValue,
            "/token",
            "expected the complete token from the link in the email",
        ));
    };
    call.execute(UndoEmailChange { change }, fingerprint).await
}
