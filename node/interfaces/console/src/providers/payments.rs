//! Stripe, and the rules for paying.

use axum::response::{IntoResponse, Response};
use serde_json::{Value, json};
use shop::providers::health::stripe_health;
use shop::settings::settings;
use shopnode_api_types::connections::ConnectionView;
use shopnode_api_types::providers::StripeInput;
use shopnode_api_types::settings::SettingsView;
use shopnode_app::providers::stripe::{check_stripe, connect_stripe, disconnect_stripe, find_stripe};
use shopnode_app::providers::stripe_webhook::EVENTS;
use shopnode_app::settings::update_settings;
use shopnode_gateway::{Call, Problem};

use super::email::has_sender;
use super::{EMAIL, PAYMENTS, secrets};
use crate::kit::{Form, Page, Screen, done, keyed};

pub async fn find_settings(call: &Call) -> Result<SettingsView, Problem> {
    Ok(call.read_records(|view| Ok(SettingsView::from(&settings(view)?))).await?.value)
}

pub async fn show(page: Page) -> Result<Screen, Problem> {
    let health = page.call.read_records(|view| Ok(stripe_health(view)?)).await?.value;
    let now = page.call.app.clock.now();
    let connected = Vec::from_iter(
        (page.call.app.connected().iter())
            .filter(|connection| connection.payments.is_some())
            .map(|connection| (ConnectionView::from(connection.clone()), connection.failing(now).is_some())),
    );
    let providers = page.call.app.providers();
    let content = json!({
        "connected": connected,
        "refusal": health.refusal(now).map(|refusal| &refusal.message),
        "last_event_at": health.last_event_at,
        "events": EVENTS,
        "stripe": find_stripe(&page.call).await?.value,
        "settings": find_settings(&page.call).await?,
        "has_sandbox": providers.sandbox && !providers.has_live_connection,
    });
    Ok(page.show("providers/payments.html", content).and(secrets(&page)))
}

pub async fn save(page: Page, form: Form) -> Response {
    let saved = async {
        let patch = form.patch(&find_settings(&form.call).await?)?;
        update_settings(&form.call, patch, form.fingerprint).await?;
        Ok(done(PAYMENTS, "saved"))
    };
    form.submit(saved, show(page)).await
}

pub async fn set_stripe(page: Page, form: Form) -> Result<Response, Problem> {
    let mut unfinished = None;
    let saved = async {
        if form.text("_form") == "disconnect" {
            disconnect_stripe(&form.call).await?;
            return Ok(done(PAYMENTS, "disconnected"));
        }
        // An unchanged publishable key must not pass to another account.
        let is_changed = form.changes()?.iter().any(|change| change.name == "publishable_key");
        let publishable_key = is_changed.then(|| form.text("publishable_key").to_owned());
        let is_first = find_stripe(&form.call).await?.value.account.is_none();
        let input = StripeInput { publishable_key, ..form.read()? };
        let (_, view) = connect_stripe(&form.call, input, form.fingerprint).await?;
        let mut checked = checked(&form.call).await;
        let can_charge =
            checked["check"]["charges_enabled"] == true || checked["check"]["account"]["is_live"] == false;
        if view.webhook_failure.is_some() || !can_charge {
            checked["webhook_failure"] = json!(view.webhook_failure.as_ref().map(keyed));
            unfinished = Some(checked);
        }
        // Whoever pays expects a confirmation, so a new shop goes on to its email.
        let goes_on = is_first
            && view.has_webhook_secret
            && !(form.call.app.sends_email() && has_sender(&form.call).await?);
        Ok(done(if goes_on { EMAIL } else { PAYMENTS }, "connected"))
    };
    let response = form.submit(saved, show(page.clone())).await;
    // A redirect would lose Stripe's message.
    Ok(match unfinished {
        Some(notices) => show(page).await?.and(notices).into_response(),
        None => response,
    })
}

pub async fn check(page: Page, form: Form) -> Result<Response, Problem> {
    let checked = checked(&form.call).await;
    Ok(show(page).await?.and(checked).into_response())
}

async fn checked(call: &Call) -> Value {
    match check_stripe(call).await {
        Ok(check) => json!({"check": check}),
        Err(problem) => json!({"check_failure": keyed(problem.detail())}),
    }
}
