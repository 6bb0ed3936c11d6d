//! Routes for the reports of sales, tax, traffic and stock.

use std::io;

use axum::response::{IntoResponse, Response};
use http::header::{CACHE_CONTROL, CONTENT_DISPOSITION, CONTENT_TYPE};
use shop::Code;
use shopnode_api_types::report::{Period, ReportFormat};
use shopnode_app::{reports, traffic};
use shopnode_files::export::CSV;
use shopnode_files::reports::ToCsv;
use shopnode_gateway::{INDEX, Problem};
use shopnode_operations as op;

use crate::adapter::Api;

pub fn routes(api: &mut Api) {
    api.add(op::ReportSales, async |call, query| {
        let format = query.format.unwrap_or_default();
        let report = reports::sales(&call, query).await?;
        match format {
            ReportFormat::Json => report.answer(),
            ReportFormat::Csv => {
                file(&dated("sales", &report.value.period), report.value.csv(), report.index)
            }
        }
    });
    api.add(op::ReportTax, async |call, query| {
        let format = query.format.unwrap_or_default();
        let report = reports::tax(&call, query).await?;
        match format {
            ReportFormat::Json => report.answer(),
            ReportFormat::Csv => file(&dated("tax", &report.value.period), report.value.csv(), report.index),
        }
    });
    api.add(op::ReportTraffic, async |call, query| {
        let format = query.format.unwrap_or_default();
        let report = traffic::report(&call, query).await?;
        match format {
            ReportFormat::Json => report.answer(),
            ReportFormat::Csv => {
                file(&dated("traffic", &report.value.period), report.value.csv(), report.index)
            }
        }
    });
    api.add(op::ReportStock, async |call, query| {
        let format = query.format.unwrap_or_default();
        let report = reports::stock(&call, query).await?;
        match format {
            ReportFormat::Json => report.answer(),
            ReportFormat::Csv => file("stock-value", report.value.csv(), report.index),
        }
    });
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
