//! Step 4: authenticates the caller. `Authorization: Bearer` (RFC 6750) contains an access token, an API key or a session token.
//! Without that field, a cookie may contain a session token. A caller without credentials is a guest.
//!
//! Bad credentials in `Authorization` are rejected on every route, because their sender does not expect to be a guest. Browsers
//! send cookies by themselves, so a caller whose cookie has no open session is a guest. Step 2 has removed an `Authorization` that
//! is meant for a proxy.
//!
//! Only the routes for staff look at the cookie of staff. In the shop itself a staff member is a customer like others.

use std::time::{Duration, Instant};

use axum::extract::Request;
use http::header::{AUTHORIZATION, HeaderMap};
use http::{Method, Uri};
use shop::Timestamp;
use shopnode_auth::Principal;
use shopnode_base::terms::{Consistency, READ_TIMEOUT};

use super::authorize::unauthenticated;
use super::balance::PassedOn;
use super::console_host::staff_cookie;
use super::form_token;
use super::hygiene::ClientAddress;
use super::rate_limit::{LimitStatus, RouteClass};
use super::route::min_index;
use super::verify::{self, BearerError};
use super::version;
use crate::handler::cookies::{self, cookie, refuse_cross_site};
use crate::handler::problem::Problem;
use crate::state::app::App;
use crate::visit::is_form;

/// The routes to sign in and out, to undo a change of the email address, and to answer the consent banner. A browser uses them
/// when its session has ended.
const SIGN_IN_ROUTES: [&str; 7] = [
    "/cookie-consent",
    "/store/v1/session",
    "/store/v1/email/undo",
    "/login",
    "/account/sign-out",
    "/admin/v1/session",
    "/admin/v1/staff/invitation",
];
/// The routes for staff.
const STAFF_ROUTES: [&str; 2] = ["/admin/", CONSOLE];
/// The pages for staff. No customer has anything to do there.
const CONSOLE: &str = "/console";
/// The age up to which this node may not have applied a session yet, because another node has just opened it.
const YOUNG: Duration = Duration::from_secs(60);

/// Authenticates the caller, and counts the request against the client's limit. Returns the status of that limit for
/// the response.
///
/// # Errors
/// `unauthenticated` for bad credentials. `rate_limited` after too many requests. `index_not_reached` when this node
/// stays behind `Shopnode-Min-Index` for too long. `no_quorum`, `not_ready` or `overloaded` when this node does not
/// know the credentials and cannot catch up with the cluster. `invalid_parameter` for a version that is not served.
pub async fn authenticate(app: &App, request: &mut Request) -> Result<Option<LimitStatus>, Problem> {
    version::check_header(request.headers())?;
    if authenticates_itself(request.uri().path()) {
        return Ok(None);
    }
    form_token::take(request).await?;
    let class = RouteClass::of(request.method(), request.uri().path());
    // The node that passed on a read has already counted the caller.
    let is_counted = request.extensions().get::<PassedOn>().is_some();
    let address = request.extensions().get::<ClientAddress>().filter(|_| !is_counted).copied();
    let charge = || address.map_or(Ok(()), |address| app.rate_limits.charge_failure(address));
    let method = request.method();
    let uri = request.uri();
    let headers = request.headers();
    let by_cookie = match staff_by_cookie(app, method, uri, headers).await? {
        None => customer_by_cookie(app, method, uri, headers).await?,
        member => member,
    };
    let principal = match by_cookie {
        Some(person) => person,
        None => principal(app, headers, charge).await?,
    };
    let counted = principal.client().filter(|_| !is_counted);
    let mut standing = counted.map(|client| app.rate_limits.charge_client(client, class)).transpose()?;
    // Step 3 has already counted people with a cookie, like guests.
    let has_token = request.headers().contains_key(AUTHORIZATION);
    if has_token
        && !is_counted
        && let Principal::Staff { id, .. } = principal
    {
        standing = Some(app.rate_limits.charge_staff(id)?);
    }
    if has_token
        && principal.customer().is_some()
        && let Some(address) = address
    {
        standing = Some(app.rate_limits.charge_customer(address, class)?);
    }
    version::check_client(app, &principal, request.headers()).await?;
    request.extensions_mut().insert(principal);
    Ok(standing.flatten())
}

