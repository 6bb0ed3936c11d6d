//! Routes that download lists as CSV files, and the read model as an SQLite database.

use std::io::{self, Write};

use axum::response::Response;
use http::header::CONTENT_LENGTH;
use shopnode_app::exports::{
    CsvExport, SqliteExport, export_collections, export_csv, export_customers, export_order_lines,
    export_orders, export_products, export_sqlite, export_stock,
};
use shopnode_files::export::{self, CSV, SQLITE};
use shopnode_gateway::download;
use shopnode_operations as op;
use shopnode_sql::export::{each_gift_card, each_payment};

use crate::adapter::Api;

pub fn routes(api: &mut Api) {
    api.add(op::ExportOrders, async |call, query| Ok(csv(export_orders(&call, query).await?)));
    api.add(op::ExportOrderLines, async |call, query| Ok(csv(export_order_lines(&call, query).await?)));
    api.add(op::ExportCustomers, async |call, query| Ok(csv(export_customers(&call, query).await?)));
    api.add(op::ExportProducts, async |call, query| Ok(csv(export_products(&call, query).await?)));
    api.add(op::ExportCollections, async |call, ()| Ok(csv(export_collections(&call).await?)));
    api.add(op::ExportStock, async |call, query| Ok(csv(export_stock(&call, query).await?)));
    api.add(op::ExportPayments, async |call, query| {
        Ok(csv(
            export_csv(&call, &export::PAYMENTS, move |db, add| each_payment(db, query.status, add)).await?
        ))
    });
    api.add(op::ExportGiftCards, async |call, ()| {
        Ok(csv(export_csv(&call, &export::GIFT_CARDS, |db, add| each_gift_card(db, add)).await?))
    });
    api.add(op::ExportSqlite, async |call, ()| {
        let export = export_sqlite(&call).await?;
        let SqliteExport { mut file, bytes, place } = export.value;
        let mut response = download(SQLITE, "shop.sqlite", export.index, move |mut out| {
            let _place = place;
            io::copy(&mut file, &mut out)?;
            out.flush()
        });
        response.headers_mut().insert(CONTENT_LENGTH, bytes.into());
        Ok(response)
    });
}

pub(crate) fn csv(export: CsvExport) -> Response {
    download(CSV, &export.file_name, export.index, export.write)
}
