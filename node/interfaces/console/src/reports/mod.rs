//! Reports and SQL. A report's file comes from the API, which takes the member's session.

mod books;
pub mod chart;
mod sql;

use jiff::ToSpan;
use serde_json::{Value, json};
use shopnode_api_types::report::{
    Period, SalesGrouping, SalesReportQuery, StockReportQuery, TaxReportQuery, TrafficReportQuery,
};
use shopnode_app::reports;
use shopnode_gateway::{Problem, Routes};
use shopnode_operations as op;

use self::chart::{points, today};
use crate::kit::{ConsoleRoutes, Page, Screen};

/// The most rows for each currency. The file has all.
const ROWS: Option<u32> = Some(100);
/// More than any period has.
const DAYS: Option<u32> = Some(4_000);

pub fn routes(routes: Routes) -> Routes {
    routes
        .get("/console/reports", sales, op::ReportSales)
        .get("/console/reports/tax", tax, op::ReportTax)
        .get("/console/reports/traffic", traffic, op::ReportTraffic)
        .get("/console/reports/stock", stock, op::ReportStock)
        .get("/console/books", books::summary, op::ReportBooks)
        .get("/console/books/orders", books::orders, op::ReportBooksOrders)
        .get("/console/books/one-stop-shop", books::one_stop_shop, op::ReportOneStopShop)
        .get("/console/sql", sql::show, op::GetSqlSchema)
        .post("/console/sql", sql::send, op::RunSqlQuery)
}

async fn sales(page: Page) -> Result<Screen, Problem> {
    let content = async {
        let query: SalesReportQuery = page.query(&[])?;
        let is_by_day = query.by.unwrap_or_default() == SalesGrouping::Day;
        let limit = if is_by_day { DAYS } else { ROWS };
        let report = reports::sales(&page.call, SalesReportQuery { limit, ..query }).await?.value;
        let mut charts = serde_json::Map::new();
        for total in report.totals.iter().filter(|_| is_by_day) {
            charts.insert(total.currency.to_string(), json!(points(&page, &report, total.currency)?));
        }
        let mut previous = None;
        if let Some([from, to]) = days_before(&report.period) {
            let query =
                SalesReportQuery { by: Some(report.by), from, to, limit: Some(1), ..Default::default() };
            previous = reports::sales(&page.call, query).await.ok().map(|read| read.value);
        }
        Ok(
            json!({"report": report, "previous": previous, "charts": charts, "omits_tests": omits_tests(&page)}),
        )
    };
    Ok(page.list("reports/sales.html", content.await)?.and(periods(&page)))
}

async fn tax(page: Page) -> Result<Screen, Problem> {
    let content = async {
        let query = TaxReportQuery { limit: None, ..page.query(&[])? };
        let report = reports::tax(&page.call, query).await?.value;
        let mut previous = None;
        if let Some([from, to]) = days_before(&report.period) {
            let query = TaxReportQuery { from, to, limit: Some(1), ..Default::default() };
            previous = reports::tax(&page.call, query).await.ok().map(|read| read.value);
        }
        Ok(json!({"report": report, "previous": previous, "omits_tests": omits_tests(&page)}))
    };
    Ok(page.list("reports/tax.html", content.await)?.and(periods(&page)))
}

async fn traffic(page: Page) -> Result<Screen, Problem> {
    let content = async {
        let query = TrafficReportQuery { limit: ROWS, ..page.query(&[])? };
        let report = shopnode_app::traffic::report(&page.call, query).await?.value;
        Ok(json!({"report": report, "omits_tests": omits_tests(&page)}))
    };
    Ok(page.list("reports/traffic.html", content.await)?.and(periods(&page)))
}

async fn stock(page: Page) -> Result<Screen, Problem> {
    let content = async {
        let query = StockReportQuery { limit: ROWS, ..page.query(&[])? };
        Ok(json!({"report": reports::stock(&page.call, query).await?.value}))
    };
    page.list("reports/stock.html", content.await)
}

/// Returns `from` and `to` of the previous period. If its query fails, the page has the report and says what is missing.
fn days_before(period: &Period) -> Option<[Option<String>; 2]> {
    period.previous().map(|(first, last)| [first, last].map(|day| Some(day.to_string())))
}

/// Returns whether the shop takes test payments that its reports leave out.
pub fn omits_tests(page: &Page) -> bool {
    let providers = page.call.app.providers();
    let seen =
        page.call.app.read_now(|view| Ok(shop::invoice::invoicing(view)?.settings.separate_test_orders));
    (providers.sandbox || providers.has_test_key || providers.has_test_connection)
        && seen.is_ok_and(|seen| seen.value)
}

/// Returns the first days of the periods that end today.
fn periods(page: &Page) -> Value {
    let today = today(page);
    let [week, month] = [6, 29].map(|days: i32| today.saturating_sub(days.days()).to_string());
    let year = today.first_of_year().to_string();
    json!({"starts": {"today": today.to_string(), "week": week, "month": month, "year": year}})
}
