//! Routes that correct an order's addresses and tracking, and send its emails again.

use axum::response::Response;
use http::StatusCode;
use serde_json::Value;
use shop::ids::{FulfilmentId, OrderId};
use shop::order::ResendEmail;
use shop::user::Scope;
use shopnode_api_types::email::ResendInput;
use shopnode_api_types::order::{ContactPatch, OrderView, TrackingInput};
use shopnode_app::orders::corrections::correct_contact;
use shopnode_app::orders::order_of;
use shopnode_gateway::{Call, Json, MaybeJson, Policy, Problem, Routes, routes};

use crate::names::Named;

pub fn routes(routes: Routes) -> Routes {
    let write = Policy::only(Scope::OrdersWrite);
    routes
        .add(routes!(contact), write.conditional())
        .add(routes!(tracking), write)
        .add(routes!(resend), write.key_required())
}

/// Corrects an order's addresses, email address or phone number with a JSON merge patch (RFC 7396).
///
/// The order's amounts never change. An address for which the tax or the shipping would differ is rejected with
/// `conflict`, unless `keep_amounts` is true. Requires active version 9.
#[utoipa::path(
    patch, path = "/admin/v1/orders/{id}/contact", tag = "orders", operation_id = "correct_order_contact",
    params(Named<OrderId>),
    request_body(content = ContactPatch, content_type = "application/merge-patch+json"),
    responses((status = 204, description = "The order was corrected"))
)]
async fn contact(call: Call, Named(id): Named<OrderId>, body: Json<Value>) -> Result<Response, Problem> {
    Ok(correct_contact(&call, id, body.value, body.fingerprint).await?.no_content())
}

/// Adds, corrects or removes the tracking of a shipment.
///
/// Requires active version 9.
#[utoipa::path(
    put, path = "/admin/v1/fulfilments/{id}/tracking", tag = "orders", operation_id = "set_tracking",
    params(Named<FulfilmentId>),
    request_body = TrackingInput,
    responses((status = 200, description = "The updated order", body = OrderView))
)]
async fn tracking(
    call: Call,
    Named(id): Named<FulfilmentId>,
    body: Json<TrackingInput>,
) -> Result<Response, Problem> {
    let done = call.execute(body.value.command(id)?, body.fingerprint).await?;
    let (id, order) = order_of(&done)?;
    done.answer(StatusCode::OK, &OrderView::of(id, order))
}

/// Sends an email about an order again, to the order's current address.
///
/// Requires active version 9.
#[utoipa::path(
    post, path = "/admin/v1/orders/{id}/resend", tag = "orders", operation_id = "resend_order_email",
    params(Named<OrderId>),
    request_body = Option<ResendInput>,
    responses((status = 204, description = "The email is queued"))
)]
async fn resend(
    call: Call,
    Named(order): Named<OrderId>,
    body: MaybeJson<ResendInput>,
) -> Result<Response, Problem> {
    let notification = body.value.unwrap_or_default().notification_id;
    Ok(call.execute(ResendEmail { order, notification }, body.fingerprint).await?.no_content())
}
