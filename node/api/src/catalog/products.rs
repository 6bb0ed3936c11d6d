//! Routes for products, for staff.

use axum::response::Response;
use http::StatusCode;
use serde_json::Value;
use shop::catalog::{DeleteProduct, Outcome, product};
use shop::ids::ProductId;
use shop::user::Scope;
use shopnode_api_types::catalog::{ProductInput, ProductView, ProductsQuery, VariantInput};
use shopnode_api_types::{CountedPage, Reference};
use shopnode_app::catalog::products::{
    create_product, product_not_found, shown_to, update_product, update_variant,
};
use shopnode_app::lists::list_products;
use shopnode_app::names::{Place, resolve};
use shopnode_gateway::{
    Call, CommandResult, Json, PathIds, Policy, Problem, Query, Routes, Tagged, expected_revision, routes,
    unexpected,
};

use crate::names::Named;

pub fn routes(routes: Routes) -> Routes {
    routes
        .add(routes!(list), Policy::only(Scope::CatalogRead))
        .add(routes!(create), Policy::only(Scope::CatalogWrite))
        .add(routes!(get), Policy::only(Scope::CatalogRead))
        .add(routes!(patch), Policy::only(Scope::CatalogWrite).conditional())
        .add(routes!(patch_variant), Policy::only(Scope::CatalogWrite).conditional())
        .add(routes!(delete), Policy::only(Scope::CatalogWrite).conditional())
}

/// Lists or searches all products, including drafts.
#[utoipa::path(
    get, path = "/admin/v1/products", tag = "catalog", operation_id = "list_products",
    params(ProductsQuery),
    responses((status = 200, description = "Products", body = CountedPage<ProductView>))
)]
async fn list(call: Call, Query(query): Query<ProductsQuery>) -> Result<Response, Problem> {
    list_products(&call, query).await?.answer()
}

/// Creates a product with its variants.
#[utoipa::path(
    post, path = "/admin/v1/products", tag = "catalog", operation_id = "create_product",
    request_body = ProductInput,
    responses((status = 201, description = "The product", body = ProductView))
)]
async fn create(call: Call, body: Json<ProductInput>) -> Result<Response, Problem> {
    let done = create_product(&call, body.value, body.fingerprint).await?;
    let view = view_of(&done)?;
    done.created(&format!("/admin/v1/products/{}", view.id), &view)?.tagged(view.revision)
}

/// Returns a product.
#[utoipa::path(
    get, path = "/admin/v1/products/{id}", tag = "catalog", operation_id = "get_product",
    params(Named<ProductId>),
    responses((status = 200, description = "The product", body = ProductView), (status = 304, description = "Not modified"))
)]
async fn get(call: Call, Named(id): Named<ProductId>) -> Result<Response, Problem> {
    let show = shown_to(&call);
    let seen = call.read(move |view| {
        let product = product(view, id)?.ok_or_else(product_not_found)?;
        Ok(show(id, &product))
    });
    let seen = seen.await?;
    seen.answer_revision(seen.value.revision, &call)
}

/// Updates a product with a JSON merge patch (RFC 7396).
#[utoipa::path(
    patch, path = "/admin/v1/products/{id}", tag = "catalog", operation_id = "patch_product",
    params(Named<ProductId>),
    request_body(content = ProductInput, content_type = "application/merge-patch+json", description = "The fields to update; null removes a field"),
    responses((status = 200, description = "The updated product", body = ProductView))
)]
async fn patch(call: Call, Named(id): Named<ProductId>, body: Json<Value>) -> Result<Response, Problem> {
    let done = update_product(&call, id, body.value, body.fingerprint).await?;
    let view = view_of(&done)?;
    done.answer(StatusCode::OK, &view)?.tagged(view.revision)
}

/// Updates one variant with a JSON merge patch (RFC 7396).
///
/// `If-Match` names the product's revision. If the SKU changes, the variant's stock moves to the new one.
#[utoipa::path(
    patch, path = "/admin/v1/products/{id}/variants/{variant}", tag = "catalog", operation_id = "patch_variant",
    params(Named<ProductId>, ("variant" = String, Path, description = "The variant's id or SKU")),
    request_body(content = VariantInput, content_type = "application/merge-patch+json", description = "The fields to update; null removes a field"),
    responses((status = 200, description = "The updated product", body = ProductView))
)]
async fn patch_variant(
    call: Call,
    PathIds(product, variant): PathIds<Reference<ProductId>, String>,
    body: Json<Value>,
) -> Result<Response, Problem> {
    let id = resolve(&call, product, Place::Path).await?;
    let done = update_variant(&call, id, &variant, body.value, body.fingerprint).await?;
    let view = view_of(&done)?;
    done.answer(StatusCode::OK, &view)?.tagged(view.revision)
}

/// Deletes a product and its variants.
#[utoipa::path(
    delete, path = "/admin/v1/products/{id}", tag = "catalog", operation_id = "delete_product",
    params(Named<ProductId>),
    responses((status = 204, description = "The product was deleted"))
)]
async fn delete(call: Call, Named(id): Named<ProductId>) -> Result<Response, Problem> {
    let expected = expected_revision(&call.headers)?;
    let command = DeleteProduct { id, if_revision: None };
    let done = call.execute_if_match(expected, command, call.no_body(), |command, revision| {
        command.if_revision = revision
    });
    Ok(done.await?.no_content())
}

fn view_of(done: &CommandResult) -> Result<ProductView, Problem> {
    match &done.outcome {
        shop::Outcome::Catalog(Outcome::Product { id, product }) => Ok(ProductView::of(*id, product)),
        other => Err(unexpected(other)),
    }
}
