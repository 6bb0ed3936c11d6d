//! The UserInfo endpoint (OpenID Connect Core, section 5.3).

use axum::response::Response;
use shop::user::Scope;
use shopnode_app::oauth::userinfo::{UserInfoView, claims};
use shopnode_gateway::{Call, Policy, Problem, Routes, routes};

pub fn routes(routes: Routes) -> Routes {
    let policy = Policy::only(Scope::OpenId).local().stateless();
    routes.add(routes!(get), policy).add(routes!(post), policy)
}

/// Returns the claims about the user that the app may read.
#[utoipa::path(
    get, path = "/oauth/userinfo", tag = "auth", operation_id = "userinfo",
    responses((status = 200, description = "The claims", body = UserInfoView))
)]
async fn get(call: Call) -> Result<Response, Problem> {
    claims(&call).await?.answer()
}

/// Returns the claims about the user that the app may read, like GET.
///
/// The token can also be sent as the form parameter `access_token` (RFC 6750, section 2.2).
#[utoipa::path(
    post, path = "/oauth/userinfo", tag = "auth", operation_id = "userinfo_by_post",
    responses((status = 200, description = "The claims", body = UserInfoView))
)]
async fn post(call: Call) -> Result<Response, Problem> {
    claims(&call).await?.answer()
}
