//! Reports, the books and SQL.

use shop::user::Scope::{PaymentsRead, ReportsRead, SqlRead, StockRead};
use shopnode_api_types::books::{
    BooksExportQuery, BooksQuery, BooksReport, DifferenceOrders, DifferenceOrdersQuery, OneStopShopQuery,
    OneStopShopReport,
};
use shopnode_api_types::report::{
    SalesReport, SalesReportQuery, StockReport, StockReportQuery, TaxReport, TaxReportQuery, TrafficReport,
    TrafficReportQuery,
};
use shopnode_api_types::sql::{SqlQuery, SqlResult, SqlSchema};

use crate::Policy;
use crate::declare::operations;
use crate::input::{Json, Query};
use crate::schema::{CSV, ZIP};

operations! {
    "reports":

    /// Reconciles the sales of a period with its documents and its payments, and reports its tax and gift-card liabilities.
    ///
    /// It also requires the scope `orders:read`. It includes every commit, whatever `Consistency` asks for.
    ReportBooks: GET "/admin/v1/reports/books", Policy::only(PaymentsRead).whole_list(),
        (Query<BooksQuery>) -> 200 "The summary": BooksReport;

    /// Lists the orders behind the differences in the books of a period.
    ///
    /// It also requires the scope `orders:read`. It includes every commit, whatever `Consistency` asks for.
    ReportBooksOrders: GET "/admin/v1/reports/books/orders", Policy::only(PaymentsRead),
        (Query<DifferenceOrdersQuery>) -> 200 "The orders": DifferenceOrders;

    /// Exports the books of a period for the accountant: a ZIP archive of CSV files, or one of them.
    ///
    /// It also requires the scope `orders:read`, and `customers:read` for the buyers' VAT ids. It includes every commit, whatever
    /// `Consistency` asks for.
    ExportBooks: GET "/admin/v1/exports/books", Policy::only(PaymentsRead).download(),
        (Query<BooksExportQuery>) -> 200 "The file": String as ZIP | String as CSV;

    /// Reports a quarter's VAT for other EU member states, by state and rate.
    ///
    /// It includes every commit, whatever `Consistency` asks for.
    ReportOneStopShop: GET "/admin/v1/reports/one-stop-shop", Policy::only(ReportsRead),
        (Query<OneStopShopQuery>) -> 200 "The report": OneStopShopReport | String as CSV;

    /// Reports sales by day, product, country or promotion.
    ///
    /// A sale counts on the day on which its order was placed, and a refund on the day of the refund.
    ReportSales: GET "/admin/v1/reports/sales", Policy::only(ReportsRead),
        (Query<SalesReportQuery>) -> 200 "The report": SalesReport | String as CSV;

    /// Reports the tax that is owed, by country and rate.
    ///
    /// It adds up the period's invoices and credit notes. An order for which invoices were off counts once it is paid or shipped.
    ReportTax: GET "/admin/v1/reports/tax", Policy::only(ReportsRead),
        (Query<TaxReportQuery>) -> 200 "The report": TaxReport | String as CSV;

    /// Reports the storefront's visits, carts, checkouts and orders by source and campaign.
    ///
    /// The shop keeps the counts for 400 days. Those of other nodes are up to five minutes late. `missing` names the nodes whose counts are not included.
    ReportTraffic: GET "/admin/v1/reports/traffic", Policy::only(ReportsRead),
        (Query<TrafficReportQuery>) -> 200 "The report": TrafficReport | String as CSV;

    /// Reports the units on hand and their value.
    ///
    /// It also requires the scope `catalog:read`. Costs are null without `catalog:write`.
    ReportStock: GET "/admin/v1/reports/stock", Policy::only(StockRead),
        (Query<StockReportQuery>) -> 200 "The report": StockReport | String as CSV;

    "sql":

    /// Runs an SQL query.
    ///
    /// The query is one `SELECT` statement in SQLite's dialect. Each table needs the scope that reads its data in the API, and
    /// personal data needs `customers:read`. A query that exceeds a limit fails: a result is never truncated.
    RunSqlQuery: POST "/admin/v1/sql", Policy::only(SqlRead).changes_nothing(),
        (Json<SqlQuery>) -> 200 "The result": SqlResult;

    /// Lists the tables and columns that the caller may query.
    GetSqlSchema: GET "/admin/v1/sql/schema", Policy::only(SqlRead).stateless(),
        () -> 200 "The schema": SqlSchema;
}
