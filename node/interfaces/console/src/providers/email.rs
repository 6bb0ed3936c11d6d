//! The mail server, the sender, the merchant's copies, and test emails.

use axum::response::{IntoResponse, Response};
use serde_json::json;
use shop::email::EmailSettings;
use shop::storefront::storefront;
use shopnode_api_types::email_settings::{EMAIL_KINDS, patch_email_settings};
use shopnode_api_types::storefront::StorefrontView;
use shopnode_app::providers::email::{find_email_settings, send_test_email, update_email_settings};
use shopnode_app::providers::mail_server::{check_allowed, find_mail_server, set_mail_server};
use shopnode_app::storefront::update_storefront;
use shopnode_gateway::{Call, Problem};

use super::{EMAIL, secrets};
use crate::kit::{Form, Page, Screen, done};

pub async fn find_storefront(call: &Call) -> Result<StorefrontView, Problem> {
    Ok(call.read_records(|view| Ok(StorefrontView::from(storefront(view)?))).await?.value)
}

pub async fn has_sender(call: &Call) -> Result<bool, Problem> {
    let is_configured = call.app.connections.configured_sender().is_some();
    Ok(is_configured || find_email_settings(call).await?.value.sender.address.is_some())
}

pub async fn show(page: Page) -> Result<Screen, Problem> {
    let call = &page.call;
    let app = &page.call.app;
    let content = json!({
        "email": find_email_settings(call).await?.value,
        "server": find_mail_server(call).await?.value,
        "storefront": find_storefront(call).await?,
        "configured_sender": app.connections.configured_sender(),
        "sends_email": app.sends_email(),
        "has_sender": has_sender(call).await?,
        "kinds": EMAIL_KINDS,
    });
    Ok(page.show("providers/email.html", content).and(secrets(&page)))
}

pub async fn save(page: Page, form: Form) -> Response {
    let saved = async {
        if form.text("_form") == "copies" {
            update_storefront(&form.call, form.json()?, form.fingerprint).await?;
        } else {
            let patch = form.patch(&find_email_settings(&form.call).await?.value)?;
            update_email_settings(&form.call, patch, form.fingerprint).await?;
        }
        Ok(done(EMAIL, "saved"))
    };
    form.submit(saved, show(page)).await
}

pub async fn set_server(page: Page, form: Form) -> Response {
    let saved = async {
        if form.text("_form") == "remove" {
            set_mail_server(&form.call, None, form.fingerprint).await?;
            return Ok(done(EMAIL, "deleted"));
        }
        // A shop without a sender asks for one in this form. It is checked before the server is stored.
        let sender = Some(form.text("_from")).filter(|address| !address.is_empty());
        let sender = sender.map(|address| json!({"sender": {"address": address}}));
        if let Some(patch) = &sender {
            let checked = patch_email_settings(&EmailSettings::default(), patch.clone());
            checked.map_err(|wrong| Problem::from(wrong).renamed("/sender/address", "/_from"))?;
        }
        check_allowed(&form.call, form.text("host")).await?;
        set_mail_server(&form.call, Some(form.read()?), form.fingerprint).await?;
        if let Some(patch) = sender {
            form.mark_partly_saved();
            let fingerprint = form.call.fingerprint(form.text("_from").as_bytes());
            update_email_settings(&form.step("sender")?, patch, fingerprint).await?;
        }
        Ok(done(EMAIL, "server"))
    };
    form.submit(saved, show(page)).await
}

pub async fn test(page: Page, form: Form) -> Result<Response, Problem> {
    let sent = async { send_test_email(&form.call, form.read()?).await }.await;
    let screen = show(page).await?;
    Ok(match sent {
        Ok(result) => screen.and(json!({"test": result})).with_form(&form, None).into_response(),
        Err(problem) => screen.with_form(&form, Some(problem)).into_response(),
    })
}
