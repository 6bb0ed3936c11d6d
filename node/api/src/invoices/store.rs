//! Routes for the invoices and credit notes of a client's, a customer's or a guest's own orders.

use axum::response::Response;
use http::StatusCode;
use shop::ids::{InvoiceId, OrderId};
use shop::user::Scope;
use shopnode_api_types::Page;
use shopnode_api_types::invoice::InvoiceView;
use shopnode_app::invoices::files::own_invoice_pdf;
use shopnode_app::invoices::own_invoices;
use shopnode_gateway::{Call, Field, File, PathId, PathIds, Policy, Problem, Routes, json, routes};

pub fn routes(routes: Routes) -> Routes {
    let policy = Policy::guest_or(Scope::OrdersPlace).looks_at(&[Field::OrderToken]);
    routes.add(routes!(list), policy).add(routes!(pdf), policy.download())
}

/// Lists the invoices and credit notes of one of the caller's own orders in one page, oldest first.
#[utoipa::path(
    get, path = "/store/v1/orders/{id}/invoices", tag = "store", operation_id = "list_own_invoices",
    params(("id" = OrderId, Path)),
    responses((status = 200, description = "The documents. An erased order has none", body = Page<InvoiceView>))
)]
async fn list(call: Call, PathId(order): PathId<OrderId>) -> Result<Response, Problem> {
    let seen = own_invoices(&call, order).await?;
    let data = seen.value.iter().map(|(id, invoice)| InvoiceView::of(*id, invoice)).collect();
    json(StatusCode::OK, &Page { data, next_cursor: None }, Some(seen.index))
}

/// Returns an invoice or a credit note of one of the caller's own orders as PDF.
#[utoipa::path(
    get, path = "/store/v1/orders/{id}/invoices/{invoice_id}/pdf", tag = "store", operation_id = "get_own_invoice_pdf",
    params(("id" = OrderId, Path), ("invoice_id" = InvoiceId, Path)),
    responses((status = 200, description = "The file", body = String, content_type = "application/pdf"))
)]
async fn pdf(call: Call, PathIds(order, id): PathIds<OrderId, InvoiceId>) -> Result<File, Problem> {
    own_invoice_pdf(&call, order, id).await
}
