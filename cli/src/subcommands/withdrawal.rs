//! `shopctl withdrawal`: shows declarations of withdrawal, and decides on them.

use serde_json::{Value, json};
use shop::ids::{OrderId, WithdrawalId};
use shop::withdrawal::Resolution;
use shopnode_api_types::Reference;
use shopnode_api_types::withdrawal::{WithdrawalFilter, WithdrawalView, WithdrawalsQuery, WithdrawnLine};
use shopnode_operations::{self as op, Operation, Target};

use super::words::word;
use crate::client::Payload;
use crate::context::Context;
use crate::failure::Failure;
use crate::paging::{self, Paging};
use crate::table::{Cell, Table};

/// Handle customers' withdrawals from their contracts
#[derive(Debug, clap::Subcommand)]
pub enum Withdrawal {
    /// List withdrawals, newest first
    List {
        /// Only those that are not resolved, oldest first
        #[arg(long)]
        open: bool,
        #[command(flatten)]
        paging: Paging,
    },
    /// Show one withdrawal
    Get {
        /// Withdrawal id
        id: WithdrawalId,
    },
    /// Match a withdrawal to an order: shipped units become a return, and the others are held back
    Accept {
        /// Withdrawal id
        id: WithdrawalId,
        /// Order number or id (default: the order that it names)
        #[arg(long)]
        order: Option<Reference<OrderId>>,
        /// Withdrawn units, by the line's index from 0; repeatable (default: as declared)
        #[arg(long, value_name = "LINE=QUANTITY", value_parser = units)]
        line: Vec<WithdrawnLine>,
    },
    /// Cancel and refund the withdrawn units that have not shipped
    CancelItems {
        /// Withdrawal id
        id: WithdrawalId,
    },
    /// Record that the withdrawn units had already left, and open a return for them
    ShipItems {
        /// Withdrawal id
        id: WithdrawalId,
    },
    /// End a withdrawal by hand, so that its order can ship again
    Resolve {
        /// Withdrawal id
        id: WithdrawalId,
        /// settled, declined (no right to withdraw) or dismissed (a duplicate or spam)
        #[arg(value_parser = word::<Resolution>)]
        resolution: Resolution,
        /// The reason, for colleagues; required to decline
        #[arg(long)]
        note: Option<String>,
    },
}

impl Withdrawal {
    pub async fn run(self, context: &Context) -> Result<(), Failure> {
        match self {
            Self::List { open, paging } => {
                let query = |limit, cursor| WithdrawalsQuery {
                    limit,
                    cursor,
                    status: open.then_some(WithdrawalFilter::Open),
                    order_id: None,
                };
                paging::list(context, &op::ListWithdrawals.at([]), paging, query, list).await
            }
            Self::Get { id } => {
                let answer = context.client.get(&op::GetWithdrawal.at([&id]), &()).await?;
                context.output.answer(&answer.body, one)
            }
            Self::Accept { id, order, line } => {
                let body = json!({"order": order, "lines": (!line.is_empty()).then_some(line)});
                send(context, &op::AcceptWithdrawal.at([&id]), id, body, "accepted withdrawal").await
            }
            Self::CancelItems { id } => {
                let target = op::CancelWithdrawnItems.at([&id]);
                send(context, &target, id, json!({}), "canceled the unshipped units of").await
            }
            Self::ShipItems { id } => {
                send(context, &op::ShipWithdrawnItems.at([&id]), id, json!({}), "opened a return for").await
            }
            Self::Resolve { id, resolution, note } => {
                let body = json!({"resolution": resolution, "note": note});
                send(context, &op::ResolveWithdrawal.at([&id]), id, body, "resolved withdrawal").await
            }
        }
    }
}

async fn send(
    context: &Context,
    target: &Target,
    id: WithdrawalId,
    body: Value,
    done: &str,
) -> Result<(), Failure> {
    let answer = context.client.change(target, Payload::json(&body)?).await?;
    context.ended(&answer, &format!("{done} {id}"))
}

fn units(text: &str) -> Result<WithdrawnLine, &'static str> {
    let read = |(line, quantity): (&str, &str)| {
        Some(WithdrawnLine { line: line.parse().ok()?, quantity: quantity.parse().ok()? })
    };
    text.split_once('=').and_then(read).ok_or("expected a line's index and a quantity, such as 0=2")
}

fn list(withdrawals: &[WithdrawalView]) -> Table {
    let mut table = Table::new(&["ID", "STATUS", "ORDER", "NAME", "DECLARED", "REFUND BY"]);
    for found in withdrawals {
        table.row(vec![
            Cell::of(found.id),
            Cell::word(&found.status),
            Cell::maybe(found.order_number),
            Cell::maybe(found.declaration.as_ref().map(|declared| declared.name.reveal())),
            Cell::time(found.declared_at),
            Cell::time(found.refund_by),
        ]);
    }
    table
}

fn one(found: &WithdrawalView) -> Vec<Table> {
    let joined = |parts: Vec<String>| (!parts.is_empty()).then(|| parts.join(" "));
    let lines = |lines: &[WithdrawnLine]| {
        joined(lines.iter().map(|it| format!("{}={}", it.line, it.quantity)).collect())
    };
    let mut rows = vec![
        ("id", Cell::of(found.id)),
        ("status", Cell::word(&found.status)),
        ("declared", Cell::time(found.declared_at)),
        ("refund by", Cell::time(found.refund_by)),
    ];
    if let Some(declared) = &found.declaration {
        let items =
            declared.items.as_ref().map(|items| items.reveal().clone()).or_else(|| lines(&declared.lines));
        rows.extend([
            ("name", Cell::text(declared.name.reveal())),
            ("email", Cell::text(declared.email.reveal())),
            ("contract", Cell::text(declared.contract.reveal())),
            ("items", Cell::text(items.as_deref().unwrap_or("the whole order"))),
        ]);
    }
    rows.push(("order", Cell::maybe(found.order_number)));
    rows.extend(found.proof.map(|proof| ("proof", Cell::word(&proof))));
    rows.extend(found.seems_late.then(|| ("period", Cell::text("seems over"))));
    rows.extend(found.seems_business.then(|| ("buyer", Cell::text("may be a business"))));
    rows.extend(found.seems_personalized.then(|| ("goods", Cell::text("may be personalized"))));
    rows.extend(lines(&found.to_cancel).map(|lines| ("to cancel", Cell::text(&lines))));
    rows.extend(found.cancel_refund.map(|amount| ("would refund", Cell::money(amount))));
    rows.extend(found.return_ids.iter().map(|id| ("return", Cell::of(*id))));
    rows.extend(found.resolution.map(|resolution| ("resolution", Cell::word(&resolution))));
    rows.extend(found.note.as_ref().map(|note| ("note", Cell::text(note.reveal()))));
    vec![Table::details(rows)]
}