/// Returns the shopper or the client of a request, if this node can tell without waiting for the cluster. It counts nothing.
pub(super) async fn peek(app: &App, headers: &HeaderMap) -> Option<Principal> {
    let bearer = token(headers).ok()?;
    let session = bearer.or_else(|| cookie(headers, cookies::SESSION));
    match (session.and_then(|token| app.keys.sign_in.session(token)), bearer) {
        (Some(id), _) => verify::session(app, id).ok()?,
        (None, Some(token)) => Box::pin(verify::bearer(app, token)).await.ok()?.ok(),
        (None, None) => Some(Principal::Guest),
    }
}

/// Returns whether a route reads its credentials itself. Apps send theirs to `/oauth/`, with errors of another form (RFC 6749,
/// section 5.2). The pages for apps need the person that the app is for: a customer or a staff member.
fn authenticates_itself(path: &str) -> bool {
    (path.starts_with("/oauth/") && path != "/oauth/userinfo") || path == "/device"
}

/// Returns the customer who is signed in to this browser.
///
/// # Errors
/// When the state cannot be read, or is too old.
pub async fn signed_in_customer(app: &App, headers: &HeaderMap) -> Result<Option<Principal>, Problem> {
    match cookie(headers, cookies::SESSION).and_then(|token| app.keys.sign_in.session(token)) {
        Some(id) => person(app, headers, id.created_at(), || verify::session(app, id)).await,
        None => Ok(None),
    }
}

/// Returns the staff member who is signed in to this browser.
///
/// # Errors
/// When the state cannot be read, or is too old.
pub async fn signed_in_member(app: &App, headers: &HeaderMap) -> Result<Option<Principal>, Problem> {
    match staff_cookie(&app.http, headers).and_then(|token| app.keys.staff.session(token)) {
        Some(id) => person(app, headers, id.created_at(), || verify::staff_session(app, id)).await,
        None => Ok(None),
    }
}

/// Returns whether this browser has the storefront's pass of a staff member who is still signed in.
///
/// # Errors
/// When the state cannot be read, or is too old.
pub async fn has_staff_pass(app: &App, headers: &HeaderMap) -> Result<bool, Problem> {
    match cookie(headers, cookies::STAFF_PASS).and_then(|pass| app.keys.storefront.staff_session(pass)) {
        Some(id) => {
            Ok(person(app, headers, id.created_at(), || verify::staff_session(app, id)).await?.is_some())
        }
        None => Ok(false),
    }
}

/// Returns the staff member of the session in the cookie, if that session is open.
///
/// # Errors
/// `cross_site` for a change that another site's page sent.
async fn staff_by_cookie(
    app: &App,
    method: &Method,
    uri: &Uri,
    headers: &HeaderMap,
) -> Result<Option<Principal>, Problem> {
    let is_for_staff = STAFF_ROUTES.iter().any(|route| uri.path().starts_with(route));
    let token = staff_cookie(&app.http, headers);
    let token = token.filter(|_| is_for_staff && !headers.contains_key(AUTHORIZATION));
    let Some(id) = token.and_then(|token| app.keys.staff.session(token)) else { return Ok(None) };
    let member = person(app, headers, id.created_at(), || verify::staff_session(app, id)).await?;
    if member.is_some() && !method.is_safe() {
        refuse_cross_site(&app.http, headers)?;
    }
    Ok(member)
}

/// Returns the customer of the session in the cookie, if that session is open.
///
/// # Errors
/// `unauthenticated` for a change with a session that has ended. As a guest's request it would have another idempotency key: a
/// repeated order would be placed and charged again. The storefront's forms place a cart, which is possible only once.
async fn customer_by_cookie(
    app: &App,
    method: &Method,
    uri: &Uri,
    headers: &HeaderMap,
) -> Result<Option<Principal>, Problem> {
    let is_for_customers = !uri.path().starts_with(CONSOLE) && !headers.contains_key(AUTHORIZATION);
    let token = cookie(headers, cookies::SESSION).filter(|_| is_for_customers);
    let Some(id) = token.and_then(|token| app.keys.sign_in.session(token)) else { return Ok(None) };
    let customer = person(app, headers, id.created_at(), || verify::session(app, id)).await?;
    if method.is_safe() {
        return Ok(customer);
    }
    if customer.is_some() {
        refuse_cross_site(&app.http, headers)?;
    } else if !is_form(uri.path()) && !SIGN_IN_ROUTES.iter().any(|route| uri.path().starts_with(route)) {
        let detail = "the session has expired or was revoked: sign in again, or send DELETE /store/v1/session to \
             continue as a guest";
        return Err(unauthenticated(detail, ""));
    }
    Ok(customer)
}

