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

use super::check_is_on;
use super::invitation::Invitation;
use super::me::me;
use super::sign_in::{SignedIn, present_session};
use crate::outside::{self, Returned, arrive, short};
use crate::users::outside::LinkedAccount;
use crate::users::session::user_agent;

/// The place to which the intent in a link is sealed.
const ERRAND: &str = "staff/errand";

/// What a member wants at the provider.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Intent {
    SignIn,
    /// To accept the invitation whose secret has this SHA-256.
    Join([u8; 32]),
    /// To add the account in the session with this id.
    Add([u8; 16]),
}

/// Where the way to the provider and back ends.
pub enum Arrival {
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
pub fn way(call: &Call, intent: Intent) -> Result<Option<(String, String)>, Problem> {
    let Some(provider) = &call.app.staff_provider else { return Ok(None) };
    let intent = outside::sealed(call, ERRAND, &intent)?;
    Ok(Some((provider.name().to_owned(), format!("/console/login/provider?errand={intent}"))))
}

/// Returns the address at which the member signs in, and the cookie that the browser needs when it comes back. `intent` is the text that
/// [`way`] has sealed. Without one, the member only signs in.
///
/// # Errors
/// `sign_in_off`, and as [`outside::begin`]. `outside_sign_in_failed` also if the intent is too old.
pub async fn begin(
    call: &Call,
    address: ClientAddress,
    intent: Option<&str>,
    next: &str,
) -> Result<(String, HeaderValue), Problem> {
    let provider = provider(call)?;
    let intent = match intent {
        None => Intent::SignIn,
        Some(text) => outside::opened(call, ERRAND, text).ok_or_else(|| {
            Problem::new(
                Code::OutsideSignInFailed,
                "the link has expired: go back and reload the previous page",
            )
        })?,
    };
    outside::begin(call, address, provider, cookies::STAFF_PROVIDER, (intent, short(next))).await
}

/// Verifies the provider's response, and does what the member wanted there.
///
/// # Errors
/// `sign_in_off`, and as [`arrive`]. `sign_in_failed` if no member who can sign in has the account, `invitation_invalid`,
/// `already_exists` if it is another member's, `unauthenticated` if the session has ended, and as [`Call::submit`].
pub async fn finish(call: &Call, address: ClientAddress, returned: &Returned) -> Result<Arrival, Problem> {
    let provider = provider(call)?;
    let arrived =
        arrive::<(Intent, String)>(call, address, provider, cookies::STAFF_PROVIDER, returned).await?;
    let (person, (intent, next)) = arrived;
    let (account, issuer) = (person.account, provider.issuer().to_owned());
    match intent {
        Intent::SignIn => {
            let command = SignInWithoutPassword {
                proof: Proof::Account(account),
                replaces: present_session(call),
                user_agent: Private(user_agent(&call.headers)),
            };
            let done = call.execute(command, call.no_body()).await?;
            Ok(Arrival::SignedIn { signed_in: SignedIn::found(call, done).await?, next })
        }
        Intent::Join(secret_sha256) => {
            let found = Invitation::of_secret(call, address, secret_sha256).await?;
            let way = FirstWay::Account { account, issuer };
            let (signed_in, codes) = found.accept_with(call, way, call.no_body()).await?;
            Ok(Arrival::Joined { signed_in, codes })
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
            Ok(Arrival::Added)
        }
    }
}

/// Returns the identity provider accounts of the member of the request.
///
/// # Errors
/// As [`Call::read`].
pub async fn accounts(call: &Call) -> Result<Vec<LinkedAccount>, Problem> {
    let (member, _) = me(call)?;
    let found = call.read(move |view| Ok(accounts_of(view, member)?)).await?.value;
    Ok(found.into_iter().map(LinkedAccount::of).collect())
}

/// Removes an identity provider account from the member of the request.
///
/// # Errors
/// `not_found` if the id is none, `last_way_in`, and as [`Call::submit`].
pub async fn unlink(call: &Call, id: &str) -> Result<(), Problem> {
    let (member, _) = me(call)?;
    let account = URL_SAFE_NO_PAD.decode(id).ok().and_then(|bytes| bytes.try_into().ok());
    let account = account.ok_or_else(|| Problem::new(Code::NotFound, "account not found"))?;
    call.execute(UnlinkAccount { member, account }, call.no_body()).await.map(drop)
}

fn provider(call: &Call) -> Result<&OpenId, Problem> {
    check_is_on(call)?;
    let missing = || {
        Problem::new(
            Code::SignInOff,
            "no identity provider for staff is configured on this node: see staff_sign_in.issuer",
        )
    };
    call.app.staff_provider.as_ref().ok_or_else(missing)
}
