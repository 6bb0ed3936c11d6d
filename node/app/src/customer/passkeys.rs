//! What is specific to the passkeys of customers. The rest is in [`crate::passkeys`].

use shop::passkey::{Owner, SignInWithPasskey};
use shop::private::Private;
use shop::user::customer;
use shopnode_api_types::passkey::{PasskeyCreationOptions, SignedCredential};
use shopnode_auth::passkey::People;
use shopnode_gateway::{Call, ClientAddress, CommandResult, Problem};

use super::sign_in::require_enabled;
use super::{current_session, customer_not_found};
use crate::passkeys::{self, Person};
use crate::request::user_agent;

/// Verifies a passkey, and opens a session for its customer.
///
/// # Errors
/// `sign_in_off`, `cross_site`, `passkey_refused`, `rate_limited`, and as [`Call::submit`].
pub async fn sign_in_with_passkey(
    call: &Call,
    address: ClientAddress,
    credential: &SignedCredential,
    fingerprint: [u8; 32],
) -> Result<CommandResult, Problem> {
    require_enabled(call)?;
    let assertion = passkeys::verify_assertion(call, People::Customers, address, credential).await?;
    let user_agent = Private(user_agent(&call.headers));
    let command = move |assertion| SignInWithPasskey { assertion, user_agent };
    passkeys::sign_in(call, address, assertion, fingerprint, command).await
}

/// Returns the customer as the owner of passkeys.
///
/// # Errors
/// `internal` on a route that admits other callers.
pub fn passkey_owner(call: &Call) -> Result<Person, Problem> {
    let (id, session) = current_session(call)?;
    Ok(Person { owner: Owner::Customer(id), session: session.0, signed_in_at: session.created_at() })
}

/// Returns the options with which the signed-in customer creates a passkey.
///
/// # Errors
/// `recent_sign_in_needed`, `sign_in_off`, and as [`Call::read`].
pub async fn registration_options(call: &Call) -> Result<PasskeyCreationOptions, Problem> {
    let (id, _) = current_session(call)?;
    let found = call.read(move |view| customer(view, id, None)?.ok_or_else(customer_not_found)).await?.value;
    let personal = found.personal.ok_or_else(customer_not_found)?.into_inner();
    let display_name = personal.name.unwrap_or_else(|| personal.email.clone());
    let person = passkey_owner(call)?;
    let email = Private(personal.email);
    passkeys::creation_options(call, &person, email, Private(display_name)).await
}
