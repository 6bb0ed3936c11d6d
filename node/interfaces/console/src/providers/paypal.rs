//! The credentials for PayPal.

use axum::response::Response;
use serde_json::json;
use shop::providers::connection;
use shopnode_api_types::connections::ConnectionView;
use shopnode_api_types::paypal::PayPalInput;
use shopnode_app::providers::paypal::{NAME, connect_paypal};
use shopnode_gateway::Problem;

use super::secrets;
use crate::kit::{Form, Page, Screen, done};

pub const PAGE: &str = "/console/settings/payments/paypal";

pub async fn show(page: Page) -> Result<Screen, Problem> {
    let app = &page.call.app;
    let currency = page.settings.currency;
    let stored = page.call.read_records(|view| Ok(connection(view, NAME)?)).await?.value;
    let rules = stored.as_ref().and_then(|stored| stored.payments.as_ref());
    let lacks_currency = rules.is_some_and(|rules| rules.currencies.iter().all(|it| it.currency != currency));
    let content = json!({
        "lacking_currency": lacks_currency.then_some(currency),
        "failure": stored.as_ref().and_then(|it| it.failing(app.clock.now())).map(|(_, it)| &it.message),
        "base_url": app.connections.config.payments.paypal.base_url.as_ref().map(ToString::to_string),
        "has_sandbox": app.providers().sandbox,
        "paypal": stored.clone().map(ConnectionView::from),
    });
    Ok(page.show("providers/paypal.html", content).and(secrets(&page)))
}

pub async fn connect(page: Page, form: Form) -> Response {
    let saved = async {
        let secret = Some(form.text("secret").to_owned()).filter(|secret| !secret.is_empty());
        let input = PayPalInput {
            client_id: Some(form.text("client_id").to_owned()),
            secret: secret.map(shop::Private),
            is_live: Some(form.text("environment") != "sandbox"),
        };
        connect_paypal(&form.call, input, form.fingerprint).await?;
        Ok(done(PAGE, "connected"))
    };
    form.submit(saved, show(page)).await
}
