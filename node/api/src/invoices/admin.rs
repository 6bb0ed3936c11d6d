//! Routes for all invoices and credit notes, for staff.

use axum::response::Response;
use shop::ids::{InvoiceId, OrderId};
use shop::user::Scope;
use shopnode_api_types::Page;
use shopnode_api_types::invoice::{InvoiceView, InvoicesQuery, IssueInvoiceInput};
use shopnode_app::invoices::files::{ZIP, export_invoices, invoice_pdf, invoice_xml};
use shopnode_app::invoices::list::list_invoices;
use shopnode_app::invoices::{find_invoice, issue_invoice, resend_invoice};
use shopnode_gateway::{Call, Empty, File, MaybeJson, Policy, Problem, Query, Routes, download, routes};

use crate::names::Named;

pub fn routes(routes: Routes) -> Routes {
    let (read, write) = (Policy::only(Scope::OrdersRead), Policy::only(Scope::OrdersWrite));
    routes
        .add(routes!(list), read)
        .add(routes!(get), read)
        .add(routes!(pdf), read.download())
        .add(routes!(xml), read.download())
        .add(routes!(archive), read.download())
        .add(routes!(issue), write.key_required())
        .add(routes!(resend), write.key_required())
}

/// Lists invoices and credit notes, newest first.
///
/// With `kind`, a page can be short or empty and still have a next page.
#[utoipa::path(
    get, path = "/admin/v1/invoices", tag = "invoices", operation_id = "list_invoices",
    params(InvoicesQuery),
    responses((status = 200, description = "Invoices and credit notes", body = Page<InvoiceView>))
)]
async fn list(call: Call, Query(query): Query<InvoicesQuery>) -> Result<Response, Problem> {
    list_invoices(&call, &query).await?.answer()
}

/// Returns an invoice or a credit note.
#[utoipa::path(
    get, path = "/admin/v1/invoices/{id}", tag = "invoices", operation_id = "get_invoice",
    params(Named<InvoiceId>),
    responses((status = 200, description = "The document", body = InvoiceView))
)]
async fn get(call: Call, Named(id): Named<InvoiceId>) -> Result<Response, Problem> {
    find_invoice(&call, id).await?.answer()
}

/// Returns an invoice or a credit note as PDF/A-3 with embedded Factur-X data.
#[utoipa::path(
    get, path = "/admin/v1/invoices/{id}/pdf", tag = "invoices", operation_id = "get_invoice_pdf",
    params(Named<InvoiceId>),
    responses((status = 200, description = "The file", body = String, content_type = "application/pdf"))
)]
async fn pdf(call: Call, Named(id): Named<InvoiceId>) -> Result<File, Problem> {
    invoice_pdf(&call, id).await
}

/// Returns an invoice or a credit note as a Cross Industry Invoice (EN 16931).
#[utoipa::path(
    get, path = "/admin/v1/invoices/{id}/xml", tag = "invoices", operation_id = "get_invoice_xml",
    params(Named<InvoiceId>),
    responses(
        (status = 200, description = "The file", body = String, content_type = "application/xml"),
        (status = 409, description = "EN 16931 cannot express this document", body = shopnode_api_types::Problem, content_type = "application/problem+json")
    )
)]
async fn xml(call: Call, Named(id): Named<InvoiceId>) -> Result<File, Problem> {
    invoice_xml(&call, id).await
}

/// Exports up to 50,000 invoices and credit notes as a ZIP archive of PDFs.
///
/// It accepts the filters of the list, without `limit` and `cursor`, and requires `customers:read`. The archive has the folders
/// `invoices`, `credit-notes` and `test`.
#[utoipa::path(
    get, path = "/admin/v1/exports/invoices", tag = "invoices", operation_id = "export_invoices",
    params(InvoicesQuery),
    responses((status = 200, description = "The file", body = String, content_type = "application/zip"))
)]
async fn archive(call: Call, Query(query): Query<InvoicesQuery>) -> Result<Response, Problem> {
    let archive = export_invoices(&call, &query).await?;
    Ok(download(ZIP, &archive.file_name, archive.index, archive.write))
}

/// Invoices all of an order now, or replaces its invoices, and emails the customer.
///
/// Use it for an order from before invoices were switched on, for a buyer who pays against an invoice, or with `replace` after
/// correcting the billing address.
#[utoipa::path(
    post, path = "/admin/v1/orders/{id}/invoices", tag = "invoices", operation_id = "issue_invoice",
    params(Named<OrderId>),
    request_body = Option<IssueInvoiceInput>,
    responses((status = 201, description = "The new documents, oldest first", body = Page<InvoiceView>))
)]
async fn issue(
    call: Call,
    Named(order): Named<OrderId>,
    body: MaybeJson<IssueInvoiceInput>,
) -> Result<Response, Problem> {
    let (done, data) = issue_invoice(&call, order, body.value.unwrap_or_default(), body.fingerprint).await?;
    let location = data.last().map(|last| format!("/admin/v1/invoices/{}", last.id)).unwrap_or_default();
    done.created(&location, &Page { data, next_cursor: None })
}

/// Emails an invoice or a credit note to the address that its order has now.
#[utoipa::path(
    post, path = "/admin/v1/invoices/{id}/resend", tag = "invoices", operation_id = "resend_invoice",
    params(Named<InvoiceId>),
    request_body = Option<Empty>,
    responses((status = 204, description = "The email is queued"))
)]
async fn resend(
    call: Call,
    Named(id): Named<InvoiceId>,
    body: MaybeJson<Empty>,
) -> Result<Response, Problem> {
    Ok(resend_invoice(&call, id, body.fingerprint).await?.no_content())
}
