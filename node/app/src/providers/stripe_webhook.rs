//! Creates the shop's webhook endpoint at Stripe.

use secrecy::ExposeSecret;
use shop::detail;
use shop::providers::{SetStripe, StripeRecord, stripe};
use shopnode_gateway::{Call, Problem};
use shopnode_integrations::connections::STRIPE_WEBHOOK_SECRET;
pub use shopnode_integrations::stripe::endpoints::EVENTS;

use super::seal;
use super::stripe::{ask, conflict};

/// Creates the endpoint and stores its signing secret, unless the shop has one. Stripe shows a secret only once, so an
/// endpoint from an earlier connection is replaced.
pub(super) async fn create(call: &Call, url: &str) -> Result<StripeRecord, Problem> {
    let record = call.read_records(|view| Ok(stripe(view)?)).await?.value;
    let connection = record.connection.clone().filter(|stored| stored.sealed_webhook_secret.is_none());
    let Some(mut connection) = connection else { return Ok(record) };
    let connections = &call.app.connections;
    let client = connections.stripe(connection.clone()).map_err(|error| conflict(format!("{error:#}")))?;
    let earlier = ask(call, client.endpoints(url), conflict).await?;
    if earlier.iter().any(|endpoint| !endpoint.is_own()) {
        return Err(conflict(detail!(
            "Stripe already has a webhook for this address: enter its signing secret"
        )));
    }
    let (id, secret) = ask(call, client.create_endpoint(url), conflict).await?;
    let sealed = seal(call, STRIPE_WEBHOOK_SECRET, secret.expose_secret())?;
    connection.sealed_webhook_secret = Some(sealed.clone());
    let is_overridden = connections.configured_stripe.is_some();
    let command = SetStripe { if_revision: record.revision, connection: Some(connection), is_overridden };
    let stored = call.execute_further_as(call.principal.actor(), command).await;
    let index = stored.as_ref().map_or(0, |done| done.index);
    let record = call.read_after(index, |view| Ok(stripe(view)?)).await?.value;
    // A command that returns an error may still have been applied, so the state decides.
    let unused: Vec<String> =
        match record.connection.as_ref().and_then(|now| now.sealed_webhook_secret.as_ref()) {
            Some(current) if *current == sealed => earlier.into_iter().map(|endpoint| endpoint.id).collect(),
            // Another request was faster.
            Some(_) => vec![id],
            None => return stored.map(|_| record),
        };
    for id in unused {
        if ask(call, client.delete_endpoint(&id), conflict).await.is_err() {
            tracing::warn!(id, "failed to delete an unused webhook endpoint at Stripe");
        }
    }
    Ok(record)
}
