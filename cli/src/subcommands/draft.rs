//! `shopctl draft`: prepares orders for buyers, places them, and sends payment links.

use std::path::PathBuf;

use shop::catalog::Slug;
use shop::ids::{DraftId, OrderId};
use shopnode_api_types::Reference;
use shopnode_api_types::merge_patch;
use shopnode_api_types::order::{
    DraftPayment, DraftView, DraftsQuery, PaymentLink, PaymentLinkInput, PlaceDraftInput, PlacedDraft,
    SavedDraft,
};
use shopnode_api_types::pricing::QuoteView;
use shopnode_operations::{self as op, Operation};

use super::input;
use super::order::address_line;
use super::words::word;
use crate::client::Payload;
use crate::context::Context;
use crate::failure::Failure;
use crate::output;
use crate::paging::{self, Paging};
use crate::table::{Cell, Table};

/// Prepare orders for buyers, and send payment links
#[derive(Debug, clap::Subcommand)]
pub enum Draft {
    /// List drafts, newest first
    List(Paging),
    /// Show one draft
    Get {
        /// Draft id
        id: DraftId,
    },
    /// Show what a draft would cost, without saving it
    Quote {
        /// JSON file with the draft's content (`-` for stdin)
        file: PathBuf,
    },
    /// Create a draft
    Create {
        /// JSON file with the draft's content (`-` for stdin)
        file: PathBuf,
    },
    /// Change parts of a draft
    Set {
        /// Draft id
        id: DraftId,
        /// JSON merge patch of the draft's content (`-` for stdin)
        file: PathBuf,
    },
    /// Replace the content of a draft
    Replace {
        /// Draft id
        id: DraftId,
        /// JSON file with the draft's content (`-` for stdin)
        file: PathBuf,
    },
    /// Delete a draft
    Delete {
        /// Draft id
        id: DraftId,
    },
    /// Turn a draft into an order
    Place {
        /// Draft id
        id: DraftId,
        /// link (the buyer pays on the order's page), paid or later
        #[arg(long, value_name = "HOW", value_parser = word::<DraftPayment>)]
        payment: DraftPayment,
        /// Days for which the link works (default: 7)
        #[arg(long)]
        days: Option<u16>,
        /// Email the link to the buyer
        #[arg(long)]
        email: bool,
        /// Offline method with which the buyer pays later
        #[arg(long, value_name = "ID")]
        method: Option<Slug>,
    },
    /// Show, extend or email the payment link of an unpaid order
    Link {
        /// Order number or id
        order: Reference<OrderId>,
        /// Make the link work for at least this many more days (default with --email: 7)
        #[arg(long)]
        days: Option<u16>,
        /// Email the link to the buyer
        #[arg(long)]
        email: bool,
    },
}

impl Draft {
    pub async fn run(self, context: &Context) -> Result<(), Failure> {
        let client = &context.client;
        let saved = |saved: &SavedDraft| {
            ("saved the draft".to_owned(), vec![Table::details([("id", Cell::of(saved.id))])])
        };
        match self {
            Self::List(paging) => {
                let query = |limit, cursor| DraftsQuery { limit, cursor };
                paging::list(context, &op::ListDrafts.at([]), paging, query, list).await
            }
            Self::Get { id } => {
                context.output.answer(&client.get(&op::GetDraft.at([&id]), &()).await?.body, one)
            }
            Self::Quote { file } => {
                let answer = client.query(&op::QuoteDraft.at([]), &input::json(&file)?).await?;
                context.output.answer(&answer.body, quote)
            }
            Self::Create { file } => context.changed(
                &client.change(&op::CreateDraft.at([]), Payload::json(&input::json(&file)?)?).await?,
                saved,
            ),
            Self::Set { id, file } => {
                let patch = input::json(&file)?;
                let stored = client.get(&op::GetDraft.at([&id]), &()).await?;
                let content = output::read::<serde_json::Value>(&stored.body)?["content"].clone();
                let content = Payload::json(&merge_patch(content, patch))?;
                context
                    .changed(&client.write_back(&op::ReplaceDraft.at([&id]), content, &stored).await?, saved)
            }
            Self::Replace { id, file } => {
                let content = Payload::json(&input::json(&file)?)?;
                context.changed(&client.change_if(&op::ReplaceDraft.at([&id]), content, None).await?, saved)
            }
            Self::Delete { id } => {
                let answer = client.change_if(&op::DeleteDraft.at([&id]), Payload::Nothing, None).await?;
                context.ended(&answer, &format!("deleted draft {id}"))
            }
            Self::Place { id, payment, days, email, method } => {
                let send_email = email.then_some(true);
                let body = Payload::json(&PlaceDraftInput {
                    payment,
                    expected_total: None,
                    days,
                    send_email,
                    method,
                })?;
                context.changed(&client.change(&op::PlaceDraft.at([&id]), body).await?, placed)
            }
            Self::Link { order, days, email } => {
                if days.is_none() && !email {
                    let answer = client.get(&op::GetPaymentLink.at([&order]), &()).await?;
                    return context.output.answer(&answer.body, link);
                }
                let body = PaymentLinkInput {
                    days: days.unwrap_or(PaymentLinkInput::default().days),
                    send_email: email,
                };
                let sentence = if email { "queued the email with the link" } else { "extended the link" };
                let answer = client.change(&op::RequestPayment.at([&order]), Payload::json(&body)?).await?;
                context.changed(&answer, |found: &PaymentLink| (sentence.to_owned(), link(found)))
            }
        }
    }
}

