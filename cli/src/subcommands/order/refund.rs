//! `shopctl order refund`.

use shop::ids::OrderId;
use shop::money::Money;
use shop::payment::RefundReason;
use shopnode_api_types::Reference;
use shopnode_api_types::order::{FulfilmentLineInput, OrderView};
use shopnode_api_types::payment::{OrderRefundInput, RefundPreview};
use shopnode_operations::{self as op, Operation};

use super::ship::parse_line;
use super::{Confirm, with_open_refunds};
use crate::client::Payload;
use crate::context::Context;
use crate::failure::Failure;
use crate::subcommands::payment::{self, amount};
use crate::subcommands::words::word;
use crate::table::{Cell, Table};

/// Refund an order across all its payments. Gift cards are refunded last
///
/// Without --line, --unshipped, --shipping and --amount, everything is refunded.
#[derive(Debug, clap::Args)]
pub struct Refund {
    /// Order number or id
    id: Reference<OrderId>,
    /// Shipped units to refund, e.g. 0=2: the line number from `order get`, and the quantity
    #[arg(long = "line", value_name = "LINE=UNITS", value_parser = parse_line)]
    lines: Vec<FulfilmentLineInput>,
    /// Unshipped units to cancel and refund
    #[arg(long, value_name = "LINE=UNITS", value_parser = parse_line)]
    unshipped: Vec<FulfilmentLineInput>,
    /// Shipping amount to refund, including tax, e.g. 4.90EUR
    #[arg(long, value_name = "MONEY", value_parser = amount::parse)]
    shipping: Option<Money>,
    /// Total amount to refund, e.g. 12.50EUR. Any part that units and --shipping do not cover counts as
    /// goodwill
    #[arg(long, value_name = "MONEY", value_parser = amount::parse)]
    amount: Option<Money>,
    /// Put the shipped units back into stock
    #[arg(long)]
    restock: bool,
    /// Write the unshipped units off instead of releasing them
    #[arg(long, conflicts_with = "restock")]
    no_restock: bool,
    /// returned, damaged, wrong_item, not_delivered, unavailable, customer_request, goodwill or other
    #[arg(long, value_parser = word::<RefundReason>)]
    reason: Option<RefundReason>,
    /// Show the amount without refunding it
    #[arg(long)]
    dry_run: bool,
    #[command(flatten)]
    confirm: Confirm,
}

impl Refund {
    pub async fn run(self, context: &Context) -> Result<(), Failure> {
        let id = self.id.to_string();
        let given = |lines: Vec<FulfilmentLineInput>| (!lines.is_empty()).then_some(lines);
        let body = Payload::json(&OrderRefundInput {
            amount: self.amount,
            lines: given(self.lines),
            shipping: self.shipping,
            unshipped: given(self.unshipped),
            restock: (self.restock || self.no_restock).then_some(self.restock),
            reason: self.reason,
            ..OrderRefundInput::default()
        })?;
        if self.dry_run {
            let answer = context.client.change(&op::PreviewOrderRefund.at([&id]), body).await?;
            return context.output.answer(&answer.body, |preview: &RefundPreview| {
                let sent: i64 = preview.refunds.iter().map(|refund| refund.amount.amount).sum();
                let money = |minor| Cell::money(Money::new(minor, preview.amount.currency));
                vec![Table::details([
                    ("items", Cell::money(preview.items)),
                    ("shipping", Cell::money(preview.shipping)),
                    ("adjustment", Cell::money(preview.adjustment)),
                    ("refunded before", money(preview.amount.amount - sent)),
                    ("refund", money(sent)),
                    ("cancels the order", Cell::text(if preview.cancels_order { "yes" } else { "no" })),
                ])]
            });
        }
        self.confirm.despite_risks(context, &id, "Refund it anyway?").await?;
        let answer = context.client.change(&op::RefundOrder.at([&id]), body).await?;
        context.changed(&answer, |order: &OrderView| {
            let sentence = format!("order {} now has these refunds", order.number);
            (with_open_refunds(sentence, order), vec![payment::view::refunds(&order.refunds)])
        })
    }
}
