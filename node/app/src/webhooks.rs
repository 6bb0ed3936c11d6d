//! Webhook endpoints. As for API clients, a repeated request gets the same secret again.

use shop::broker::{Outcome, queries};
use shop::ids::WebhookId;
use shop::user::Scope;
use shop::webhook::{self, CreateWebhook, RotateWebhookSecret, SECRET_PLACE, UpdateWebhook};
use shop::{Code, Private, input};
use shopnode_api_types::webhook::{
    DeliveriesQuery, WebhookCreated, WebhookDelivery, WebhookInput, WebhookPatch, WebhookRotation,
    WebhookSecret, WebhookView, read_patterns, secret_text,
};
use shopnode_api_types::{Checks, Cursor, IfMatch, Page, item};
use shopnode_gateway::{Call, CommandResult, Problem, ReadResult, unexpected};
use storage::View;

use crate::clients::minted;
use crate::providers::seal;

const DAY_SECONDS: u32 = 86_400;

/// Returns all endpoints.
///
/// # Errors
/// As [`Call::read`].
pub async fn list_webhooks(call: &Call) -> Result<ReadResult<Page<WebhookView>>, Problem> {
    call.read(|view| {
        let all = webhook::endpoints(view)?.into_iter();
        let data = all.map(|(id, endpoint, progress)| WebhookView::of(view, id, endpoint, progress));
        Ok(Page { data: data.collect::<Result<_, _>>()?, next_cursor: None })
    })
    .await
}

/// # Errors
/// `not_found`, and as [`Call::read`].
pub async fn find_webhook(call: &Call, id: WebhookId) -> Result<ReadResult<WebhookView>, Problem> {
    call.read(move |view| shown(view, id)).await
}

fn shown(view: &View<'_>, id: WebhookId) -> Result<WebhookView, Problem> {
    let found = webhook::endpoint(view, id)?;
    let (endpoint, progress) =
        found.ok_or_else(|| Problem::new(Code::NotFound, "webhook endpoint not found"))?;
    Ok(WebhookView::of(view, id, endpoint, progress)?)
}

/// Returns a page of an endpoint's delivery log.
///
/// # Errors
/// `invalid_parameter`, and as [`find_webhook`].
pub async fn list_deliveries(
    call: &Call,
    id: WebhookId,
    query: DeliveriesQuery,
) -> Result<ReadResult<Page<WebhookDelivery>>, Problem> {
    let before = query.cursor.as_ref().map(Cursor::key).transpose()?;
    call.read(move |view| {
        shown(view, id)?;
        let found =
            webhook::deliveries(view, id, query.failed, before, query.limit.unwrap_or_default().get())?;
        Ok(Page::of(found.try_map(|(_, (at, delivery))| WebhookDelivery::of(view, at, delivery))?, |it| it))
    })
    .await
}

/// # Errors
/// `forbidden` without `events:read`, `invalid_value`, and as [`Call::execute`].
pub async fn create_webhook(
    call: &Call,
    WebhookInput { url, events, description }: WebhookInput,
    fingerprint: [u8; 32],
) -> Result<(CommandResult, WebhookCreated), Problem> {
    let fields =
        WebhookPatch { url: Some(url), events: Some(events), description: Some(description), enabled: None };
    let WebhookPatch { url, events, description, .. } = checked(call, fields).await?;
    let (secret, sealed_secret) = new_secret(call, fingerprint)?;
    let (url, events, description) =
        (url.unwrap_or_default(), events.unwrap_or_default(), description.unwrap_or_default());
    let command = CreateWebhook { url, events, description, sealed_secret };
    let done = call.execute(command.clone(), fingerprint).await?;
    let shop::Outcome::Broker(Outcome::Webhook { id }) = done.outcome else {
        return Err(unexpected(&done.outcome));
    };
    let CreateWebhook { url, events, description, .. } = command;
    Ok((done, WebhookCreated { id, url, events, description, secret }))
}

/// # Errors
/// As [`create_webhook`].
pub async fn update_webhook(
    call: &Call,
    id: WebhookId,
    expected: IfMatch,
    patch: WebhookPatch,
    fingerprint: [u8; 32],
) -> Result<(CommandResult, WebhookView), Problem> {
    let WebhookPatch { url, events, description, enabled } = checked(call, patch).await?;
    let command = UpdateWebhook { id, if_revision: None, url, events, description, is_enabled: enabled };
    let done = call
        .execute_if_match(expected, command, fingerprint, |command, revision| command.if_revision = revision)
        .await?;
    let view = call.read_after(done.index, move |view| shown(view, id)).await?.value;
    Ok((done, view))
}

/// # Errors
/// `invalid_value`, and as [`Call::execute`].
pub async fn rotate_webhook_secret(
    call: &Call,
    id: WebhookId,
    rotation: WebhookRotation,
    fingerprint: [u8; 32],
) -> Result<(CommandResult, WebhookSecret), Problem> {
    let (mut checks, seconds) = (Checks::new(), rotation.overlap_seconds.unwrap_or(DAY_SECONDS));
    checks.length("/overlap_seconds", seconds as usize, 0..=7 * DAY_SECONDS as usize, "seconds");
    checks.finish()?;
    let ((secret, sealed_secret), overlap_millis) =
        (new_secret(call, fingerprint)?, u64::from(seconds) * 1_000);
    let done = call.execute(RotateWebhookSecret { id, sealed_secret, overlap_millis }, fingerprint).await?;
    let previous_secret_expires_at = done.at.plus_millis(overlap_millis);
    Ok((done, WebhookSecret { secret, previous_secret_expires_at }))
}

/// Returns a secret as its owner gets it, and as it is stored.
fn new_secret(call: &Call, fingerprint: [u8; 32]) -> Result<(Private<String>, Vec<u8>), Problem> {
    let key = minted(call, fingerprint)?;
    Ok((Private(secret_text(key.as_slice())), seal(call, SECRET_PLACE, key.as_slice())?))
}

/// Returns the fields as they are stored.
async fn checked(call: &Call, mut fields: WebhookPatch) -> Result<WebhookPatch, Problem> {
    // Whoever chooses where events go can read them.
    call.require(Scope::EventsRead)?;
    let mut checks = Checks::new();
    if let Some(url) = &mut fields.url {
        match call.app.connections.webhooks.check(url).await {
            Ok(normal) => *url = normal,
            Err(detail) => checks.fail("/url", detail),
        }
    }
    if let Some(typed) = &mut fields.events {
        let topics = call.read(|view| Ok(queries::topics(view)?)).await?.value;
        for (at, pattern) in typed.iter().enumerate() {
            if pattern
                .trim()
                .strip_prefix("topic:")
                .is_some_and(|name| topics.iter().all(|(known, _)| known != name))
            {
                checks.fail(item("/events", at), "topic not found");
            }
        }
        *typed = read_patterns(&mut checks, typed);
    }
    fields.description = fields.description.as_deref().map(input::line);
    checks.optional_line("/description", fields.description.as_deref(), 0..=200);
    checks.finish()?;
    Ok(fields)
}
