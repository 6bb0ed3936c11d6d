//! Routes for webhook endpoints.

use http::StatusCode;
use shop::webhook::{DeleteWebhook, ReplayWebhook, ResendWebhook};
use shopnode_app::webhooks::{
    create_webhook, find_webhook, list_deliveries, list_webhooks, rotate_webhook_secret, update_webhook,
};
use shopnode_gateway::{Tagged, expected_revision};
use shopnode_operations as op;

use crate::adapter::Api;

pub fn routes(api: &mut Api) {
    api.add(op::ListWebhooks, async |call, ()| list_webhooks(&call).await?.answer());
    api.add(op::CreateWebhook, async |call, body| {
        let (done, created) = create_webhook(&call, body.value, body.fingerprint).await?;
        done.created(&format!("/admin/v1/webhooks/{}", created.id), &created)
    });
    api.add(op::GetWebhook, async |call, id| {
        let seen = find_webhook(&call, id).await?;
        // Never 304, because the progress changes without the revision.
        seen.answer()?.tagged(seen.value.revision)
    });
    api.add(op::UpdateWebhook, async |call, (id, body)| {
        let expected = expected_revision(&call.headers)?;
        let (done, view) = update_webhook(&call, id, expected, body.value, body.fingerprint).await?;
        done.answer(StatusCode::OK, &view)?.tagged(view.revision)
    });
    api.add(op::DeleteWebhook, async |call, id| {
        Ok(call.execute(DeleteWebhook { id }, call.no_body()).await?.no_content())
    });
    api.add(op::ListWebhookDeliveries, async |call, (id, query)| {
        list_deliveries(&call, id, query).await?.answer()
    });
    api.add(op::ResendWebhook, async |call, (id, body)| {
        Ok(call
            .execute(ResendWebhook { id, event: body.value.event_id }, body.fingerprint)
            .await?
            .no_content())
    });
    api.add(op::ReplayWebhook, async |call, (id, body)| {
        Ok(call.execute(ReplayWebhook { id, since: body.value.since }, body.fingerprint).await?.no_content())
    });
    api.add(op::RotateWebhookSecret, async |call, (id, body)| {
        let (done, secret) =
            rotate_webhook_secret(&call, id, body.value.unwrap_or_default(), body.fingerprint).await?;
        done.answer(StatusCode::OK, &secret)
    });
}
