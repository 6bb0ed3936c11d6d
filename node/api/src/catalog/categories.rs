//! Routes for categories, for staff.

use axum::response::Response;
use http::StatusCode;
use serde_json::Value;
use shop::catalog::{DeleteCategory, Outcome, Slug, categories, category};
use shop::user::Scope;
use shopnode_api_types::Page;
use shopnode_api_types::catalog::{CategoriesQuery, CategoryInput, CategoryPatch, CategoryView};
use shopnode_app::catalog::categories::{category_not_found, create_category, update_category};
use shopnode_gateway::{
    Call, CommandResult, Json, PathId, Policy, Problem, Query, Routes, Tagged, expected_revision, routes,
    unexpected,
};

pub fn routes(routes: Routes) -> Routes {
    routes
        .add(routes!(list), Policy::only(Scope::CatalogRead))
        .add(routes!(create), Policy::only(Scope::CatalogWrite))
        .add(routes!(get), Policy::only(Scope::CatalogRead))
        .add(routes!(patch), Policy::only(Scope::CatalogWrite).conditional())
        .add(routes!(delete), Policy::only(Scope::CatalogWrite).conditional())
}

/// Lists the categories.
#[utoipa::path(
    get, path = "/admin/v1/categories", tag = "catalog", operation_id = "list_categories",
    params(CategoriesQuery),
    responses((status = 200, description = "Categories", body = Page<CategoryView>))
)]
async fn list(call: Call, Query(query): Query<CategoriesQuery>) -> Result<Response, Problem> {
    let (after, limit) = query.read()?;
    let seen = call.read(move |view| {
        Ok(Page::of(categories(view, after, limit)?, |(slug, category)| CategoryView::of(slug, &category)))
    });
    seen.await?.answer()
}

/// Creates a category.
#[utoipa::path(
    post, path = "/admin/v1/categories", tag = "catalog", operation_id = "create_category",
    request_body = CategoryInput,
    responses((status = 201, description = "The category", body = CategoryView))
)]
async fn create(call: Call, body: Json<CategoryInput>) -> Result<Response, Problem> {
    let done = create_category(&call, body.value, body.fingerprint).await?;
    let view = view_of(&done)?;
    done.created(&format!("/admin/v1/categories/{}", view.slug), &view)?.tagged(view.revision)
}

/// Returns a category.
#[utoipa::path(
    get, path = "/admin/v1/categories/{slug}", tag = "catalog", operation_id = "get_category",
    params(("slug" = String, Path)),
    responses((status = 200, description = "The category", body = CategoryView), (status = 304, description = "Not modified"))
)]
async fn get(call: Call, PathId(slug): PathId<Slug>) -> Result<Response, Problem> {
    let seen = call.read(move |view| {
        let category = category(view, &slug)?.ok_or_else(category_not_found)?;
        Ok(CategoryView::of(slug, &category))
    });
    let seen = seen.await?;
    seen.answer_revision(seen.value.revision, &call)
}

/// Updates a category with a JSON merge patch (RFC 7396).
#[utoipa::path(
    patch, path = "/admin/v1/categories/{slug}", tag = "catalog", operation_id = "patch_category",
    params(("slug" = String, Path)),
    request_body(content = CategoryPatch, content_type = "application/merge-patch+json"),
    responses((status = 200, description = "The updated category", body = CategoryView))
)]
async fn patch(call: Call, PathId(slug): PathId<Slug>, body: Json<Value>) -> Result<Response, Problem> {
    let done = update_category(&call, slug, body.value, body.fingerprint).await?;
    let view = view_of(&done)?;
    done.answer(StatusCode::OK, &view)?.tagged(view.revision)
}

/// Deletes a category.
///
/// No product may have it in `category` or `details.categories`. Its subcategories become top-level categories.
#[utoipa::path(
    delete, path = "/admin/v1/categories/{slug}", tag = "catalog", operation_id = "delete_category",
    params(("slug" = String, Path)),
    responses((status = 204, description = "The category was deleted"))
)]
async fn delete(call: Call, PathId(slug): PathId<Slug>) -> Result<Response, Problem> {
    let expected = expected_revision(&call.headers)?;
    let command = DeleteCategory { slug, if_revision: None };
    let done = call.execute_if_match(expected, command, call.no_body(), |command, revision| {
        command.if_revision = revision
    });
    Ok(done.await?.no_content())
}

fn view_of(done: &CommandResult) -> Result<CategoryView, Problem> {
    match &done.outcome {
        shop::Outcome::Catalog(Outcome::Category { slug, category }) => {
            Ok(CategoryView::of(slug.clone(), category))
        }
        other => Err(unexpected(other)),
    }
}
