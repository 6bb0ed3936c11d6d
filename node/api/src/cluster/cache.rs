//! Routes for the response cache. Each node has its own.

use axum::body::Body;
use axum::response::Response;
use http::StatusCode;
use shop::user::Scope;
use shopnode_gateway::{CacheView, Call, Policy, Problem, Routes, json, routes};

pub fn routes(routes: Routes) -> Routes {
    routes
        .add(routes!(get), Policy::only(Scope::ClusterRead).stateless())
        .add(routes!(empty), Policy::only(Scope::ClusterWrite).stateless())
}

/// Returns statistics about this node's response cache.
#[utoipa::path(
    get, path = "/admin/v1/cache", tag = "cluster", operation_id = "get_cache",
    responses((status = 200, description = "The cache of the responding node", body = CacheView))
)]
async fn get(call: Call) -> Result<Response, Problem> {
    let storefront = call.app.storefront.as_ref().map(|storefront| storefront.cache_view());
    json(StatusCode::OK, &call.app.response_cache.view(call.app.node, storefront), None)
}

/// Clears this node's response cache, including cached storefront responses.
///
/// Responses are cached again as they are requested.
#[utoipa::path(
    delete, path = "/admin/v1/cache", tag = "cluster", operation_id = "empty_cache",
    responses((status = 204, description = "The cache is empty"))
)]
async fn empty(call: Call) -> Result<Response, Problem> {
    call.app.response_cache.empty();
    if let Some(storefront) = &call.app.storefront {
        storefront.empty_cache();
    }
    let mut response = Response::new(Body::empty());
    *response.status_mut() = StatusCode::NO_CONTENT;
    Ok(response)
}
