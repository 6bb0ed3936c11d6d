//! Customers sign in with an emailed code, and sign out. `node/shop/src/user/sign_in.rs` describes what is stored.

use http::header::{HeaderMap, HeaderValue, SET_COOKIE};
use shop::Code;
use shop::ids::{CustomerId, SessionId};
use shop::private::Private;
use shop::user::{
    CODE_MILLIS, EndSessions, NETWORK_BYTES, Outcome, RequestSignInCode, SESSION_MILLIS, SignIn,
    WhichSessions, ascii_email, is_same_email,
};
use shopnode_api_types::user::{SignInCodeInput, SignInInput};
use shopnode_auth::{CODE_DIGITS, Device, Message, Principal, code_of};
use shopnode_base::clock::random;
use shopnode_gateway::cookies::{self, cookie, refuse_cross_site, set_cookie};
use shopnode_gateway::{Call, ClientAddress, CommandResult, Problem, unexpected};

use crate::request::{derived_secret, encryption_failed, sealed_email, user_agent};

/// How long a browser keeps its device token after a sign-in: a year.
const DEVICE_COOKIE_S: u64 = 365 * 24 * 60 * 60;

/// Returns the tag under which an address's codes are stored and limited. All spellings of an address share it.
pub(super) fn address_tag(call: &Call, email: &str) -> [u8; 32] {
    call.app.keys.sign_in.address_tag(&ascii_email(email))
}

/// Returns a code to email. It must not follow from the request, whose sender could then compute it with the seal key of an
/// old backup.
pub(super) fn fresh_code() -> Result<String, Problem> {
    random().map(code_of).map_err(|error| {
        tracing::error!(%error, "failed to generate a code");
        Problem::new(Code::Internal, "failed to generate a code")
    })
}

/// Emails a code. Returns the token of the device that requested it.
///
/// # Errors
/// `sign_in_off`, `invalid_value` for the email address, `rate_limited`, `cross_site`, and as [`Call::submit`].
pub async fn send_code(
    call: &Call,
    address: ClientAddress,
    input: &SignInCodeInput,
    fingerprint: [u8; 32],
) -> Result<(CommandResult, String), Problem> {
    require_enabled(call)?;
    let email = input.address()?;
    let previous =
        requesting_device(call, input.device_token.as_ref(), &[cookies::DEVICE, cookies::SIGN_IN])?;
    // Each request may send an email to a stranger, so it counts like failed credentials.
    call.app.rate_limits.charge_failure(address)?;

    let keys = &call.app.keys;
    // A repeated request gets the same device, for which the first one's code is valid.
    let derived = derived_secret(call, fingerprint)?;
    let mut fresh = [0; 16];
    fresh.copy_from_slice(&derived[..16]);
    fresh[..NETWORK_BYTES].copy_from_slice(&keys.sign_in.network_tag(address.0));
    let is_known =
        previous.as_ref().is_some_and(|previous| previous.is_known && is_same_email(&previous.email, &email));
    let device = Device { id: previous.map_or(fresh, |previous| previous.id), email, is_known };
    let code = fresh_code()?;
    let command = RequestSignInCode {
        address: address_tag(call, &device.email),
        device: device.id,
        is_known,
        tag: keys.sign_in.code_tag(&device, &code),
        mail: sealed_email(call, &device.email, Message::SignInCode(code))?,
    };
    let done = call.execute(command, fingerprint).await?;
    let token = keys.sign_in.device_token(&device).map_err(encryption_failed)?;
    Ok((done, token))
}

/// Returns the value of `Set-Cookie` for a browser that has requested a code.
///
/// # Errors
/// None for a device token.
pub fn pending_sign_in_cookie(device_token: &str) -> Result<HeaderValue, Problem> {
    set_cookie(cookies::SIGN_IN, device_token, CODE_MILLIS / 1_000)
}

/// A new session of a customer, and its tokens.
pub struct SignedIn {
    pub done: CommandResult,
    pub customer: CustomerId,
    pub session: SessionId,
    pub session_token: String,
    pub device_token: String,
}

impl SignedIn {
    /// Adds the cookies that sign in a browser.
    ///
    /// # Errors
    /// None for tokens.
    pub fn set_cookies(&self, headers: &mut HeaderMap) -> Result<(), Problem> {
        headers
            .append(SET_COOKIE, set_cookie(cookies::SESSION, &self.session_token, SESSION_MILLIS / 1_000)?);
        headers.append(SET_COOKIE, set_cookie(cookies::DEVICE, &self.device_token, DEVICE_COOKIE_S)?);
        headers.append(SET_COOKIE, set_cookie(cookies::SIGN_IN, "", 0)?);
        Ok(())
    }
}

