//! Routes that download lists as CSV files, and the read model as an SQLite database.

use std::io::{self, Write};

use axum::response::Response;
use http::header::CONTENT_LENGTH;
use shop::user::Scope;
use shopnode_api_types::catalog::ProductsQuery;
use shopnode_api_types::inventory::StockQuery;
use shopnode_api_types::order::OrdersQuery;
use shopnode_api_types::user::CustomersQuery;
use shopnode_app::exports::{
    CsvExport, SqliteExport, export_csv, export_customers, export_order_lines, export_orders,
    export_products, export_sqlite, export_stock,
};
use shopnode_files::export::{self, CSV, PaymentsExportQuery, SQLITE};
use shopnode_gateway::{Call, Policy, Problem, Query, Routes, download, routes};
use shopnode_sql::export::{each_gift_card, each_payment};

pub fn routes(routes: Routes) -> Routes {
    routes
        .add(routes!(orders), Policy::only(Scope::OrdersRead).download())
        .add(routes!(order_lines), Policy::only(Scope::OrdersRead).download())
        .add(routes!(customers), Policy::staff(Scope::CustomersRead).download())
        .add(routes!(products), Policy::only(Scope::CatalogRead).download())
        .add(routes!(stock), Policy::only(Scope::StockRead).download())
        .add(routes!(payments), Policy::only(Scope::PaymentsRead).download())
        .add(routes!(gift_cards), Policy::only(Scope::PaymentsRead).download())
        .add(routes!(sqlite), Policy::only(Scope::SqlRead).download())
}

/// Exports orders as CSV, one row for each order.
///
/// It accepts the filters of the list, without `limit`, `cursor` and `count`. Personal data requires `customers:read`.
#[utoipa::path(
    get, path = "/admin/v1/exports/orders", tag = "orders", operation_id = "export_orders",
    params(OrdersQuery),
    responses((status = 200, description = "The file", body = String, content_type = "text/csv"))
)]
async fn orders(call: Call, Query(query): Query<OrdersQuery>) -> Result<Response, Problem> {
    Ok(csv(export_orders(&call, query).await?))
}

/// Exports orders as CSV, one row for each line.
///
/// It accepts the filters of the list of orders, without `limit`, `cursor` and `count`. Personal data requires `customers:read`.
#[utoipa::path(
    get, path = "/admin/v1/exports/order-lines", tag = "orders", operation_id = "export_order_lines",
    params(OrdersQuery),
    responses((status = 200, description = "The file", body = String, content_type = "text/csv"))
)]
async fn order_lines(call: Call, Query(query): Query<OrdersQuery>) -> Result<Response, Problem> {
    Ok(csv(export_order_lines(&call, query).await?))
}

/// Exports customers as CSV.
///
/// It accepts the filters of the list, without `limit`, `cursor` and `count`.
#[utoipa::path(
    get, path = "/admin/v1/exports/customers", tag = "customers", operation_id = "export_customers",
    params(CustomersQuery),
    responses((status = 200, description = "The file", body = String, content_type = "text/csv"))
)]
async fn customers(call: Call, Query(query): Query<CustomersQuery>) -> Result<Response, Problem> {
    Ok(csv(export_customers(&call, query).await?))
}

/// Exports products as CSV in Shopify's format. The file can be edited and imported.
///
/// It accepts the filters of the list, without `limit`, `cursor` and `count`. Costs and price rules require `catalog:write`, and
/// quantities require `stock:read`.
#[utoipa::path(
    get, path = "/admin/v1/exports/products", tag = "catalog", operation_id = "export_products",
    params(ProductsQuery),
    responses((status = 200, description = "The file", body = String, content_type = "text/csv"))
)]
async fn products(call: Call, Query(query): Query<ProductsQuery>) -> Result<Response, Problem> {
    Ok(csv(export_products(&call, query).await?))
}

/// Exports stock by SKU and location as CSV. The file can be edited and imported.
///
/// It accepts the filters of the list, without `limit`, `cursor` and `count`.
#[utoipa::path(
    get, path = "/admin/v1/exports/stock", tag = "stock", operation_id = "export_stock",
    params(StockQuery),
    responses((status = 200, description = "The file", body = String, content_type = "text/csv"))
)]
async fn stock(call: Call, Query(query): Query<StockQuery>) -> Result<Response, Problem> {
    Ok(csv(export_stock(&call, query).await?))
}

/// Exports payment attempts as CSV, newest order first.
#[utoipa::path(
    get, path = "/admin/v1/exports/payments", tag = "payments", operation_id = "export_payments",
    params(PaymentsExportQuery),
    responses((status = 200, description = "The file", body = String, content_type = "text/csv"))
)]
async fn payments(call: Call, Query(query): Query<PaymentsExportQuery>) -> Result<Response, Problem> {
    Ok(csv(export_csv(&call, &export::PAYMENTS, move |db, add| each_payment(db, query.status, add)).await?))
}

/// Exports gift cards as CSV, without their codes.
#[utoipa::path(
    get, path = "/admin/v1/exports/gift-cards", tag = "payments", operation_id = "export_gift_cards",
    responses((status = 200, description = "The file", body = String, content_type = "text/csv"))
)]
async fn gift_cards(call: Call) -> Result<Response, Problem> {
    Ok(csv(export_csv(&call, &export::GIFT_CARDS, |db, add| each_gift_card(db, add)).await?))
}

/// Exports a consistent copy of the SQL tables as an SQLite database.
///
/// It has the tables and columns that the caller may read. The response begins once the copy is complete.
#[utoipa::path(
    get, path = "/admin/v1/exports/sqlite", tag = "sql", operation_id = "export_sqlite",
    responses(
        (status = 200, description = "The file", body = String, content_type = "application/vnd.sqlite3"),
        (status = 507, description = "`disk_full`: the node has no room for the copy")
    )
)]
async fn sqlite(call: Call) -> Result<Response, Problem> {
    let export = export_sqlite(&call).await?;
    let SqliteExport { mut file, bytes, place } = export.value;
    let mut response = download(SQLITE, "shop.sqlite", export.index, move |mut out| {
        let _place = place;
        io::copy(&mut file, &mut out)?;
        out.flush()
    });
    response.headers_mut().insert(CONTENT_LENGTH, bytes.into());
    Ok(response)
}

fn csv(export: CsvExport) -> Response {
    download(CSV, &export.file_name, export.index, export.write)
}
