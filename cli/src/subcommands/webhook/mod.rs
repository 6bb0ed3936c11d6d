//! `shopctl webhook`: the endpoints to which the shop sends events.

pub(super) mod listen;

use std::path::PathBuf;

use shop::ids::{EventId, WebhookId};
use shop::webhook::short_type;
use shop::{Private, Timestamp};
use shopnode_api_types::Page;
use shopnode_api_types::pricing::read_time;
use shopnode_api_types::webhook::{
    DeliveriesQuery, DeliveryFilter, EVENT_TYPES, WebhookCreated, WebhookDelivery, WebhookInput,
    WebhookPatch, WebhookReplay, WebhookResend, WebhookRotation, WebhookSecret, WebhookView,
};
use shopnode_operations::{self as op, Operation};

use super::input::secret;
use crate::client::Payload;
use crate::context::Context;
use crate::failure::Failure;
use crate::paging::{self, Paging};
use crate::table::{Cell, Table};

/// Send events to other systems
#[derive(Debug, clap::Subcommand)]
pub enum Webhook {
    /// List endpoints with their status
    List,
    /// Show one endpoint
    Get {
        id: WebhookId,
    },
    /// List the events that an endpoint can get
    Events,
    /// Create an endpoint, and print its signing secret
    Create {
        url: String,
        /// Events, separated by commas, e.g. 'order.*,refund.succeeded'
        #[arg(long, value_name = "PATTERNS", value_delimiter = ',', required = true)]
        events: Vec<String>,
        /// What the endpoint is for
        #[arg(long, value_name = "TEXT")]
        description: Option<String>,
        /// File with a header for each request, e.g. 'Authorization: Basic YWRh' (- for stdin)
        #[arg(long, value_name = "FILE")]
        header_file: Option<PathBuf>,
    },
    /// Change, disable or enable an endpoint
    Set {
        id: WebhookId,
        /// New URL
        #[arg(long)]
        url: Option<String>,
        /// Events, separated by commas
        #[arg(long, value_name = "PATTERNS", value_delimiter = ',')]
        events: Option<Vec<String>>,
        /// What the endpoint is for
        #[arg(long, value_name = "TEXT")]
        description: Option<String>,
        /// An endpoint that you enable again gets the events that it has missed
        #[arg(long, value_name = "BOOL")]
        enabled: Option<bool>,
        /// File with a header for each request, e.g. 'Authorization: Basic YWRh' (- for stdin)
        #[arg(long, value_name = "FILE")]
        header_file: Option<PathBuf>,
        /// Remove the header
        #[arg(long, conflicts_with = "header_file")]
        no_header: bool,
    },
    /// Delete an endpoint
    Delete {
        id: WebhookId,
    },
    /// List the latest attempts to deliver events, newest first
    Deliveries {
        id: WebhookId,
        /// Only attempts that have failed
        #[arg(long)]
        failed: bool,
        #[command(flatten)]
        paging: Paging,
    },
    /// Send one event again
    Resend {
        id: WebhookId,
        event: EventId,
    },
    /// Send all retained events since a time
    Replay {
        id: WebhookId,
        /// Time of the first event, e.g. 2027-01-31T09:00:00Z
        #[arg(long, value_name = "TIME", value_parser = read_time)]
        since: Timestamp,
    },
    /// Replace the signing secret, and print the new one
    Rotate {
        id: WebhookId,
        /// How long the current secret signs too (default: one day). Use 0 after a leak
        #[arg(long, value_name = "SECONDS")]
        overlap: Option<u32>,
    },
    Listen(listen::Listen),
}

