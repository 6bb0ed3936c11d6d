//! Holds a form while its sender signs in again, and then lets it through as it was typed.
//!
//! The node stores nothing: the sign-in page carries the request's body, sealed, in a hidden field. That body has the form's
//! idempotency key, so it takes effect once, however often it comes back.

use std::borrow::Cow;

use axum::body::{Body, Bytes};
use axum::extract::{FromRequest, Request, State};
use axum::middleware::{Next, from_fn_with_state};
use axum::response::Response;
use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use http::header::{CONTENT_LENGTH, CONTENT_TYPE, HeaderValue, REFERER, WWW_AUTHENTICATE};
use http::request::Parts;
use http::{StatusCode, Uri};
use percent_encoding::percent_decode;
use serde::{Deserialize, Serialize};
use shop::Code;
use shop::staff::SESSION_MILLIS;
use shopnode_app::staff::account::load_member;
use shopnode_app::staff::sign_in::known_device;
use shopnode_auth::Principal;
use shopnode_gateway::cookies::refuse_cross_site;
use shopnode_gateway::{Access, Call, Methods, Policy, Problem, Raw, Reader, Routes, recent_staff};
use tokio::sync::Semaphore;

use super::confirm::{ask, expired};

const PLACE: &str = "staff/held-form";
/// How the body of the sign-in page's form begins.
const FIELD: &[u8] = b"_held=";
/// The largest form of a route that has no limit of its own.
const DEFAULT_BYTES: usize = 1 << 20;
/// The longest address of a form's page that is kept.
const SOURCE_BYTES: usize = 8 << 10;
/// Room for the target, the source, the seal and the fields of the sign-in.
const SPARE_BYTES: usize = 32 << 10;

/// Limits the large forms that are read at once without a session.
static SIGNED_OUT: Semaphore = Semaphore::const_new(4);

/// A form that waits for a sign-in.
#[derive(Serialize, Deserialize)]
pub(super) struct Held {
    /// The path and query to which it was sent.
    pub target: String,
    /// The path and query of the page from which it was sent, if the browser named it.
    pub source: Option<String>,
    /// Who sent it. It never goes through in another member's name.
    pub email: String,
    media: String,
    since_ms: u64,
    #[serde(skip)]
    body: Bytes,
}

impl Held {
    pub fn seal(&self, call: &Call) -> Result<String, Problem> {
        let failed = || Problem::new(Code::Internal, "the form could not be encrypted");
        let mut plain = serde_json::to_vec(self).map_err(|_| failed())?;
        plain.push(b'\n');
        plain.extend_from_slice(&self.body);
        Ok(URL_SAFE_NO_PAD.encode(call.app.keys.seal.for_tokens().seal(PLACE, &plain).map_err(|_| failed())?))
    }

    /// Reads the form of the sign-in page. Returns the held form, and the other fields.
    pub fn open<'a>(call: &Call, body: &'a [u8]) -> Option<(Held, &'a [u8])> {
        let mut fields = body.strip_prefix(FIELD)?.splitn(2, |byte| *byte == b'&');
        let sealed: Cow<'_, [u8]> = percent_decode(fields.next()?).into();
        let plain =
            call.app.keys.seal.for_tokens().open(PLACE, &URL_SAFE_NO_PAD.decode(sealed).ok()?).ok()?;
        let mut lines = plain.splitn(2, |byte| *byte == b'\n');
        let mut held: Held = serde_json::from_slice(lines.next()?).ok()?;
        held.body = Bytes::copy_from_slice(lines.next()?);
        // It must not outlive the record of its idempotency key.
        let is_valid = call.app.clock.now_ms().saturating_sub(held.since_ms) < SESSION_MILLIS;
        is_valid.then_some((held, fields.next().unwrap_or_default()))
    }

    /// Returns whether the member who is signed in may send it.
    pub async fn is_own(&self, call: &Call) -> Result<bool, Problem> {
        let is_member = matches!(call.principal, Principal::Staff { .. });
        Ok(is_member && self.email == sender(call).await?)
    }
}

fn source(call: &Call) -> Option<String> {
    let referrer: Uri = call.headers.get(REFERER)?.to_str().ok()?.parse().ok()?;
    let path = referrer.path_and_query()?.as_str();
    (path.starts_with("/console") && path.len() <= SOURCE_BYTES).then(|| path.to_owned())
}

