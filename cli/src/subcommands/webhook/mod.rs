//! `shopctl webhook`: the endpoints to which the shop sends events.

pub(super) mod listen;

use std::path::PathBuf;

use serde_json::json;
use shop::ids::{EventId, WebhookId};
use shop::webhook::short_type;
use shopnode_api_types::pricing::{Bound, date_or_time};
use shopnode_api_types::webhook::EVENT_TYPES;
use shopnode_operations as op;

use crate::context::Context;
use crate::failure::Failure;
use crate::paging::PAGING;
use crate::table::Cell;
use crate::verb::argument::Content;
use crate::verb::{Layout, Request, Verb};

pub const NOUN: Verb = noun! {
    /// Send events to other systems
    "webhook":

    /// List endpoints with their status
    "list" => read(op::ListWebhooks).shows(&[LIST.of("data")]);
    /// Show one endpoint
    "get"(id: WebhookId => path) => read(op::GetWebhook).shows(&[ONE]);
    /// List the events that an endpoint can get
    "events" => run(list_events());
    /// Create an endpoint, and print its signing secret
    "create"(
        url: String => "url",
        /// Events, separated by commas, e.g. 'order.*,refund.succeeded'
        --events "PATTERNS": Vec<String> [Commas, Required] => "events",
        /// What the endpoint is for
        --description "TEXT": Option<String> => "description",
        /// File with a header for each request, e.g. 'Authorization: Basic YWRh' (- for stdin)
        --header_file "FILE": Option<PathBuf> [Reads(HEADER)] => "header",
    ) => change(op::CreateWebhook)
        .says("created the endpoint; its secret is not shown again")
        .shows(&[CREATED])
        via require_header();
    /// Change, disable or enable an endpoint
    "set"(
        id: WebhookId => path,
        /// New URL
        --url: Option<String> => "url",
        /// Events, separated by commas
        --events "PATTERNS": Vec<String> [Commas] => "events",
        /// What the endpoint is for
        --description "TEXT": Option<String> => "description",
        /// An endpoint that you enable again gets the events that it has missed
        --enabled "BOOL": Option<bool> => "enabled",
        /// File with a header for each request, e.g. 'Authorization: Basic YWRh' (- for stdin)
        --header_file "FILE": Option<PathBuf> [Reads(HEADER)] => "header",
        /// Remove the header
        --no_header: bool [Excludes(&["header_file"]), Sends("")] => "header",
    ) => change(op::UpdateWebhook).if_match().says("updated the endpoint").shows(&[ONE]) via require_header();
    /// Delete an endpoint
    "delete"(id: WebhookId => path) => change(op::DeleteWebhook).says("deleted the endpoint");
    /// List the latest attempts to deliver events, newest first
    "deliveries"(
        id: WebhookId => path,
        /// Only attempts that have failed
        --failed: bool [Sends("failed")] => "status",
        ..PAGING,
    ) => list(op::ListWebhookDeliveries, &DELIVERIES);
    /// Send one event again
    "resend"(id: WebhookId => path, event: EventId => "event_id") => change(op::ResendWebhook)
        .says("queued the event");
    /// Send all retained events since a time
    "replay"(
        id: WebhookId => path,
        /// Time of the first event, e.g. 2027-01-31T09:00:00Z
        --since "TIME": String [Day(Bound::Start)] = date_or_time => "since",
    ) => change(op::ReplayWebhook).says("queued the events since {$since}");
    /// Replace the signing secret, and print the new one
    "rotate"(
        id: WebhookId => path,
        /// How long the current secret signs too (default: one day). Use 0 after a leak
        --overlap "SECONDS": Option<u32> => "overlap_seconds",
    ) => change(op::RotateWebhookSecret).says("replaced the secret; it is not shown again").shows(&[ROTATED]);
    ..listen::LISTEN;
};

const HEADER: Content = Content::Secret("Header (Name: value)");

const LIST: Layout = table! {
    "ID": text("id"),
    "URL": text("url"),
    "EVENTS": list("events"),
    "STATUS": word("status"),
    "LAG": number("lag"),
    "RETRYING": number("retrying"),
};

const ONE: Layout = details! {
    "id": text("id"),
    "url": text("url"),
    "description": text("description"),
    "events": list("events"),
    "header": text("header_name") | dash(),
    "status": word("status"),
    "lag": text("lag"),
    "retrying": text("retrying"),
    "last success": text("last_success_at") | dash(),
    "missed events": text("missed_events_at") | dash(),
    "failing since": text("failing_since") | dash(),
    "error": text("error") | dash(),
};

const CREATED: Layout = details! {
    "id": text("id"),
    "secret": text("secret"),
};

pub const ROTATED: Layout = details! {
    "secret": text("secret"),
    "previous secret expires": time("previous_secret_expires_at"),
};

const DELIVERIES: Layout = table! {
    "TIME": time("created_at"),
    "EVENT": text("event_id") | dash(),
    "TYPE": with("event_type", typed!(|kind: &str| Cell::text(short_type(kind).unwrap_or(kind)))) | dash(),
    "ATTEMPT": number("attempt"),
    "MS": number("duration_ms"),
    "RESULT": text("error") | text("status") | dash(),
};

async fn list_events(context: &Context) -> Result<(), Failure> {
    let names = EVENT_TYPES
        .iter()
        .flat_map(|(noun, verbs)| verbs.split(' ').map(move |verb| format!("{noun}.{verb}")));
    let names = Vec::from_iter(names);
    context.output.line(&if context.output.is_json() { json!(names).to_string() } else { names.join("\n") })
}

/// An empty header would remove the stored one.
async fn require_header(request: Request<'_>) -> Result<(), Failure> {
    if request.is_given("header_file") && request.fields["header"] == "" {
        return Err(Failure::Usage("--header-file is empty: expected a header as `Name: value`".into()));
    }
    request.finish().await
}
