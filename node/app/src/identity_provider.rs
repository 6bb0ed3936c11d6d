//! The redirect flow with an OpenID Connect identity provider, for customers and staff. Its state is in an encrypted
//! cookie, so no node stores anything.

use std::fmt::Display;

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use http::header::HeaderValue;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use shop::user::OutsideAccount;
use shop::{Code, Timestamp};
use shopnode_base::clock::random;
use shopnode_gateway::cookies::{cookie, set_cookie};
use shopnode_gateway::{Call, ClientAddress, Problem};
use shopnode_integrations::openid::{Attempt, ExternalIdentity, OpenId};

/// How long a person may take for one step, such as the sign-in at the provider: 10 minutes.
const STEP_MILLIS: u64 = 10 * 60 * 1_000;
/// The maximum length of the path to redirect to after sign-in. Browsers store cookies of at most 4,096 bytes (RFC
/// 6265, section 6.1).
const MAX_NEXT_BYTES: usize = 1_000;

/// An identity provider account with which a person signs in.
#[derive(Serialize)]
pub struct LinkedAccount {
    /// Names the account in the form that removes it.
    pub id: String,
    pub issuer: String,
    pub linked_at: Timestamp,
}

impl LinkedAccount {
    /// Returns the view of an account and its hash.
    pub(crate) fn of((hash, account): ([u8; 32], OutsideAccount)) -> Self {
        Self { id: URL_SAFE_NO_PAD.encode(hash), issuer: account.issuer, linked_at: account.linked_at }
    }
}

/// What the browser keeps while the person is at the provider.
#[derive(Serialize, Deserialize)]
struct FlowState<T> {
    state: [u8; 16],
    nonce: [u8; 16],
    verifier: [u8; 32],
    /// What the person wants.
    intent: T,
}

/// A value that is valid for one step.
#[derive(Serialize, Deserialize)]
struct Timed<T> {
    since_ms: u64,
    value: T,
}

/// The parameters with which the provider sends the browser back. `issuer` is `iss` (RFC 9207).
#[derive(Default)]
pub struct CallbackParams {
    pub state: Option<String>,
    pub code: Option<String>,
    pub issuer: Option<String>,
}

/// Returns the address at which the person signs in, and the cookie that the browser needs when it comes back.
///
/// # Errors
/// `outside_sign_in_failed` if the provider does not respond, and `rate_limited` after too many tries.
pub(crate) async fn start_flow<T: Serialize + Send>(
    call: &Call,
    address: ClientAddress,
    provider: &OpenId,
    cookie_name: &str,
    intent: T,
) -> Result<(String, HeaderValue), Problem> {
    // Each request asks the provider something.
    call.app.rate_limits.charge_failure(address)?;
    let attempt = Attempt { state: fresh()?, nonce: fresh()?, verifier: fresh()? };
    let url = provider.authorization_url(&attempt).await.map_err(|error| failed(&error))?;
    let Attempt { state, nonce, verifier } = attempt;
    let flow = FlowState { state, nonce, verifier, intent };
    Ok((url.into(), sealed_cookie(call, cookie_name, &flow)?))
}

/// Verifies the provider's response. Returns the person, and what they want.
///
/// # Errors
/// As [`start_flow`]. `outside_sign_in_failed` also if this browser has not begun the sign-in, or the person has refused it at the provider.
pub(crate) async fn verify_callback<T: DeserializeOwned + Send>(
    call: &Call,
    address: ClientAddress,
    provider: &OpenId,
    cookie_name: &str,
    callback: &CallbackParams,
) -> Result<(ExternalIdentity, T), Problem> {
    call.app.rate_limits.charge_failure(address)?;
    let flow = opened_cookie::<FlowState<T>>(call, cookie_name)
        .filter(|flow| callback.state.as_ref() == Some(&URL_SAFE_NO_PAD.encode(flow.state)));
    let (Some(flow), Some(code)) = (flow, &callback.code) else {
        return Err(failed(&"the sign-in was not started in this browser, or the user denied it"));
    };
    let FlowState { state, nonce, verifier, intent } = flow;
    let attempt = Attempt { state, nonce, verifier };
    let now_s = call.app.clock.now_ms() / 1_000;
    let person = provider.person(&attempt, code, callback.issuer.as_deref(), now_s).await;
    Ok((person.map_err(|error| failed(&error))?, intent))
}

/// Returns the path to redirect to after sign-in, or an empty string if it is too long for a cookie.
pub(crate) fn bounded_next(next: &str) -> String {
    Some(next).filter(|next| next.len() <= MAX_NEXT_BYTES).unwrap_or_default().to_owned()
}

/// Seals a value for one step, bound to a name. The text is valid in a cookie and in an address.
///
/// # Errors
/// When it cannot be sealed.
pub(crate) fn sealed(call: &Call, name: &str, value: &impl Serialize) -> Result<String, Problem> {
    let timed = Timed { since_ms: call.app.clock.now_ms(), value };
    let plain = serde_json::to_vec(&timed).map_err(|error| internal(&error))?;
    let sealed = call.app.keys.seal.for_tokens().seal(name, &plain).map_err(|error| internal(&error))?;
    Ok(URL_SAFE_NO_PAD.encode(sealed))
}

/// Returns the value in a sealed text, or `None` if this shop did not make it, or too long ago.
pub(crate) fn opened<T: DeserializeOwned>(call: &Call, name: &str, text: &str) -> Option<T> {
    let sealed = URL_SAFE_NO_PAD.decode(text).ok()?;
    let plain = call.app.keys.seal.for_tokens().open(name, &sealed).ok()?;
    let timed: Timed<T> = serde_json::from_slice(&plain).ok()?;
    let is_recent = call.app.clock.now_ms().saturating_sub(timed.since_ms) < STEP_MILLIS;
    is_recent.then_some(timed.value)
}

/// Returns the value of `Set-Cookie` with a sealed value, bound to the cookie's name.
///
/// # Errors
/// As [`sealed`].
pub(crate) fn sealed_cookie(call: &Call, name: &str, value: &impl Serialize) -> Result<HeaderValue, Problem> {
    set_cookie(name, &sealed(call, name, value)?, STEP_MILLIS / 1_000)
}

/// Returns the sealed value of a cookie, as [`opened`].
pub(crate) fn opened_cookie<T: DeserializeOwned>(call: &Call, name: &str) -> Option<T> {
    opened(call, name, cookie(&call.headers, name)?)
}

fn fresh<const N: usize>() -> Result<[u8; N], Problem> {
    random().map_err(|error| internal(&error))
}

fn failed(reason: &dyn Display) -> Problem {
    tracing::warn!(%reason, "sign-in with the identity provider failed");
    Problem::new(Code::OutsideSignInFailed, "sign-in with the identity provider failed")
}

fn internal(error: &dyn Display) -> Problem {
    tracing::error!(%error, "failed to encrypt the sign-in state");
    Problem::new(Code::Internal, "failed to encrypt the sign-in state")
}
