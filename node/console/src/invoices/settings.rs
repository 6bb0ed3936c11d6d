//! The settings of invoices. While the seller is incomplete, the same form completes the shop's details.

use axum::response::Response;
use serde_json::{Value, json};
use shop::invoice::{IssueOn, NumberKind};
use shop::storefront::storefront;
use shop::version::INVOICE_DETAILS_SINCE;
use shopnode_app::invoices::settings::{invoice_settings, sample_pdf, update_invoice_settings};
use shopnode_app::storefront::update_storefront;
use shopnode_gateway::{Call, File, Problem};

use crate::kit::{Form, Page, Screen, done};

/// The checklist adds this parameter, which preselects invoices on payment.
const SUGGEST: &str = "suggest";

async fn record(call: &Call) -> Result<Value, Problem> {
    let mut record = json!(invoice_settings(call).await?.value);
    record["identity"] =
        json!(call.read_records(|view| Ok(storefront(view)?)).await?.value.settings.identity);
    Ok(record)
}

pub async fn show(page: Page) -> Result<Screen, Problem> {
    let mut settings = record(&page.call).await?;
    let is_suggested = page.parameter(SUGGEST).is_some() && settings["issue_on"] == json!(IssueOn::Never);
    if is_suggested {
        settings["issue_on"] = json!(IssueOn::Payment);
    }
    let country = settings["identity"]["address"]["country"].as_str().or(page.settings.country.as_deref());
    let content = json!({
        "settings": settings, "is_suggested": is_suggested, "country": country,
        "number_name": country.and_then(NumberKind::of).map(NumberKind::name),
        "has_company": page.call.app.health.active_version() >= INVOICE_DETAILS_SINCE,
    });
    Ok(page.show("invoices/settings.html", content))
}

pub async fn save(page: Page, form: Form) -> Response {
    let is_suggested = page.parameter(SUGGEST).is_some();
    let saved = async {
        let mut patch = form.patch(&record(&form.call).await?)?;
        // The form may have suggested another choice than the stored one, which then counts as unchanged.
        if is_suggested && !form.text("issue_on").is_empty() {
            patch["issue_on"] = form.text("issue_on").into();
        }
        if let Some(identity) = patch.as_object_mut().and_then(|patch| patch.remove("identity")) {
            update_storefront(&form.step("seller")?, json!({"identity": identity}), form.fingerprint).await?;
            form.mark_partly_saved();
        }
        update_invoice_settings(&form.call, patch, form.fingerprint).await?;
        Ok(done(&form.call.path, "saved"))
    };
    form.submit(saved, show(page)).await
}

pub async fn sample(page: Page) -> Result<File, Problem> {
    sample_pdf(&page.call).await
}
