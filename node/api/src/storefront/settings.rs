//! Routes for the storefront's settings.

use axum::response::Response;
use http::StatusCode;
use serde_json::Value;
use shop::settings::settings;
use shop::storefront::storefront;
use shop::user::Scope;
use shopnode_api_types::storefront::{PublicStorefrontView, StorefrontView};
use shopnode_app::storefront::update_storefront;
use shopnode_cluster::replica::changes::STOREFRONT;
use shopnode_gateway::{Call, Json, Policy, Problem, Routes, Tagged, routes};

pub fn routes(routes: Routes) -> Routes {
    routes
        .add(routes!(get), Policy::only(Scope::SettingsWrite))
        .add(routes!(patch), Policy::only(Scope::SettingsWrite).conditional())
        .add(routes!(get_public), Policy::open().same_for_all())
}

/// Returns the storefront's settings.
#[utoipa::path(
    get, path = "/admin/v1/storefront", tag = "storefront", operation_id = "get_storefront",
    responses((status = 200, description = "The settings", body = StorefrontView), (status = 304, description = "Not modified"))
)]
async fn get(call: Call) -> Result<Response, Problem> {
    let seen = call.read_records(|view| Ok(StorefrontView::from(storefront(view)?))).await?;
    seen.answer_revision(seen.value.revision, &call)
}

/// Updates the storefront's settings with a JSON merge patch (RFC 7396).
#[utoipa::path(
    patch, path = "/admin/v1/storefront", tag = "storefront", operation_id = "patch_storefront",
    request_body(content = StorefrontView, content_type = "application/merge-patch+json", description = "The fields to update; null resets a field"),
    responses((status = 200, description = "The updated settings", body = StorefrontView))
)]
async fn patch(call: Call, body: Json<Value>) -> Result<Response, Problem> {
    let (done, view) = update_storefront(&call, body.value, body.fingerprint).await?;
    done.answer(StatusCode::OK, &view)?.tagged(view.revision)
}

/// Returns the shop's identity, menus and home page.
#[utoipa::path(
    get, path = "/store/v1/storefront", tag = "store", operation_id = "get_store_storefront",
    responses((status = 200, description = "The public settings", body = PublicStorefrontView), (status = 304, description = "Not modified"))
)]
async fn get_public(call: Call) -> Result<Response, Problem> {
    let seen = call.read_records(|view| {
        Ok(PublicStorefrontView::of(settings(view)?.store_name, storefront(view)?.settings))
    });
    seen.await?.answer_public(&call, STOREFRONT)
}
