//! Keeps the public out of the store API of a shop that is behind its password, and of a copy from `restore --rehearse`.
//!
//! The copy has the real shop's data and settings. So it is closed by the node's data directory, and no setting opens it.
//!
//! This step comes before the cache. What the cache has from before the shop was closed reaches only those who are admitted.

use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::Relaxed;

use axum::extract::Request;
use http::{HeaderMap, HeaderName, HeaderValue, Method};
use shop::storefront::{Access, storefront};
use shopnode_auth::Principal;
use shopnode_cluster::replica::changes::{STOREFRONT, Slot};

use super::authenticate::{has_staff_pass, signed_in_member};
use super::authorize::unauthenticated;
use crate::handler::cookies::{self, cookie};
use crate::handler::problem::Problem;
use crate::state::app::App;
use crate::viewer::forbid_caching;

const ROBOTS: HeaderName = HeaderName::from_static("x-robots-tag");
/// The console and the password's page show these files, and only those who know a file's hash can ask for it.
const FILES: [&str; 2] = ["images", "media"];
/// What buyers need for their accounts and for the orders that they have placed. Of `orders`, it excludes placing one.
const FOR_BUYERS: [&str; 9] = [
    "customers",
    "downloads",
    "email",
    "me",
    "orders",
    "payment-methods",
    "returns",
    "session",
    "withdrawals",
];

/// Remembers that no password covers the store API, so that a request to an open shop reads no state for it.
#[derive(Debug)]
pub(crate) struct KnownOpen {
    storefront: Slot,
    /// The version of the storefront's settings at which that was so.
    version: AtomicU64,
}

impl Default for KnownOpen {
    fn default() -> Self {
        Self { storefront: Slot::of(STOREFRONT), version: AtomicU64::new(u64::MAX) }
    }
}

/// Returns who may see the storefront of this node, given the shop's setting.
pub fn storefront_access(app: &App, setting: Access) -> Access {
    if setting == Access::Open && is_rehearsal(app) { Access::Password } else { setting }
}

fn is_rehearsal(app: &App) -> bool {
    app.backups.settings.is_rehearsal
}

/// Returns whether the request is for a part of the store API that is closed now.
pub(crate) fn closes(app: &App, request: &Request) -> bool {
    let Some(path) = request.uri().path().strip_prefix("/store/v1/") else { return false };
    let resource = path.split('/').next().unwrap_or_default();
    if FILES.contains(&resource) {
        return false;
    }
    // A rehearsal must not serve the real shop's buyers.
    if is_rehearsal(app) {
        return true;
    }
    let places_order = path == "orders" && request.method() == Method::POST;
    (places_order || !FOR_BUYERS.contains(&resource)) && is_locked(app)
}

/// Returns whether the storefront's password covers the store API. A node that cannot tell assumes so.
fn is_locked(app: &App) -> bool {
    // The merchant's own storefront has no page that asks for the password.
    if app.storefront.is_some() {
        return false;
    }
    let known = &app.response_cache.known_open;
    let changes = app.core.changes();
    let changed_at = changes.last(known.storefront);
    // Both numbers only grow, so their sum changes with either.
    let version = changed_at + changes.states();
    if known.version.load(Relaxed) == version {
        return false;
    }
    let Ok(seen) = app.read_now(|view| Ok(storefront(view)?.locked_at.is_some())) else { return true };
    // A change is recorded before it is visible.
    if !seen.value && seen.index >= changed_at {
        known.version.store(version, Relaxed);
    }
    seen.value
}

/// Returns whether the caller is of the public. Customers are, because anybody can create an account.
pub(crate) fn is_public(request: &Request) -> bool {
    request
        .extensions()
        .get::<Principal>()
        .is_none_or(|caller| caller.is_guest() || caller.customer().is_some())
}

/// Admits one of the public to a closed path if their browser may see the storefront.
///
/// # Errors
/// `unauthenticated` for others, or when the state cannot be read.
pub(crate) async fn admit(app: &App, headers: &HeaderMap) -> Result<(), Problem> {
    let password = app.read_now(|view| Ok(storefront(view)?.password))?.value;
    let pass = password.zip(cookie(headers, cookies::PASS));
    if pass.is_some_and(|(hash, pass)| app.keys.storefront.is_pass(&hash, pass))
        || has_staff_pass(app, headers).await?
        || signed_in_member(app, headers).await?.is_some()
    {
        return Ok(());
    }
    let detail = if is_rehearsal(app) {
        "this shop is a rehearsal, which is closed to the public: send one of its API keys, or sign in to its console"
    } else {
        "this shop is behind its password: enter it at /password, or send an API key. To let everybody in, run \
         `shopctl storefront open`, or `shopctl storefront close --off` if you use only the API"
    };
    Err(unauthenticated(detail, ""))
}

/// Keeps the response of a closed path out of caches, and every response of a rehearsal out of search engines.
pub(crate) fn mark(app: &App, is_closed: bool, response: &mut HeaderMap) {
    if is_rehearsal(app) {
        response.insert(ROBOTS, HeaderValue::from_static("noindex"));
    }
    if is_closed {
        forbid_caching(response);
    }
}