fn email(draft: &DraftView) -> Cell {
    Cell::maybe(draft.content.email.as_ref().map(|email| email.reveal()))
}

fn total(draft: &DraftView) -> Cell {
    draft.total.map_or_else(|| Cell::maybe(None::<&str>), Cell::money)
}

fn list(drafts: &[DraftView]) -> Table {
    let mut table = Table::new(&["ID", "EMAIL", "LINES", "TOTAL", "CHANGED"]);
    for draft in drafts {
        let lines = Cell::number(draft.content.lines.len());
        table.row(vec![Cell::of(draft.id), email(draft), lines, total(draft), Cell::time(draft.updated_at)]);
    }
    table
}

fn one(draft: &DraftView) -> Vec<Table> {
    let content = &draft.content;
    let details = Table::details([
        ("id", Cell::of(draft.id)),
        ("email", email(draft)),
        ("customer", Cell::maybe(content.customer_id)),
        (
            "ship to",
            Cell::maybe(content.shipping_address.as_ref().map(|address| address_line(address.reveal()))),
        ),
        ("total", total(draft)),
        ("changed", Cell::time(draft.updated_at)),
    ]);
    let mut lines = Table::new(&["SKU", "TITLE", "QUANTITY", "OWN PRICE"]);
    for line in &content.lines {
        lines.row(vec![
            Cell::maybe(line.sku.as_ref()),
            Cell::maybe(line.title.as_ref()),
            Cell::number(line.quantity),
            line.unit_price.map_or_else(|| Cell::maybe(None::<&str>), Cell::money),
        ]);
    }
    let mut fields = None;
    let of_lines = content.lines.iter().enumerate().map(|(at, line)| (at.to_string(), &line.fields));
    for (owner, values) in of_lines.chain([("checkout".to_owned(), &content.checkout_fields)]) {
        for (key, value) in &values.0 {
            let row = vec![Cell::text(&owner), Cell::of(key), Cell::text(value.text().unwrap_or("yes"))];
            fields.get_or_insert_with(|| Table::new(&["LINE", "FIELD", "VALUE"])).row(row);
        }
    }
    [details, lines].into_iter().chain(fields).collect()
}

fn quote(quote: &QuoteView) -> Vec<Table> {
    let amounts = [
        ("subtotal", quote.subtotal),
        ("discount", quote.discount),
        ("shipping", quote.shipping),
        ("tax", quote.tax),
        ("total", quote.total),
    ];
    let obstacles = quote.obstacles.iter().map(|obstacle| ("obstacle", Cell::text(&obstacle.detail)));
    vec![Table::details(
        amounts.map(|(name, amount)| (name, Cell::money(amount))).into_iter().chain(obstacles),
    )]
}

fn placed(PlacedDraft { order, payment_link }: &PlacedDraft) -> (String, Vec<Table>) {
    let mut tables = vec![Table::details([
        ("id", Cell::of(order.id)),
        ("status", Cell::word(&order.status)),
        ("total", Cell::money(order.total)),
    ])];
    tables.extend(payment_link.iter().flat_map(link));
    (format!("placed order #{}", order.number), tables)
}

fn link(link: &PaymentLink) -> Vec<Table> {
    vec![Table::details([("link", Cell::text(link.url.reveal())), ("expires", Cell::time(link.expires_at))])]
}