/// Returns the person of a session that was opened at `opened_at`, if it is open. `look` reads it from this node's state.
async fn person(
    app: &App,
    headers: &HeaderMap,
    opened_at: Timestamp,
    look: impl Fn() -> Result<Option<Principal>, Problem>,
) -> Result<Option<Principal>, Problem> {
    // The session may have ended at the index that the request names, so the node waits for that index.
    if let Ok(Some(index)) = min_index(headers) {
        app.core.barrier(Consistency::Local, Some(index), Instant::now() + READ_TIMEOUT).await?;
    }
    let found = look()?;
    let is_young = app.clock.now().since(opened_at) < YOUNG.as_millis() as u64;
    if found.is_some() || !is_young {
        return Ok(found);
    }
    verify::catch_up(app).await?;
    look()
}

/// Authenticates the caller. `charge` counts a failure against the caller's address, and returns an error after too
/// many.
async fn principal(
    app: &App,
    headers: &HeaderMap,
    charge: impl Fn() -> Result<(), Problem>,
) -> Result<Principal, Problem> {
    let token = match token(headers) {
        Ok(None) => return Ok(Principal::Guest),
        Ok(Some(token)) => token,
        Err(refused) => return Err(charge().err().unwrap_or(refused)),
    };
    let by_session = if let Some(id) = app.keys.sign_in.session(token) {
        Some(person(app, headers, id.created_at(), || verify::session(app, id)).await?)
    } else if let Some(id) = app.keys.staff.session(token) {
        Some(person(app, headers, id.created_at(), || verify::staff_session(app, id)).await?)
    } else {
        None
    };
    if let Some(found) = by_session {
        return found.ok_or_else(|| charge().err().unwrap_or_else(invalid));
    }
    let mut checked = verify::bearer(app, token).await?;
    match checked {
        // The key may be revoked at the index that the request names, so the node checks it again there. The route
        // rejects an index that is not a number.
        Ok(_) => {
            if let Ok(Some(index)) = min_index(headers) {
                let deadline = Instant::now() + READ_TIMEOUT;
                app.core.barrier(Consistency::Local, Some(index), deadline).await?;
                checked = verify::bearer(app, token).await?;
            }
        }
        // The check waits for the cluster, so the failure is charged first. This limit keeps callers from guessing
        // keys.
        Err(BearerError::Unknown) => {
            charge()?;
            verify::catch_up(app).await?;
            return verify::bearer(app, token).await?.map_err(|_| invalid());
        }
        Err(BearerError::Invalid) => {}
    }
    checked.or_else(|_| charge().and(Err(invalid())))
}

fn invalid() -> Problem {
    let detail = "the token or key is invalid: it has expired, was revoked, or was not issued by this shop";
    unauthenticated(detail, "invalid_token")
}

/// Returns the token of the request, if it has one.
pub(super) fn token(headers: &HeaderMap) -> Result<Option<&str>, Problem> {
    let mut values = headers.get_all(AUTHORIZATION).iter();
    let (Some(value), another) = (values.next(), values.next()) else { return Ok(None) };
    let refuse = |detail: &str| unauthenticated(detail, "invalid_token");
    let text = value
        .to_str()
        .ok()
        .filter(|_| another.is_none())
        .ok_or_else(|| refuse("send exactly one Authorization header"))?;
    match text.split_once(' ') {
        Some((scheme, token)) if scheme.eq_ignore_ascii_case("bearer") => Ok(Some(token.trim())),
        _ => Err(refuse("the Authorization scheme must be Bearer")),
    }
}
