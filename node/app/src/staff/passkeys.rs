//! What is specific to the passkeys of staff. The rest is in [`crate::passkeys`].
//!
//! A passkey replaces both the password and the authenticator app, so user verification is required.

use shop::Code;
use shop::passkey::Owner;
use shop::private::Private;
use shop::staff::{Proof, SignInWithoutPassword};
use shopnode_api_types::passkey::{PasskeyCreationOptions, SignedCredential};
use shopnode_auth::Principal;
use shopnode_auth::passkey::People;
use shopnode_gateway::{Call, ClientAddress, Problem};

use super::account::load_member;
use super::require_enabled;
use super::sign_in::{SignedIn, current_session};
use crate::passkeys::{self, Person};
use crate::request::user_agent;

/// Verifies a passkey, and opens a session for its staff member. It replaces the session of the request.
///
/// # Errors
/// `sign_in_off`, `cross_site`, `passkey_refused`, `rate_limited`, and as [`Call::submit`].
pub async fn sign_in_with_passkey(
    call: &Call,
    address: ClientAddress,
    credential: &SignedCredential,
    fingerprint: [u8; 32],
) -> Result<SignedIn, Problem> {
    require_enabled(call)?;
    let assertion = passkeys::verify_assertion(call, People::Staff, address, credential).await?;
    let replaces = current_session(call);
    let user_agent = Private(user_agent(&call.headers));
    let command =
        move |assertion| SignInWithoutPassword { proof: Proof::Passkey(assertion), replaces, user_agent };
    let done = passkeys::sign_in(call, address, assertion, fingerprint, command).await?;
    SignedIn::load(call, done).await
}

/// Returns the member as the owner of passkeys.
///
/// # Errors
/// `internal` on a route that admits other callers.
pub fn passkey_owner(call: &Call) -> Result<Person, Problem> {
    match call.principal {
        Principal::Staff { id, session: Some(session), .. } => {
            Ok(Person { owner: Owner::Staff(id), session: session.0, signed_in_at: session.created_at() })
        }
        _ => Err(Problem::new(Code::Internal, "the route's policy admits callers without a session")),
    }
}

/// Returns the options with which the signed-in staff member creates a passkey.
///
/// # Errors
/// `recent_sign_in_needed`, `sign_in_off`, and as [`Call::read`].
pub async fn registration_options(call: &Call) -> Result<PasskeyCreationOptions, Problem> {
    let personal = load_member(call).await?.value.personal.into_inner();
    let display_name = personal.name.unwrap_or_else(|| personal.email.clone());
    let person = passkey_owner(call)?;
    let email = Private(personal.email);
    passkeys::creation_options(call, &person, email, Private(display_name)).await
}
