//! Routes for all orders, for staff.

use axum::response::Response;
use http::StatusCode;
use serde_json::Value;
use shop::ids::{FulfilmentId, OrderId};
use shop::order::{DeliverFulfilment, queries};
use shop::user::Scope;
use shopnode_api_types::order::{
    CancelInput, FulfilmentInput, OrderPatch, OrderView, OrdersQuery, TimelineStepView,
};
use shopnode_api_types::{CountedPage, Page};
use shopnode_app::lists::list_orders;
use shopnode_app::orders::{erase_order, history, order_not_found, order_of, update_order};
use shopnode_app::payments::execute_refund;
use shopnode_gateway::{Call, Empty, Json, MaybeJson, Policy, Problem, Query, Routes, routes};

use crate::names::Named;

pub fn routes(routes: Routes) -> Routes {
    routes
        .add(routes!(list), Policy::only(Scope::OrdersRead))
        .add(routes!(get), Policy::only(Scope::OrdersRead))
        .add(routes!(timeline), Policy::only(Scope::OrdersRead))
        .add(routes!(cancel), Policy::only(Scope::OrdersWrite).key_required())
        .add(routes!(fulfil), Policy::only(Scope::OrdersWrite).key_required())
        .add(routes!(deliver), Policy::only(Scope::OrdersWrite).key_required())
        .add(routes!(patch), Policy::only(Scope::OrdersWrite).conditional())
        .add(routes!(erase), Policy::staff(Scope::CustomersWrite))
}

/// Lists or searches orders.
#[utoipa::path(
    get, path = "/admin/v1/orders", tag = "orders", operation_id = "list_orders",
    params(OrdersQuery),
    responses((status = 200, description = "Orders", body = CountedPage<OrderView>))
)]
async fn list(call: Call, Query(query): Query<OrdersQuery>) -> Result<Response, Problem> {
    list_orders(&call, query).await?.answer()
}

/// Returns an order.
#[utoipa::path(
    get, path = "/admin/v1/orders/{id}", tag = "orders", operation_id = "get_order",
    params(Named<OrderId>),
    responses((status = 200, description = "The order", body = OrderView), (status = 304, description = "Not modified"))
)]
async fn get(call: Call, Named(id): Named<OrderId>) -> Result<Response, Problem> {
    let seen = call
        .read(move |view| Ok(OrderView::for_staff(id, &queries::get(view, id)?.ok_or_else(order_not_found)?)))
        .await?;
    seen.answer_revision(seen.value.revision, &call)
}

/// Returns the timeline of an order, oldest step first.
///
/// Each step includes the index of its log entry.
#[utoipa::path(
    get, path = "/admin/v1/orders/{id}/timeline", tag = "orders", operation_id = "get_order_timeline",
    params(Named<OrderId>),
    responses((status = 200, description = "The order's timeline, in one page", body = Page<TimelineStepView>))
)]
async fn timeline(call: Call, Named(id): Named<OrderId>) -> Result<Response, Problem> {
    let seen = call.read(move |view| {
        let order = queries::get(view, id)?.ok_or_else(order_not_found)?;
        Ok(Page { data: history::timeline(view, id, &order)?, next_cursor: None })
    });
    seen.await?.answer()
}

/// Cancels an order from which nothing has shipped, or individual unshipped units.
///
/// The amount paid for them is refunded. Canceling individual units requires active version 8.
#[utoipa::path(
    post, path = "/admin/v1/orders/{id}/cancel", tag = "orders", operation_id = "cancel_order",
    params(Named<OrderId>),
    request_body = Option<CancelInput>,
    responses((status = 200, description = "The updated order", body = OrderView))
)]
async fn cancel(
    call: Call,
    Named(order): Named<OrderId>,
    body: MaybeJson<CancelInput>,
) -> Result<Response, Problem> {
    let change = body.value.unwrap_or_default().command(order)?;
    let done = execute_refund(&call, change, body.fingerprint).await?;
    let (id, order) = order_of(&done)?;
    done.answer(StatusCode::OK, &OrderView::of(id, order))
}

/// Ships lines of an order, or everything that has not shipped yet.
///
/// The request succeeds even if the payment is disputed or not captured, so check the order's `warnings` first.
#[utoipa::path(
    post, path = "/admin/v1/orders/{id}/fulfilments", tag = "orders", operation_id = "fulfil_order",
    params(Named<OrderId>),
    request_body = Option<FulfilmentInput>,
    responses((status = 201, description = "The updated order", body = OrderView))
)]
async fn fulfil(
    call: Call,
    Named(order): Named<OrderId>,
    body: MaybeJson<FulfilmentInput>,
) -> Result<Response, Problem> {
    let command = body.value.unwrap_or_default().command(order)?;
    let done = call.execute(command, body.fingerprint).await?;
    let (id, order) = order_of(&done)?;
    done.created(&format!("/admin/v1/orders/{id}"), &OrderView::of(id, order))
}

/// Marks a shipment as delivered.
#[utoipa::path(
    post, path = "/admin/v1/fulfilments/{id}/deliver", tag = "orders", operation_id = "deliver_fulfilment",
    params(Named<FulfilmentId>),
    request_body = Option<Empty>,
    responses((status = 200, description = "The updated order", body = OrderView))
)]
async fn deliver(
    call: Call,
    Named(fulfilment): Named<FulfilmentId>,
    body: MaybeJson<Empty>,
) -> Result<Response, Problem> {
    let done = call.execute(DeliverFulfilment { fulfilment }, body.fingerprint).await?;
    let (id, order) = order_of(&done)?;
    done.answer(StatusCode::OK, &OrderView::of(id, order))
}

/// Erases the personal data of an order. The order itself is retained.
///
/// Use this for guest orders. Erasing a customer also erases the personal data in that customer's orders.
#[utoipa::path(
    post, path = "/admin/v1/orders/{id}/erase", tag = "orders", operation_id = "erase_order",
    params(Named<OrderId>),
    responses((status = 204, description = "The personal data was erased, by this or an earlier request", headers(("Shopnode-Invoices-Kept-Until" = Option<String>, description = "The last day on which invoices keep the name and address, if there are any"))))
)]
async fn erase(call: Call, Named(id): Named<OrderId>) -> Result<Response, Problem> {
    Ok(crate::invoices::erased(&erase_order(&call, id).await?))
}

/// Updates an order's details and internal details with a JSON merge patch (RFC 7396).
#[utoipa::path(
    patch, path = "/admin/v1/orders/{id}", tag = "orders", operation_id = "patch_order",
    params(Named<OrderId>),
    request_body(content = OrderPatch, content_type = "application/merge-patch+json"),
    responses((status = 204, description = "The order was updated"))
)]
async fn patch(call: Call, Named(id): Named<OrderId>, body: Json<Value>) -> Result<Response, Problem> {
    Ok(update_order(&call, id, body.value, body.fingerprint).await?.no_content())
}
