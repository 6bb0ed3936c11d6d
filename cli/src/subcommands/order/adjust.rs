//! `shopctl order reduce`, `correct-tax` and `write-off`.

use shop::Money;
use shopnode_api_types::order::{ExemptionProofKind, OrderAdjustmentPreview, OrderView};
use shopnode_operations::{self as op, Operation};

use super::{CONFIRM, ORDER, confirm_risks, view, with_open_refunds};
use crate::failure::Failure;
use crate::subcommands::input::word;
use crate::subcommands::payment::amount;
use crate::table::{Cell, Table};
use crate::verb::{Arguments, Request, Verb};

const COMMON: Arguments = arguments! {
    ..ORDER,
    /// A note for staff
    --note "TEXT": Option<String> => "note",
    /// Show the amount without changing the order
    --dry_run: bool,
    ..CONFIRM,
};

pub const REDUCE: Verb = verb! {
    /// Reduce the price of a line or of an order
    ///
    /// The amount first comes off what is due, and the rest is refunded. The items can still be returned.
    /// The reduction stays with what the customer keeps, so it comes off the last items that come back.
    "reduce"(
        /// Amount to take off, including tax, e.g. 12.50EUR
        --amount "MONEY": Money = amount::parse => "amount",
        /// The line number from `order get` (default: the whole order)
        --line: Option<u16> => "line",
        ..COMMON,
    ) => change(op::AdjustOrder)
        .with("reason", "price_reduction")
        .says_with(typed!(adjusted))
        .shows(&[view::ADJUSTMENTS])
        via adjust()
};

pub const CORRECT_TAX: Verb = verb! {
    /// Take all tax off an order, and keep its net prices
    "correct-tax"(
        /// Why the buyer owes no tax: vat_id, certificate or export
        --proof: ExemptionProofKind = word => "proof",
        /// The VAT ID to check with VIES (default: the order's)
        --vat_id: Option<String> => "vat_id",
        ..COMMON,
    ) => change(op::AdjustOrder)
        .with("reason", "tax_correction")
        .says_with(typed!(adjusted))
        .shows(&[view::ADJUSTMENTS])
        via adjust()
};

pub const WRITE_OFF: Verb = verb! {
    /// Write off all that is unpaid, without notifying the customer
    "write-off"(..COMMON) => change(op::AdjustOrder)
        .with("reason", "write_off")
        .says_with(typed!(adjusted))
        .shows(&[view::ADJUSTMENTS])
        via adjust()
};

async fn adjust(mut request: Request<'_>) -> Result<(), Failure> {
    let id = request.id().to_owned();
    let target = op::PreviewOrderAdjustment.at([&id]);
    if request.is_given("dry_run") {
        let answer = request.send_to(&target).await?;
        return request.context.output.answer(&answer.body, preview);
    }
    confirm_risks(&mut request, &id, Some(target), "Adjust it anyway?").await?;
    request.finish().await
}

fn preview(preview: &OrderAdjustmentPreview) -> Vec<Table> {
    let money = |amount: Option<Money>| Cell::money(amount.unwrap_or(Money::new(0, preview.amount.currency)));
    vec![Table::details([
        ("amount", Cell::money(preview.amount)),
        ("no longer due", Cell::money(preview.credit)),
        ("refunded before", money(preview.covered)),
        ("waits", money(preview.waiting)),
        ("refund", money(preview.sent)),
    ])]
}

fn adjusted(order: &OrderView) -> String {
    with_open_refunds(format!("order {} now has these adjustments", order.number), order)
}
