//! `shopctl payment`: lists, shows, captures, voids and refunds payments.

pub mod amount;
mod pay_later;
pub mod view;

use serde::Deserialize;
use shop::ids::{OrderId, PaymentId, RefundId, UnmatchedId};
use shop::money::Money;
use shop::order::{FulfilmentStatus, Status};
use shop::payment::{RefundClass, State};
use shopnode_api_types::Reference;
use shopnode_api_types::payment::{RefundView, WarningView};
use shopnode_operations::{self as op, Operation};

use self::view::{ATTEMPTS, REFUNDS};
use super::doctor::causes;
use super::input::word;
use super::order::{CONFIRM, ORDER, confirm_risks, is_fully_refunded, read_order, withheld};
use crate::context::Context;
use crate::failure::Failure;
use crate::output;
use crate::paging::PAGING;
use crate::table::{format_money, word_of};
use crate::verb::{Arguments, Request, Verb, argument};

const PAYMENT: Arguments = arguments! {
    /// Payment id or order number
    id: Reference<PaymentId> => path,
};

const REFUND: Arguments = arguments! {
    /// Refund id or order number
    id: Reference<RefundId> => path,
};

const PART: Arguments = arguments! {
    /// Amount with currency, e.g. 12.50EUR (default: the full amount)
    --amount "MONEY": Option<Money> = amount::parse => "amount",
};

pub const NOUN: Verb = noun! {
    /// List, show, capture, void and refund payments
    "payment":

    /// List payments, newest order first
    "list"(
        /// Filter by status: created, sending, requires_action, authorized, capturing, captured, voiding,
        /// voided, canceling, canceled, declined or unknown
        --status: Option<State> = word => "status",
        ..PAGING,
    ) => list(op::ListPayments, &ATTEMPTS);
    /// List payments at providers that match no order
    "unmatched"(..PAGING) => list(op::ListUnmatchedPayments, &view::UNMATCHED) via list_unmatched();
    /// Remove an unmatched payment from the list, after you have dealt with it at the provider
    "resolve"(
        /// Id, as shown by `unmatched`
        id: UnmatchedId => path,
    ) => change(op::ResolveUnmatchedPayment).says("removed the payment from the list");
    /// Show one payment
    "get"(..PAYMENT) => read(op::GetPayment).shows(view::ONE);
    /// Capture an authorized payment
    "capture"(..PAYMENT, ..PART) => change(op::CapturePayment)
        .says("payment {id} is {status}")
        .shows(&[ATTEMPTS]);
    /// Void an authorized payment
    "void"(..PAYMENT) => change(op::VoidPayment).says("payment {id} is {status}").shows(&[ATTEMPTS]);
    /// Refund a payment
    ///
    /// The refund is complete when the provider confirms it. `payment get` and `order get` show its status.
    "refund"(..PAYMENT, ..PART, ..CONFIRM) => change(op::RefundPayment)
        .says_with(typed!(refunded))
        .shows(&[REFUNDS])
        via refund();
    /// Record that you have sent the refund of a manual payment, or a failed refund by transfer
    ///
    /// The customer then receives the refund email.
    "mark-refunded"(..REFUND) => change(op::MarkRefundSent)
        .says("refund of {amount} is recorded as sent")
        .shows(&[REFUNDS]);
    /// Take back a manual payment that you have recorded by mistake
    ///
    /// Unsent refunds of the missing money end, and the rest is due again.
    "reverse"(
        ..PAYMENT,
        /// The amount that did arrive, e.g. 12.50EUR (default: nothing)
        --received "MONEY": Option<Money> = amount::parse => "received",
    ) => change(op::ReversePayment).says("payment {id} now counts as {captured}").shows(&[ATTEMPTS]);
    /// Say what a refund in the provider's dashboard was for
    "classify-refund"(
        ..REFUND,
        /// `items` counts it toward the returns, cancellations and price reductions that are or will be entered;
        /// `goodwill` comes on top, and sends the money that waits
        class: RefundClass = word => "class",
    ) => change(op::ClassifyRefund).says("refund of {amount} is for {$class}").shows(&[REFUNDS]);
    /// List the orders whose manual payment is overdue, oldest first
    "overdue"(..PAGING) => list(op::ListOverdueOrders, &view::OVERDUE);
    /// Remind the customer of an overdue payment, by email
    "remind"(..ORDER) => change(op::SendPaymentReminder).says("queued the reminder");
    ..pay_later::PAY_LATER;
};

async fn list_unmatched(request: Request<'_>) -> Result<(), Failure> {
    request.finish().await?;
    // The comparison after a restore may not be over.
    for cause in causes(request.context, "payments_unreconciled").await {
        request.context.output.say(&format!("warning: this list may be incomplete: {cause}"));
    }
    Ok(())
}

/// What both responses to a refund have.
#[derive(Deserialize)]
struct Refunded {
    #[serde(default)]
    warnings: Vec<WarningView>,
}

async fn refund(mut request: Request<'_>) -> Result<(), Failure> {
    let order = match argument::one::<Reference<PaymentId>>(request.matches, "id")? {
        Reference::Id(payment) => payment.order().to_string(),
        Reference::Name(number) => number,
    };
    // Without an amount, the order's preview would include its other payments.
    let preview = request.is_given("amount").then(|| op::PreviewOrderRefund.at([&order]));
    confirm_risks(&mut request, &order, preview, "Refund it anyway?").await?;
    let answer = request.send().await?;
    let warnings = output::read::<Refunded>(&answer.body).map(|it| it.warnings).unwrap_or_default();
    if warnings.iter().any(|warning| warning.code == WarningView::NOTHING_SENT) {
        return request.context.ended(&answer, &withheld(&warnings).join("\n"));
    }
    request.report(&answer)?;
    if let Ok(refund) = output::read::<RefundView>(&answer.body) {
        say_what_is_held(request.context, refund.order_id).await;
    }
    Ok(())
}

fn refunded(refund: &RefundView) -> String {
    let state = || format!("refund of {} is {}", format_money(refund.amount), word_of(&refund.status));
    [vec![to_send(refund).unwrap_or_else(state)], withheld(&refund.warnings)].concat().join("\n")
}

/// Returns what staff have to do about the refund of a manual payment.
pub fn to_send(refund: &RefundView) -> Option<String> {
    refund.to_send.then(|| {
        let amount = format_money(refund.amount);
        let id = refund.id;
        format!("send {amount} to the customer yourself, then run `shopctl payment mark-refunded {id}`")
    })
}

/// Warns that a refunded order still holds its stock, because a refund does not cancel it. The warning names
/// the command that releases the stock.
async fn say_what_is_held(context: &Context, id: OrderId) {
    if context.output.is_json() {
        return;
    }
    if let Some(order) = read_order(context, id).await
        && order.status == Status::Open
        && order.fulfilment_status == FulfilmentStatus::Unfulfilled
        && !order.cancel_requested
        && is_fully_refunded(&order)
    {
        context.output.say(&format!(
            "order {} is still open and holds its stock: `shopctl order cancel {id}` releases it",
            order.number
        ));
    }
}
