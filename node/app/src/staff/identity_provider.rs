//! Staff sign-in through the company's identity provider, which is configured in `[staff_sign_in]`.
//!
//! The provider authenticates the account, and the shop decides who is a staff member. A member links an account by
//! accepting an invitation with it, or by adding it while signed in. So a new account at the provider has no access
//! here, whatever its email address is.

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use http::header::HeaderValue;
use serde::{Deserialize, Serialize};
use shop::Code;
use shop::private::Private;
use shop::staff::{FirstWay, LinkAccount, Proof, SignInWithoutPassword, UnlinkAccount, accounts_of};
use shopnode_auth::Principal;
use shopnode_gateway::{Call, ClientAddress, Problem, cookies, unauthenticated};
use shopnode_integrations::openid::OpenId;

use super::account::current_member;
use super::invitation::Invitation;
use super::require_enabled;
use super::sign_in::{SignedIn, current_session};
use crate::identity_provider::{self, CallbackParams, LinkedAccount, bounded_next, verify_callback};
use crate::request::user_agent;

/// The place to which the intent in a link is sealed.
const INTENT_LABEL: &str = "staff/errand";

/// What a member wants at the provider.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Intent {
    SignIn,
    /// To accept the invitation whose secret has this SHA-256.
    Join([u8; 32]),
    /// To add the account in the session with this id.
    Add([u8; 16]),
}

/// The result of the identity provider's callback.
pub enum CallbackResult {
    /// `next` is the page that comes after the sign-in.
    SignedIn { signed_in: SignedIn, next: String },
    /// The member has accepted the invitation. Only this response has the recovery codes.
    Joined { signed_in: SignedIn, codes: Vec<String> },
    /// The account is one of the member's from now on.
    Added,
}

/// Returns the name of the company's provider and the address that leads there, if there is one. The address is valid for 10 minutes,
/// and no other site can make one that adds an account.
///
/// # Errors
/// When the intent cannot be sealed.
pub fn provider_link(call: &Call, intent: Intent) -> Result<Option<(String, String)>, Problem> {
    let Some(provider) = &call.app.staff_provider else { return Ok(None) };
    let intent = identity_provider::sealed(call, INTENT_LABEL, &intent)?;
    Ok(Some((provider.name().to_owned(), format!("/console/login/provider?errand={intent}"))))
}

/// Returns the address at which the member signs in, and the cookie that the browser needs when it comes back. `intent` is the text that
/// [`provider_link`] has sealed. Without one, the member only signs in.
///
/// # Errors
/// `sign_in_off`, `rate_limited`, and `outside_sign_in_failed` if the provider does not respond or the intent is too old.
pub async fn start_sign_in(
    call: &Call,
    address: ClientAddress,
    intent: Option<&str>,
    next: &str,
) -> Result<(String, HeaderValue), Problem> {
    let provider = provider(call)?;
    let intent = match intent {
        None => Intent::SignIn,
        Some(text) => identity_provider::opened(call, INTENT_LABEL, text).ok_or_else(|| {
            Problem::new(
                Code::OutsideSignInFailed,
                "the link has expired: go back and reload the previous page",
            )
        })?,
    };
    identity_provider::start_flow(
        call,
        address,
        provider,
        cookies::STAFF_PROVIDER,
        (intent, bounded_next(next)),
    )
    .await
}

/// Verifies the provider's response, and does what the member wanted there.
///
/// # Errors
/// `sign_in_off`, `rate_limited`, `outside_sign_in_failed`. `sign_in_failed` if no member who can sign in has the account, `invitation_invalid`,
/// `already_exists` if it is another member's, `unauthenticated` if the session has ended, and as [`Call::submit`].
pub async fn handle_callback(
    call: &Call,
    address: ClientAddress,
    callback: &CallbackParams,
) -> Result<CallbackResult, Problem> {
    let provider = provider(call)?;
    let arrived =
        verify_callback::<(Intent, String)>(call, address, provider, cookies::STAFF_PROVIDER, callback)
            .await?;
    let (person, (intent, next)) = arrived;
    let account = person.account;
    let issuer = provider.issuer().to_owned();
    match intent {
        Intent::SignIn => {
            let command = SignInWithoutPassword {
                proof: Proof::Account(account),
                replaces: current_session(call),
                user_agent: Private(user_agent(&call.headers)),
            };
            let done = call.execute(command, call.no_body()).await?;
            Ok(CallbackResult::SignedIn { signed_in: SignedIn::load(call, done).await?, next })
        }
        Intent::Join(secret_sha256) => {
            let found = Invitation::of_secret(call, address, secret_sha256).await?;
            let method = FirstWay::Account { account, issuer };
            let (signed_in, codes) = found.accept_with(call, method, call.no_body()).await?;
            Ok(CallbackResult::Joined { signed_in, codes })
        }
        Intent::Add(session) => {
            let member = match call.principal {
                Principal::Staff { id, session: Some(present), .. } if present.0 == session => id,
                _ => {
                    return Err(unauthenticated(
                        "the session that started this sign-in is no longer valid",
                        "",
                    ));
                }
            };
            call.execute(LinkAccount { member, account, issuer }, call.no_body()).await?;
            Ok(CallbackResult::Added)
        }
    }
}

/// Returns the identity provider accounts of the member of the request.
///
/// # Errors
/// As [`Call::read`].
pub async fn linked_accounts(call: &Call) -> Result<Vec<LinkedAccount>, Problem> {
    let (member, _) = current_member(call)?;
    let found = call.read(move |view| Ok(accounts_of(view, member)?)).await?.value;
    Ok(found.into_iter().map(LinkedAccount::of).collect())
}

/// Removes an identity provider account from the member of the request.
///
/// # Errors
/// `not_found` if the id is none, `last_way_in`, and as [`Call::submit`].
pub async fn unlink(call: &Call, id: &str) -> Result<(), Problem> {
    let (member, _) = current_member(call)?;
    let account = URL_SAFE_NO_PAD.decode(id).ok().and_then(|bytes| bytes.try_into().ok());
    let account = account.ok_or_else(|| Problem::new(Code::NotFound, "account not found"))?;
    call.execute(UnlinkAccount { member, account }, call.no_body()).await.map(drop)
}

fn provider(call: &Call) -> Result<&OpenId, Problem> {
    require_enabled(call)?;
    let missing = || {
        Problem::new(
            Code::SignInOff,
            "no identity provider for staff is configured on this node: see staff_sign_in.issuer",
        )
    };
    call.app.staff_provider.as_ref().ok_or_else(missing)
}
