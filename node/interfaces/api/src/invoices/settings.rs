//! Routes for the settings of invoices.

use axum::extract::FromRequest;
use http::StatusCode;
use shopnode_api_types::Page;
use shopnode_app::invoices::fonts::{add_font, list_fonts, remove_font};
use shopnode_app::invoices::settings::{invoice_settings, sample_pdf, update_invoice_settings};
use shopnode_gateway::{FileBody, Tagged, json};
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
    api.add(op::ListInvoiceFonts, async |call, ()| {
        let seen = list_fonts(&call).await?;
        json(StatusCode::OK, &Page { data: seen.value, next_cursor: None }, Some(seen.index))
    });
    api.add(op::AddInvoiceFont, async |call, request| {
        let FileBody(file, _turn) = FileBody::from_request(request, &call.app).await?;
        let (done, font) = add_font(&call, file).await?;
        done.answer(StatusCode::CREATED, &font)
    });
    api.add(op::RemoveInvoiceFont, async |call, hash| Ok(remove_font(&call, hash).await?.no_content()));
}
