//! Routes for the shop's settings.

use axum::response::Response;
use http::StatusCode;
use serde_json::Value;
use shop::settings::settings;
use shop::user::Scope;
use shopnode_api_types::settings::{SettingsInput, SettingsView};
use shopnode_app::settings::update_settings;
use shopnode_gateway::{Call, Json, Policy, Problem, Routes, Tagged, routes};

pub fn routes(routes: Routes) -> Routes {
    routes
        .add(routes!(get), Policy::only(Scope::SettingsWrite))
        .add(routes!(patch), Policy::only(Scope::SettingsWrite).conditional())
}

/// Returns the current settings.
#[utoipa::path(
    get, path = "/admin/v1/settings", tag = "settings", operation_id = "get_settings",
    responses((status = 200, description = "The settings", body = SettingsView), (status = 304, description = "Not modified"))
)]
async fn get(call: Call) -> Result<Response, Problem> {
    let seen = call.read(|view| Ok(SettingsView::from(&settings(view)?))).await?;
    seen.answer_revision(seen.value.revision, &call)
}

/// Updates the settings with a JSON merge patch (RFC 7396).
#[utoipa::path(
    patch, path = "/admin/v1/settings", tag = "settings", operation_id = "patch_settings",
    request_body(content = SettingsInput, content_type = "application/merge-patch+json", description = "The fields to update"),
    responses((status = 200, description = "The updated settings", body = SettingsView))
)]
async fn patch(call: Call, body: Json<Value>) -> Result<Response, Problem> {
    let (done, view) = update_settings(&call, body.value, body.fingerprint).await?;
    done.answer(StatusCode::OK, &view)?.tagged(view.revision)
}
