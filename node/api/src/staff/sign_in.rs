//! Signing in with a password and a second factor, and signing out.
//!
//! Known and unknown accounts get the same responses after the same work. The first ten failures of an account say
//! whether the password or the code was wrong. Later responses do not, so nobody can confirm a password, and failures
//! count more heavily against the IP address. The account itself is never locked. A browser that has signed in before
//! has its own limits, which others cannot exhaust.

use axum::body::Body;
use axum::extract::Extension;
use axum::response::Response;
use http::header::{HeaderMap, HeaderValue, SET_COOKIE};
use http::{StatusCode, header};
use shop::ids::{StaffId, StaffSessionId};
use shop::private::Private;
use shop::staff::{
    Credentials, EndSessions, Outcome, SESSION_MILLIS, SecondFactor, SignIn, State, WhichSessions, by_email,
    member,
};
use shop::{Code, Rejection};
use shopnode_api_types::Checks;
use shopnode_api_types::staff::{ProofInput, StaffSignInInput, StaffSignedInView, TypedCode, read_code};
use shopnode_auth::{Principal, StaffDevice, totp};
use shopnode_gateway::cookies::{self, cookie, refuse_cross_site, set_cookie};
use shopnode_gateway::{
    Call, ClientAddress, CommandResult, Json, OwnersOnly, Policy, Problem, Routes, unexpected,
};
use shopnode_telemetry::Redacted;
use utoipa_axum::routes;

use super::{busy, check_is_on, check_passwords, missing, not_sealed};
use crate::users::session::user_agent;

/// How long a browser keeps its device token after a sign-in: a year.
const DEVICE_KEPT_S: u64 = 365 * 24 * 60 * 60;
/// What a failure costs an address after the account has had too many, in failures.
const DEAR: usize = 5;

pub fn routes(routes: Routes) -> Routes {
    routes
        .add(routes!(sign_in), Policy::open().linearizable())
        .add(routes!(prove), Policy::member())
        .add(routes!(sign_out), Policy::open())
}

/// Signs in a staff member.
#[utoipa::path(
    post, path = "/admin/v1/session", tag = "staff", operation_id = "sign_in_staff",
    request_body = StaffSignInInput,
    responses(
        (status = 201, description = "The session: a cookie, or a token if `wants_token` is set", body = StaffSignedInView),
        (status = 403, description = "The request is cross-site: it did not come from the shop's own pages", body = shopnode_api_types::Problem, content_type = "application/problem+json")
    )
)]
async fn sign_in(
    call: Call,
    Extension(address): Extension<ClientAddress>,
    owners_only: Option<Extension<OwnersOnly>>,
    body: Json<StaffSignInInput>,
) -> Result<Response, Problem> {
    let input = &body.value;
    if !input.wants_token {
        refuse_cross_site(&call.app.http, &call.headers)?;
    }
    let typed = Typed::read(input.email.reveal(), &input.password, input.code.reveal())?;
    if owners_only.is_some() {
        let found = call.read_records(|view| Ok(by_email(view, &typed.email)?)).await?.value;
        if found.is_none_or(|(_, member)| member.role != shop::staff::OWNER) {
            return Err(Problem::new(Code::RefusedByRule, "only an owner can sign in from this location"));
        }
    }
    let device = match &input.device_token {
        Some(token) => call.app.keys.staff.device(token.reveal()),
        None => device_of(&call),
    };
    let signed_in = open_session(&call, address, typed, device, body.fingerprint).await?;
    signed_in.answer(input.wants_token)
}

/// Re-authenticates a signed-in staff member, for operations that require a recent sign-in.
///
/// The new session replaces the old one.
#[utoipa::path(
    post, path = "/admin/v1/session/proof", tag = "staff", operation_id = "prove_staff_session",
    request_body = ProofInput,
    responses((status = 201, description = "The new session: a token if the request used one, otherwise a cookie", body = StaffSignedInView))
)]
async fn prove(
    call: Call,
    Extension(address): Extension<ClientAddress>,
    body: Json<ProofInput>,
) -> Result<Response, Problem> {
    let (id, session) = super::me::me(&call)?;
    let found = call.read_records(|view| Ok(member(view, id)?)).await?.value.ok_or_else(missing)?;
    let email = &found.personal.reveal().email;
    let typed = Typed::read(email, &body.value.password, body.value.code.reveal())?;
    let device = session.map(|session| StaffDevice { id: session.0, email: email.clone() });
    let signed_in = open_session(&call, address, typed, device, body.fingerprint).await?;
    signed_in.answer(call.headers.contains_key(header::AUTHORIZATION))
}

/// Signs out, which revokes the session on every node.
///
/// A request without a session also succeeds.
#[utoipa::path(
    delete, path = "/admin/v1/session", tag = "staff", operation_id = "sign_out_staff",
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
    let Principal::Staff { id: member, session: Some(session), .. } = call.principal else { return Ok(None) };
    let command = EndSessions { member, which: WhichSessions::One(session) };
    call.execute(command, call.no_body()).await.map(Some)
}

