//! Routes for the reports of sales, tax and stock.

use std::io;

use axum::response::{IntoResponse, Response};
use http::header::{CACHE_CONTROL, CONTENT_DISPOSITION, CONTENT_TYPE};
use shop::Code;
use shop::user::Scope;
use shopnode_api_types::report::{
    Period, ReportFormat, SalesReport, SalesReportQuery, StockReport, StockReportQuery, TaxReport,
    TaxReportQuery,
};
use shopnode_app::reports;
use shopnode_files::export::CSV;
use shopnode_files::reports::ToCsv;
use shopnode_gateway::{Call, INDEX, Policy, Problem, Query, Routes, routes};

pub fn routes(routes: Routes) -> Routes {
    routes
        .add(routes!(sales), Policy::only(Scope::OrdersRead))
        .add(routes!(tax), Policy::only(Scope::OrdersRead))
        .add(routes!(stock), Policy::only(Scope::StockRead))
}

/// Reports sales by day, product, country or promotion.
///
/// A sale counts on the day on which its order was placed, and a refund on the day of the refund.
#[utoipa::path(
    get, path = "/admin/v1/reports/sales", tag = "reports", operation_id = "report_sales",
    params(SalesReportQuery),
    responses((status = 200, description = "The report", content((SalesReport = "application/json"), (String = "text/csv"))))
)]
async fn sales(call: Call, Query(query): Query<SalesReportQuery>) -> Result<Response, Problem> {
    let format = query.format.unwrap_or_default();
    let report = reports::sales(&call, query).await?;
    match format {
        ReportFormat::Json => report.answer(),
        ReportFormat::Csv => file(&dated("sales", &report.value.period), report.value.csv(), report.index),
    }
}

/// Reports tax by country and rate, net of refunds.
#[utoipa::path(
    get, path = "/admin/v1/reports/tax", tag = "reports", operation_id = "report_tax",
    params(TaxReportQuery),
    responses((status = 200, description = "The report", content((TaxReport = "application/json"), (String = "text/csv"))))
)]
async fn tax(call: Call, Query(query): Query<TaxReportQuery>) -> Result<Response, Problem> {
    let format = query.format.unwrap_or_default();
    let report = reports::tax(&call, query).await?;
    match format {
        ReportFormat::Json => report.answer(),
        ReportFormat::Csv => file(&dated("tax", &report.value.period), report.value.csv(), report.index),
    }
}

/// Reports the units on hand and their value.
///
/// It also requires the scope `catalog:read`. Costs are null without `catalog:write`.
#[utoipa::path(
    get, path = "/admin/v1/reports/stock", tag = "reports", operation_id = "report_stock",
    params(StockReportQuery),
    responses((status = 200, description = "The report", content((StockReport = "application/json"), (String = "text/csv"))))
)]
async fn stock(call: Call, Query(query): Query<StockReportQuery>) -> Result<Response, Problem> {
    let format = query.format.unwrap_or_default();
    let report = reports::stock(&call, query).await?;
    match format {
        ReportFormat::Json => report.answer(),
        ReportFormat::Csv => file("stock-value", report.value.csv(), report.index),
    }
}

fn dated(name: &str, period: &Period) -> String {
    format!("{name}-{}-to-{}", period.from, period.to)
}

fn file(name: &str, csv: io::Result<Vec<u8>>, index: u64) -> Result<Response, Problem> {
    let body = csv.map_err(|_| Problem::new(Code::Internal, "the report cannot be written as CSV"))?;
    let headers = [
        (CONTENT_TYPE, CSV.to_owned()),
        (CONTENT_DISPOSITION, format!("attachment; filename=\"{name}.csv\"")),
        (CACHE_CONTROL, "no-store".to_owned()),
        (INDEX, index.to_string()),
    ];
    Ok((headers, body).into_response())
}
