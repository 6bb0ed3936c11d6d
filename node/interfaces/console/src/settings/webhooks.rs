//! Webhook endpoints and their delivery logs.

use axum::response::Response;
use serde_json::json;
use shop::Private;
use shop::ids::WebhookId;
use shop::webhook::{DeleteWebhook, ReplayWebhook, ResendWebhook};
use shopnode_api_types::IfMatch;
use shopnode_api_types::webhook::{WebhookPatch, WebhookReplay};
use shopnode_app::webhooks::{
    create_webhook, find_webhook, list_deliveries, list_webhooks, rotate_webhook_secret, update_webhook,
};
use shopnode_gateway::{PathId, Problem};

use super::{unknown_action, with_secret};
use crate::kit::{Form, Page, Screen, done};

pub const LIST: &str = "/console/settings/webhooks";

pub async fn list(page: Page) -> Result<Screen, Problem> {
    Ok(page.show("settings/webhooks.html", json!({"endpoints": list_webhooks(&page.call).await?.value.data})))
}

pub async fn create(page: Page, form: Form) -> Result<Response, Problem> {
    let made =
        async { Ok(json!({"created": create_webhook(&form.call, form.read()?, form.fingerprint).await?.1})) };
    let made = made.await;
    Ok(with_secret(list(page).await?, &form, made))
}

pub async fn show(page: Page, PathId(id): PathId<WebhookId>) -> Result<Screen, Problem> {
    let endpoint = find_webhook(&page.call, id).await?.value;
    let deliveries = list_deliveries(&page.call, id, page.query(&[])?).await?.value;
    Ok(page.show("settings/webhook.html", json!({"it": endpoint, "deliveries": deliveries})))
}

pub async fn change(page: Page, PathId(id): PathId<WebhookId>, form: Form) -> Result<Response, Problem> {
    let call = &form.call;
    let fingerprint = form.fingerprint;
    if form.action() == "rotate" {
        let made = async {
            Ok(json!({"rotated": rotate_webhook_secret(call, id, form.read()?, fingerprint).await?.1}))
        };
        let made = made.await;
        return Ok(with_secret(show(page, PathId(id)).await?, &form, made));
    }
    let changed = async {
        match form.action() {
            "edit" => {
                let expected = IfMatch::OneOf(vec![form.parse("_revision")?]);
                update_webhook(call, id, expected, form.read()?, fingerprint).await?;
                return Ok(done(&call.path, "saved"));
            }
            "remove_header" => {
                let patch = WebhookPatch { header: Some(Private::default()), ..WebhookPatch::default() };
                update_webhook(call, id, IfMatch::Any, patch, fingerprint).await?;
                return Ok(done(&call.path, "saved"));
            }
            "delete" => {
                call.execute(DeleteWebhook { id }, fingerprint).await?;
                return Ok(done(LIST, "deleted"));
            }
            "resend" => call.execute(ResendWebhook { id, event: form.parse("_id")? }, fingerprint).await?,
            "replay" => {
                call.execute(ReplayWebhook { id, since: form.read::<WebhookReplay>()?.since }, fingerprint)
                    .await?
            }
            _ => return Err(unknown_action()),
        };
        Ok(done(&call.path, "queued"))
    };
    Ok(form.submit(changed, show(page, PathId(id))).await)
}
