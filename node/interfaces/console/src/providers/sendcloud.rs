//! Sendcloud's keys.

use axum::response::Response;
use serde_json::json;
use shopnode_api_types::connections::ConnectionView;
use shopnode_app::providers::sendcloud::connect;
use shopnode_gateway::Problem;

use super::secrets;
use crate::kit::{Form, Page, Screen, done};

pub const PATH: &str = "/console/settings/shipping/sendcloud";
pub const KEYS: &str = "/console/settings/shipping/sendcloud/keys";

pub async fn show(page: Page) -> Result<Screen, Problem> {
    let app = &page.call.app;
    let content = page.call.read_records(|view| {
        let connection = shop::providers::connection(view, "sendcloud")?;
        Ok(json!({
            "is_failing": connection.as_ref().is_some_and(|it| it.failing(app.clock.now()).is_some()),
            "connection": connection.map(ConnectionView::from),
            "sender": shop::label::sender(view, None).ok(),
            "webhook_url": format!("{}/hooks/sendcloud", app.public_base),
        }))
    });
    let content = content.await?.value;
    Ok(page.show("providers/sendcloud.html", content).and(secrets(&page)))
}

pub async fn save(page: Page, form: Form) -> Response {
    let saved = async {
        connect(&form.call, form.read()?, form.fingerprint).await?;
        Ok(done(PATH, "saved"))
    };
    form.submit(saved, show(page)).await
}
