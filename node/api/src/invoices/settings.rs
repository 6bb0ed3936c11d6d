//! Routes for the settings of invoices.

use axum::response::Response;
use http::StatusCode;
use serde_json::Value;
use shop::user::Scope;
use shopnode_api_types::invoice::InvoiceSettingsView;
use shopnode_app::invoices::settings::{invoice_settings, sample_pdf, update_invoice_settings};
use shopnode_gateway::{Call, File, Json, Policy, Problem, Routes, Tagged, routes};

pub fn routes(routes: Routes) -> Routes {
    let policy = Policy::only(Scope::SettingsWrite);
    routes
        .add(routes!(get), policy)
        .add(routes!(patch), policy.conditional())
        .add(routes!(sample), policy.download())
}

/// Returns the settings of invoices, and the next numbers.
#[utoipa::path(
    get, path = "/admin/v1/invoice-settings", tag = "invoices", operation_id = "get_invoice_settings",
    responses((status = 200, description = "The settings", body = InvoiceSettingsView))
)]
async fn get(call: Call) -> Result<Response, Problem> {
    // The next numbers change within a revision, so there is no 304.
    let seen = invoice_settings(&call).await?;
    seen.answer()?.tagged(seen.value.revision)
}

/// Updates the settings of invoices with a JSON merge patch (RFC 7396).
///
/// Documents that are issued do not change.
#[utoipa::path(
    patch, path = "/admin/v1/invoice-settings", tag = "invoices", operation_id = "patch_invoice_settings",
    request_body(content = InvoiceSettingsView, content_type = "application/merge-patch+json", description = "The fields to update; null resets a field"),
    responses((status = 200, description = "The updated settings", body = InvoiceSettingsView))
)]
async fn patch(call: Call, body: Json<Value>) -> Result<Response, Problem> {
    let (done, view) = update_invoice_settings(&call, body.value, body.fingerprint).await?;
    done.answer(StatusCode::OK, &view)?.tagged(view.revision)
}

/// Returns the PDF of an invoice for an invented order. It uses up no number.
#[utoipa::path(
    get, path = "/admin/v1/invoice-settings/sample", tag = "invoices", operation_id = "get_sample_invoice",
    responses(
        (status = 200, description = "The file", body = String, content_type = "application/pdf"),
        (status = 409, description = "The seller's details are incomplete", body = shopnode_api_types::Problem, content_type = "application/problem+json")
    )
)]
async fn sample(call: Call) -> Result<File, Problem> {
    sample_pdf(&call).await
}
