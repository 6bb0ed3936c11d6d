//! Downloads a list as a CSV file. The query is that of the list in the API.

use axum::response::Response;
use shopnode_app::catalog::members::with_whole_collection;
use shopnode_app::exports::{
    CsvExport, export_collections, export_customers, export_order_lines, export_orders, export_products,
    export_stock,
};
use shopnode_files::export::CSV;
use shopnode_gateway::{Problem, Routes, download};
use shopnode_operations::{self as op, Operation};

use crate::kit::{ConsoleRoutes, Page};

/// A file has all pages of its list.
const PAGING: &[&str] = &["cursor", "limit"];

pub fn routes(routes: Routes) -> Routes {
    routes
        .get("/console/exports/orders", orders, op::ExportOrders.rights().download())
        .get("/console/exports/order-lines", order_lines, op::ExportOrderLines.rights().download())
        .get("/console/exports/customers", customers, op::ExportCustomers.rights().download())
        .get("/console/exports/products", products, op::ExportProducts.rights().download())
        .get("/console/exports/collections", collections, op::ExportCollections.rights().download())
        .get("/console/exports/stock", stock, op::ExportStock.rights().download())
}

async fn orders(page: Page) -> Result<Response, Problem> {
    export_orders(&page.call, page.query(PAGING)?).await.map(csv)
}

async fn order_lines(page: Page) -> Result<Response, Problem> {
    export_order_lines(&page.call, page.query(PAGING)?).await.map(csv)
}

async fn customers(page: Page) -> Result<Response, Problem> {
    export_customers(&page.call, page.query(PAGING)?).await.map(csv)
}

async fn products(page: Page) -> Result<Response, Problem> {
    let query = Box::pin(with_whole_collection(&page.call, page.query(PAGING)?)).await?;
    export_products(&page.call, query).await.map(csv)
}

async fn collections(page: Page) -> Result<Response, Problem> {
    export_collections(&page.call).await.map(csv)
}

async fn stock(page: Page) -> Result<Response, Problem> {
    export_stock(&page.call, page.query(PAGING)?).await.map(csv)
}

pub(crate) fn csv(export: CsvExport) -> Response {
    download(CSV, &export.file_name, export.index, export.write)
}
