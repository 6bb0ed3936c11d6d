//! Routes for returns, exchanges and the return policy. Changes require active version 9.

use axum::response::Response;
use http::StatusCode;
use serde_json::Value;
use shop::ids::{OrderId, ReturnId};
use shop::returns::ReturnSettings;
use shop::user::Scope;
use shopnode_api_types::Page;
use shopnode_api_types::returns::{
    CloseReturnInput, CreateReturnInput, OrderReturns, ReceiveReturnInput, RequestReturnInput,
    ReturnMessageInput, ReturnPreview, ReturnSettingsView, ReturnView, ReturnsQuery,
};
use shopnode_app::returns::{self, ReturnStep, handle_return, preview_return};
use shopnode_gateway::{
    Call, CommandResult, Field, Json, MaybeJson, PathId, Policy, Problem, Query, Routes, Tagged, routes,
};

use crate::names::Named;

pub fn routes(routes: Routes) -> Routes {
    let (read, write) = (Policy::only(Scope::OrdersRead), Policy::only(Scope::OrdersWrite));
    let shopper = Policy::guest_or(Scope::OrdersPlace);
    routes
        .add(routes!(list), read)
        .add(routes!(get), read)
        .add(routes!(list_of_order), read)
        .add(routes!(create), write.key_required())
        .add(routes!(preview_create), write.changes_nothing())
        .add(routes!(approve), write)
        .add(routes!(reject), write)
        .add(routes!(cancel), write)
        .add(routes!(receive), write.key_required())
        .add(routes!(preview_receive), write.changes_nothing())
        .add(routes!(close), write.key_required())
        .add(routes!(preview_close), write.changes_nothing())
        .add(routes!(get_settings), read)
        .add(routes!(patch_settings), Policy::only(Scope::SettingsWrite).conditional())
        .add(routes!(list_own), shopper.looks_at(&[Field::OrderToken]))
        .add(routes!(request), shopper.key_required().looks_at(&[Field::OrderToken]))
        .add(routes!(cancel_own), shopper.looks_at(&[Field::OrderToken]))
}

fn changed((done, view): (CommandResult, ReturnView)) -> Result<Response, Problem> {
    done.answer(StatusCode::OK, &view)
}

/// Lists returns, newest first.
#[utoipa::path(
    get, path = "/admin/v1/returns", tag = "orders", operation_id = "list_returns",
    params(ReturnsQuery),
    responses((status = 200, description = "Returns", body = Page<ReturnView>))
)]
async fn list(call: Call, Query(query): Query<ReturnsQuery>) -> Result<Response, Problem> {
    returns::list_returns(&call, query, |view, _| view).await?.answer()
}

/// Returns a return.
#[utoipa::path(
    get, path = "/admin/v1/returns/{id}", tag = "orders", operation_id = "get_return",
    params(Named<ReturnId>),
    responses((status = 200, description = "The return", body = ReturnView))
)]
async fn get(call: Call, Named(id): Named<ReturnId>) -> Result<Response, Problem> {
    returns::find_return(&call, id).await?.answer()
}

/// Lists the returns of an order, and the units that can still be returned.
#[utoipa::path(
    get, path = "/admin/v1/orders/{id}/returns", tag = "orders", operation_id = "list_order_returns",
    params(Named<OrderId>),
    responses((status = 200, description = "The returns", body = OrderReturns))
)]
async fn list_of_order(call: Call, Named(id): Named<OrderId>) -> Result<Response, Problem> {
    returns::find_order_returns(&call, id).await?.answer()
}

/// Enters a return, which is approved at once. It can be received, refunded and exchanged in the same request.
///
/// The return window does not apply. Requires active version 9.
#[utoipa::path(
    post, path = "/admin/v1/orders/{id}/returns", tag = "orders", operation_id = "create_return",
    params(Named<OrderId>),
    request_body = CreateReturnInput,
    responses((status = 201, description = "The return", body = ReturnView))
)]
async fn create(
    call: Call,
    Named(id): Named<OrderId>,
    body: Json<CreateReturnInput>,
) -> Result<Response, Problem> {
    let (done, view) = handle_return(&call, ReturnStep::Create(id, body.value), body.fingerprint).await?;
    done.created(&format!("/admin/v1/returns/{}", view.id), &view)
}

