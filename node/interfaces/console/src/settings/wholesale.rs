//! What the shop hides from the public, and the customer groups that see it.

use axum::response::Response;
use serde_json::json;
use shop::settings::settings;
use shopnode_api_types::settings::SettingsView;
use shopnode_app::settings::update_settings;
use shopnode_gateway::{Call, Problem};

use crate::kit::{Form, Page, Screen, done};

pub const PATH: &str = "/console/settings/wholesale";

async fn read(call: &Call) -> Result<SettingsView, Problem> {
    Ok(call.read_records(|view| Ok(SettingsView::from(&settings(view)?))).await?.value)
}

pub async fn show(page: Page) -> Result<Screen, Problem> {
    let content =
        json!({"settings": read(&page.call).await?, "has_accounts": page.call.app.customers_sign_in()});
    Ok(page.show("settings/wholesale.html", content))
}

pub async fn save(page: Page, form: Form) -> Response {
    let saved = async {
        let patch = form.patch(&read(&form.call).await?)?;
        update_settings(&form.call, patch, form.fingerprint).await?;
        Ok(done(PATH, "saved"))
    };
    form.submit(saved, show(page)).await
}
