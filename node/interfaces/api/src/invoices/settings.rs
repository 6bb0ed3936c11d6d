//! Routes for the settings of invoices.

use http::StatusCode;
use shopnode_app::invoices::settings::{invoice_settings, sample_pdf, update_invoice_settings};
use shopnode_gateway::Tagged;
use shopnode_operations as op;

use crate::adapter::Api;

pub fn routes(api: &mut Api) {
    api.add(op::GetInvoiceSettings, async |call, ()| {
        // The next numbers change within a revision, so there is no 304.
        let seen = invoice_settings(&call).await?;
        seen.answer()?.tagged(seen.value.revision)
    });
    api.add(op::PatchInvoiceSettings, async |call, body| {
        let (done, view) = update_invoice_settings(&call, body.value, body.fingerprint).await?;
        done.answer(StatusCode::OK, &view)?.tagged(view.revision)
    });
    api.add(op::GetSampleInvoice, async |call, ()| sample_pdf(&call).await);
}
