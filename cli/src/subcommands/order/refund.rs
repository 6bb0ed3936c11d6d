//! `shopctl order refund`.

use shop::money::Money;
use shop::payment::RefundReason;
use shopnode_api_types::order::{FulfilmentLineInput, OrderView};
use shopnode_api_types::payment::{RefundPreview, WarningView};
use shopnode_operations::{self as op, Operation};

use super::{CONFIRM, ORDER, confirm_risks, parse_line, with_open_refunds};
use crate::failure::Failure;
use crate::subcommands::input::word;
use crate::subcommands::payment::{self, amount};
use crate::table::{Cell, Table};
use crate::verb::{Request, Verb};

pub const REFUND: Verb = verb! {
    /// Refund an order across all its payments. Gift cards are refunded last
    ///
    /// Without --line, --unshipped, --shipping and --amount, everything is refunded.
    "refund"(
        ..ORDER,
        /// Shipped units to refund, e.g. 0=2: the line number from `order get`, and the quantity
        --lines "LINE=UNITS": Vec<FulfilmentLineInput> [Long("line")] = parse_line => "lines",
        /// Unshipped units to cancel and refund
        --unshipped "LINE=UNITS": Vec<FulfilmentLineInput> = parse_line => "unshipped",
        /// Shipping amount to refund, including tax, e.g. 4.90EUR
        --shipping "MONEY": Option<Money> = amount::parse => "shipping",
        /// Total amount to refund, e.g. 12.50EUR. Any part that units and --shipping do not cover counts as
        /// goodwill
        --amount "MONEY": Option<Money> = amount::parse => "amount",
        /// Put the shipped units back into stock
        --restock: bool => "restock",
        /// Write the unshipped units off instead of releasing them
        --no_restock: bool [Excludes(&["restock"]), Sends("false")] => "restock",
        /// returned, damaged, wrong_item, not_delivered, unavailable, customer_request, goodwill or other
        --reason: Option<RefundReason> = word => "reason",
        /// Show the amount without refunding it
        --dry_run: bool,
        ..CONFIRM,
    ) => change(op::RefundOrder).says_with(typed!(refunded)).shows(&[payment::view::REFUNDS.of("refunds").unless_empty()])
        via refund()
};

async fn refund(mut request: Request<'_>) -> Result<(), Failure> {
    let id = request.id().to_owned();
    let target = op::PreviewOrderRefund.at([&id]);
    if request.is_given("dry_run") {
        let answer = request.send_to(&target).await?;
        return request.context.output.answer(&answer.body, preview);
    }
    confirm_risks(&mut request, &id, Some(target), "Refund it anyway?").await?;
    request.finish().await
}

fn preview(preview: &RefundPreview) -> Vec<Table> {
    let money = |amount: Option<Money>| Cell::money(amount.unwrap_or(Money::new(0, preview.amount.currency)));
    vec![Table::details([
        ("items", Cell::money(preview.items)),
        ("shipping", Cell::money(preview.shipping)),
        ("adjustment", Cell::money(preview.adjustment)),
        ("refunded before", money(preview.covered)),
        ("waits", money(preview.waiting)),
        ("refund", money(preview.sent)),
        ("cancels the order", Cell::text(if preview.cancels_order { "yes" } else { "no" })),
    ])]
}

fn refunded(order: &OrderView) -> String {
    with_open_refunds(headline(order.number, &order.warnings), order)
}

fn headline(number: u64, warnings: &[WarningView]) -> String {
    if warnings.iter().any(|warning| warning.code == WarningView::NOTHING_SENT) {
        format!("the refund of order {number} is recorded")
    } else {
        format!("order {number} now has these refunds")
    }
}

#[cfg(test)]
mod tests {
    use super::{WarningView, headline};

    #[test]
    fn a_refund_that_has_sent_nothing_announces_no_table() {
        let warning = WarningView { code: WarningView::NOTHING_SENT.into(), detail: String::new() };
        assert_eq!(headline(1001, &[warning]), "the refund of order 1001 is recorded");
        assert_eq!(headline(1001, &[]), "order 1001 now has these refunds");
    }
}
