//! Routes for the webhooks of payment providers. The node rejects a webhook without a valid signature. It responds with
//! 2xx only once the event is committed; until then, the provider retries.

use axum::response::Response;
use http::StatusCode;
use serde::{Deserialize, Serialize};
use shop::Code;
use shop::payment::Provider;
use shopnode_app::payments::webhooks::process_event;
use shopnode_gateway::{Call, Field, Media, Policy, Problem, Raw, Routes, json, routes};
use shopnode_integrations::stripe::webhook::{MAX_BODY_BYTES, SigningSecrets};
use utoipa::ToSchema;

const SIGNATURE: &str = "stripe-signature";

pub fn routes(routes: Routes) -> Routes {
    let policy = Policy::open().reads(Media::Any, Some(MAX_BODY_BYTES)).looks_at(&[Field::Signature]);
    routes.add(routes!(stripe), policy).add(routes!(sandbox), policy)
}

/// The response to a webhook.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
pub struct Received {
    /// Always true.
    pub received: bool,
}

/// Receives a webhook event from Stripe.
#[utoipa::path(
    post, path = "/hooks/stripe", tag = "hooks", operation_id = "stripe_webhook",
    request_body(content = serde_json::Value, description = "An event, signed in `Stripe-Signature`"),
    responses((status = 200, description = "The event is committed", body = Received))
)]
async fn stripe(call: Call, body: Raw) -> Result<Response, Problem> {
    let secrets = call.app.stripe_webhook_secret();
    take(call, body, Provider::Stripe, secrets).await
}

/// Receives a webhook event from the sandbox, which uses Stripe's protocol.
#[utoipa::path(
    post, path = "/hooks/sandbox", tag = "hooks", operation_id = "sandbox_webhook",
    request_body(content = serde_json::Value, description = "An event, signed in `Stripe-Signature`"),
    responses((status = 200, description = "The event is committed", body = Received))
)]
async fn sandbox(call: Call, body: Raw) -> Result<Response, Problem> {
    let secrets = call.app.webhooks.sandbox.clone();
    take(call, body, Provider::Sandbox, secrets).await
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
