//! Routes for the books: their summary, the accountant's export, and the figures for the one-stop shop.

use axum::response::Response;
use shop::user::Scope;
use shopnode_api_types::books::{
    BooksExportQuery, BooksQuery, BooksReport, OneStopShopQuery, OneStopShopReport,
};
use shopnode_api_types::report::ReportFormat;
use shopnode_app::books;
use shopnode_files::export::CSV;
use shopnode_gateway::{Call, Policy, Problem, Query, Routes, download, routes};

pub fn routes(routes: Routes) -> Routes {
    routes
        .add(routes!(summary), Policy::only(Scope::PaymentsRead))
        .add(routes!(export), Policy::only(Scope::PaymentsRead).download())
        .add(routes!(one_stop_shop), Policy::only(Scope::OrdersRead))
}

/// Reconciles the invoices and credit notes of a period with its payments and refunds, and reports gift-card liabilities.
///
/// It also requires the scope `orders:read`. It includes every commit, whatever `Consistency` asks for.
#[utoipa::path(
    get, path = "/admin/v1/reports/books", tag = "reports", operation_id = "report_books",
    params(BooksQuery),
    responses((status = 200, description = "The summary", body = BooksReport))
)]
async fn summary(call: Call, Query(query): Query<BooksQuery>) -> Result<Response, Problem> {
    books::summary(&call, query).await?.answer()
}

/// Exports the books of a period for the accountant: a ZIP archive of CSV files, or one of them.
///
/// It also requires the scope `orders:read`, and `customers:read` for the buyers' VAT ids. It includes every commit, whatever
/// `Consistency` asks for.
#[utoipa::path(
    get, path = "/admin/v1/exports/books", tag = "reports", operation_id = "export_books",
    params(BooksExportQuery),
    responses((status = 200, description = "The file", content((String = "application/zip"), (String = "text/csv"))))
)]
async fn export(call: Call, Query(query): Query<BooksExportQuery>) -> Result<Response, Problem> {
    let (media, file) = books::export(&call, query).await?;
    Ok(download(media, &file.file_name, file.index, file.write))
}

/// Reports a quarter's VAT for other EU member states, by state and rate.
///
/// It includes every commit, whatever `Consistency` asks for.
#[utoipa::path(
    get, path = "/admin/v1/reports/one-stop-shop", tag = "reports", operation_id = "report_one_stop_shop",
    params(OneStopShopQuery),
    responses((status = 200, description = "The report", content((OneStopShopReport = "application/json"), (String = "text/csv"))))
)]
async fn one_stop_shop(call: Call, Query(query): Query<OneStopShopQuery>) -> Result<Response, Problem> {
    if query.format == Some(ReportFormat::Csv) {
        let file = books::export_one_stop_shop(&call, &query).await?;
        return Ok(download(CSV, &file.file_name, file.index, file.write));
    }
    books::one_stop_shop(&call, &query).await?.answer()
}
