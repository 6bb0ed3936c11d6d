//! Payment attempts and refunds, for staff.

use axum::response::Response;
use http::StatusCode;
use serde::{Deserialize, Serialize};
use shop::Outcome;
use shop::ids::{OrderId, PaymentId, RefundId, UnmatchedId};
use shop::order::{self, queries as orders};
use shop::payment::{self, RequestVoid, ResolveUnmatched, State, queries};
use shop::user::Scope;
use shopnode_api_types::order::MarkPaidInput;
use shopnode_api_types::payment::{
    AttemptView, CaptureInput, OrderRefundInput, RefundInput, RefundView, UnmatchedView, WarningView,
};
use shopnode_api_types::{Cursor, Limit, Page};
use shopnode_app::payments::{self, capture_payment, payment_not_found, refund_payment};
use shopnode_gateway::{
    Call, CommandResult, Empty, MaybeJson, PathId, Policy, Problem, Query, Routes, routes, unexpected,
};
use utoipa::{IntoParams, ToSchema};

use crate::names::Named;

pub fn routes(routes: Routes) -> Routes {
    let write = Policy::only(Scope::PaymentsWrite).key_required();
    routes
        .add(routes!(list), Policy::only(Scope::PaymentsRead))
        .add(routes!(unmatched), Policy::only(Scope::PaymentsRead))
        .add(routes!(get), Policy::only(Scope::PaymentsRead))
        .add(routes!(capture), write)
        .add(routes!(void), write)
        .add(routes!(refund), write)
        .add(routes!(refund_order), write)
        .add(routes!(mark_paid), write)
        .add(routes!(mark_refund_sent), write)
        .add(routes!(resolve), write)
}

/// The query of `GET /admin/v1/payments`.
#[derive(Debug, Clone, Default, Serialize, Deserialize, IntoParams, ToSchema)]
#[serde(deny_unknown_fields, default)]
#[into_params(parameter_in = Query)]
pub struct PaymentsQuery {
    pub limit: Option<Limit>,
    pub cursor: Option<Cursor>,
    /// Only return payments with this status. With `created` and `sending`, a page can be short or empty and still have
    /// a `next_cursor`.
    pub status: Option<State>,
}

/// The query of a list without filters.
#[derive(Debug, Clone, Default, Serialize, Deserialize, IntoParams, ToSchema)]
#[serde(deny_unknown_fields, default)]
#[into_params(parameter_in = Query)]
pub struct PageQuery {
    pub limit: Option<Limit>,
    pub cursor: Option<Cursor>,
}

/// Lists payment attempts, newest order first.
///
/// The limit counts orders: a page contains all attempts of each order.
#[utoipa::path(
    get, path = "/admin/v1/payments", tag = "payments", operation_id = "list_payments",
    params(PaymentsQuery),
    responses((status = 200, description = "Attempts", body = Page<AttemptView>))
)]
async fn list(call: Call, Query(query): Query<PaymentsQuery>) -> Result<Response, Problem> {
    let after: Option<OrderId> = query.cursor.as_ref().map(Cursor::key).transpose()?;
    let limit = query.limit.unwrap_or_default().get();
    let filter = orders::Filter { newest_first: true, ..orders::Filter::default() };
    let seen = call.read(move |view| {
        let found = match query.status {
            Some(state) => queries::orders_with(view, state, after, limit)?,
            None => orders::list(view, filter, after, limit)?,
        };
        let next_cursor = found.next.as_ref().map(Cursor::at);
        let attempts = found.items.iter().flat_map(|(id, order)| AttemptView::all(*id, order));
        let data = attempts.filter(|one| query.status.is_none_or(|state| one.status == state)).collect();
        Ok(Page { data, next_cursor })
    });
    seen.await?.answer()
}

/// Lists provider payments and refunds that do not match any order.
#[utoipa::path(
    get, path = "/admin/v1/payments/unmatched", tag = "payments", operation_id = "list_unmatched_payments",
    params(PageQuery),
    responses((status = 200, description = "Unmatched payments and refunds", body = Page<UnmatchedView>))
)]
async fn unmatched(call: Call, Query(query): Query<PageQuery>) -> Result<Response, Problem> {
    let after: Option<UnmatchedId> = query.cursor.as_ref().map(Cursor::key).transpose()?;
    let limit = query.limit.unwrap_or_default().get();
    let seen = call.read(move |view| {
        Ok(Page::of(queries::unmatched(view, after, limit)?, |(id, found)| UnmatchedView::of(id, &found)))
    });
    seen.await?.answer()
}

/// Returns a payment attempt.
#[utoipa::path(
    get, path = "/admin/v1/payments/{id}", tag = "payments", operation_id = "get_payment",
    params(Named<PaymentId>),
    responses((status = 200, description = "The attempt", body = AttemptView))
)]
async fn get(call: Call, Named(id): Named<PaymentId>) -> Result<Response, Problem> {
    let seen = call.read(move |view| {
        let order = queries::get(view, id)?.ok_or_else(payment_not_found)?;
        AttemptView::of(id, &order).ok_or_else(payment_not_found)
    });
    seen.await?.answer()
}

/// Captures all or part of an authorised payment.
///
/// The provider releases the remainder.
#[utoipa::path(
    post, path = "/admin/v1/payments/{id}/capture", tag = "payments", operation_id = "capture_payment",
    params(Named<PaymentId>),
    request_body = Option<CaptureInput>,
    responses((status = 202, description = "The capture is in progress", body = AttemptView))
)]
async fn capture(
    call: Call,
    Named(id): Named<PaymentId>,
    body: MaybeJson<CaptureInput>,
) -> Result<Response, Problem> {
    let done = capture_payment(&call, id, body.value.unwrap_or_default(), body.fingerprint).await?;
    attempt(&done, StatusCode::ACCEPTED)
}

