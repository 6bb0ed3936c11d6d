//! The settings of invoices. While the seller is incomplete, the same form completes the shop's details.

use axum::response::Response;
use serde_json::{Value, json};
use shop::storefront::storefront;
use shopnode_app::invoices::settings::{invoice_settings, sample_pdf, update_invoice_settings};
use shopnode_app::storefront::update_storefront;
use shopnode_gateway::{Call, File, Problem};

use crate::kit::{Form, Page, Screen, done};

async fn record(call: &Call) -> Result<Value, Problem> {
    let mut record = json!(invoice_settings(call).await?.value);
    record["identity"] =
        json!(call.read_records(|view| Ok(storefront(view)?)).await?.value.settings.identity);
    Ok(record)
}

pub async fn show(page: Page) -> Result<Screen, Problem> {
    Ok(page.show("invoices/settings.html", json!({"settings": record(&page.call).await?})))
}

pub async fn save(page: Page, form: Form) -> Response {
    let saved = async {
        let mut patch = form.patch(&record(&form.call).await?)?;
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
