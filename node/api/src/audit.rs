//! Routes for the audit trail, for staff.

use axum::response::Response;
use http::StatusCode;
use shop::audit::{SetRetention, queries};
use shop::user::Scope;
use shopnode_api_types::Page;
use shopnode_api_types::audit::{
    AuditChangeView, AuditEntryDetail, AuditEntryView, AuditQuery, AuditRetention,
};
use shopnode_app::audit::{entry_not_found, list_entries, undo_change};
use shopnode_gateway::{Call, Json, PathId, Policy, Problem, Query, Routes, routes};

pub fn routes(routes: Routes) -> Routes {
    routes
        .add(routes!(list), Policy::staff(Scope::AuditRead))
        .add(routes!(get), Policy::staff(Scope::AuditRead))
        .add(routes!(undo), Policy::staff(Scope::CatalogRead).key_required())
        .add(routes!(get_retention), Policy::staff(Scope::AuditRead))
        .add(routes!(put_retention), Policy::staff(Scope::SettingsWrite).recent())
}

/// Lists changes made by staff and API clients, newest first.
///
/// A page can have fewer entries than `limit`, or none, and still have a next page.
#[utoipa::path(
    get, path = "/admin/v1/audit", tag = "audit", operation_id = "list_audit",
    params(AuditQuery),
    responses((status = 200, description = "Entries of the audit trail", body = Page<AuditEntryView>))
)]
async fn list(call: Call, Query(query): Query<AuditQuery>) -> Result<Response, Problem> {
    list_entries(&call, query).await?.answer()
}

/// Returns an audit trail entry with the fields that changed.
///
/// For personal data, the entry only records that it changed.
#[utoipa::path(
    get, path = "/admin/v1/audit/{index}", tag = "audit", operation_id = "get_audit_entry",
    params(("index" = u64, Path, description = "The entry's `index`")),
    responses((status = 200, description = "The entry", body = AuditEntryDetail))
)]
async fn get(call: Call, PathId(index): PathId<u64>) -> Result<Response, Problem> {
    let seen = call.read(move |view| {
        let (entry, changes) = queries::entry(view, index)?.ok_or_else(|| entry_not_found(index))?;
        let entry = AuditEntryView::of(view, index, &entry)?;
        let changes = changes.iter().map(AuditChangeView::of).collect::<Result<_, _>>()?;
        Ok(AuditEntryDetail { entry, changes })
    });
    seen.await?.answer()
}

/// Undoes a change: it restores the fields that the entry has changed, and keeps later changes of other fields.
///
/// Changes of products, prices, categories, pages, redirects, stock on hand, promotions, shipping, tax and the storefront's
/// settings can be undone. Also requires the scope of the change itself, and `audit:read` unless the change is the caller's own.
/// Requires active version 9.
#[utoipa::path(
    post, path = "/admin/v1/audit/{index}/undo", tag = "audit", operation_id = "undo_audit_entry",
    params(("index" = u64, Path, description = "The entry's `index`, which is the `Shopnode-Index` of the change")),
    responses(
        (status = 204, description = "The fields have their old values"),
        (status = 409, description = "`conflict`: one of the fields was changed again, or this change cannot be undone")
    )
)]
async fn undo(call: Call, PathId(index): PathId<u64>) -> Result<Response, Problem> {
    Ok(undo_change(&call, index).await?.no_content())
}

/// Returns the retention period of the audit trail.
#[utoipa::path(
    get, path = "/admin/v1/audit/retention", tag = "audit", operation_id = "get_audit_retention",
    responses((status = 200, description = "The retention period", body = AuditRetention))
)]
async fn get_retention(call: Call) -> Result<Response, Problem> {
    call.read(|view| Ok(AuditRetention { days: queries::retention(view)?.days })).await?.answer()
}

/// Sets the retention period of the audit trail.
///
/// Also requires the scope `audit:read`. The change is recorded in the audit trail.
#[utoipa::path(
    put, path = "/admin/v1/audit/retention", tag = "audit", operation_id = "put_audit_retention",
    request_body = AuditRetention,
    responses((status = 200, description = "The updated retention period", body = AuditRetention))
)]
async fn put_retention(call: Call, body: Json<AuditRetention>) -> Result<Response, Problem> {
    // A shorter time deletes entries.
    call.require(Scope::AuditRead)?;
    let days = body.value.days;
    call.execute(SetRetention { days }, body.fingerprint)
        .await?
        .answer(StatusCode::OK, &AuditRetention { days })
}
