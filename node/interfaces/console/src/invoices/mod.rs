//! Invoices and credit notes: their list, their files, and what an order's page does with them.

pub mod country;
mod fonts;
mod settings;

use axum::response::Response;
use serde_json::json;
use shop::ids::{InvoiceId, OrderId};
use shop::invoice::{IssueOn, invoicing};
use shopnode_api_types::invoice::IssueInvoiceInput;
use shopnode_app::invoices::files::{ZIP, export_invoices, invoice_pdf, invoice_xml};
use shopnode_app::invoices::list::list_invoices;
use shopnode_app::invoices::{invoices_of_order, issue_invoice, resend_invoice};
use shopnode_app::orders::update_order;
use shopnode_gateway::{Call, File, PathId, Problem, Routes, download};
use shopnode_operations::{self as op, Operation};

use crate::kit::{ConsoleRoutes, Form, Page, Screen, done};
use crate::orders::order_screen;

pub fn routes(routes: Routes) -> Routes {
    fonts::routes(routes)
        .get("/console/invoices", list, op::ListInvoices)
        .get("/console/exports/invoices", archive, op::ExportInvoices.rights().download())
        .get("/console/invoices/{id}/pdf", pdf, op::GetInvoicePdf.rights().download())
        .get("/console/invoices/{id}/xml", xml, op::GetInvoiceXml.rights().download())
        .post("/console/orders/{id}/invoices", change, op::IssueInvoice)
        .post("/console/orders/{id}/purchase-order", set_purchase_order, op::PatchOrder)
        .get("/console/settings/invoices", settings::show, op::GetInvoiceSettings)
        .post("/console/settings/invoices", settings::save, op::PatchInvoiceSettings)
        .get("/console/settings/invoices/sample", settings::sample, op::GetSampleInvoice.rights().download())
}

async fn are_on(call: &Call) -> Result<bool, Problem> {
    Ok(call.read_records(|view| Ok(invoicing(view)?)).await?.value.settings.issue_on != IssueOn::Never)
}

async fn list(page: Page) -> Result<Screen, Problem> {
    let found = async { Ok(json!({"list": list_invoices(&page.call, &page.query(&[])?).await?.value})) };
    let are_on = are_on(&page.call).await?;
    Ok(page.list("invoices/list.html", found.await)?.and(json!({"are_on": are_on})))
}

async fn archive(page: Page) -> Result<Response, Problem> {
    let archive = export_invoices(&page.call, &page.query(&["cursor", "limit"])?).await?;
    Ok(download(ZIP, &archive.file_name, archive.index, archive.write))
}

async fn pdf(page: Page, PathId(id): PathId<InvoiceId>) -> Result<File, Problem> {
    invoice_pdf(&page.call, id).await
}

async fn xml(page: Page, PathId(id): PathId<InvoiceId>) -> Result<File, Problem> {
    invoice_xml(&page.call, id).await
}

/// Returns what the card on an order's page shows.
pub async fn card(call: &Call, order: OrderId) -> Result<serde_json::Value, Problem> {
    let documents = invoices_of_order(call, order).await?.value;
    let invoiced: i64 = documents.iter().map(|document| document.kind.sign() * document.total.amount).sum();
    Ok(json!({"invoicing": {"documents": documents, "invoiced": invoiced, "is_on": are_on(call).await?}}))
}

async fn change(page: Page, PathId(order): PathId<OrderId>, form: Form) -> Response {
    let changed = async {
        let what = if form.text("resend").is_empty() {
            let input = IssueInvoiceInput { replace: !form.text("replace").is_empty() };
            issue_invoice(&form.call, order, input, form.fingerprint).await?;
            "invoiced"
        } else {
            resend_invoice(&form.call, form.parse("resend")?, form.fingerprint).await?;
            "resent"
        };
        Ok(done(format!("/console/orders/{order}"), what))
    };
    form.submit(changed, order_screen(page, order)).await
}

async fn set_purchase_order(page: Page, PathId(order): PathId<OrderId>, form: Form) -> Response {
    let saved = async {
        let patch = json!({"details": {"purchase_order": form.text("details/purchase_order")}});
        update_order(&form.step("details")?, order, patch, form.fingerprint).await?;
        Ok(done(format!("/console/orders/{order}"), "saved"))
    };
    form.submit(saved, order_screen(page, order)).await
}
