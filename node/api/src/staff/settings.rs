//! Routes for the settings that apply to staff.

use axum::response::Response;
use shop::Code;
use shop::payment::{GiveBackWithinLimit, LimitedCommand};
use shop::staff::settings;
use shop::user::Scope;
use shopnode_api_types::staff::StaffSettings;
use shopnode_gateway::{Call, CommandResult, Json, Policy, Problem, Routes, recent_staff};
use utoipa_axum::routes;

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

/// Submits a change that causes a refund. A staff member who has not signed in recently can refund at most the limit,
/// counting all refunds of the order. Apply checks the limit after it has looked for a stored response, so a repeated
/// request gets the first one.
///
/// # Errors
/// `recent_sign_in_needed`, and as [`Call::execute`].
pub async fn give_back(
    call: &Call,
    change: LimitedCommand,
    fingerprint: [u8; 32],
) -> Result<CommandResult, Problem> {
    match recent_staff(&call.principal, call.app.clock.now()) {
        Ok(()) => call.execute(change, fingerprint).await,
        Err(too_old) => {
            let done = call.execute(GiveBackWithinLimit { change }, fingerprint).await;
            // This problem has the challenge for the client.
            done.map_err(|refused| if refused.code() == Code::RecentSignInNeeded { too_old } else { refused })
        }
    }
}
