//! Routes for all invoices and credit notes, for staff.

use shopnode_api_types::Page;
use shopnode_app::invoices::files::{ZIP, export_invoices, invoice_pdf, invoice_xml};
use shopnode_app::invoices::list::list_invoices;
use shopnode_app::invoices::{find_invoice, issue_invoice, resend_invoice};
use shopnode_gateway::download;
use shopnode_operations as op;

use crate::adapter::Api;

pub fn routes(api: &mut Api) {
    api.add(op::ListInvoices, async |call, query| list_invoices(&call, &query).await?.answer());
    api.add(op::GetInvoice, async |call, id| find_invoice(&call, id).await?.answer());
    api.add(op::GetInvoicePdf, async |call, id| invoice_pdf(&call, id).await);
    api.add(op::GetInvoiceXml, async |call, id| invoice_xml(&call, id).await);
    api.add(op::ExportInvoices, async |call, query| {
        let archive = export_invoices(&call, &query).await?;
        Ok(download(ZIP, &archive.file_name, archive.index, archive.write))
    });
    api.add(op::IssueInvoice, async |call, (order, body)| {
        let (done, data) =
            issue_invoice(&call, order, body.value.unwrap_or_default(), body.fingerprint).await?;
        let location = data.last().map(|last| format!("/admin/v1/invoices/{}", last.id)).unwrap_or_default();
        done.created(&location, &Page { data, next_cursor: None })
    });
    api.add(op::ResendInvoice, async |call, (id, body)| {
        Ok(resend_invoice(&call, id, body.fingerprint).await?.no_content())
    });
}
