//! Webhook endpoints. As for API clients, a repeated request gets the same secret again.

use http::HeaderName;
use shop::broker::{Outcome, queries};
use shop::ids::WebhookId;
use shop::user::Scope;
use shop::webhook::{
    self, CreateWebhook, HEADER_PLACE, Header, RotateWebhookSecret, SECRET_PLACE, UpdateWebhook,
};
use shop::{Code, Private, Rejection, Timestamp, input};
use shopnode_api_types::webhook::{
    DeliveriesQuery, DeliveryFilter, WebhookCreated, WebhookDelivery, WebhookInput, WebhookPatch,
    WebhookRotation, WebhookSecret, WebhookView, read_patterns, secret_text,
};
use shopnode_api_types::{Checks, Cursor, IfMatch, Page, item};
use shopnode_gateway::{Call, CommandResult, Problem, ReadResult, unexpected};
use storage::View;

use crate::clients::minted;
use crate::providers::{keyed, seal};

const DAY_SECONDS: u32 = 86_400;
const MAX_HEADER_BYTES: usize = 4_096;
/// Headers that the shop sets, or that control the connection (RFC 9110, section 7.6.1).
const RESERVED_HEADERS: [&str; 8] =
    ["connection", "expect", "host", "keep-alive", "te", "trailer", "transfer-encoding", "upgrade"];
const RESERVED_PREFIXES: [&str; 3] = ["content-", "proxy-", "webhook-"];

/// Returns all endpoints.
///
/// # Errors
/// As [`Call::read`].
pub async fn list_webhooks(call: &Call) -> Result<ReadResult<Page<WebhookView>>, Problem> {
    let now = call.app.health.shop_time();
    call.read(move |view| {
        let all = webhook::endpoints(view)?.into_iter();
        let data = all.map(|(id, endpoint, progress)| WebhookView::of(view, id, endpoint, progress, now));
        Ok(Page { data: data.collect::<Result<_, _>>()?, next_cursor: None })
    })
    .await
}

/// # Errors
/// `not_found`, and as [`Call::read`].
pub async fn find_webhook(call: &Call, id: WebhookId) -> Result<ReadResult<WebhookView>, Problem> {
    let now = call.app.health.shop_time();
    call.read(move |view| shown(view, id, now)).await
}

fn shown(view: &View<'_>, id: WebhookId, now: Timestamp) -> Result<WebhookView, Problem> {
    let found = webhook::endpoint(view, id)?;
    let (endpoint, progress) =
        found.ok_or_else(|| Problem::new(Code::NotFound, "webhook endpoint not found"))?;
    Ok(WebhookView::of(view, id, endpoint, progress, now)?)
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
    let only_failed = query.status == Some(DeliveryFilter::Failed);
    let now = call.app.health.shop_time();
    call.read(move |view| {
        shown(view, id, now)?;
        let found =
            webhook::deliveries(view, id, only_failed, before, query.limit.unwrap_or_default().get())?;
        Ok(Page::of(found.try_map(|(_, (at, delivery))| WebhookDelivery::of(view, at, delivery))?, |it| it))
    })
    .await
}

