//! Routes to sign in with an emailed code, and to sign out. `node/shop/src/user/sign_in.rs` describes what is stored. The pages to
//! sign in use the functions of this file, too.

use axum::body::Body;
use axum::extract::Extension;
use axum::response::Response;
use http::StatusCode;
use http::header::{ACCEPT_LANGUAGE, HeaderMap, HeaderName, HeaderValue, SET_COOKIE, USER_AGENT};
use shop::Code;
use shop::ids::{CustomerId, SessionId};
use shop::private::Private;
use shop::user::{
    CODE_MILLIS, EndSessions, NETWORK_BYTES, Outcome, RequestSignInCode, SESSION_MILLIS, SignIn,
    WhichSessions,
};
use shopnode_api_types::user::{SignInCodeInput, SignInCodeView, SignInInput, SignedInView};
use shopnode_auth::{AccountMail, CODE_DIGITS, Device, Message, Principal, code_of};
use shopnode_base::language::Language;
use shopnode_base::secrets::SealError;
use shopnode_gateway::cookies::{self, cookie, refuse_cross_site, set_cookie};
use shopnode_gateway::{Call, ClientAddress, CommandResult, Json, Policy, Problem, Routes, unexpected};
use utoipa_axum::routes;

/// How long a browser keeps its device token after a sign-in: a year.
const DEVICE_KEPT_S: u64 = 365 * 24 * 60 * 60;
/// The maximum number of characters of `User-Agent` that a session stores.
const USER_AGENT_CHARS: usize = 200;

pub fn routes(routes: Routes) -> Routes {
    routes
        .add(routes!(request_code), Policy::open())
        .add(routes!(sign_in), Policy::open())
        .add(routes!(sign_out), Policy::open())
}

/// Emails a code for signing in or signing up.
///
/// The response is the same whether or not a customer has this email address.
#[utoipa::path(
    post, path = "/store/v1/session/code", tag = "store", operation_id = "request_sign_in_code",
    request_body = SignInCodeInput,
    responses(
        (status = 202, description = "A code is emailed, unless the address has reached its rate limit", body = SignInCodeView),
        (status = 403, description = "The request is cross-site: it did not come from the shop's own pages", body = shopnode_api_types::Problem, content_type = "application/problem+json")
    )
)]
async fn request_code(
    call: Call,
    Extension(address): Extension<ClientAddress>,
    body: Json<SignInCodeInput>,
) -> Result<Response, Problem> {
    let (done, token) = send_code(&call, address, &body.value, body.fingerprint).await?;
    let cookie = asked_cookie(&token)?;
    let view = SignInCodeView { device_token: Private(token), expires_in: CODE_MILLIS / 1_000 };
    let mut response = done.answer(StatusCode::ACCEPTED, &view)?;
    response.headers_mut().append(SET_COOKIE, cookie);
    Ok(response)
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
    check_is_on(call)?;
    let email = input.address()?;
    let asked = asked_before(call, input.device_token.as_ref(), &[cookies::DEVICE, cookies::SIGN_IN])?;
    // Each request may send an email to a stranger, so it counts like failed credentials.
    call.app.rate_limits.charge_failure(address)?;

    let keys = &call.app.keys;
    // A repeated request gets the same device and code, and so the same tags.
    let random = keys.derived_secrets.secret(&call.dedupe(fingerprint)).map_err(|error| {
        tracing::error!(%error, "failed to generate a code");
        Problem::new(Code::Internal, "failed to generate a code")
    })?;
    let (mut fresh, mut number) = ([0; 16], [0; 8]);
    fresh.copy_from_slice(&random[..16]);
    fresh[..NETWORK_BYTES].copy_from_slice(&keys.sign_in.network_tag(address.0));
    number.copy_from_slice(&random[16..24]);
    let is_known = asked.as_ref().is_some_and(|asked| asked.is_known && asked.email == email);
    let device = Device { id: asked.map_or(fresh, |asked| asked.id), email, is_known };
    let code = code_of(number);
    let command = RequestSignInCode {
        address: keys.sign_in.address_tag(&device.email),
        device: device.id,
        is_known,
        tag: keys.sign_in.code_tag(&device, &code),
        mail: sealed_mail(call, &device.email, Message::SignInCode(code))?,
    };
    let done = call.execute(command, fingerprint).await?;
    let token = keys.sign_in.device_token(&device).map_err(not_sealed)?;
    Ok((done, token))
}

/// Returns the value of `Set-Cookie` for a browser that has requested a code.
///
/// # Errors
/// None for a device token.
pub fn asked_cookie(device_token: &str) -> Result<HeaderValue, Problem> {
    set_cookie(cookies::SIGN_IN, device_token, CODE_MILLIS / 1_000)
}

/// Signs in with the emailed code, on the device that requested it.
///
/// The first sign-in creates the customer.
#[utoipa::path(
    post, path = "/store/v1/session", tag = "store", operation_id = "sign_in",
    request_body = SignInInput,
    responses(
        (status = 201, description = "The session: a cookie, or a token for an app that sent its `device_token`", body = SignedInView),
        (status = 403, description = "The request is cross-site: it did not come from the shop's own pages", body = shopnode_api_types::Problem, content_type = "application/problem+json")
    )
)]
async fn sign_in(
    call: Call,
    Extension(address): Extension<ClientAddress>,
    body: Json<SignInInput>,
) -> Result<Response, Problem> {
    let signed_in = open_session(&call, address, &body.value, body.fingerprint).await?;
    let mut view = SignedInView {
        customer_id: signed_in.customer,
        session_id: signed_in.session,
        expires_at: signed_in.session.created_at().plus_millis(SESSION_MILLIS),
        session_token: None,
        device_token: None,
    };
    if body.value.device_token.is_some() {
        view.session_token = Some(Private(signed_in.session_token));
        view.device_token = Some(Private(signed_in.device_token));
        return signed_in.done.answer(StatusCode::CREATED, &view);
    }
    let mut response = signed_in.done.answer(StatusCode::CREATED, &view)?;
    signed_in.set_cookies(response.headers_mut())?;
    Ok(response)
}

