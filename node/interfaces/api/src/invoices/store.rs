//! Routes for the invoices and credit notes of a client's, a customer's or a guest's own orders.

use http::StatusCode;
use shopnode_api_types::Page;
use shopnode_api_types::invoice::InvoiceView;
use shopnode_app::invoices::files::own_invoice_pdf;
use shopnode_app::invoices::own_invoices;
use shopnode_gateway::json;
use shopnode_operations as op;

use crate::adapter::Api;

pub fn routes(api: &mut Api) {
    api.add(op::ListOwnInvoices, async |call, order| {
        let seen = own_invoices(&call, order).await?;
        let data = seen.value.iter().map(|(id, invoice)| InvoiceView::of(*id, invoice)).collect();
        json(StatusCode::OK, &Page { data, next_cursor: None }, Some(seen.index))
    });
    api.add(op::GetOwnInvoicePdf, async |call, (order, id)| own_invoice_pdf(&call, order, id).await);
}