/// Returns what entering this return would refund, and changes nothing.
#[utoipa::path(
    post, path = "/admin/v1/orders/{id}/returns/preview", tag = "orders", operation_id = "preview_create_return",
    params(Named<OrderId>),
    request_body = CreateReturnInput,
    responses((status = 200, description = "The amounts", body = ReturnPreview))
)]
async fn preview_create(
    call: Call,
    Named(id): Named<OrderId>,
    body: Json<CreateReturnInput>,
) -> Result<Response, Problem> {
    preview_return(&call, ReturnStep::Create(id, body.value)).await?.answer()
}

/// Approves a requested return.
#[utoipa::path(
    post, path = "/admin/v1/returns/{id}/approve", tag = "orders", operation_id = "approve_return",
    params(Named<ReturnId>),
    request_body = Option<ReturnMessageInput>,
    responses((status = 200, description = "The return", body = ReturnView))
)]
async fn approve(
    call: Call,
    Named(id): Named<ReturnId>,
    body: MaybeJson<ReturnMessageInput>,
) -> Result<Response, Problem> {
    changed(returns::approve_return(&call, id, body.value.unwrap_or_default(), body.fingerprint).await?)
}

/// Rejects a return that has not arrived. A withdrawal cannot be rejected.
#[utoipa::path(
    post, path = "/admin/v1/returns/{id}/reject", tag = "orders", operation_id = "reject_return",
    params(Named<ReturnId>),
    request_body = Option<ReturnMessageInput>,
    responses((status = 200, description = "The return", body = ReturnView))
)]
async fn reject(
    call: Call,
    Named(id): Named<ReturnId>,
    body: MaybeJson<ReturnMessageInput>,
) -> Result<Response, Problem> {
    changed(returns::reject_return(&call, id, body.value.unwrap_or_default(), body.fingerprint).await?)
}

/// Cancels a return that has not arrived.
#[utoipa::path(
    post, path = "/admin/v1/returns/{id}/cancel", tag = "orders", operation_id = "cancel_return",
    params(Named<ReturnId>),
    request_body = Option<ReturnMessageInput>,
    responses((status = 200, description = "The return", body = ReturnView))
)]
async fn cancel(
    call: Call,
    Named(id): Named<ReturnId>,
    body: MaybeJson<ReturnMessageInput>,
) -> Result<Response, Problem> {
    changed(returns::cancel_return(&call, id, body.value.unwrap_or_default(), body.fingerprint).await?)
}

/// Records which units have arrived, and restocks them. With `refund`, it also refunds and closes the return.
#[utoipa::path(
    post, path = "/admin/v1/returns/{id}/receive", tag = "orders", operation_id = "receive_return",
    params(Named<ReturnId>),
    request_body = Option<ReceiveReturnInput>,
    responses((status = 200, description = "The return", body = ReturnView))
)]
async fn receive(
    call: Call,
    Named(id): Named<ReturnId>,
    body: MaybeJson<ReceiveReturnInput>,
) -> Result<Response, Problem> {
    changed(
        handle_return(&call, ReturnStep::Receive(id, body.value.unwrap_or_default()), body.fingerprint)
            .await?,
    )
}

/// Returns what receiving this return would refund, and changes nothing.
#[utoipa::path(
    post, path = "/admin/v1/returns/{id}/receive/preview", tag = "orders", operation_id = "preview_receive_return",
    params(Named<ReturnId>),
    request_body = ReceiveReturnInput,
    responses((status = 200, description = "The amounts", body = ReturnPreview))
)]
async fn preview_receive(
    call: Call,
    Named(id): Named<ReturnId>,
    body: Json<ReceiveReturnInput>,
) -> Result<Response, Problem> {
    preview_return(&call, ReturnStep::Receive(id, body.value)).await?.answer()
}

