//! Routes for the notes that staff keep about an order.

use axum::response::Response;
use shop::ids::OrderId;
use shop::order::{DeleteNote, queries};
use shop::user::Scope;
use shopnode_api_types::order::{NoteInput, NoteView};
use shopnode_api_types::{Page, Reference};
use shopnode_app::names::{Place, resolve};
use shopnode_app::orders::history::notes_of;
use shopnode_app::orders::order_not_found;
use shopnode_gateway::{Call, Json, PathIds, Policy, Problem, Routes, routes};

use crate::names::Named;

pub fn routes(routes: Routes) -> Routes {
    routes
        .add(routes!(list), Policy::only(Scope::OrdersRead))
        .add(routes!(add), Policy::only(Scope::OrdersWrite))
        .add(routes!(delete), Policy::only(Scope::OrdersWrite))
}

/// Lists the notes of an order, oldest first.
#[utoipa::path(
    get, path = "/admin/v1/orders/{id}/notes", tag = "orders", operation_id = "list_order_notes",
    params(Named<OrderId>),
    responses((status = 200, description = "The notes, in one page", body = Page<NoteView>))
)]
async fn list(call: Call, Named(id): Named<OrderId>) -> Result<Response, Problem> {
    let seen = call.read(move |view| {
        queries::get(view, id)?.ok_or_else(order_not_found)?;
        Ok(Page { data: notes_of(view, id)?, next_cursor: None })
    });
    seen.await?.answer()
}

/// Adds a note to an order.
///
/// No customer can read it, and erasing the order deletes it. Requires active version 9.
#[utoipa::path(
    post, path = "/admin/v1/orders/{id}/notes", tag = "orders", operation_id = "add_order_note",
    params(Named<OrderId>),
    request_body = NoteInput,
    responses((status = 204, description = "The note was added"))
)]
async fn add(call: Call, Named(id): Named<OrderId>, body: Json<NoteInput>) -> Result<Response, Problem> {
    Ok(call.execute(body.value.command(id)?, body.fingerprint).await?.no_content())
}

/// Deletes a note.
#[utoipa::path(
    delete, path = "/admin/v1/orders/{id}/notes/{note}", tag = "orders", operation_id = "delete_order_note",
    params(Named<OrderId>, ("note" = u32, Path, description = "The note's `id`")),
    responses((status = 204, description = "The note was deleted"))
)]
async fn delete(
    call: Call,
    PathIds(order, note): PathIds<Reference<OrderId>, u32>,
) -> Result<Response, Problem> {
    let order = resolve(&call, order, Place::Path).await?;
    Ok(call.execute(DeleteNote { order, note }, call.no_body()).await?.no_content())
}
