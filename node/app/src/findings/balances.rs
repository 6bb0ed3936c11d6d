//! Finds the orders whose money waits for an answer by staff, or for the end of a dispute.

use shop::Money;
use shop::ids::OrderId;
use shop::order::Order;
use shop::order::queries::{self, Filter};
use shopnode_api_types::cluster::FindingView;
use shopnode_api_types::payment::{RefundView, WarningView};
use storage::{Fault, View};

use super::rules::finding;

/// The next ones appear as these are settled.
const MAX_FINDINGS: usize = 50;

pub fn find(view: &View<'_>) -> Result<Vec<FindingView>, Fault> {
    let found =
        queries::list(view, Filter { refund_waiting: true, ..Filter::default() }, None, MAX_FINDINGS)?;
    Ok(found.items.iter().map(|(id, order)| of_order(*id, order)).collect())
}

fn of_order(id: OrderId, order: &Order) -> FindingView {
    let number = order.number;
    let waiting = Money::new(order.balance().waiting, order.currency);
    let found = match RefundView::all(id, order).into_iter().find(|refund| refund.unassigned) {
        Some(RefundView { id, amount, .. }) => {
            let effect = if waiting.amount > 0 { format!(", so {waiting} waits") } else { String::new() };
            let cause = format!(
                "{amount} of order {number} was refunded at the payment provider, and nobody has said what for{effect}"
            );
            finding(
                WarningView::UNEXPLAINED,
                None,
                cause,
                format!("shopctl payment classify-refund {id} CLASS"),
            )
        }
        None => {
            let cause = format!("{waiting} of order {number} waits for the end of a dispute");
            finding(WarningView::WAITING, None, cause, format!("shopctl order get {number}"))
        }
    };
    FindingView { subject: Some(number.to_string()), ..found }
}
