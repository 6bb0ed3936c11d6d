//! Routes for the merchant's redirects.

use axum::response::Response;
use http::StatusCode;
use shop::user::Scope;
use shopnode_api_types::Page;
use shopnode_api_types::storefront::{RedirectChanges, RedirectView, RedirectsPatch, RedirectsQuery};
use shopnode_app::storefront::update_redirects;
use shopnode_gateway::{Call, Json, Policy, Problem, Query, Routes, routes};

pub fn routes(routes: Routes) -> Routes {
    routes
        .add(routes!(list), Policy::only(Scope::CatalogRead))
        .add(routes!(patch), Policy::only(Scope::CatalogWrite))
}

/// Lists the redirects.
///
/// With `q`, a page can be empty and still have a next page.
#[utoipa::path(
    get, path = "/admin/v1/redirects", tag = "storefront", operation_id = "list_redirects",
    params(RedirectsQuery),
    responses((status = 200, description = "Redirects", body = Page<RedirectView>))
)]
async fn list(call: Call, Query(query): Query<RedirectsQuery>) -> Result<Response, Problem> {
    call.read(move |view| Ok(query.redirects(view)?)).await?.answer()
}

/// Creates, replaces and deletes redirects, all or none.
///
/// A redirect applies where the storefront has no page.
#[utoipa::path(
    patch, path = "/admin/v1/redirects", tag = "storefront", operation_id = "patch_redirects",
    request_body(content = RedirectsPatch, content_type = "application/merge-patch+json"),
    responses((status = 200, description = "The changes", body = RedirectChanges))
)]
async fn patch(call: Call, body: Json<RedirectsPatch>) -> Result<Response, Problem> {
    let (done, changes) = update_redirects(&call, body.value, body.fingerprint).await?;
    done.answer(StatusCode::OK, &changes)
}
