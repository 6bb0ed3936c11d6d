//! Customers change the email address that they sign in with. `node/shop/src/user/email_change.rs` describes what is
//! stored.

use shop::Code;
use shop::private::Private;
use shop::user::{ChangeEmail, Outcome, RequestSignInCode, UndoEmailChange, customer};
use shopnode_api_types::user::CustomerView;
use shopnode_auth::{Device, Message};
use shopnode_gateway::{Call, ClientAddress, CommandResult, Problem, recent_sign_in, unexpected};

use super::sign_in::{fresh_code, invalid_code, require_enabled};
use super::{current_session, customer_not_found, load_customer};
use crate::request::sealed_email;

/// The maximum age of a session that may change the email address, in seconds.
const RECENT_S: u64 = 10 * 60;

/// Emails a code to the new address of a signed-in customer.
///
/// # Errors
/// `sign_in_off`, `recent_sign_in_needed`, `rate_limited`, and as [`Call::submit`].
pub async fn send_verification_code(
    call: &Call,
    address: ClientAddress,
    email: &str,
    fingerprint: [u8; 32],
) -> Result<CommandResult, Problem> {
    require_enabled(call)?;
    let device = device(call, email)?;
    // Each request may send an email to a stranger, so it counts like failed credentials.
    call.app.rate_limits.charge_failure(address)?;
    let code = fresh_code()?;
    let keys = &call.app.keys.sign_in;
    let command = RequestSignInCode {
        address: super::sign_in::address_tag(call, email),
        device: device.id,
        is_known: false,
        tag: keys.code_tag(&device, &code),
        mail: sealed_email(call, email, Message::NewAddressCode(code))?,
    };
    call.execute(command, fingerprint).await
}

/// Checks that the customer has signed in a short time ago.
///
/// # Errors
/// `recent_sign_in_needed`.
pub fn require_recent_sign_in(call: &Call) -> Result<(), Problem> {
    let (_, session) = current_session(call)?;
    recent_sign_in(session.created_at(), call.app.clock.now(), RECENT_S)
}

/// Returns the session as the device that requests a code: the code is valid in this session only.
fn device(call: &Call, email: &str) -> Result<Device, Problem> {
    require_recent_sign_in(call)?;
    let (_, session) = current_session(call)?;
    Ok(Device { id: session.0, email: email.to_owned(), is_known: false })
}

/// Changes the email address of a signed-in customer, if the code is right.
///
/// # Errors
/// `sign_in_code_invalid`, `already_exists`, and as [`send_verification_code`].
pub async fn change_email(
    call: &Call,
    address: ClientAddress,
    email: String,
    code: &str,
    fingerprint: [u8; 32],
) -> Result<(CommandResult, CustomerView), Problem> {
    require_enabled(call)?;
    let device = device(call, &email)?;
    let (id, session) = current_session(call)?;
    let (_, personal) = load_customer(call, id).await?;
    let keys = &call.app.keys.sign_in;
    let command = ChangeEmail {
        customer: id,
        session,
        address: super::sign_in::address_tag(call, &email),
        device: device.id,
        tag: keys.code_tag(&device, code),
        notice: sealed_email(call, &personal.email, Message::AddressChanged)?,
        from: Private(personal.email),
        to: Private(email),
    };
    let done = call.execute(command, fingerprint).await?;
    match &done.outcome {
        shop::Outcome::User(Outcome::Customer { .. }) => {}
        shop::Outcome::User(Outcome::WrongCode { tries_left }) => {
            call.app.rate_limits.charge_failure(address)?;
            return Err(invalid_code(&format!("the code is incorrect: {tries_left} attempts remaining")));
        }
        other => return Err(unexpected(other)),
    }
    let seen = call.read_after(done.index, move |view| {
        Ok(CustomerView::of(id, &customer(view, id, None)?.ok_or_else(customer_not_found)?))
    });
    let view = seen.await?.value;
    Ok((done, view))
}

/// Undoes the change that the token names.
///
/// # Errors
/// `invalid_value` for a token that is not this shop's, `not_found` for one that is used or too old, and as [`Call::submit`].
pub async fn undo_email_change(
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
