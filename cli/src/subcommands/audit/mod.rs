//! `shopctl audit`: what staff and API clients have changed.

mod view;

use shop::time::Timestamp;
use shopnode_api_types::audit::{AuditEntryDetail, AuditQuery, AuditRetention};
use shopnode_api_types::pricing::read_time;
use shopnode_operations::{self as op, Operation};

use crate::client::Payload;
use crate::context::Context;
use crate::failure::Failure;
use crate::paging::{self, Paging};

/// List changes made by staff and API clients, newest first
#[derive(Debug, clap::Args)]
#[command(args_conflicts_with_subcommands = true)]
pub struct Audit {
    #[command(subcommand)]
    verb: Option<Verb>,
    #[command(flatten)]
    list: List,
}

/// The entries to list.
#[derive(Debug, clap::Args)]
struct List {
    /// Only changes by this staff member, client or API key (id, email address or name)
    #[arg(long, value_name = "ID|NAME")]
    actor: Option<String>,
    /// Only changes to this object: an id, an order number, or a path such as `products/green-tea`,
    /// `stock/TEA-1` or `settings`
    #[arg(long, value_name = "ID|PATH")]
    object: Option<String>,
    /// Only this command, such as `catalog.update_product`
    #[arg(long, value_name = "NAME")]
    command: Option<String>,
    /// Only changes at or after this time, e.g. 2026-12-01 (00:00 UTC) or 2026-12-01T09:00:00+01:00
    #[arg(long, value_name = "TIME", value_parser = read_time)]
    since: Option<Timestamp>,
    /// Only changes before this time
    #[arg(long, value_name = "TIME", value_parser = read_time)]
    until: Option<Timestamp>,
    #[command(flatten)]
    paging: Paging,
}

#[derive(Debug, clap::Subcommand)]
enum Verb {
    /// List entries, newest first
    List(List),
    /// Show an entry with its old and new values
    Show {
        /// Index of the entry, as shown in the list
        index: u64,
    },
    /// Restore the fields that an entry has changed, unless one of them was changed again
    Undo {
        /// Index of the entry, as shown in the list
        index: u64,
    },
    /// Show or change the retention period of audit entries
    Retention {
        /// Retention period in days, 90 to 3650
        #[arg(long)]
        days: Option<u32>,
    },
}

impl Audit {
    pub async fn run(self, context: &Context) -> Result<(), Failure> {
        match self.verb {
            Some(Verb::List(list)) => list.run(context).await,
            None => self.list.run(context).await,
            Some(Verb::Show { index }) => {
                let answer = context.client.get(&op::GetAuditEntry.at([&index]), &()).await?;
                context.output.answer(&answer.body, |entry: &AuditEntryDetail| view::entry(entry))
            }
            Some(Verb::Undo { index }) => {
                let answer =
                    context.client.change(&op::UndoAuditEntry.at([&index]), Payload::Nothing).await?;
                context.ended(&answer, &format!("entry {index} is undone"))
            }
            Some(Verb::Retention { days }) => {
                let Some(days) = days else {
                    let answer = context.client.get(&op::GetAuditRetention.at([]), &()).await?;
                    return context
                        .output
                        .answer(&answer.body, |kept: &AuditRetention| vec![view::retention(kept)]);
                };
                let body = Payload::json(&AuditRetention { days })?;
                let answer = context.client.change(&op::PutAuditRetention.at([]), body).await?;
                context.changed(&answer, |kept: &AuditRetention| {
                    (format!("entries are retained for {} days", kept.days), vec![view::retention(kept)])
                })
            }
        }
    }
}

impl List {
    async fn run(self, context: &Context) -> Result<(), Failure> {
        let Self { actor, object, command, since, until, paging } = self;
        let query = |limit, cursor| AuditQuery {
            limit,
            cursor,
            actor: actor.clone(),
            object: object.clone(),
            command: command.clone(),
            since,
            until,
        };
        paging::list(context, &op::ListAudit.at([]), paging, query, view::list).await
    }
}