/// A new session of a customer, and its tokens.
pub struct SignedIn {
    done: CommandResult,
    customer: CustomerId,
    session: SessionId,
    session_token: String,
    device_token: String,
}

impl SignedIn {
    pub fn customer(&self) -> CustomerId {
        self.customer
    }

    /// Adds the cookies that sign in a browser.
    ///
    /// # Errors
    /// None for tokens.
    pub fn set_cookies(&self, headers: &mut HeaderMap) -> Result<(), Problem> {
        headers
            .append(SET_COOKIE, set_cookie(cookies::SESSION, &self.session_token, SESSION_MILLIS / 1_000)?);
        headers.append(SET_COOKIE, set_cookie(cookies::DEVICE, &self.device_token, DEVICE_KEPT_S)?);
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
    check_is_on(call)?;
    let code = input.digits(CODE_DIGITS)?;
    let keys = &call.app.keys.sign_in;
    let Some(device) = asked_before(call, input.device_token.as_ref(), &[cookies::SIGN_IN])? else {
        return Err(wrong("this device has not requested a code"));
    };
    let command = SignIn {
        address: keys.address_tag(&device.email),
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
            return Err(wrong(&format!("the code is incorrect: {tries_left} attempts remaining")));
        }
        other => return Err(unexpected(other)),
    };
    let device_token = keys.device_token(&Device { is_known: true, ..device }).map_err(not_sealed)?;
    Ok(SignedIn { done, customer, session, session_token: keys.session_token(session), device_token })
}

/// Returns the email address for which this browser has requested a code in the last minutes.
pub fn asked_for(call: &Call) -> Option<String> {
    let device = call.app.keys.sign_in.device(cookie(&call.headers, cookies::SIGN_IN)?)?;
    Some(device.email)
}

/// Signs out, which revokes the session on every node.
///
/// A request without a session also succeeds.
#[utoipa::path(
    delete, path = "/store/v1/session", tag = "store", operation_id = "sign_out",
    responses(
        (status = 204, description = "Signed out"),
        (status = 403, description = "The request is cross-site: it did not come from the shop's own pages", body = shopnode_api_types::Problem, content_type = "application/problem+json")
    )
)]
async fn sign_out(call: Call) -> Result<Response, Problem> {
    let mut response = match end_own_session(&call).await? {
        Some(done) => done.no_content(),
        None => {
            let mut response = Response::new(Body::empty());
            *response.status_mut() = StatusCode::NO_CONTENT;
            response
        }
    };
    response.headers_mut().append(SET_COOKIE, forget_session()?);
    Ok(response)
}

/// Ends the session of the request. Returns `None` if the request has none.
///
/// # Errors
/// As [`Call::submit`].
pub async fn end_own_session(call: &Call) -> Result<Option<CommandResult>, Problem> {
    let Principal::Customer { id: customer, session } = call.principal else { return Ok(None) };
    let command = EndSessions { customer, which: WhichSessions::One(session) };
    call.execute(command, call.no_body()).await.map(Some)
}

/// Returns the value of `Set-Cookie` that deletes the session cookie in a browser.
///
/// # Errors
/// None.
pub fn forget_session() -> Result<HeaderValue, Problem> {
    set_cookie(cookies::SESSION, "", 0)
}

/// Checks whether customers can sign in to this shop.
///
/// # Errors
/// `sign_in_off` with the settings that are missing.
pub fn check_is_on(call: &Call) -> Result<(), Problem> {
    if call.app.customers_sign_in {
        return Ok(());
    }
    let detail = "sign-in requires an https URL in http.public_url, and mail.smtp_url";
    Err(Problem::new(Code::SignInOff, detail))
}

/// Returns the device if it has requested a code before. An app sends its device token. A browser sends a cookie, which only the
/// shop's own pages may use: the first of these names that holds a token.
fn asked_before(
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

pub(super) fn wrong(detail: &str) -> Problem {
    Problem::at(Code::SignInCodeInvalid, "/code", detail)
}

fn not_sealed(error: SealError) -> Problem {
    tracing::error!(%error, "failed to encrypt a device token or an email");
    Problem::new(Code::Internal, "failed to create a token")
}

/// Returns a sealed email in the language of the request.
///
/// # Errors
/// When it cannot be sealed.
pub fn sealed_mail(call: &Call, to: &str, message: Message) -> Result<Vec<u8>, Problem> {
    let language = Language::accepted(text(&call.headers, &ACCEPT_LANGUAGE));
    let mail = AccountMail { to: to.to_owned(), language, message };
    call.app.keys.account_mails.seal(&mail).map_err(not_sealed)
}

/// Returns the `User-Agent` of a device, cut to what a session keeps.
pub fn user_agent(headers: &HeaderMap) -> String {
    text(headers, &USER_AGENT).chars().take(USER_AGENT_CHARS).collect()
}

fn text<'a>(headers: &'a HeaderMap, name: &HeaderName) -> &'a str {
    headers.get(name).and_then(|value| value.to_str().ok()).unwrap_or_default()
}
