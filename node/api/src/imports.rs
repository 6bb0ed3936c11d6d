//! The routes that import files and copy images.

use axum::response::Response;
use shop::user::Scope;
use shopnode_api_types::import::MAX_FILE_BYTES;
use shopnode_api_types::job::JobAccepted;
use shopnode_app::imports::{ImportQuery, start_image_copy, start_import};
use shopnode_gateway::{Call, Media, Policy, Problem, Query, Routes, Upload};
use utoipa_axum::routes;

use crate::broker::job_accepted;

pub fn routes(routes: Routes) -> Routes {
    let policy = Policy::only(Scope::CatalogWrite).key_required();
    routes
        .add(routes!(create), policy.reads(Media::Csv, Some(MAX_FILE_BYTES as usize)))
        .add(routes!(copy_images), Policy::only(Scope::CatalogWrite))
}

/// Imports products and stock from an export of this shop or of Shopify, as CSV or as an `.xlsx` workbook.
///
/// Poll the job for progress and for errors by row and column. Values that have no column in the file are left
/// unchanged. Variants that are missing from a product file are removed, unless the file has no option columns. An
/// inventory file only sets stock. A file with a SKU column and no handles sets the prices or the stock of those SKUs.
///
/// With `kind`, the file has redirects, pages, collections or menus instead, and at most 32 MiB. Menus also require the
/// scope `settings:write`.
#[utoipa::path(
    post, path = "/admin/v1/imports", tag = "catalog", operation_id = "import_products",
    params(ImportQuery),
    request_body(content = String, content_type = "text/csv", description = "At most 256 MiB, or 32 MiB for a workbook"),
    responses((status = 202, description = "The job", body = JobAccepted))
)]
async fn create(call: Call, Query(query): Query<ImportQuery>, upload: Upload) -> Result<Response, Problem> {
    job_accepted(start_import(&call, query, upload).await?)
}

/// Copies the images of all products, collections and pages from other hosts into the shop, and replaces their URLs.
///
/// The storefront shows only images that the shop stores. Poll the job for progress and errors. An image that cannot be
/// copied keeps its URL.
#[utoipa::path(
    post, path = "/admin/v1/image-copies", tag = "catalog", operation_id = "copy_images",
    responses((status = 202, description = "The job", body = JobAccepted))
)]
async fn copy_images(call: Call) -> Result<Response, Problem> {
    job_accepted(start_image_copy(&call).await?)
}
