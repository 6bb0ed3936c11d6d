//! `shopctl payment`: lists, shows, captures, voids and refunds payments.

pub mod amount;
mod pay_later;
pub mod view;

use serde::Serialize;
use shop::ids::{OrderId, PaymentId, RefundId, UnmatchedId};
use shop::money::Money;
use shop::order::{FulfilmentStatus, Status};
use shop::payment::{RefundClass, State};
use shopnode_api_types::cluster::FindingsView;
use shopnode_api_types::payment::{
    AttemptView, CaptureInput, ClassifyRefundInput, RefundInput, RefundView, ReversalInput,
};
use shopnode_api_types::{Cursor, Limit, Reference};
use shopnode_operations::{self as op, Operation, Target};

use super::order::{Confirm, is_fully_refunded, read_order};
use super::words::word;
use crate::client::Payload;
use crate::context::Context;
use crate::failure::Failure;
use crate::output;
use crate::paging::{self, Paging};
use crate::table::{Table, format_money, word_of};

/// List, show, capture, void and refund payments
#[derive(Debug, clap::Subcommand)]
pub enum Payment {
    /// List payments, newest order first
    List {
        /// Filter by status: created, sending, requires_action, authorized, capturing, captured, voiding,
        /// voided, canceling, canceled, declined or unknown
        #[arg(long, value_parser = word::<State>)]
        status: Option<State>,
        #[command(flatten)]
        paging: Paging,
    },
    /// List payments at providers that match no order
    Unmatched {
        #[command(flatten)]
        paging: Paging,
    },
    /// Remove an unmatched payment from the list, after you have dealt with it at the provider
    Resolve {
        /// Id, as shown by `unmatched`
        id: UnmatchedId,
    },
    /// Show one payment
    Get {
        /// Payment id or order number
        id: Reference<PaymentId>,
    },
    /// Capture an authorized payment
    Capture {
        /// Payment id or order number
        id: Reference<PaymentId>,
        #[command(flatten)]
        part: Part,
    },
    /// Void an authorized payment
    Void {
        /// Payment id or order number
        id: Reference<PaymentId>,
    },
    /// Refund a payment
    ///
    /// The refund is complete when the provider confirms it. `payment get` and `order get` show its status.
    Refund {
        /// Payment id or order number
        id: Reference<PaymentId>,
        #[command(flatten)]
        part: Part,
        #[command(flatten)]
        confirm: Confirm,
    },
    /// Record that you have sent the refund of a manual payment, or a failed refund by transfer
    ///
    /// The customer then receives the refund email.
    MarkRefunded {
        /// Refund id or order number
        id: Reference<RefundId>,
    },
    /// Take back a manual payment that you have recorded by mistake
    ///
    /// Unsent refunds of the missing money end, and the rest is due again.
    Reverse {
        /// Payment id or order number
        id: Reference<PaymentId>,
        /// The amount that did arrive, e.g. 12.50EUR (default: nothing)
        #[arg(long, value_name = "MONEY", value_parser = amount::parse)]
        received: Option<Money>,
    },
    /// Say what a refund in the provider's dashboard was for
    ClassifyRefund {
        /// Refund id or order number
        id: Reference<RefundId>,
        /// `items` deducts it from the next return, cancellation or price reduction; `goodwill` does not
        #[arg(value_parser = word::<RefundClass>)]
        class: RefundClass,
    },
    /// List the orders whose manual payment is overdue, oldest first
    Overdue {
        #[command(flatten)]
        paging: Paging,
    },
    /// Remind the customer of an overdue payment, by email
    Remind {
        /// Order number or id
        id: Reference<OrderId>,
    },
    PayLater(pay_later::PayLater),
}

/// The query of the lists.
#[derive(Serialize)]
struct ListQuery {
    limit: Option<Limit>,
    cursor: Option<Cursor>,
    #[serde(skip_serializing_if = "Option::is_none")]
    status: Option<State>,
}

/// How much.
#[derive(Debug, clap::Args)]
pub struct Part {
    /// Amount with currency, e.g. 12.50EUR (default: the full amount)
    #[arg(long, value_name = "MONEY", value_parser = amount::parse)]
    pub amount: Option<Money>,
}

/// Says so if the comparison after a restore is not over. A key that may not read the findings gets no warning.
async fn warn_if_unreconciled(context: &Context) {
    let answer = context.client.get(&op::ListFindings.at([]), &()).await;
    let Ok(findings) = answer.and_then(|answer| output::read::<FindingsView>(&answer.body)) else { return };
    for finding in findings.data.iter().filter(|finding| finding.code == "payments_unreconciled") {
        context.output.say(&format!("warning: this list may be incomplete: {}", finding.cause));
    }
}

