//! `shopctl subscriber`: shows subscribers, and the emails that visitors have asked for.

use serde_json::json;
use shop::ids::SubscriberId;
use shop::subscriber::Status;
use shop::user::{is_same_email, normalize_email};
use shopnode_api_types::Page;
use shopnode_api_types::subscriber::{
    NoticeKind, NoticeView, NoticesQuery, SubscriberView, SubscribersQuery,
};
use shopnode_files::import::ContentKind;
use shopnode_operations::{self as op, Operation};

use super::product::ImportContent;
use super::words::word;
use crate::client::Payload;
use crate::context::Context;
use crate::failure::Failure;
use crate::output::read;
use crate::paging::{self, Paging};
use crate::table::{Cell, Table};

/// Show newsletter subscribers, back-in-stock requests and contact messages
#[derive(Debug, clap::Subcommand)]
pub enum Subscriber {
    /// List subscribers, newest first
    List {
        /// An email address, or a part of one
        search: Option<String>,
        /// pending, subscribed or unsubscribed
        #[arg(long, value_parser = word::<Status>)]
        status: Option<Status>,
        #[command(flatten)]
        paging: Paging,
    },
    /// Show a subscriber with the record of their consent
    Get {
        /// Subscriber id or email address
        id: String,
    },
    /// Stop all marketing emails to an address. Only its owner can subscribe again
    Unsubscribe {
        /// Email address
        email: String,
    },
    /// Import subscribers from a file with the columns email and status. This cannot be undone
    Import {
        #[command(flatten)]
        file: ImportContent,
        /// The file is a suppression list: unsubscribe all of its addresses. It needs only the column email
        #[arg(long)]
        unsubscribed: bool,
    },
    /// List the emails that visitors have asked for, newest first. `-o json` has the text of messages
    Notices {
        /// contact_message, back_in_stock, checkout_reminder or confirmation
        #[arg(long, value_parser = word::<NoticeKind>)]
        kind: Option<NoticeKind>,
        #[command(flatten)]
        paging: Paging,
    },
}

impl Subscriber {
    pub async fn run(self, context: &Context) -> Result<(), Failure> {
        match self {
            Self::List { search, status, paging } => {
                let query = |limit, cursor| SubscribersQuery { limit, cursor, status, q: search.clone() };
                paging::list(context, &op::ListSubscribers.at([]), paging, query, list).await
            }
            Self::Get { id } => {
                let id = find(context, &id).await?;
                let answer = context.client.get(&op::GetSubscriber.at([&id]), &()).await?;
                context.output.answer(&answer.body, one)
            }
            Self::Unsubscribe { email } => {
                let answer = context
                    .client
                    .change(&op::Unsubscribe.at([]), Payload::json(&json!({"email": email}))?)
                    .await?;
                context.ended(&answer, &format!("unsubscribed {email}"))
            }
            Self::Import { file, unsubscribed } => {
                let kind = if unsubscribed { ContentKind::Unsubscribed } else { ContentKind::Subscribers };
                file.run(context, kind).await
            }
            Self::Notices { kind, paging } => {
                let query = |limit, cursor| NoticesQuery { limit, cursor, kind };
                paging::list(context, &op::ListNotices.at([]), paging, query, notices).await
            }
        }
    }
}

async fn find(context: &Context, name: &str) -> Result<SubscriberId, Failure> {
    let Ok(email) = normalize_email(name) else {
        let wrong = || Failure::Usage(format!("{name} is neither a subscriber id nor an email address"));
        return name.parse::<SubscriberId>().ok().ok_or_else(wrong);
    };
    let query = SubscribersQuery { q: Some(email.clone()), ..SubscribersQuery::default() };
    let answer = context.client.get(&op::ListSubscribers.at([]), &query).await?;
    let page: Page<Match> = read(&answer.body)?;
    let found = page.data.iter().find(|found| is_same_email(&found.email, &email));
    found.map(|found| found.id).ok_or_else(|| Failure::Failed(format!("there is no subscriber {email}")))
}

#[derive(serde::Deserialize)]
struct Match {
    id: SubscriberId,
    email: String,
}

fn list(subscribers: &[SubscriberView]) -> Table {
    let mut table = Table::new(&["ID", "EMAIL", "STATUS", "SOURCE", "SIGNED UP"]);
    for found in subscribers {
        table.row(vec![
            Cell::of(found.id),
            Cell::text(found.email.reveal()),
            Cell::word(&found.status),
            Cell::word(&found.consent.source),
            Cell::time(found.consent.requested_at),
        ]);
    }
    table
}

fn one(found: &SubscriberView) -> Vec<Table> {
    let mut rows = vec![
        ("id", Cell::of(found.id)),
        ("email", Cell::text(found.email.reveal())),
        ("status", Cell::word(&found.status)),
        ("source", Cell::word(&found.consent.source)),
        ("language", Cell::text(&found.consent.language)),
        ("wording", Cell::text(&found.consent.wording)),
        ("signed up", Cell::time(found.consent.requested_at)),
    ];
    rows.extend(found.confirmed_at.map(|at| ("confirmed", Cell::time(at))));
    rows.extend(found.unsubscribed_at.map(|at| ("unsubscribed", Cell::time(at))));
    vec![Table::details(rows)]
}

fn notices(notices: &[NoticeView]) -> Table {
    let mut table = Table::new(&["CREATED", "KIND", "EMAIL", "SKU", "STATUS", "REASON"]);
    for found in notices {
        table.row(vec![
            Cell::time(found.created_at),
            Cell::word(&found.kind),
            Cell::text(found.email.reveal()),
            Cell::maybe(found.item.as_ref().and_then(|item| item.sku.as_ref())),
            Cell::word(&found.status),
            Cell::maybe(found.reason.as_ref()),
        ]);
    }
    table
}
