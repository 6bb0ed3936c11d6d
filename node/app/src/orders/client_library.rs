//! Fetches what the payment provider's library in the shopper's browser needs to confirm a payment.
//!
//! The node asks the provider for the client secret each time. No command, state or log contains it, and only the
//! order's owner gets it.

use std::time::Duration;

use secrecy::ExposeSecret;
use shop::payment::State;
use shop::private::Private;
use shopnode_api_types::order::OrderView;
use shopnode_api_types::payment::{AttemptView, NextActionView};
use shopnode_gateway::Call;
use shopnode_integrations::payment::Retrieve;
use shopnode_telemetry::{current_trace, format_traceparent};

/// How long the response waits for the provider.
const WITHIN: Duration = Duration::from_secs(3);

/// Returns whether the latest payment waits for the provider's library.
pub(super) fn is_awaited(order: &OrderView) -> bool {
    order.payment_attempt.as_ref().is_some_and(|attempt| {
        attempt.status == State::RequiresAction
            && matches!(attempt.next_action, Some(NextActionView::ProviderLibrary { .. }))
    })
}

/// Adds the client secret and the public key to the latest payment. The secret is missing if the provider does not send
/// it in time.
pub(super) async fn add_client_secret(call: &Call, order: &mut OrderView) {
    let Some(attempt) = &mut order.payment_attempt else { return };
    let Some(provider) = call.app.payment_provider(attempt.provider.as_str()) else { return };
    let secret = secret(call, attempt).await;
    if let Some(NextActionView::ProviderLibrary { client_secret, publishable_key }) = &mut attempt.next_action
    {
        *client_secret = secret;
        *publishable_key = provider.publishable_key().map(str::to_owned);
    }
}

async fn secret(call: &Call, attempt: &AttemptView) -> Option<Private<String>> {
    let provider = call.app.payment_provider(attempt.provider.as_str())?;
    // A request that gets no permit does not wait. The client reads the order again.
    let _asked = call.app.providers_asked.try_acquire().ok()?;
    let traceparent = current_trace().as_ref().map(format_traceparent);
    let request = Retrieve { provider_id: attempt.provider_object.clone()?, traceparent };
    match tokio::time::timeout(WITHIN, provider.client_secret(&request)).await {
        Ok(Ok(secret)) => Some(Private(secret.expose_secret().to_owned())),
        Ok(Err(error)) => {
            tracing::info!(payment = %attempt.id, %error, "the provider did not return a payment's client secret");
            None
        }
        Err(_) => {
            tracing::info!(payment = %attempt.id, "the provider did not return a payment's client secret in time");
            None
        }
    }
}