/// Closes a received return, with or without a refund.
#[utoipa::path(
    post, path = "/admin/v1/returns/{id}/close", tag = "orders", operation_id = "close_return",
    params(Named<ReturnId>),
    request_body = Option<CloseReturnInput>,
    responses((status = 200, description = "The return", body = ReturnView))
)]
async fn close(
    call: Call,
    Named(id): Named<ReturnId>,
    body: MaybeJson<CloseReturnInput>,
) -> Result<Response, Problem> {
    changed(
        handle_return(&call, ReturnStep::Close(id, body.value.unwrap_or_default()), body.fingerprint).await?,
    )
}

/// Returns what closing this return would refund, and changes nothing.
#[utoipa::path(
    post, path = "/admin/v1/returns/{id}/close/preview", tag = "orders", operation_id = "preview_close_return",
    params(Named<ReturnId>),
    request_body = CloseReturnInput,
    responses((status = 200, description = "The amounts", body = ReturnPreview))
)]
async fn preview_close(
    call: Call,
    Named(id): Named<ReturnId>,
    body: Json<CloseReturnInput>,
) -> Result<Response, Problem> {
    preview_return(&call, ReturnStep::Close(id, body.value)).await?.answer()
}

/// Returns the return policy.
#[utoipa::path(
    get, path = "/admin/v1/return-settings", tag = "settings", operation_id = "get_return_settings",
    responses((status = 200, description = "The policy", body = ReturnSettingsView), (status = 304, description = "Not modified"))
)]
async fn get_settings(call: Call) -> Result<Response, Problem> {
    let seen = returns::find_return_settings(&call).await?;
    seen.answer_revision(seen.value.revision, &call)
}

/// Updates the return policy with a JSON merge patch (RFC 7396).
#[utoipa::path(
    patch, path = "/admin/v1/return-settings", tag = "settings", operation_id = "patch_return_settings",
    request_body(content = ReturnSettings, content_type = "application/merge-patch+json", description = "The fields to update"),
    responses((status = 200, description = "The updated policy", body = ReturnSettingsView))
)]
async fn patch_settings(call: Call, body: Json<Value>) -> Result<Response, Problem> {
    let (done, view) = returns::update_return_settings(&call, body.value, body.fingerprint).await?;
    done.answer(StatusCode::OK, &view)?.tagged(view.revision)
}

/// Lists the returns of the caller's order, the units that can be returned now, and the shop's instructions.
#[utoipa::path(
    get, path = "/store/v1/orders/{id}/returns", tag = "store", operation_id = "list_own_returns",
    params(("id" = OrderId, Path)),
    responses((status = 200, description = "The returns", body = OrderReturns))
)]
async fn list_own(call: Call, PathId(id): PathId<OrderId>) -> Result<Response, Problem> {
    returns::find_order_returns(&call, id).await?.answer()
}

/// Requests a return of shipped units, within the shop's return window.
#[utoipa::path(
    post, path = "/store/v1/orders/{id}/returns", tag = "store", operation_id = "request_return",
    params(("id" = OrderId, Path)),
    request_body = RequestReturnInput,
    responses((status = 201, description = "The return", body = ReturnView))
)]
async fn request(
    call: Call,
    PathId(id): PathId<OrderId>,
    body: Json<RequestReturnInput>,
) -> Result<Response, Problem> {
    let (done, view) = returns::request_return(&call, id, body.value, body.fingerprint).await?;
    done.created(&format!("/store/v1/orders/{id}/returns"), &view)
}

/// Cancels a return of the caller's order before it has arrived. Guests send the order's token.
#[utoipa::path(
    post, path = "/store/v1/returns/{id}/cancel", tag = "store", operation_id = "cancel_own_return",
    params(("id" = ReturnId, Path)),
    responses((status = 200, description = "The return", body = ReturnView))
)]
async fn cancel_own(call: Call, PathId(id): PathId<ReturnId>) -> Result<Response, Problem> {
    changed(returns::cancel_return(&call, id, ReturnMessageInput::default(), call.no_body()).await?)
}
