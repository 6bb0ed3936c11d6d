//! Routes for the settings that apply to staff.

use axum::response::Response;
use shop::staff::settings;
use shop::user::Scope;
use shopnode_api_types::staff::StaffSettings;
use shopnode_gateway::{Call, Json, Policy, Problem, Routes, routes};

pub fn routes(routes: Routes) -> Routes {
    routes
        .add(routes!(get), Policy::staff(Scope::StaffWrite))
        .add(routes!(put), Policy::staff(Scope::StaffWrite).recent())
}

/// Returns the staff settings, such as the refund limit.
#[utoipa::path(
    get, path = "/admin/v1/staff/settings", tag = "staff", operation_id = "get_staff_settings",
    responses((status = 200, description = "The settings", body = StaffSettings))
)]
async fn get(call: Call) -> Result<Response, Problem> {
    call.read(|view| Ok(StaffSettings::from(&settings(view)?))).await?.answer()
}

/// Replaces the staff settings, such as the refund limit.
#[utoipa::path(
    put, path = "/admin/v1/staff/settings", tag = "staff", operation_id = "put_staff_settings",
    request_body = StaffSettings,
    responses((status = 204, description = "The settings take effect immediately"))
)]
async fn put(call: Call, body: Json<StaffSettings>) -> Result<Response, Problem> {
    Ok(call.execute(body.value.command()?, body.fingerprint).await?.no_content())
}
