//! Routes for draft orders and payment links. All of them also require the scope `orders:place`.

use axum::response::Response;
use http::StatusCode;
use shop::ids::{DraftId, OrderId};
use shop::user::Scope;
use shopnode_api_types::Page;
use shopnode_api_types::order::{
    DraftInput, DraftView, DraftsQuery, PaymentLink, PaymentLinkInput, PlaceDraftInput, PlacedDraft,
    SavedDraft,
};
use shopnode_api_types::pricing::QuoteView;
use shopnode_app::drafts;
use shopnode_gateway::{Call, Json, MaybeJson, PathId, Policy, Problem, Query, Routes, Tagged, routes};

use crate::names::Named;

pub fn routes(routes: Routes) -> Routes {
    let (read, write) = (Policy::only(Scope::OrdersRead), Policy::only(Scope::OrdersWrite));
    routes
        .add(routes!(list), read)
        .add(routes!(get), read)
        .add(routes!(quote), read.changes_nothing())
        .add(routes!(create), write)
        .add(routes!(replace), write.conditional())
        .add(routes!(delete), write.conditional())
        .add(routes!(place), write.key_required())
        // Whoever has the link can cancel the order.
        .add(routes!(get_link), write)
        .add(routes!(send_link), write.key_required())
}

/// Lists draft orders, newest first.
///
/// All routes for drafts and payment links also require the scope `orders:place`.
#[utoipa::path(
    get, path = "/admin/v1/drafts", tag = "orders", operation_id = "list_drafts",
    params(DraftsQuery),
    responses((status = 200, description = "Drafts", body = Page<DraftView>))
)]
async fn list(call: Call, Query(query): Query<DraftsQuery>) -> Result<Response, Problem> {
    drafts::list_drafts(&call, query).await?.answer()
}

/// Returns a draft order.
///
/// Once the draft is placed, the response is `conflict` with the order's number.
#[utoipa::path(
    get, path = "/admin/v1/drafts/{id}", tag = "orders", operation_id = "get_draft",
    params(("id" = DraftId, Path)),
    responses((status = 200, description = "The draft", body = DraftView))
)]
async fn get(call: Call, PathId(id): PathId<DraftId>) -> Result<Response, Problem> {
    let seen = drafts::find_draft(&call, id).await?;
    // Never 304: the total changes without a new revision.
    seen.answer()?.tagged(seen.value.revision)
}

/// Prices the content of a draft order without saving it.
#[utoipa::path(
    post, path = "/admin/v1/draft-quotes", tag = "orders", operation_id = "quote_draft",
    request_body = DraftInput,
    responses((status = 200, description = "What the order would cost now", body = QuoteView))
)]
async fn quote(call: Call, body: Json<DraftInput>) -> Result<Response, Problem> {
    drafts::quote_draft(&call, body.value).await?.answer()
}

/// Creates a draft order.
///
/// Requires active version 9.
#[utoipa::path(
    post, path = "/admin/v1/drafts", tag = "orders", operation_id = "create_draft",
    request_body = DraftInput,
    responses((status = 201, description = "The draft's id", body = SavedDraft))
)]
async fn create(call: Call, body: Json<DraftInput>) -> Result<Response, Problem> {
    let (done, saved) = drafts::save_draft(&call, None, body.value, body.fingerprint).await?;
    done.created(&format!("/admin/v1/drafts/{}", saved.id), &saved)?.tagged(saved.revision)
}

/// Replaces the content of a draft order.
#[utoipa::path(
    put, path = "/admin/v1/drafts/{id}", tag = "orders", operation_id = "replace_draft",
    params(("id" = DraftId, Path)),
    request_body = DraftInput,
    responses((status = 200, description = "The draft's new revision", body = SavedDraft))
)]
async fn replace(
    call: Call,
    PathId(id): PathId<DraftId>,
    body: Json<DraftInput>,
) -> Result<Response, Problem> {
    let (done, saved) = drafts::save_draft(&call, Some(id), body.value, body.fingerprint).await?;
    done.answer(StatusCode::OK, &saved)?.tagged(saved.revision)
}

/// Deletes a draft order.
#[utoipa::path(
    delete, path = "/admin/v1/drafts/{id}", tag = "orders", operation_id = "delete_draft",
    params(("id" = DraftId, Path)),
    responses((status = 204, description = "The draft was deleted"))
)]
async fn delete(call: Call, PathId(id): PathId<DraftId>) -> Result<Response, Problem> {
    Ok(drafts::delete_draft(&call, id).await?.no_content())
}

/// Turns a draft into an order, and removes the draft.
///
/// A draft becomes at most one order. With `If-Match`, only that revision is placed.
#[utoipa::path(
    post, path = "/admin/v1/drafts/{id}/place", tag = "orders", operation_id = "place_draft",
    params(("id" = DraftId, Path)),
    request_body = PlaceDraftInput,
    responses((status = 201, description = "The order, and its payment link", body = PlacedDraft))
)]
async fn place(
    call: Call,
    PathId(id): PathId<DraftId>,
    body: Json<PlaceDraftInput>,
) -> Result<Response, Problem> {
    let (done, placed) = drafts::place_draft(&call, id, body.value, body.fingerprint).await?;
    done.created(&format!("/admin/v1/orders/{}", placed.order.id), &placed)
}

/// Returns the link with which the buyer of an unpaid order can pay.
#[utoipa::path(
    get, path = "/admin/v1/orders/{id}/payment-link", tag = "orders", operation_id = "get_payment_link",
    params(Named<OrderId>),
    responses((status = 200, description = "The link", body = PaymentLink))
)]
async fn get_link(call: Call, Named(id): Named<OrderId>) -> Result<Response, Problem> {
    drafts::find_payment_link(&call, id).await?.answer()
}

/// Extends the payment link of an unpaid order, and optionally emails it to the buyer.
#[utoipa::path(
    post, path = "/admin/v1/orders/{id}/payment-link", tag = "orders", operation_id = "request_payment",
    params(Named<OrderId>),
    request_body = Option<PaymentLinkInput>,
    responses((status = 200, description = "The link", body = PaymentLink))
)]
async fn send_link(
    call: Call,
    Named(id): Named<OrderId>,
    body: MaybeJson<PaymentLinkInput>,
) -> Result<Response, Problem> {
    let (done, link) =
        drafts::request_payment(&call, id, body.value.unwrap_or_default(), body.fingerprint).await?;
    done.answer(StatusCode::OK, &link)
}