/// Opens a session for the right code.
///
/// # Errors
/// `sign_in_off`, `invalid_value` and `sign_in_code_invalid` for the code, `rate_limited`, `cross_site`, and as
/// [`Call::submit`].
pub async fn open_session(
    call: &Call,
    address: ClientAddress,
    input: &SignInInput,
    fingerprint: [u8; 32],
) -> Result<SignedIn, Problem> {
    require_enabled(call)?;
    let code = input.digits(CODE_DIGITS)?;
    let keys = &call.app.keys.sign_in;
    let Some(device) = requesting_device(call, input.device_token.as_ref(), &[cookies::SIGN_IN])? else {
        return Err(invalid_code("this device has not requested a code"));
    };
    let command = SignIn {
        address: address_tag(call, &device.email),
        device: device.id,
        tag: keys.code_tag(&device, &code),
        email: Private(device.email.clone()),
        user_agent: Private(user_agent(&call.headers)),
    };
    // All guests share their idempotency keys. The stored response is for this device and this address alone.
    let fingerprint = call.fingerprint(&[&fingerprint[..], &device.id, &command.address].concat());
    let done = call.execute(command, fingerprint).await.map_err(|refused| {
        let is_guess = refused.code() == Code::SignInCodeInvalid;
        let too_many = is_guess.then(|| call.app.rate_limits.charge_failure(address).err()).flatten();
        too_many.unwrap_or(refused)
    })?;
    let (customer, session) = match &done.outcome {
        shop::Outcome::User(Outcome::SignedIn { customer, session }) => (*customer, *session),
        shop::Outcome::User(Outcome::WrongCode { tries_left }) => {
            call.app.rate_limits.charge_failure(address)?;
            return Err(invalid_code(&format!("the code is incorrect: {tries_left} attempts remaining")));
        }
        other => return Err(unexpected(other)),
    };
    let device_token = keys.device_token(&Device { is_known: true, ..device }).map_err(encryption_failed)?;
    Ok(SignedIn { done, customer, session, session_token: keys.session_token(session), device_token })
}

/// Returns the email address for which this browser has requested a code in the last minutes.
pub fn pending_email(call: &Call) -> Option<String> {
    let device = call.app.keys.sign_in.device(cookie(&call.headers, cookies::SIGN_IN)?)?;
    Some(device.email)
}

/// Ends the session of the request. Returns `None` if the request has none.
///
/// # Errors
/// As [`Call::submit`].
pub async fn revoke_current_session(call: &Call) -> Result<Option<CommandResult>, Problem> {
    let Principal::Customer { id: customer, session } = call.principal else { return Ok(None) };
    let command = EndSessions { customer, which: WhichSessions::One(session) };
    call.execute(command, call.no_body()).await.map(Some)
}

/// Returns the value of `Set-Cookie` that deletes the session cookie in a browser.
///
/// # Errors
/// None.
pub fn clear_session_cookie() -> Result<HeaderValue, Problem> {
    set_cookie(cookies::SESSION, "", 0)
}

/// Checks whether customers can sign in to this shop.
///
/// # Errors
/// `sign_in_off` with the settings that are missing.
pub fn require_enabled(call: &Call) -> Result<(), Problem> {
    if call.app.customers_sign_in() {
        return Ok(());
    }
    let detail = "sign-in requires an https URL in http.public_url, and a mail server in the settings or in mail.smtp_url";
    Err(Problem::new(Code::SignInOff, detail))
}

/// Returns the device if it has requested a code before. An app sends its device token. A browser sends a cookie, which only the
/// shop's own pages may use: the first of these names that holds a token.
fn requesting_device(
    call: &Call,
    of_app: Option<&Private<String>>,
    names: &[&str],
) -> Result<Option<Device>, Problem> {
    let keys = &call.app.keys.sign_in;
    if let Some(token) = of_app {
        return Ok(keys.device(token.reveal()));
    }
    let device = names.iter().find_map(|name| keys.device(cookie(&call.headers, name)?));
    if device.is_some() {
        refuse_cross_site(&call.app.http, &call.headers)?;
    }
    Ok(device)
}

pub(crate) fn invalid_code(detail: &str) -> Problem {
    Problem::at(Code::SignInCodeInvalid, "/code", detail)
}