/// Returns the value of `Set-Cookie` that deletes the session cookie in a browser.
///
/// # Errors
/// None.
pub fn forget_session() -> Result<HeaderValue, Problem> {
    set_cookie(cookies::STAFF, "", 0)
}

/// Returns the session of staff with which the request came. A new one of the same member replaces it.
pub(super) fn present_session(call: &Call) -> Option<StaffSessionId> {
    match call.principal {
        Principal::Staff { session, .. } => session,
        _ => None,
    }
}

/// Returns the device of a browser in which a member has signed in before.
pub fn device_of(call: &Call) -> Option<StaffDevice> {
    call.app.keys.staff.device(cookie(&call.headers, cookies::STAFF_DEVICE)?)
}

/// What somebody has typed to sign in.
pub struct Typed {
    email: String,
    password: Redacted<String>,
    code: TypedCode,
}

impl Typed {
    /// # Errors
    /// `invalid_value` for what can be neither an email address nor a code.
    pub fn read(email: &str, password: &Private<String>, code: &str) -> Result<Self, Rejection> {
        let mut checks = Checks::new();
        let email = shopnode_api_types::user::read_email(&mut checks, "/email", email);
        let password = password.reveal();
        let code = read_code(&mut checks, "/code", code);
        // Only a recovery code comes without a password. A longer one than the longest cannot be right, and would take long to hash.
        let shortest = usize::from(!matches!(code, Some(TypedCode::Recovery(_))));
        let allowed = shortest..=shopnode_api_types::staff::MAX_PASSWORD_CHARS;
        checks.length("/password", password.chars().count(), allowed, "characters");
        checks.finish()?;
        let code = code.ok_or_else(|| Rejection::at(Code::InvalidValue, "/code", "expected a code"))?;
        Ok(Self { email, password: Redacted::new(password.clone()), code })
    }
}

/// A new session of a member, and its tokens.
pub struct SignedIn {
    done: CommandResult,
    pub member: StaffId,
    session: StaffSessionId,
    session_token: String,
    device_token: String,
}

impl SignedIn {
    /// Returns the session that a command has opened. `device` is `None` for a device that is new.
    pub(super) fn of(
        call: &Call,
        done: CommandResult,
        email: String,
        device: Option<StaffDevice>,
    ) -> Result<Self, Problem> {
        let (member, session) = match &done.outcome {
            shop::Outcome::Staff(Outcome::SignedIn { member, session }) => (*member, *session),
            other => return Err(unexpected(other)),
        };
        let keys = &call.app.keys.staff;
        // No other device has the id of its first session.
        let device = StaffDevice { id: device.map_or(session.0, |device| device.id), email };
        let device_token = keys.device_token(&device).map_err(not_sealed)?;
        Ok(Self { done, member, session, session_token: keys.session_token(session), device_token })
    }

    /// Returns the session that a command has opened for a member whose email address nobody has typed.
    ///
    /// # Errors
    /// As [`Call::read`].
    pub(super) async fn found(call: &Call, done: CommandResult) -> Result<Self, Problem> {
        let id = match &done.outcome {
            shop::Outcome::Staff(Outcome::SignedIn { member, .. }) => *member,
            other => return Err(unexpected(other)),
        };
        let found =
            call.read_after(done.index, move |view| member(view, id)?.ok_or_else(missing)).await?.value;
        let email = found.personal.into_inner().email;
        let device = device_of(call).filter(|device| device.email == email);
        Self::of(call, done, email, device)
    }

    /// Adds the cookies that sign in a browser.
    ///
    /// # Errors
    /// None for tokens.
    pub fn set_cookies(&self, headers: &mut HeaderMap) -> Result<(), Problem> {
        headers.append(SET_COOKIE, set_cookie(cookies::STAFF, &self.session_token, SESSION_MILLIS / 1_000)?);
        headers.append(SET_COOKIE, set_cookie(cookies::STAFF_DEVICE, &self.device_token, DEVICE_KEPT_S)?);
        Ok(())
    }

    /// Returns the session as the API shows it, with its tokens if a program wants them.
    pub(super) fn view(&self, wants_token: bool) -> StaffSignedInView {
        let token = |token: &String| wants_token.then(|| Private(token.clone()));
        StaffSignedInView {
            staff_id: self.member,
            session_id: self.session,
            expires_at: self.session.created_at().plus_millis(SESSION_MILLIS),
            session_token: token(&self.session_token),
            device_token: token(&self.device_token),
        }
    }

    pub(super) fn answer(&self, wants_token: bool) -> Result<Response, Problem> {
        self.created(wants_token, &self.view(wants_token))
    }

    /// Responds with 201 with `value`, and signs in a browser.
    pub(super) fn created(
        &self,
        wants_token: bool,
        value: &impl serde::Serialize,
    ) -> Result<Response, Problem> {
        let mut response = self.done.answer(StatusCode::CREATED, value)?;
        if !wants_token {
            self.set_cookies(response.headers_mut())?;
        }
        Ok(response)
    }
}

