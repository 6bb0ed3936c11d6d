//! Routes for withdrawals.

use axum::response::Response;
use http::StatusCode;
use shop::ids::WithdrawalId;
use shop::user::Scope;
use shop::withdrawal::ShipWithdrawn;
use shopnode_api_types::Page;
use shopnode_api_types::withdrawal::{
    AcceptWithdrawalInput, ResolveWithdrawalInput, WithdrawalInput, WithdrawalReceipt, WithdrawalView,
    WithdrawalsQuery,
};
use shopnode_app::withdrawals::{
    self, accept_withdrawal, cancel_withdrawn, find_withdrawal, list_withdrawals,
};
use shopnode_gateway::{Call, Empty, Field, Json, MaybeJson, PathId, Policy, Problem, Query, Routes, routes};

pub fn routes(routes: Routes) -> Routes {
    let (read, write) = (Policy::only(Scope::OrdersRead), Policy::only(Scope::OrdersWrite));
    routes
        .add(
            routes!(declare),
            Policy::guest_or(Scope::OrdersPlace).key_required().looks_at(&[Field::OrderToken]),
        )
        .add(routes!(list), read)
        .add(routes!(get), read)
        .add(routes!(accept), write)
        .add(routes!(cancel), write.key_required())
        .add(routes!(ship), write.key_required())
        .add(routes!(resolve), write)
}

/// Declares a withdrawal from a contract.
///
/// It is recorded and acknowledged by email, whether or not `contract` names an order. Requires active version 9.
#[utoipa::path(
    post, path = "/store/v1/withdrawals", tag = "store", operation_id = "declare_withdrawal",
    request_body = WithdrawalInput,
    responses((status = 200, description = "The time of the declaration", body = WithdrawalReceipt))
)]
async fn declare(call: Call, body: Json<WithdrawalInput>) -> Result<Response, Problem> {
    let (done, receipt) = withdrawals::declare(&call, &body.value, body.fingerprint).await?;
    done.answer(StatusCode::OK, &receipt)
}

/// Lists withdrawals, newest first.
#[utoipa::path(
    get, path = "/admin/v1/withdrawals", tag = "orders", operation_id = "list_withdrawals",
    params(WithdrawalsQuery),
    responses((status = 200, description = "Withdrawals", body = Page<WithdrawalView>))
)]
async fn list(call: Call, Query(query): Query<WithdrawalsQuery>) -> Result<Response, Problem> {
    list_withdrawals(&call, query).await?.answer()
}

/// Returns a withdrawal.
#[utoipa::path(
    get, path = "/admin/v1/withdrawals/{id}", tag = "orders", operation_id = "get_withdrawal",
    params(("id" = WithdrawalId, Path)),
    responses((status = 200, description = "The withdrawal", body = WithdrawalView))
)]
async fn get(call: Call, PathId(id): PathId<WithdrawalId>) -> Result<Response, Problem> {
    find_withdrawal(&call, id).await?.answer()
}

/// Matches a withdrawal to an order and its units.
///
/// Units that have shipped become an approved return. The others cannot ship. No money moves.
#[utoipa::path(
    post, path = "/admin/v1/withdrawals/{id}/accept", tag = "orders", operation_id = "accept_withdrawal",
    params(("id" = WithdrawalId, Path)),
    request_body = Option<AcceptWithdrawalInput>,
    responses((status = 204, description = "The withdrawal is accepted"))
)]
async fn accept(
    call: Call,
    PathId(id): PathId<WithdrawalId>,
    body: MaybeJson<AcceptWithdrawalInput>,
) -> Result<Response, Problem> {
    Ok(accept_withdrawal(&call, id, body.value.unwrap_or_default(), body.fingerprint).await?.no_content())
}

/// Cancels and refunds the withdrawn units that have not shipped.
#[utoipa::path(
    post, path = "/admin/v1/withdrawals/{id}/cancel-items", tag = "orders", operation_id = "cancel_withdrawn_items",
    params(("id" = WithdrawalId, Path)),
    request_body = Option<Empty>,
    responses((status = 204, description = "The units are canceled"))
)]
async fn cancel(
    call: Call,
    PathId(id): PathId<WithdrawalId>,
    body: MaybeJson<Empty>,
) -> Result<Response, Problem> {
    Ok(cancel_withdrawn(&call, id, body.fingerprint).await?.no_content())
}

/// Records that the withdrawn units had already left.
///
/// They are marked as shipped, and become an approved return.
#[utoipa::path(
    post, path = "/admin/v1/withdrawals/{id}/ship-items", tag = "orders", operation_id = "ship_withdrawn_items",
    params(("id" = WithdrawalId, Path)),
    request_body = Option<Empty>,
    responses((status = 204, description = "The units are shipped"))
)]
async fn ship(
    call: Call,
    PathId(id): PathId<WithdrawalId>,
    body: MaybeJson<Empty>,
) -> Result<Response, Problem> {
    Ok(call.execute(ShipWithdrawn { id }, body.fingerprint).await?.no_content())
}

/// Ends a withdrawal by hand.
///
/// Its order can ship again, its returns stay as they are, and no email is sent.
#[utoipa::path(
    post, path = "/admin/v1/withdrawals/{id}/resolve", tag = "orders", operation_id = "resolve_withdrawal",
    params(("id" = WithdrawalId, Path)),
    request_body = ResolveWithdrawalInput,
    responses((status = 204, description = "The withdrawal is resolved"))
)]
async fn resolve(
    call: Call,
    PathId(id): PathId<WithdrawalId>,
    body: Json<ResolveWithdrawalInput>,
) -> Result<Response, Problem> {
    Ok(call.execute(body.value.command(id)?, body.fingerprint).await?.no_content())
}
