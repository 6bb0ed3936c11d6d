//! Routes that change many products or variants.

use axum::response::Response;
use http::StatusCode;
use shop::user::Scope;
use shopnode_api_types::Page;
use shopnode_api_types::catalog::{ProductChanged, ProductChanges, VariantChanges};
use shopnode_app::catalog::changes::{change_products, change_variants};
use shopnode_gateway::{Call, Json, Policy, Problem, Routes, json, routes};

pub fn routes(routes: Routes) -> Routes {
    let write = Policy::only(Scope::CatalogWrite);
    routes.add(routes!(products), write).add(routes!(variants), write.key_required())
}

/// Changes the status, tags, categories or sale of up to 100 products.
///
/// A product that is refused does not stop the others. The request is safe to repeat.
#[utoipa::path(
    post, path = "/admin/v1/product-changes", tag = "catalog", operation_id = "change_products",
    request_body = ProductChanges,
    responses((status = 200, description = "The result for each product", body = Page<ProductChanged>))
)]
async fn products(call: Call, body: Json<ProductChanges>) -> Result<Response, Problem> {
    let changed = change_products(&call, &body.value).await?;
    json(
        StatusCode::OK,
        &Page { data: changed.products, next_cursor: None },
        changed.indexes.map(|(_, last)| last),
    )
}

/// Changes prices and stock of the variants of any products.
///
/// Either all changes are made, or none.
#[utoipa::path(
    post, path = "/admin/v1/variant-changes", tag = "catalog", operation_id = "change_variants",
    request_body = VariantChanges,
    responses((status = 204, description = "The changes were made"))
)]
async fn variants(call: Call, body: Json<VariantChanges>) -> Result<Response, Problem> {
    Ok(change_variants(&call, body.value, body.fingerprint).await?.no_content())
}
