//! Customer sign-in through the identity provider that is configured in `[sign_in]`.
//!
//! 1. [`start_sign_in`] sends the browser to the provider. A sealed cookie has what the shop must know later.
//! 2. [`handle_callback`] verifies the provider's response. A known account opens a session.
//! 3. An unknown account waits in another sealed cookie, while the customer signs in with an emailed code once. [`link`] then connects the
//!    two. So nobody gets a customer's orders by having the customer's address at the provider.

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use http::header::HeaderValue;
use shop::Code;
use shop::ids::CustomerId;
use shop::private::Private;
use shop::user::{LinkAccount, Outcome, SESSION_MILLIS, SignInWithAccount, UnlinkAccount, outside_accounts};
use shopnode_gateway::cookies::{self, set_cookie};
use shopnode_gateway::{Call, ClientAddress, Problem, unexpected};
use shopnode_integrations::openid::{ExternalIdentity, OpenId};

use super::sign_in::require_enabled;
use crate::identity_provider::{
    CallbackParams, LinkedAccount, bounded_next, opened_cookie, sealed_cookie, verify_callback,
};
use crate::request::user_agent;

/// The result of the identity provider's callback. `next` is the page that comes after the sign-in.
pub enum CallbackResult {
    /// The customer is signed in. The cookie has the session.
    SignedIn { cookie: HeaderValue, next: String },
    /// No customer has this account yet. The cookie remembers it.
    Unknown { cookie: HeaderValue, next: String, email: Option<String> },
}

/// Returns what the sign-in page calls the provider, if there is one.
pub fn provider_name(call: &Call) -> Option<String> {
    call.app.outside_provider.as_ref().map(|provider| provider.name().to_owned())
}

/// Returns the address at which the customer signs in, and the cookie that the browser needs when it comes back.
///
/// # Errors
/// `sign_in_off`, `outside_sign_in_failed` if the provider does not respond, and `rate_limited` after too many tries.
pub async fn start_sign_in(
    call: &Call,
    address: ClientAddress,
    next: &str,
) -> Result<(String, HeaderValue), Problem> {
    crate::identity_provider::start_flow(
        call,
        address,
        provider(call)?,
        cookies::PROVIDER,
        bounded_next(next),
    )
    .await
}

/// Verifies the provider's response, and signs in the customer of the account.
///
/// # Errors
/// `sign_in_off`, and as [`start_sign_in`]. `outside_sign_in_failed` also if this browser has not begun the sign-in, or the customer has refused
/// it at the provider.
pub async fn handle_callback(
    call: &Call,
    address: ClientAddress,
    callback: &CallbackParams,
) -> Result<CallbackResult, Problem> {
    let arrived =
        verify_callback::<String>(call, address, provider(call)?, cookies::PROVIDER, callback).await?;
    let (ExternalIdentity { account, email }, next) = arrived;
    let command = SignInWithAccount { account, user_agent: Private(user_agent(&call.headers)) };
    let done = match call.execute_further(command).await {
        Err(problem) if problem.code() == Code::NotFound => {
            let cookie = sealed_cookie(call, cookies::LINK, &account)?;
            return Ok(CallbackResult::Unknown { cookie, next, email });
        }
        done => done?,
    };
    let shop::Outcome::User(Outcome::SignedIn { session, .. }) = &done.outcome else {
        return Err(unexpected(&done.outcome));
    };
    let token = call.app.keys.sign_in.session_token(*session);
    Ok(CallbackResult::SignedIn {
        cookie: set_cookie(cookies::SESSION, &token, SESSION_MILLIS / 1_000)?,
        next,
    })
}

/// Connects the account that waits in this browser with the customer who has just signed in. Returns the value of `Set-Cookie` that
/// forgets it, or `None` if none waits.
///
/// # Errors
/// `limit_reached`, and as [`Call::submit`].
pub async fn link(call: &Call, customer: CustomerId) -> Result<Option<HeaderValue>, Problem> {
    let waiting = opened_cookie::<[u8; 32]>(call, cookies::LINK);
    let (Some(account), Some(provider)) = (waiting, &call.app.outside_provider) else {
        return Ok(None);
    };
    call.execute_further(LinkAccount { customer, account, issuer: provider.issuer().to_owned() }).await?;
    set_cookie(cookies::LINK, "", 0).map(Some)
}

/// Returns the identity provider accounts of a customer.
///
/// # Errors
/// As [`Call::read`].
pub async fn linked_accounts(call: &Call, customer: CustomerId) -> Result<Vec<LinkedAccount>, Problem> {
    let found = call.read(move |view| Ok(outside_accounts(view, customer)?)).await?.value;
    Ok(found.into_iter().map(LinkedAccount::of).collect())
}

/// Removes an identity provider account from a customer.
///
/// # Errors
/// `not_found` if the id is none, and as [`Call::submit`].
pub async fn unlink(call: &Call, customer: CustomerId, id: &str) -> Result<(), Problem> {
    let account = URL_SAFE_NO_PAD.decode(id).ok().and_then(|bytes| bytes.try_into().ok());
    let account = account.ok_or_else(|| Problem::new(Code::NotFound, "account not found"))?;
    call.execute(UnlinkAccount { customer, account }, call.no_body()).await.map(drop)
}

fn provider(call: &Call) -> Result<&OpenId, Problem> {
    require_enabled(call)?;
    let missing = || {
        Problem::new(Code::SignInOff, "no identity provider is configured on this node: see sign_in.issuer")
    };
    call.app.outside_provider.as_ref().ok_or_else(missing)
}
