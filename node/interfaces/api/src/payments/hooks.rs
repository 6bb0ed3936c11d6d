//! Routes for the webhooks of payment providers. The node trusts no webhook without a valid signature. It responds with
//! 2xx only once the event is committed; until then, the provider retries.

use axum::response::Response;
use http::StatusCode;
use shop::Code;
use shop::payment::Provider;
use shopnode_api_types::payment::Received;
use shopnode_app::payments::hints::hint;
use shopnode_app::payments::webhooks::process_event;
use shopnode_gateway::{Call, Problem, Raw, json};
use shopnode_integrations::payment::Hint;
use shopnode_integrations::paypal;
use shopnode_integrations::stripe::webhook::SigningSecrets;
use shopnode_operations as op;

use crate::adapter::Api;

const SIGNATURE: &str = "stripe-signature";

pub fn routes(api: &mut Api) {
    api.add(op::StripeWebhook, async |call, body| {
        let secrets = call.app.stripe_webhook_secret();
        take(call, body, Provider::Stripe, secrets).await
    });
    api.add(op::PaypalWebhook, async |call, Raw(body)| {
        if let Some(attempt) = paypal::webhooks::attempt_of_event(&body) {
            hint(&call, paypal::NAME, Hint::Attempt(attempt)).await?;
        }
        json(StatusCode::OK, &Received { received: true }, None)
    });
    api.add(op::SandboxWebhook, async |call, body| {
        let secrets = call.app.webhooks.sandbox.clone();
        take(call, body, Provider::Sandbox, secrets).await
    });
}

async fn take(
    call: Call,
    Raw(body): Raw,
    provider: Provider,
    secrets: Option<SigningSecrets>,
) -> Result<Response, Problem> {
    let missing = || Problem::new(Code::NotFound, "this payment provider is not configured on this node");
    let secrets = secrets.ok_or_else(missing)?;
    let signature = call.headers.get(SIGNATURE).and_then(|value| value.to_str().ok());
    process_event(&call, provider, &secrets, signature, &body).await?;
    json(StatusCode::OK, &Received { received: true }, None)
}
