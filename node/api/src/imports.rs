//! The routes that import files, undo imports and copy images.

use axum::response::Response;
use shop::ids::JobId;
use shop::job::JobError;
use shop::user::Scope;
use shopnode_api_types::Page;
use shopnode_api_types::change::RecordChange;
use shopnode_api_types::job::{JobAccepted, JobsQuery};
use shopnode_app::imports::{
    FileSource, find_import, list_changes, list_errors, list_imports, start_image_copy, start_import,
    start_previewed, undo_import,
};
use shopnode_files::import::{ImportQuery, ImportView, MAX_FILE_BYTES};
use shopnode_gateway::{Call, Media, PathId, Policy, Problem, Query, Routes, Upload, routes};

use crate::broker::job_accepted;

pub fn routes(routes: Routes) -> Routes {
    let policy = Policy::only(Scope::CatalogWrite).key_required();
    routes
        .add(routes!(create), policy.reads(Media::Csv, Some(MAX_FILE_BYTES as usize)))
        .add(routes!(list), Policy::only(Scope::CatalogWrite))
        .add(routes!(get), Policy::only(Scope::CatalogWrite))
        .add(routes!(changes), Policy::only(Scope::CatalogWrite))
        .add(routes!(errors), Policy::only(Scope::CatalogWrite))
        .add(routes!(start), policy)
        .add(routes!(undo), policy)
        .add(routes!(copy_images), Policy::only(Scope::CatalogWrite))
}

/// Imports products and stock from an export of this shop, Shopify or WooCommerce, as CSV or as an `.xlsx` workbook.
///
/// Poll the job for progress and for errors by row and column. Values that have no column in the file are left
/// unchanged. Variants that are missing from a product file are removed, unless the file has no option columns. An
/// inventory file only sets stock. A file with a SKU column and no handles sets the prices or the stock of those SKUs.
///
/// With `kind`, the file has redirects, pages, collections, menus, customers or past orders instead, and at most 32 MiB. Menus
/// also require the scope `settings:write`, customers `customers:write`, and orders both that and `orders:write`.
#[utoipa::path(
    post, path = "/admin/v1/imports", tag = "catalog", operation_id = "import_products",
    params(ImportQuery),
    request_body(content = String, content_type = "text/csv", description = "At most 256 MiB, or 32 MiB for a workbook"),
    responses((status = 202, description = "The job", body = JobAccepted))
)]
async fn create(call: Call, Query(query): Query<ImportQuery>, upload: Upload) -> Result<Response, Problem> {
    job_accepted(start_import(&call, query, FileSource::Upload(upload)).await?)
}

/// Lists the dry runs of the last day and the imports of the last 30 days, newest first.
///
/// A page can have fewer items than `limit`, or none, and still have a next page. The list begins with active version 9.
#[utoipa::path(
    get, path = "/admin/v1/imports", tag = "catalog", operation_id = "list_imports",
    params(JobsQuery),
    responses((status = 200, description = "Dry runs and imports", body = Page<ImportView>))
)]
async fn list(call: Call, Query(query): Query<JobsQuery>) -> Result<Response, Problem> {
    list_imports(&call, query).await?.answer()
}

/// Returns a dry run or an import.
#[utoipa::path(
    get, path = "/admin/v1/imports/{id}", tag = "catalog", operation_id = "get_import",
    params(("id" = JobId, Path)),
    responses((status = 200, description = "The dry run or import", body = ImportView))
)]
async fn get(call: Call, PathId(id): PathId<JobId>) -> Result<Response, Problem> {
    find_import(&call, id).await?.answer()
}

/// Lists the records that a dry run would change, or that an import has changed, with their old and new values.
///
/// A dry run keeps its first 10,000 changes. Changes of stock require the scope `stock:read`.
#[utoipa::path(
    get, path = "/admin/v1/imports/{id}/changes", tag = "catalog", operation_id = "list_import_changes",
    params(("id" = JobId, Path), JobsQuery),
    responses((status = 200, description = "Changes, in the order of the file", body = Page<RecordChange>))
)]
async fn changes(
    call: Call,
    PathId(id): PathId<JobId>,
    Query(query): Query<JobsQuery>,
) -> Result<Response, Problem> {
    list_changes(&call, id, query).await?.answer()
}

/// Lists the first 10,000 errors of a dry run or an import. For the job of an undo, it lists the skipped records.
#[utoipa::path(
    get, path = "/admin/v1/imports/{id}/errors", tag = "catalog", operation_id = "list_import_errors",
    params(("id" = JobId, Path), JobsQuery),
    responses((status = 200, description = "Errors", body = Page<JobError>))
)]
async fn errors(
    call: Call,
    PathId(id): PathId<JobId>,
    Query(query): Query<JobsQuery>,
) -> Result<Response, Problem> {
    list_errors(&call, id, query).await?.answer()
}

/// Imports the file that a dry run with `keep_file` has kept, with the same options.
///
/// The file is compared with the shop again, so the result differs from the dry run if records have changed since.
#[utoipa::path(
    post, path = "/admin/v1/imports/{id}/start", tag = "catalog", operation_id = "start_import",
    params(("id" = JobId, Path, description = "The job of the dry run")),
    responses(
        (status = 202, description = "The job of the import", body = JobAccepted),
        (status = 409, description = "`conflict`: the shop has not kept the file, or its import has started already")
    )
)]
async fn start(call: Call, PathId(id): PathId<JobId>) -> Result<Response, Problem> {
    job_accepted(start_previewed(&call, id).await?)
}

/// Undoes an import of the last 30 days.
///
/// Records that have changed since are skipped, and listed as the job's errors. Products that the import created are deleted,
/// or archived if they were ordered. Stock gets a counter-movement. Menus also require the scope `settings:write`.
#[utoipa::path(
    post, path = "/admin/v1/imports/{id}/undo", tag = "catalog", operation_id = "undo_import",
    params(("id" = JobId, Path)),
    responses(
        (status = 202, description = "The job of the undo", body = JobAccepted),
        (status = 409, description = "`conflict`: the import is still running, has changed nothing, or is undone already")
    )
)]
async fn undo(call: Call, PathId(id): PathId<JobId>) -> Result<Response, Problem> {
    job_accepted(undo_import(&call, id).await?)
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
