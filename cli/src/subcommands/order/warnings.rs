//! Warns before a change of an order whose money the shop may not get or keep.

use serde::Deserialize;
use shop::Money;
use shop::order::Status;
use shop::payment::{Provider, Warning};
use shopnode_api_types::order::OrderView;
use shopnode_api_types::payment::{PayoutView, WarningView};
use shopnode_operations::{self as op, Operation, Target};

use crate::context::Context;
use crate::failure::Failure;
use crate::output;
use crate::table::format_money;
use crate::verb::{Arguments, Request};

/// The flag of verbs that refund.
pub const CONFIRM: Arguments = arguments! {
    /// Do not ask or warn about a dispute or an unexplained refund
    --yes: bool,
};

/// The part of an order that has its warnings.
#[derive(Deserialize)]
struct Warned {
    number: u64,
    #[serde(default)]
    warnings: Vec<WarningView>,
    #[serde(default)]
    revision: u64,
}

/// Returns the sentences of the order's warnings that `counts` selects. An order that cannot be read has none, because
/// some keys may only change orders.
pub fn sentences(order: &str, counts: impl Fn(&WarningView) -> bool) -> Vec<String> {
    let Ok(Warned { number, warnings, .. }) = output::read(order) else { return Vec::new() };
    warnings
        .iter()
        .filter(|warning| counts(warning))
        .map(|warning| format!("order {number}: {}", warning.detail))
        .collect()
}

/// Asks at a terminal, and warns a script, if a payment is more than the order asks for.
pub async fn confirm_excess(context: &Context, id: &str, amount: Money) -> Result<(), Failure> {
    let answer = context.client.get(&op::GetOrder.at([&id]), &()).await;
    let Ok(order) = answer.and_then(|answer| output::read::<OrderView>(&answer.body)) else { return Ok(()) };
    let awaited = order
        .payment_attempts
        .iter()
        .find(|attempt| !attempt.status.is_final())
        .map(|attempt| attempt.amount);
    let unconfirmed = matches!(order.status, Status::PendingPayment | Status::Expired).then_some(order.total);
    let due = awaited.or(order.balance_due).or(order.written_off).or(unconfirmed);
    let due = due.unwrap_or(Money::new(0, order.total.currency));
    if amount.currency != due.currency || amount.amount <= due.amount {
        return Ok(());
    }
    let due = format_money(due);
    let amount = format_money(amount);
    context.doubt(&format!("order {} asks for {due}, not {amount}", order.number), "Record it anyway?").await
}

/// Asks at a terminal, and warns a script, if the order is disputed or has an unexplained refund. `preview` is the operation that
/// says where the money would go.
pub async fn confirm_risks(
    request: &mut Request<'_>,
    id: &str,
    preview: Option<Target>,
    question: &str,
) -> Result<(), Failure> {
    if request.is_given("yes") {
        return Ok(());
    }
    let Ok(order) = request.context.client.get(&op::GetOrder.at([&id]), &()).await else { return Ok(()) };
    let is_risk = |warning: &WarningView| {
        [Warning::DISPUTED, WarningView::UNEXPLAINED].contains(&warning.code.as_str())
    };
    let mut doubts = sentences(&order.body, is_risk);
    if doubts.is_empty() {
        return Ok(());
    }
    // The request reports its own errors, and may be the repetition of one that has succeeded.
    if let Some(preview) = preview
        && let Ok(answer) = request.send_to(&preview).await
    {
        doubts.extend(payout(&answer.body));
    }
    let revision = output::read::<Warned>(&order.body).map_or(0, |order| order.revision);
    request.confirm(&doubts.join("; "), question, revision).await
}

/// Says where the money of a preview would go.
pub fn payout(preview: &str) -> Vec<String> {
    let Ok(payout) = output::read::<PayoutView>(preview) else { return Vec::new() };
    let refunds = payout.refunds.iter().map(|refund| {
        let amount = format_money(refund.amount);
        match refund.provider {
            Provider::Manual => format!("you would send {amount} yourself"),
            Provider::GiftCard => format!("{amount} would go back to the gift card"),
            _ => format!("{amount} would go back"),
        }
    });
    let nothing = payout.refunds.is_empty().then(|| "nothing would go back now".to_owned());
    let waiting = payout.waiting.map(|amount| format!("{} would wait", format_money(amount)));
    let covered = payout.covered.map(|amount| format!("{} has gone back already", format_money(amount)));
    refunds.chain(nothing).chain(waiting).chain(covered).collect()
}
