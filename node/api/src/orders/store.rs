//! Routes for a client's or guest's own orders.

use axum::response::Response;
use http::StatusCode;
use shop::ids::OrderId;
use shop::order::queries::{self, OwnedKey};
use shop::user::Scope;
use shop::{Code, Outcome, payment};
use shopnode_api_types::order::{OrderView, OwnOrdersQuery, PlaceOrderInput};
use shopnode_api_types::payment::{AttemptView, PaymentInput};
use shopnode_api_types::{Cursor, Page, Sort};
use shopnode_app::orders::{VisibleOrder, cancel_order, find_order, order_of, pay_order, place_order};
use shopnode_gateway::{
    Call, Empty, Field, Json, MaybeJson, PathId, Policy, Problem, Query, Routes, routes, unexpected,
};

use super::placed;

pub fn routes(routes: Routes) -> Routes {
    routes
        .add(routes!(place), Policy::guest_or(Scope::OrdersPlace).key_required())
        .add(routes!(list), Policy::only(Scope::OrdersPlace))
        .add(routes!(get), Policy::guest_or(Scope::OrdersPlace).looks_at(&[Field::OrderToken]))
        .add(routes!(pay), Policy::guest_or(Scope::OrdersPlace).key_required().looks_at(&[Field::OrderToken]))
        .add(
            routes!(cancel),
            Policy::guest_or(Scope::OrdersPlace).key_required().looks_at(&[Field::OrderToken]),
        )
}

/// Places an order in a single request, with its lines, address and payment.
#[utoipa::path(
    post, path = "/store/v1/orders", tag = "store", operation_id = "place_order",
    request_body = PlaceOrderInput,
    responses((status = 201, description = "The order, with an `order_token` for guests", body = OrderView))
)]
async fn place(call: Call, body: Json<PlaceOrderInput>) -> Result<Response, Problem> {
    placed(&call, &place_order(&call, body.value, body.fingerprint).await?)
}

/// Lists the client's own orders.
///
/// Staff also need the scope `orders:read`.
#[utoipa::path(
    get, path = "/store/v1/orders", tag = "store", operation_id = "list_own_orders",
    params(OwnOrdersQuery),
    responses((status = 200, description = "Orders", body = Page<OrderView>))
)]
async fn list(call: Call, Query(query): Query<OwnOrdersQuery>) -> Result<Response, Problem> {
    let owner = call.principal.client();
    // Without a client, the list has the orders of all customers.
    if owner.is_none() && !call.principal.has(Scope::OrdersRead) {
        return Err(Problem::new(Code::Forbidden, "these credentials lack the scope orders:read"));
    }
    let newest_first = query.sort.unwrap_or_default() == Sort::NewestFirst;
    let after: Option<OwnedKey> = query.cursor.as_ref().map(Cursor::key).transpose()?;
    let limit = query.limit.unwrap_or_default().get();
    if after.is_some_and(|(of, _, _)| of != owner) {
        return Err(Problem::new(Code::InvalidParameter, "cursor: the cursor is not valid for this list"));
    }
    let seen = call.read(move |view| {
        let found = queries::list_of_owner(view, owner, query.customer_id, newest_first, after, limit)?;
        Ok(Page::of(found, |(id, order)| OrderView::of(id, &order)))
    });
    seen.await?.answer()
}

/// Returns one of the caller's own orders.
#[utoipa::path(
    get, path = "/store/v1/orders/{id}", tag = "store", operation_id = "get_own_order",
    params(("id" = OrderId, Path)),
    responses((status = 200, description = "The order", body = OrderView), (status = 304, description = "Not modified"))
)]
async fn get(call: Call, PathId(id): PathId<OrderId>) -> Result<Response, Problem> {
    let VisibleOrder { seen, awaits_provider_library } = find_order(&call, id).await?;
    if awaits_provider_library {
        // The response has no entity tag: the client secret is not part of the order's revision.
        return seen.answer();
    }
    seen.answer_revision(seen.value.revision, &call)
}

/// Starts a new payment for an unpaid order.
#[utoipa::path(
    post, path = "/store/v1/orders/{id}/payment-attempts", tag = "store", operation_id = "pay_order",
    params(("id" = OrderId, Path)),
    request_body = PaymentInput,
    responses((status = 201, description = "The attempt", body = AttemptView))
)]
async fn pay(
    call: Call,
    PathId(order): PathId<OrderId>,
    body: Json<PaymentInput>,
) -> Result<Response, Problem> {
    let done = pay_order(&call, order, body.value, body.fingerprint).await?;
    match &done.outcome {
        Outcome::Payment(payment::Outcome::Attempt(id, order)) => {
            let view = AttemptView::of(*id, order).ok_or_else(|| unexpected(&done.outcome))?;
            done.created(&format!("/store/v1/orders/{}", id.order()), &view)
        }
        other => Err(unexpected(other)),
    }
}

/// Cancels one of the caller's own orders, if nothing has shipped.
///
/// Any amount paid is refunded.
#[utoipa::path(
    post, path = "/store/v1/orders/{id}/cancel", tag = "store", operation_id = "cancel_own_order",
    params(("id" = OrderId, Path)),
    request_body = Option<Empty>,
    responses((status = 200, description = "The updated order", body = OrderView))
)]
async fn cancel(
    call: Call,
    PathId(order): PathId<OrderId>,
    body: MaybeJson<Empty>,
) -> Result<Response, Problem> {
    let done = cancel_order(&call, order, body.fingerprint).await?;
    let (id, order) = order_of(&done)?;
    done.answer(StatusCode::OK, &OrderView::of(id, order))
}
