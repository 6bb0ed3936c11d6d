//! Routes for webhook endpoints.

use axum::response::Response;
use http::StatusCode;
use shop::ids::WebhookId;
use shop::webhook::{DeleteWebhook, ReplayWebhook, ResendWebhook};
use shopnode_api_types::Page;
use shopnode_api_types::webhook::{
    DeliveriesQuery, WebhookCreated, WebhookDelivery, WebhookInput, WebhookPatch, WebhookReplay,
    WebhookResend, WebhookRotation, WebhookSecret, WebhookView,
};
use shopnode_app::webhooks::{
    WEBHOOKS, create_webhook, find_webhook, list_deliveries, list_webhooks, rotate_webhook_secret,
    update_webhook,
};
use shopnode_gateway::{
    Call, Json, MaybeJson, PathId, Problem, Query, Routes, Tagged, expected_revision, routes,
};

pub fn routes(routes: Routes) -> Routes {
    routes
        .add(routes!(list), WEBHOOKS)
        .add(routes!(create), WEBHOOKS)
        .add(routes!(get), WEBHOOKS)
        .add(routes!(patch), WEBHOOKS.conditional())
        .add(routes!(delete), WEBHOOKS)
        .add(routes!(deliveries), WEBHOOKS)
        .add(routes!(resend), WEBHOOKS)
        .add(routes!(replay), WEBHOOKS)
        .add(routes!(rotate_secret), WEBHOOKS)
}

/// Lists all webhook endpoints (at most 50).
#[utoipa::path(
    get, path = "/admin/v1/webhooks", tag = "events", operation_id = "list_webhooks",
    responses((status = 200, description = "The endpoints, in one page", body = Page<WebhookView>))
)]
async fn list(call: Call) -> Result<Response, Problem> {
    list_webhooks(&call).await?.answer()
}

/// Creates a webhook endpoint, and returns its secret.
///
/// The endpoint gets the events from now on, signed by Standard Webhooks 1.0. Also requires the scope `events:read`, and
/// active version 9.
#[utoipa::path(
    post, path = "/admin/v1/webhooks", tag = "events", operation_id = "create_webhook",
    request_body = WebhookInput,
    responses((status = 201, description = "The endpoint with its secret", body = WebhookCreated))
)]
async fn create(call: Call, body: Json<WebhookInput>) -> Result<Response, Problem> {
    let (done, created) = create_webhook(&call, body.value, body.fingerprint).await?;
    done.created(&format!("/admin/v1/webhooks/{}", created.id), &created)
}

/// Returns a webhook endpoint with its progress.
#[utoipa::path(
    get, path = "/admin/v1/webhooks/{id}", tag = "events", operation_id = "get_webhook",
    params(("id" = WebhookId, Path)),
    responses((status = 200, description = "The endpoint", body = WebhookView))
)]
async fn get(call: Call, PathId(id): PathId<WebhookId>) -> Result<Response, Problem> {
    let seen = find_webhook(&call, id).await?;
    // Never 304, because the progress changes without the revision.
    seen.answer()?.tagged(seen.value.revision)
}

/// Updates, disables or enables a webhook endpoint.
///
/// Also requires the scope `events:read`.
#[utoipa::path(
    patch, path = "/admin/v1/webhooks/{id}", tag = "events", operation_id = "update_webhook",
    params(("id" = WebhookId, Path)),
    request_body = WebhookPatch,
    responses((status = 200, description = "The endpoint", body = WebhookView))
)]
async fn patch(
    call: Call,
    PathId(id): PathId<WebhookId>,
    body: Json<WebhookPatch>,
) -> Result<Response, Problem> {
    let expected = expected_revision(&call.headers)?;
    let (done, view) = update_webhook(&call, id, expected, body.value, body.fingerprint).await?;
    done.answer(StatusCode::OK, &view)?.tagged(view.revision)
}

/// Deletes a webhook endpoint with its delivery log.
#[utoipa::path(
    delete, path = "/admin/v1/webhooks/{id}", tag = "events", operation_id = "delete_webhook",
    params(("id" = WebhookId, Path)),
    responses((status = 204, description = "The endpoint is deleted"))
)]
async fn delete(call: Call, PathId(id): PathId<WebhookId>) -> Result<Response, Problem> {
    Ok(call.execute(DeleteWebhook { id }, call.no_body()).await?.no_content())
}

/// Lists the latest attempts to deliver events to an endpoint, newest first.
///
/// The log has at least the last 800 attempts.
#[utoipa::path(
    get, path = "/admin/v1/webhooks/{id}/deliveries", tag = "events", operation_id = "list_webhook_deliveries",
    params(("id" = WebhookId, Path), DeliveriesQuery),
    responses((status = 200, description = "Attempts", body = Page<WebhookDelivery>))
)]
async fn deliveries(
    call: Call,
    PathId(id): PathId<WebhookId>,
    Query(query): Query<DeliveriesQuery>,
) -> Result<Response, Problem> {
    list_deliveries(&call, id, query).await?.answer()
}

/// Sends one event to an endpoint again.
#[utoipa::path(
    post, path = "/admin/v1/webhooks/{id}/resend", tag = "events", operation_id = "resend_webhook",
    params(("id" = WebhookId, Path)),
    request_body = WebhookResend,
    responses((status = 204, description = "The event is queued"))
)]
async fn resend(
    call: Call,
    PathId(id): PathId<WebhookId>,
    body: Json<WebhookResend>,
) -> Result<Response, Problem> {
    Ok(call.execute(ResendWebhook { id, event: body.value.event_id }, body.fingerprint).await?.no_content())
}

/// Sends all retained events since a time to an endpoint.
#[utoipa::path(
    post, path = "/admin/v1/webhooks/{id}/replay", tag = "events", operation_id = "replay_webhook",
    params(("id" = WebhookId, Path)),
    request_body = WebhookReplay,
    responses((status = 204, description = "The events are queued"))
)]
async fn replay(
    call: Call,
    PathId(id): PathId<WebhookId>,
    body: Json<WebhookReplay>,
) -> Result<Response, Problem> {
    Ok(call.execute(ReplayWebhook { id, since: body.value.since }, body.fingerprint).await?.no_content())
}

/// Replaces the secret of an endpoint.
///
/// During the overlap, each request has a signature by each of the two secrets.
#[utoipa::path(
    post, path = "/admin/v1/webhooks/{id}/secret/rotate", tag = "events", operation_id = "rotate_webhook_secret",
    params(("id" = WebhookId, Path)),
    request_body = Option<WebhookRotation>,
    responses((status = 200, description = "The new secret", body = WebhookSecret))
)]
async fn rotate_secret(
    call: Call,
    PathId(id): PathId<WebhookId>,
    body: MaybeJson<WebhookRotation>,
) -> Result<Response, Problem> {
    let (done, secret) =
        rotate_webhook_secret(&call, id, body.value.unwrap_or_default(), body.fingerprint).await?;
    done.answer(StatusCode::OK, &secret)
}