/// Opens a session for the right password and code. It replaces the member's session that the request came with.
///
/// # Errors
/// `sign_in_off`, `forbidden` in a shop without passwords, `sign_in_failed`, `rate_limited`, `overloaded`, and as [`Call::submit`].
pub async fn open_session(
    call: &Call,
    address: ClientAddress,
    typed: Typed,
    device: Option<StaffDevice>,
    fingerprint: [u8; 32],
) -> Result<SignedIn, Problem> {
    check_is_on(call)?;
    let Typed { email, password, code } = typed;
    let is_blank = password.reveal().is_empty();
    if !is_blank {
        check_passwords(call)?;
    }
    let device = device.filter(|device| device.email == email);
    let attempt = Attempt::of(call, address, &email, device.as_ref())?;
    let found = call.read_records(|view| Ok(by_email(view, &email)?)).await?.value;
    let found = found.filter(|(_, member)| member.state() == State::Active);
    let found = found.and_then(|(id, member)| Some((id, member.credentials?)));

    let keys = &call.app.keys;
    let passwords = if attempt.is_known { &keys.known_browsers } else { &keys.strangers };
    let has_password =
        call.app.staff_passwords && found.as_ref().is_some_and(|(_, credentials)| credentials.has_password());
    let hash =
        found.as_ref().filter(|_| has_password).map(|(_, credentials)| credentials.password_hash.clone());
    // Without a password, a recovery code alone is enough: it has 50 random bits.
    let needs_none = is_blank && !has_password && matches!(code, TypedCode::Recovery(_));
    let is_right = passwords.verify(password, hash).await.map_err(busy)? || needs_none;
    let Some((member, credentials)) = found.filter(|_| is_right) else {
        // Nobody learns which accounts have no password.
        return Err(if is_blank {
            attempt.failed("/code", "the code is incorrect")
        } else {
            attempt.failed("/password", "the email address or password is incorrect")
        });
    };
    let Some(factor) = factor_of(call, member, &credentials, &code)? else {
        return Err(attempt.failed("/code", "the code is incorrect"));
    };
    let replaces = present_session(call);
    let user_agent = Private(user_agent(&call.headers));
    let command = SignIn { member, compared_with: credentials.set_at_index, factor, replaces, user_agent };
    let done = call.execute(command, fingerprint).await.map_err(|refused| match refused.code() {
        Code::SignInFailed => attempt.failed("/code", "the code was already used: wait for the next one"),
        _ => refused,
    })?;
    SignedIn::of(call, done, email, device)
}

/// Returns what the code proves, or `None` if it is wrong. The command decides whether it was used before.
fn factor_of(
    call: &Call,
    member: StaffId,
    credentials: &Credentials,
    code: &TypedCode,
) -> Result<Option<SecondFactor>, Problem> {
    let keys = &call.app.keys.staff;
    match code {
        TypedCode::Totp(code) => {
            let secret = keys.open_totp(&credentials.sealed_totp).map_err(not_sealed)?;
            let step = totp::step_of(&secret, *code, call.app.clock.now_ms() / 1_000);
            Ok(step.map(|step| SecondFactor::Totp { step }))
        }
        TypedCode::Recovery(code) => {
            let tag = keys.recovery_tag(member, code);
            Ok(credentials.recovery_codes.contains(&tag).then_some(SecondFactor::Recovery { tag }))
        }
    }
}

/// One try to sign in, and where its failure counts.
struct Attempt<'a> {
    call: &'a Call,
    address: ClientAddress,
    /// The account, or the device that has signed in to it before.
    counted: [u8; 16],
    is_known: bool,
}

impl<'a> Attempt<'a> {
    /// # Errors
    /// `rate_limited` for an address with too many failures, unless the device is known.
    fn of(
        call: &'a Call,
        address: ClientAddress,
        email: &str,
        device: Option<&StaffDevice>,
    ) -> Result<Self, Problem> {
        let limits = &call.app.rate_limits;
        // A device that fails too often counts as a stranger, because it may be stolen.
        let known = device.map(|device| device.id).filter(|device| limits.is_trusted(*device));
        if known.is_none() {
            limits.check_failures(address)?;
        }
        let counted = known.unwrap_or_else(|| call.app.keys.staff.account(email));
        Ok(Self { call, address, counted, is_known: known.is_some() })
    }

    /// Counts the failure, and returns the response to it.
    fn failed(&self, pointer: &str, detail: &str) -> Problem {
        let limits = &self.call.app.rate_limits;
        let is_told = limits.charge_account(self.counted);
        if !self.is_known {
            let cost = if is_told { 1 } else { DEAR };
            if let Err(refused) = (0..cost).try_for_each(|_| limits.charge_failure(self.address)) {
                return refused;
            }
        }
        if is_told {
            return Problem::at(Code::SignInFailed, pointer, detail);
        }
        Problem::new(Code::SignInFailed, "the email address, password or code is incorrect")
    }
}
