//! Routes for content pages.

use axum::response::Response;
use http::StatusCode;
use http::header::IF_MATCH;
use shop::catalog::Slug;
use shop::storefront::{PageContent, page};
use shop::user::Scope;
use shopnode_api_types::Page;
use shopnode_api_types::storefront::{ContentPageSummary, ContentPageView, ContentQuery};
use shopnode_app::storefront::{SavedPage, delete_page, find_page, list_pages, page_not_found, put_page};
use shopnode_cluster::replica::changes::STOREFRONT;
use shopnode_gateway::{
    Call, Field, Json, PathId, Policy, Problem, Query, Routes, Tagged, expected_revision, routes,
};

pub fn routes(routes: Routes) -> Routes {
    routes
        .add(routes!(list), Policy::only(Scope::CatalogRead))
        .add(routes!(get), Policy::only(Scope::CatalogRead))
        .add(routes!(put), Policy::only(Scope::CatalogWrite).looks_at(&[Field::Revision]))
        .add(routes!(delete), Policy::only(Scope::CatalogWrite).conditional())
        .add(routes!(get_public), Policy::open().same_for_all())
}

/// Lists the content pages, including hidden ones.
#[utoipa::path(
    get, path = "/admin/v1/pages", tag = "storefront", operation_id = "list_pages",
    params(ContentQuery),
    responses((status = 200, description = "Pages, without their bodies", body = Page<ContentPageSummary>))
)]
async fn list(call: Call, Query(query): Query<ContentQuery>) -> Result<Response, Problem> {
    list_pages(&call, &query).await?.answer()
}

/// Returns a content page.
#[utoipa::path(
    get, path = "/admin/v1/pages/{slug}", tag = "storefront", operation_id = "get_page",
    params(("slug" = String, Path)),
    responses((status = 200, description = "The page", body = ContentPageView), (status = 304, description = "Not modified"))
)]
async fn get(call: Call, PathId(slug): PathId<Slug>) -> Result<Response, Problem> {
    let seen = find_page(&call, slug).await?;
    seen.answer_revision(seen.value.revision, &call)
}

/// Creates or replaces a content page.
///
/// Replacing a page requires `If-Match`. The body, up to 96 KiB, is stored as HTML without scripts, styles or frames.
#[utoipa::path(
    put, path = "/admin/v1/pages/{slug}", tag = "storefront", operation_id = "put_page",
    params(("slug" = String, Path)),
    request_body = PageContent,
    responses(
        (status = 200, description = "The page", body = ContentPageView),
        (status = 201, description = "The new page", body = ContentPageView),
        (status = 428, description = "The page exists, and `If-Match` is missing", body = shopnode_api_types::Problem, content_type = "application/problem+json")
    )
)]
async fn put(call: Call, PathId(slug): PathId<Slug>, body: Json<PageContent>) -> Result<Response, Problem> {
    let expected =
        call.headers.contains_key(IF_MATCH).then(|| expected_revision(&call.headers)).transpose()?;
    let SavedPage { done, page, is_new } =
        put_page(&call, slug, body.value, expected, body.fingerprint).await?;
    done.answer(if is_new { StatusCode::CREATED } else { StatusCode::OK }, &page)?.tagged(page.revision)
}

/// Deletes a content page.
#[utoipa::path(
    delete, path = "/admin/v1/pages/{slug}", tag = "storefront", operation_id = "delete_page",
    params(("slug" = String, Path)),
    responses((status = 204, description = "The page was deleted"))
)]
async fn delete(call: Call, PathId(slug): PathId<Slug>) -> Result<Response, Problem> {
    Ok(delete_page(&call, slug).await?.no_content())
}

/// Returns a content page or a policy, unless it is hidden.
#[utoipa::path(
    get, path = "/store/v1/pages/{slug}", tag = "store", operation_id = "get_store_page",
    params(("slug" = String, Path, example = "refund-policy")),
    responses((status = 200, description = "The page", body = ContentPageView), (status = 304, description = "Not modified"))
)]
async fn get_public(call: Call, PathId(slug): PathId<Slug>) -> Result<Response, Problem> {
    let seen = call.read_records(move |view| {
        let page = page(view, &slug)?.filter(|page| !page.content.hidden).ok_or_else(page_not_found)?;
        Ok(ContentPageView::of(slug, page))
    });
    seen.await?.answer_public(&call, STOREFRONT)
}
