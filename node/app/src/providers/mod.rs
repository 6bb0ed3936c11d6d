//! Connects Stripe, Meta and the mail server. Their secrets are sealed before they enter the log, and never leave the node again
//! except towards their provider.

pub mod connections;
pub mod email;
pub mod extensions;
pub mod mail_server;
pub mod meta;
pub mod paypal;
pub mod sendcloud;
pub mod stripe;
pub mod stripe_webhook;

use shop::Code;
use shop::user::Scopes;
use shopnode_gateway::{Call, Problem};

/// Whoever chooses these providers receives the shop's money and everybody's sign-in codes.
pub(crate) fn require_every_scope(call: &Call) -> Result<(), Problem> {
    if call.principal.scopes().covers(Scopes::EVERY) {
        return Ok(());
    }
    Err(Problem::new(Code::Forbidden, "these credentials lack the scope *"))
}

pub(crate) fn seal(call: &Call, place: &str, secret: impl AsRef<[u8]>) -> Result<Vec<u8>, Problem> {
    call.app.keys.seal.seal(place, secret.as_ref()).map_err(|error| {
        tracing::error!(%error, "cannot seal a secret");
        Problem::new(Code::Internal, "cannot seal the secret")
    })
}

/// The log keeps a request's fingerprint. Without a key in it, passwords could be tried against it.
pub(crate) fn keyed(call: &Call, fingerprint: [u8; 32]) -> [u8; 32] {
    call.app.keys.storefront.hash(&format!("{fingerprint:?}"))
}

pub(crate) fn permit(call: &Call) -> Result<tokio::sync::SemaphorePermit<'_>, Problem> {
    let busy = |_| Problem::new(Code::Overloaded, "too many calls to providers").retry_after(1);
    call.app.providers_asked.try_acquire().map_err(busy)
}
