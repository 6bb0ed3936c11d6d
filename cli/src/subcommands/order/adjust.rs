//! `shopctl order reduce`, `correct-tax` and `write-off`.

use shop::ids::OrderId;
use shop::{Money, Private};
use shopnode_api_types::Reference;
use shopnode_api_types::order::{
    ExemptionProofKind, OrderAdjustmentInput, OrderAdjustmentPreview, OrderAdjustmentReason, OrderView,
};
use shopnode_operations::{self as op, Operation};

use super::{Confirm, view, with_open_refunds};
use crate::client::Payload;
use crate::context::Context;
use crate::failure::Failure;
use crate::subcommands::payment::amount;
use crate::subcommands::words::word;
use crate::table::{Cell, Table};

#[derive(Debug, clap::Subcommand)]
pub enum Adjust {
    /// Reduce the price of a line or of an order
    ///
    /// The amount first comes off what is due, and the rest is refunded. The items can still be returned.
    /// The reduction stays with what the customer keeps, so it comes off the last items that come back.
    Reduce {
        /// Amount to take off, including tax, e.g. 12.50EUR
        #[arg(long, value_name = "MONEY", value_parser = amount::parse)]
        amount: Money,
        /// The line number from `order get` (default: the whole order)
        #[arg(long)]
        line: Option<u16>,
        #[command(flatten)]
        common: Common,
    },
    /// Take all tax off an order, and keep its net prices
    CorrectTax {
        /// Why the buyer owes no tax: vat_id, certificate or export
        #[arg(long, value_parser = word::<ExemptionProofKind>)]
        proof: ExemptionProofKind,
        /// The VAT ID to check with VIES (default: the order's)
        #[arg(long)]
        vat_id: Option<String>,
        #[command(flatten)]
        common: Common,
    },
    /// Write off all that is unpaid, without notifying the customer
    WriteOff(Common),
}

#[derive(Debug, clap::Args)]
pub struct Common {
    /// Order number or id
    id: Reference<OrderId>,
    /// A note for staff
    #[arg(long, value_name = "TEXT")]
    note: Option<String>,
    /// Show the amount without changing the order
    #[arg(long)]
    dry_run: bool,
    #[command(flatten)]
    confirm: Confirm,
}

impl Adjust {
    pub async fn run(self, context: &Context) -> Result<(), Failure> {
        let mut input = OrderAdjustmentInput::default();
        let (reason, common) = match self {
            Self::Reduce { amount, line, common } => {
                input.amount = Some(amount);
                input.line = line;
                (OrderAdjustmentReason::PriceReduction, common)
            }
            Self::CorrectTax { proof, vat_id, common } => {
                input.proof = Some(proof);
                input.vat_id = vat_id.map(Private);
                (OrderAdjustmentReason::TaxCorrection, common)
            }
            Self::WriteOff(common) => (OrderAdjustmentReason::WriteOff, common),
        };
        let id = common.id.to_string();
        let body = Payload::json(&OrderAdjustmentInput { reason, note: common.note.map(Private), ..input })?;
        if common.dry_run {
            let answer = context.client.change(&op::PreviewOrderAdjustment.at([&id]), body).await?;
            return context.output.answer(&answer.body, |preview: &OrderAdjustmentPreview| {
                let refund = preview.refunds.iter().map(|refund| refund.amount.amount).sum();
                vec![Table::details([
                    ("amount", Cell::money(preview.amount)),
                    ("no longer due", Cell::money(preview.credit)),
                    ("refunded before", Cell::money(preview.refunded_before)),
                    ("refund", Cell::money(Money::new(refund, preview.amount.currency))),
                ])]
            });
        }
        common.confirm.despite_risks(context, &id, "Adjust it anyway?").await?;
        let answer = context.client.change(&op::AdjustOrder.at([&id]), body).await?;
        context.changed(&answer, |order: &OrderView| {
            let sentence = format!("order {} now has these adjustments", order.number);
            (with_open_refunds(sentence, order), vec![view::adjustments(order)])
        })
    }
}
