//! `shopctl connection`: the connected payment providers, carriers and extensions.

use shop::advice::OnFailure;
use shop::catalog::Slug;
use shopnode_api_types::Page;
use shopnode_api_types::connections::{ConnectionPatch, ConnectionView};
use shopnode_operations::{self as op, Operation};

use crate::client::Payload;
use crate::context::Context;
use crate::failure::Failure;
use crate::table::{Cell, Table};

/// Manage connected payment providers, carriers and extensions
#[derive(Debug, clap::Subcommand)]
pub enum Connection {
    /// List connections with their status
    List,
    /// Show one connection with its last failures
    Get { name: Slug },
    /// Change a connection, offer it, or stop offering it
    Set {
        name: Slug,
        /// What shoppers and staff see
        #[arg(long, value_name = "TEXT")]
        title: Option<String>,
        /// Whether it gets new work. Refunds, and work that has begun, continue either way
        #[arg(long, value_name = "BOOL")]
        offered: Option<bool>,
        /// Whether an extension gets names, street addresses, email addresses and phone numbers
        #[arg(long, value_name = "BOOL")]
        personal_data: Option<bool>,
        /// What happens to an order if the extension's advice fails
        #[arg(long, value_name = "ACTION", value_parser = ["continue", "reject"])]
        on_failure: Option<String>,
    },
    /// Remove a connection. The shop can then no longer refund its payments or print its labels
    Remove { name: Slug },
}

impl Connection {
    pub async fn run(self, context: &Context) -> Result<(), Failure> {
        let client = &context.client;
        match self {
            Self::List => {
                let answer = client.get(&op::ListConnections.at([]), &()).await?;
                context.output.answer(&answer.body, |page: &Page<ConnectionView>| vec![list(&page.data)])
            }
            Self::Get { name } => {
                context.output.answer(&client.get(&op::GetConnection.at([&name]), &()).await?.body, one)
            }
            Self::Set { name, title, offered, personal_data, on_failure } => {
                let on_failure = on_failure
                    .map(|action| if action == "reject" { OnFailure::Reject } else { OnFailure::Continue });
                let patch = Payload::json(&ConnectionPatch { title, offered, personal_data, on_failure })?;
                let answer = client.change_if(&op::UpdateConnection.at([&name]), patch, None).await?;
                context.changed(&answer, |view| ("updated the connection".to_owned(), one(view)))
            }
            Self::Remove { name } => {
                let answer = client.change(&op::RemoveConnection.at([&name]), Payload::Nothing).await?;
                context.ended(&answer, "removed the connection")
            }
        }
    }
}

fn list(connections: &[ConnectionView]) -> Table {
    let mut table = Table::new(&["NAME", "TITLE", "PROVIDES", "MODE", "OFFERED", "LAST FAILURE"]);
    for connection in connections {
        table.row(vec![
            Cell::of(&connection.name),
            Cell::text(&connection.title),
            provides(connection),
            mode(connection),
            Cell::of(connection.offered),
            Cell::maybe(connection.failures.values().map(|failure| failure.last_at).max()),
        ]);
    }
    table
}

pub(super) fn one(connection: &ConnectionView) -> Vec<Table> {
    let mut details = vec![
        ("name", Cell::of(&connection.name)),
        ("title", Cell::text(&connection.title)),
        ("account", Cell::text(&connection.account.id)),
        ("mode", mode(connection)),
        ("provides", provides(connection)),
        ("offered", Cell::of(connection.offered)),
        ("personal data", Cell::of(connection.personal_data)),
    ];
    details.extend(connection.settings.get("url").map(|url| ("url", Cell::text(url))));
    details.extend(connection.advice.map(|advice| ("on failure", Cell::word(&advice.on_failure))));
    let mut failures = Table::new(&["CALL", "LAST FAILED", "RECOVERED", "MESSAGE"]);
    for (call, failure) in &connection.failures {
        failures.row(vec![
            Cell::text(call),
            Cell::time(failure.last_at),
            Cell::of(failure.has_recovered),
            Cell::text(&failure.message),
        ]);
    }
    [Table::details(details)]
        .into_iter()
        .chain((!connection.failures.is_empty()).then_some(failures))
        .collect()
}

fn provides(it: &ConnectionView) -> Cell {
    let kinds = [
        it.payments.as_ref().and(Some("payments")),
        it.shipping.and(Some("labels")),
        it.advice.and(Some("advice")),
    ];
    Cell::text(Vec::from_iter(kinds.into_iter().flatten()).join(", "))
}

fn mode(ConnectionView { account, .. }: &ConnectionView) -> Cell {
    Cell::maybe((!account.id.is_empty()).then_some(if account.is_live { "live" } else { "test" }))
}