/// # Errors
/// `forbidden` without `events:read`, `invalid_value`, and as [`Call::execute`].
pub async fn create_webhook(
    call: &Call,
    WebhookInput { url, events, description, header }: WebhookInput,
    fingerprint: [u8; 32],
) -> Result<(CommandResult, WebhookCreated), Problem> {
    let fields = WebhookPatch {
        url: Some(url),
        events: Some(events),
        description: Some(description),
        enabled: None,
        header,
    };
    let WebhookPatch { url, events, description, header, .. } = checked(call, fields).await?;
    let fingerprint = if header.is_some() { keyed(call, fingerprint) } else { fingerprint };
    let header = sealed_header(call, header.unwrap_or_default())?;
    let (secret, sealed_secret) = new_secret(call, fingerprint)?;
    let url = url.unwrap_or_default();
    let events = events.unwrap_or_default();
    let description = description.unwrap_or_default();
    let command = CreateWebhook { url, events, description, sealed_secret, header };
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
    let WebhookPatch { url, events, description, enabled, header } = checked(call, patch).await?;
    let fingerprint = if header.is_some() { keyed(call, fingerprint) } else { fingerprint };
    let header = header.map(|line| sealed_header(call, line)).transpose()?;
    let command =
        UpdateWebhook { id, if_revision: None, url, events, description, is_enabled: enabled, header };
    let done = call
        .execute_if_match(expected, command, fingerprint, |command, revision| command.if_revision = revision)
        .await?;
    let now = call.app.health.shop_time();
    let view = call.read_after(done.index, move |view| shown(view, id, now)).await?.value;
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
    let overlap_millis = overlap_millis(rotation)?;
    let (secret, sealed_secret) = new_secret(call, fingerprint)?;
    let done = call.execute(RotateWebhookSecret { id, sealed_secret, overlap_millis }, fingerprint).await?;
    let previous_secret_expires_at = done.at.plus_millis(overlap_millis);
    Ok((done, WebhookSecret { secret, previous_secret_expires_at }))
}

/// Returns how long the old secret stays valid.
pub(crate) fn overlap_millis(rotation: WebhookRotation) -> Result<u64, Rejection> {
    let mut checks = Checks::new();
    let seconds = rotation.overlap_seconds.unwrap_or(DAY_SECONDS);
    checks.length("/overlap_seconds", seconds as usize, 0..=7 * DAY_SECONDS as usize, "seconds");
    checks.finish().map(|()| u64::from(seconds) * 1_000)
}

/// Returns a secret as its owner gets it, and as it is stored.
fn new_secret(call: &Call, fingerprint: [u8; 32]) -> Result<(Private<String>, Vec<u8>), Problem> {
    let key = minted(call, fingerprint)?;
    Ok((Private(secret_text(key.as_slice())), seal(call, SECRET_PLACE, key.as_slice())?))
}

/// Returns a header as it is stored, or `None` for an empty line.
fn sealed_header(call: &Call, Private(line): Private<String>) -> Result<Option<Header>, Problem> {
    if line.is_empty() {
        return Ok(None);
    }
    let (name, value) =
        split_header(&line).map_err(|detail| Rejection::at(Code::InvalidValue, "/header", detail))?;
    Ok(Some(Header { name: name.to_owned(), sealed_value: seal(call, HEADER_PLACE, value)? }))
}

/// Returns the name and the value. An error never quotes the line, because it is a secret.
fn split_header(line: &str) -> Result<(&str, &str), &'static str> {
    let expected = "expected a header as `Name: value`, in one line of at most 4,096 ASCII characters";
    // The space tells a header from `user:password`, whose first part would be stored and shown unencrypted.
    let (name, value) = line
        .trim()
        .split_once(": ")
        .ok_or("expected a header as `Name: value`, with a space after the colon")?;
    let lower = HeaderName::from_bytes(name.as_bytes()).map_err(|_| expected)?;
    if line.len() > MAX_HEADER_BYTES || !value.bytes().all(|byte| (b' '..=b'~').contains(&byte)) {
        return Err(expected);
    }
    let lower = lower.as_str();
    if RESERVED_HEADERS.contains(&lower) || RESERVED_PREFIXES.iter().any(|start| lower.starts_with(start)) {
        return Err("the header's name is reserved: use another, such as Authorization");
    }
    Ok((name, value.trim()))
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

#[cfg(test)]
mod tests {
    use super::{MAX_HEADER_BYTES, split_header};

    #[test]
    fn a_header_is_one_line_with_a_free_name() {
        assert_eq!(split_header(" X-Key:  a: b\n"), Ok(("X-Key", "a: b")));
        assert!(split_header("X-Key:a").unwrap_err().contains("a space after the colon"));
        let long = format!("A: {}", "b".repeat(MAX_HEADER_BYTES));
        for line in
            ["ada:password", "A: ", "A B: c", "A: b\r\nC: d", "A: é", "Host: a", "Webhook-Id: 1", &long]
        {
            assert!(split_header(line).is_err(), "{line}");
        }
    }
}
