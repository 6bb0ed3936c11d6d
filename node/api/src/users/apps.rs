//! Routes for the apps that a customer has signed in to.

use axum::response::Response;
use shop::ids::ClientId;
use shopnode_api_types::Page;
use shopnode_api_types::oauth::GrantedAppView;
use shopnode_app::customer::apps::{granted_apps, revoke_app};
use shopnode_gateway::{Call, PathId, Policy, Problem, Routes, routes};

pub fn routes(routes: Routes) -> Routes {
    routes.add(routes!(list), Policy::customer()).add(routes!(forget), Policy::customer())
}

/// Lists the apps that may use the customer's account, in one page.
#[utoipa::path(
    get, path = "/store/v1/me/apps", tag = "store", operation_id = "list_my_apps",
    responses((status = 200, description = "Apps", body = Page<GrantedAppView>))
)]
async fn list(call: Call) -> Result<Response, Problem> {
    granted_apps(&call).await?.answer()
}

/// Revokes an app's access to the customer's account, on all devices.
#[utoipa::path(
    delete, path = "/store/v1/me/apps/{id}", tag = "store", operation_id = "forget_my_app",
    params(("id" = ClientId, Path)),
    responses((status = 204, description = "The app's access was revoked"))
)]
async fn forget(call: Call, PathId(client): PathId<ClientId>) -> Result<Response, Problem> {
    Ok(revoke_app(&call, client).await?.no_content())
}