impl Webhook {
    pub async fn run(self, context: &Context) -> Result<(), Failure> {
        let client = &context.client;
        match self {
            Self::List => {
                let answer = client.get(&op::ListWebhooks.at([]), &()).await?;
                context.output.answer(&answer.body, |page: &Page<WebhookView>| vec![list(&page.data)])
            }
            Self::Get { id } => {
                context.output.answer(&client.get(&op::GetWebhook.at([&id]), &()).await?.body, one)
            }
            Self::Events => {
                let names = EVENT_TYPES
                    .iter()
                    .flat_map(|(noun, verbs)| verbs.split(' ').map(move |verb| format!("{noun}.{verb}")));
                let names = Vec::from_iter(names);
                context.output.line(&if context.output.is_json() {
                    serde_json::json!(names).to_string()
                } else {
                    names.join("\n")
                })
            }
            Self::Create { url, events, description, header_file } => {
                let header = read_header(context, header_file)?;
                let input =
                    WebhookInput { url, events, description: description.unwrap_or_default(), header };
                context.changed(
                    &client.change(&op::CreateWebhook.at([]), Payload::json(&input)?).await?,
                    |new: &WebhookCreated| {
                        let details = Table::details([
                            ("id", Cell::of(new.id)),
                            ("secret", Cell::text(new.secret.reveal())),
                        ]);
                        ("created the endpoint; its secret is not shown again".to_owned(), vec![details])
                    },
                )
            }
            Self::Set { id, url, events, description, enabled, header_file, no_header } => {
                let header = read_header(context, header_file)?.or(no_header.then(Private::default));
                let patch = Payload::json(&WebhookPatch { url, events, description, enabled, header })?;
                let answer = client.change_if(&op::UpdateWebhook.at([&id]), patch, None).await?;
                context.changed(&answer, |view| ("updated the endpoint".to_owned(), one(view)))
            }
            Self::Delete { id } => {
                let answer = client.change(&op::DeleteWebhook.at([&id]), Payload::Nothing).await?;
                context.ended(&answer, "deleted the endpoint")
            }
            Self::Deliveries { id, failed, paging } => {
                let status = failed.then_some(DeliveryFilter::Failed);
                let query = |limit, cursor| DeliveriesQuery { status, limit, cursor };
                paging::list(context, &op::ListWebhookDeliveries.at([&id]), paging, query, deliveries).await
            }
            Self::Resend { id, event } => {
                let body = Payload::json(&WebhookResend { event_id: event })?;
                context.ended(&client.change(&op::ResendWebhook.at([&id]), body).await?, "queued the event")
            }
            Self::Replay { id, since } => {
                let body = Payload::json(&WebhookReplay { since })?;
                let answer = client.change(&op::ReplayWebhook.at([&id]), body).await?;
                context.ended(&answer, &format!("queued the events since {since}"))
            }
            Self::Rotate { id, overlap } => {
                let body = Payload::json(&WebhookRotation { overlap_seconds: overlap })?;
                let answer = client.change(&op::RotateWebhookSecret.at([&id]), body).await?;
                context.changed(&answer, rotated)
            }
            Self::Listen(verb) => verb.run(context).await,
        }
    }
}

pub(super) fn rotated(new: &WebhookSecret) -> (String, Vec<Table>) {
    let until = ("previous secret expires", Cell::time(new.previous_secret_expires_at));
    let details = Table::details([("secret", Cell::text(new.secret.reveal())), until]);
    ("replaced the secret; it is not shown again".to_owned(), vec![details])
}

fn read_header(context: &Context, file: Option<PathBuf>) -> Result<Option<Private<String>>, Failure> {
    let Some(file) = file else { return Ok(None) };
    let line = secret(context, &file, "Header (Name: value)")?;
    if line.is_empty() {
        return Err(Failure::Usage("--header-file is empty: expected a header as `Name: value`".to_owned()));
    }
    Ok(Some(Private(line)))
}

fn list(endpoints: &[WebhookView]) -> Table {
    let mut table = Table::new(&["ID", "URL", "EVENTS", "STATUS", "LAG", "RETRYING"]);
    for endpoint in endpoints {
        table.row(vec![
            Cell::of(endpoint.id),
            Cell::text(&endpoint.url),
            Cell::text(endpoint.events.join(", ")),
            Cell::word(&endpoint.status),
            Cell::number(endpoint.lag),
            Cell::number(endpoint.retrying),
        ]);
    }
    table
}

fn one(endpoint: &WebhookView) -> Vec<Table> {
    vec![Table::details([
        ("id", Cell::of(endpoint.id)),
        ("url", Cell::text(&endpoint.url)),
        ("description", Cell::text(&endpoint.description)),
        ("events", Cell::text(endpoint.events.join(", "))),
        ("header", Cell::maybe(endpoint.header_name.as_ref())),
        ("status", Cell::word(&endpoint.status)),
        ("lag", Cell::of(endpoint.lag)),
        ("retrying", Cell::of(endpoint.retrying)),
        ("last success", Cell::maybe(endpoint.last_success_at)),
        ("failing since", Cell::maybe(endpoint.failing_since)),
        ("error", Cell::maybe(endpoint.error.as_ref())),
    ])]
}

fn deliveries(attempts: &[WebhookDelivery]) -> Table {
    let mut table = Table::new(&["TIME", "EVENT", "TYPE", "ATTEMPT", "MS", "RESULT"]);
    for attempt in attempts {
        table.row(vec![
            Cell::time(attempt.created_at),
            Cell::maybe(attempt.event_id),
            Cell::maybe(attempt.event_type.as_deref().map(|kind| short_type(kind).unwrap_or(kind))),
            Cell::number(attempt.attempt),
            Cell::number(attempt.duration_ms),
            Cell::maybe(attempt.error.clone().or(attempt.status.map(|status| status.to_string()))),
        ]);
    }
    table
}
