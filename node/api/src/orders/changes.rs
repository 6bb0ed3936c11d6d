//! Routes that edit an order's items, preview what would move money, and explain a price.

use axum::response::Response;
use http::StatusCode;
use shop::ids::OrderId;
use shop::user::Scope;
use shopnode_api_types::order::{EditInput, EditPreview, OrderView, PriceExplanation};
use shopnode_api_types::payment::{OrderRefundInput, RefundPreview};
use shopnode_app::orders::edit::{edit_order, preview_edit};
use shopnode_app::orders::explanation::explain_price;
use shopnode_app::orders::order_of;
use shopnode_app::payments::preview_refund;
use shopnode_gateway::{Call, Json, MaybeJson, Policy, Problem, Routes, routes};

use crate::names::Named;

pub fn routes(routes: Routes) -> Routes {
    routes
        .add(routes!(edit), Policy::only(Scope::OrdersWrite).key_required())
        .add(routes!(edit_preview), Policy::only(Scope::OrdersWrite).changes_nothing())
        .add(routes!(refund_preview), Policy::only(Scope::PaymentsWrite).changes_nothing())
        .add(routes!(price), Policy::only(Scope::OrdersRead))
}

/// Adds items to a confirmed order, and removes unshipped units.
///
/// The difference is refunded, or the customer is asked for it by email. Requires active version 9.
#[utoipa::path(
    post, path = "/admin/v1/orders/{id}/edits", tag = "orders", operation_id = "edit_order",
    params(Named<OrderId>),
    request_body = EditInput,
    responses((status = 200, description = "The updated order", body = OrderView))
)]
async fn edit(call: Call, Named(id): Named<OrderId>, body: Json<EditInput>) -> Result<Response, Problem> {
    let done = edit_order(&call, id, body.value, body.fingerprint).await?;
    let (id, order) = order_of(&done)?;
    done.answer(StatusCode::OK, &OrderView::of(id, order))
}

/// Previews an edit.
///
/// Nothing is stored.
#[utoipa::path(
    post, path = "/admin/v1/orders/{id}/edits/preview", tag = "orders", operation_id = "preview_order_edit",
    params(Named<OrderId>),
    request_body = EditInput,
    responses((status = 200, description = "What the edit would do", body = EditPreview))
)]
async fn edit_preview(
    call: Call,
    Named(id): Named<OrderId>,
    body: Json<EditInput>,
) -> Result<Response, Problem> {
    preview_edit(&call, id, body.value).await?.answer()
}

/// Previews a refund.
///
/// Nothing is stored.
#[utoipa::path(
    post, path = "/admin/v1/orders/{id}/refunds/preview", tag = "payments", operation_id = "preview_order_refund",
    params(Named<OrderId>),
    request_body = Option<OrderRefundInput>,
    responses((status = 200, description = "What the refund would do", body = RefundPreview))
)]
async fn refund_preview(
    call: Call,
    Named(id): Named<OrderId>,
    body: MaybeJson<OrderRefundInput>,
) -> Result<Response, Problem> {
    preview_refund(&call, id, body.value.unwrap_or_default()).await?.answer()
}

/// Explains the prices, discounts, shipping and tax of an order in sentences.
///
/// The sentences are in English, or in German if `Accept-Language` prefers it.
#[utoipa::path(
    get, path = "/admin/v1/orders/{id}/price", tag = "orders", operation_id = "explain_order_price",
    params(Named<OrderId>),
    responses((status = 200, description = "The explanation", body = PriceExplanation))
)]
async fn price(call: Call, Named(id): Named<OrderId>) -> Result<Response, Problem> {
    explain_price(&call, id).await?.answer()
}