impl Payment {
    pub async fn run(self, context: &Context) -> Result<(), Failure> {
        match self {
            Self::List { status, paging } => {
                let query = |limit, cursor| ListQuery { limit, cursor, status };
                paging::list(context, &op::ListPayments.at([]), paging, query, view::attempts).await
            }
            Self::Unmatched { paging } => {
                let query = |limit, cursor| ListQuery { limit, cursor, status: None };
                paging::list(context, &op::ListUnmatchedPayments.at([]), paging, query, view::unmatched)
                    .await?;
                warn_if_unreconciled(context).await;
                Ok(())
            }
            Self::Overdue { paging } => {
                let query = |limit, cursor| ListQuery { limit, cursor, status: None };
                paging::list(context, &op::ListOverdueOrders.at([]), paging, query, view::overdue).await
            }
            Self::Remind { id } => {
                let answer =
                    context.client.change(&op::SendPaymentReminder.at([&id]), Payload::Nothing).await?;
                context.ended(&answer, "queued the reminder")
            }
            Self::Resolve { id } => {
                let answer =
                    context.client.change(&op::ResolveUnmatchedPayment.at([&id]), Payload::Nothing).await?;
                context.ended(&answer, "removed the payment from the list")
            }
            Self::Get { id } => {
                let answer = context.client.get(&op::GetPayment.at([&id]), &()).await?;
                context.output.answer(&answer.body, |attempt: &AttemptView| view::one(attempt))
            }
            Self::Capture { id, part } => {
                let body = Payload::json(&CaptureInput { amount: part.amount })?;
                change(context, &op::CapturePayment.at([&id]), body).await
            }
            Self::Void { id } => change(context, &op::VoidPayment.at([&id]), Payload::Nothing).await,
            Self::PayLater(verb) => verb.run(context).await,
            Self::Refund { id, part, confirm } => {
                let order = match &id {
                    Reference::Id(payment) => payment.order().to_string(),
                    Reference::Name(number) => number.clone(),
                };
                confirm.despite_risks(context, &order, "Refund it anyway?").await?;
                let body = Payload::json(&RefundInput { amount: part.amount })?;
                let answer = context.client.change(&op::RefundPayment.at([&id]), body).await?;
                context.changed(&answer, refund_changed)?;
                if let Ok(refund) = output::read::<RefundView>(&answer.body) {
                    say_what_is_held(context, refund.order_id).await;
                }
                Ok(())
            }
            Self::Reverse { id, received } => {
                let body = Payload::json(&ReversalInput { received })?;
                let answer = context.client.change(&op::ReversePayment.at([&id]), body).await?;
                context.changed(&answer, |attempt: &AttemptView| {
                    let sentence =
                        format!("payment {} now counts as {}", attempt.id, format_money(attempt.captured));
                    (sentence, vec![view::attempts(std::slice::from_ref(attempt))])
                })
            }
            Self::ClassifyRefund { id, class } => {
                let body = Payload::json(&ClassifyRefundInput { class })?;
                let answer = context.client.change(&op::ClassifyRefund.at([&id]), body).await?;
                context.changed(&answer, |refund: &RefundView| {
                    let sentence =
                        format!("refund of {} is for {}", format_money(refund.amount), word_of(&class));
                    (sentence, vec![view::refunds(std::slice::from_ref(refund))])
                })
            }
            Self::MarkRefunded { id } => {
                let answer = context.client.change(&op::MarkRefundSent.at([&id]), Payload::Nothing).await?;
                context.changed(&answer, |refund: &RefundView| {
                    let sentence = format!("refund of {} is recorded as sent", format_money(refund.amount));
                    (sentence, vec![view::refunds(std::slice::from_ref(refund))])
                })
            }
        }
    }
}

fn refund_changed(refund: &RefundView) -> (String, Vec<Table>) {
    let state = || format!("refund of {} is {}", format_money(refund.amount), word_of(&refund.status));
    (to_send(refund).unwrap_or_else(state), vec![view::refunds(std::slice::from_ref(refund))])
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

async fn change(context: &Context, target: &Target, body: Payload) -> Result<(), Failure> {
    let answer = context.client.change(target, body).await?;
    context.changed(&answer, |attempt: &AttemptView| {
        let sentence = format!("payment {} is {}", attempt.id, word_of(&attempt.status));
        (sentence, vec![view::attempts(std::slice::from_ref(attempt))])
    })
}