async fn sender(call: &Call) -> Result<String, Problem> {
    match call.principal {
        Principal::Staff { .. } => Ok(load_member(call).await?.value.personal.into_inner().email),
        _ => last_member(call),
    }
}

/// Returns the email address of the member who last signed in with this browser. A stranger's form is neither read nor held.
fn last_member(call: &Call) -> Result<String, Problem> {
    let email = known_device(call).map(|device| device.email);
    let challenge = HeaderValue::from_static("Bearer realm=\"shopnode\"");
    email.ok_or_else(|| {
        Problem::new(Code::Unauthenticated, "sign in as a staff member").header(WWW_AUTHENTICATE, challenge)
    })
}

/// Reads a form of the route's size, which may be a held one.
pub(super) async fn read(call: &Call, parts: &Parts, body: Body) -> Result<Bytes, Problem> {
    refuse_cross_site(&call.app.http, &call.headers)?;
    let policy = call.policy();
    let most = policy.body_bytes.unwrap_or(DEFAULT_BYTES);
    let _turn = if matches!(call.principal, Principal::Staff { .. }) {
        None
    } else {
        last_member(call)?;
        SIGNED_OUT.acquire().await.ok()
    };
    let policy = policy.reads(policy.media, Some(most.div_ceil(3) * 4 + SPARE_BYTES));
    let mut request = Request::from_parts(parts.clone(), body);
    request.extensions_mut().insert(call.with_policy(policy)?);
    Ok(Raw::from_request(request, &call.app).await?.0)
}

/// Adds the forms of staff.
pub trait StaffForms {
    /// As [`Routes::page`], but a form that needs a new sign-in is held instead of refused.
    #[must_use]
    fn staff_form(self, path: &str, methods: Methods, policy: Policy) -> Self;
}

impl StaffForms for Routes {
    fn staff_form(self, path: &str, methods: Methods, policy: Policy) -> Self {
        // The gateway would refuse before the body is read, so `admit` checks the rights in its place.
        let checked = Methods(methods.0.route_layer(from_fn_with_state(policy.stateless(), admit)));
        self.page(path, &[], checked, Policy { access: Access::Open, recent: false, ..policy })
    }
}

async fn admit(
    State(policy): State<Policy>,
    call: Call,
    mut request: Request,
    next: Next,
) -> Result<Response, Problem> {
    let is_person = matches!(call.principal, Principal::Guest | Principal::Staff { session: Some(_), .. });
    let Some(reader) = Reader::of(&request).filter(|reader| is_person && !reader.is_safe) else {
        request.extensions_mut().insert(call.with_policy(policy)?);
        return Ok(next.run(request).await);
    };
    let allowed = match call.with_policy(policy) {
        Err(problem) if problem.status() != StatusCode::UNAUTHORIZED => return Err(problem),
        allowed => allowed.ok(),
    };
    let (mut parts, body) = request.into_parts();
    let body = read(&call, &parts, body).await?;
    let mut held = if body.starts_with(FIELD) {
        let Some((held, _)) = Held::open(&call, &body).filter(|(held, _)| held.target == reader.target)
        else {
            return expired(&call);
        };
        if !held.is_own(&call).await? {
            return ask(&call, &held, None);
        }
        held
    } else {
        let media = call.headers.get(CONTENT_TYPE).and_then(|value| value.to_str().ok());
        let media = media.unwrap_or_default().to_owned();
        let since_ms = call.app.clock.now_ms();
        Held { target: reader.target, source: source(&call), email: String::new(), media, since_ms, body }
    };
    if let Some(allowed) = allowed {
        let Ok(media) = HeaderValue::from_str(&held.media) else { return expired(&call) };
        parts.headers.remove(CONTENT_LENGTH);
        parts.headers.insert(CONTENT_TYPE, media.clone());
        parts.extensions.insert(allowed.with_header(CONTENT_TYPE, media));
        let response = next.run(Request::from_parts(parts, Body::from(held.body.clone()))).await;
        // Whether a refund needs a recent sign-in depends on its amount, which only the handler knows.
        if response.status() != StatusCode::UNAUTHORIZED
            || recent_staff(&call.principal, call.app.clock.now()).is_ok()
        {
            return Ok(response);
        }
    }
    held.email = sender(&call).await?;
    ask(&call, &held, None)
}