/// Voids an authorised payment, which releases the funds without a charge.
#[utoipa::path(
    post, path = "/admin/v1/payments/{id}/void", tag = "payments", operation_id = "void_payment",
    params(Named<PaymentId>),
    request_body = Option<Empty>,
    responses((status = 202, description = "The void is in progress", body = AttemptView))
)]
async fn void(
    call: Call,
    Named(payment): Named<PaymentId>,
    body: MaybeJson<Empty>,
) -> Result<Response, Problem> {
    let done = call.execute(RequestVoid { payment }, body.fingerprint).await?;
    attempt(&done, StatusCode::ACCEPTED)
}

/// Refunds all or part of a captured payment.
#[utoipa::path(
    post, path = "/admin/v1/payments/{id}/refunds", tag = "payments", operation_id = "refund_payment",
    params(Named<PaymentId>),
    request_body = Option<RefundInput>,
    responses((status = 201, description = "The refund", body = RefundView))
)]
async fn refund(
    call: Call,
    Named(id): Named<PaymentId>,
    body: MaybeJson<RefundInput>,
) -> Result<Response, Problem> {
    let done = refund_payment(&call, id, body.value.unwrap_or_default(), body.fingerprint).await?;
    match &done.outcome {
        Outcome::Payment(payment::Outcome::Refund(refund, order)) => {
            let view = RefundView::of(*refund, order).ok_or_else(|| unexpected(&done.outcome))?;
            let view = RefundView { warnings: WarningView::all(id.order(), order), ..view };
            done.created(&format!("/admin/v1/payments/{id}"), &view)
        }
        other => Err(unexpected(other)),
    }
}

/// Refunds units, shipping or an amount across all payments of an order.
///
/// Any amount that the other payments cannot cover is refunded to gift cards.
#[utoipa::path(
    post, path = "/admin/v1/orders/{id}/refunds", tag = "payments", operation_id = "refund_order",
    params(Named<OrderId>),
    request_body = Option<OrderRefundInput>,
    responses((status = 200, description = "The order with its refunds", body = shopnode_api_types::order::OrderView))
)]
async fn refund_order(
    call: Call,
    Named(id): Named<OrderId>,
    body: MaybeJson<OrderRefundInput>,
) -> Result<Response, Problem> {
    let done = payments::refund_order(&call, id, body.value.unwrap_or_default(), body.fingerprint).await?;
    match &done.outcome {
        Outcome::Payment(payment::Outcome::Refund(_, order)) => {
            done.answer(StatusCode::OK, &shopnode_api_types::order::OrderView::of(id, order))
        }
        other => Err(unexpected(other)),
    }
}

/// Marks an order as paid outside the shop, for example by invoice or in cash.
#[utoipa::path(
    post, path = "/admin/v1/orders/{id}/mark-paid", tag = "payments", operation_id = "mark_order_paid",
    params(Named<OrderId>),
    request_body = Option<MarkPaidInput>,
    responses((status = 200, description = "The updated order", body = shopnode_api_types::order::OrderView))
)]
async fn mark_paid(
    call: Call,
    Named(order): Named<OrderId>,
    body: MaybeJson<MarkPaidInput>,
) -> Result<Response, Problem> {
    let command = body.value.unwrap_or_default().command(order, call.app.clock.now())?;
    let done = call.execute(command, body.fingerprint).await?;
    let (id, order) = match &done.outcome {
        Outcome::Payment(payment::Outcome::Attempt(id, order)) => (id.order(), order),
        Outcome::Order(order::Outcome::Order(id, order)) => (*id, order),
        other => return Err(unexpected(other)),
    };
    done.answer(StatusCode::OK, &shopnode_api_types::order::OrderView::of(id, order))
}

/// Records that staff have sent the refund of a manual payment.
///
/// Until then the refund is `pending`. This request triggers the refund email to the customer. Requires active version 9.
#[utoipa::path(
    post, path = "/admin/v1/refunds/{id}/mark-sent", tag = "payments", operation_id = "mark_refund_sent",
    params(Named<RefundId>),
    request_body = Option<Empty>,
    responses((status = 200, description = "The refund", body = RefundView))
)]
async fn mark_refund_sent(
    call: Call,
    Named(refund): Named<RefundId>,
    body: MaybeJson<Empty>,
) -> Result<Response, Problem> {
    let done = call.execute(payment::MarkRefundSent { refund }, body.fingerprint).await?;
    let view = match &done.outcome {
        Outcome::Payment(payment::Outcome::Refund(id, order)) => RefundView::of(*id, order),
        _ => None,
    };
    done.answer(StatusCode::OK, &view.ok_or_else(|| unexpected(&done.outcome))?)
}

/// Removes an unmatched payment or refund from the list, after staff have resolved it with the provider.
#[utoipa::path(
    post, path = "/admin/v1/payments/unmatched/{id}/resolve", tag = "payments", operation_id = "resolve_unmatched_payment",
    params(("id" = UnmatchedId, Path)),
    request_body = Option<Empty>,
    responses((status = 204, description = "The entry was removed from the list"))
)]
async fn resolve(
    call: Call,
    PathId(unmatched): PathId<UnmatchedId>,
    body: MaybeJson<Empty>,
) -> Result<Response, Problem> {
    Ok(call.execute(ResolveUnmatched { unmatched }, body.fingerprint).await?.no_content())
}

fn attempt(done: &CommandResult, status: StatusCode) -> Result<Response, Problem> {
    match &done.outcome {
        Outcome::Payment(payment::Outcome::Attempt(id, order)) => {
            let view = AttemptView::of(*id, order).ok_or_else(|| unexpected(&done.outcome))?;
            done.answer(status, &view)
        }
        other => Err(unexpected(other)),
    }
}
