//! `shopctl order`: lists, shows, cancels, ships and erases orders.

mod adjust;
mod batch;
mod correct;
mod downloads;
mod edit;
mod fields;
mod filters;
mod ledger;
mod notes;
mod past;
mod refund;
mod ship;
mod timeline;
mod view;
mod warnings;

use std::fmt::Display;

use serde_json::json;
use shop::ids::OrderId;
use shop::money::Money;
use shop::order::{CancelReason, Status};
use shop::payment::RefundOrigin;
use shop::private::Private;
use shopnode_api_types::Reference;
use shopnode_api_types::email::ResendInput;
use shopnode_api_types::order::{
    CancelInput, FulfilmentLineInput, MarkPaidInput, OrderView, OrdersQuery, TimelineStepView,
};
use shopnode_api_types::payment::{AttemptView, RefundView};
use shopnode_files::import::ContentKind;
use shopnode_operations::{self as op, Operation};

pub use self::fields::{field_values, parse_field};
pub use self::filters::OrderFilters;
pub use self::ship::{parse_line, shipping_doubts};
pub use self::view::address_line;
pub use self::warnings::Confirm;
use super::payment;
use super::product::ImportContent;
use super::words::word;
use crate::client::Payload;
use crate::context::Context;
use crate::failure::Failure;
use crate::output;
use crate::paging::{self, Counting};
use crate::table::{format_money, word_of};

/// List, show, cancel, refund, ship and erase orders
#[derive(Debug, clap::Subcommand)]
pub enum Order {
    /// List, search or count orders, newest first
    List {
        #[command(flatten)]
        filters: OrderFilters,
        #[command(flatten)]
        counting: Counting,
    },
    /// Show one order with its lines, payments and shipments
    Get {
        /// Order number or id
        id: Reference<OrderId>,
    },
    /// Cancel an order, release its stock, and void or refund its payment
    ///
    /// If a payment is in progress, the order is canceled when that payment finishes. If part of the order
    /// has shipped, only the rest can be canceled: the order continues without those units, and they are
    /// refunded.
    Cancel {
        /// Order number or id
        id: Reference<OrderId>,
        /// Cancel only the units that have not shipped
        #[arg(long, conflicts_with = "lines")]
        rest: bool,
        /// Cancel only these units, e.g. 0=2: the line number from `order get`, and the quantity
        #[arg(long = "line", value_name = "LINE=UNITS", value_parser = ship::parse_line)]
        lines: Vec<FulfilmentLineInput>,
        /// Why it is canceled, for staff only: customer, inventory, fraud, unpaid, mistake or other
        #[arg(long, value_parser = word::<CancelReason>)]
        reason: Option<CancelReason>,
        /// Send the customer no email about the cancellation or its refund
        #[arg(long)]
        no_email: bool,
        /// Remove the units from the stock on hand, instead of selling them again
        #[arg(long)]
        no_restock: bool,
        #[command(flatten)]
        confirm: Confirm,
    },
    /// Record that an order was paid outside the shop, by bank transfer or in cash
    MarkPaid {
        /// Order number or id
        id: Reference<OrderId>,
        /// The amount that arrived, e.g. 12.50EUR (default: all that is due)
        #[arg(long, value_name = "MONEY", value_parser = payment::amount::parse)]
        amount: Option<Money>,
        /// The reference on the bank statement or the receipt
        #[arg(long)]
        reference: Option<String>,
        /// The date on which the money arrived, e.g. 2027-01-31
        #[arg(long, value_name = "DATE")]
        received_on: Option<String>,
    },
    Refund(refund::Refund),
    #[command(flatten)]
    Adjust(adjust::Adjust),
    Edit(edit::Edit),
    /// Explain the price of each line, of shipping and of tax
    Price {
        /// Order number or id
        id: Reference<OrderId>,
    },
    /// Show whether the buyer can download the files of each line, or why not
    Downloads {
        /// Order number or id
        id: Reference<OrderId>,
    },
    /// Show each change of the sale by tax rate, and each movement of money
    Ledger {
        /// Order number or id
        id: Reference<OrderId>,
    },
    Ship(ship::Ship),
    ShipMany(batch::ShipMany),
    Pack(batch::Pack),
    Correct(correct::Correct),
    CorrectFields(fields::CorrectFields),
    Track(correct::Track),
    /// Set the buyer's purchase order number, which later invoices show
    Set {
        /// Order number or id
        id: Reference<OrderId>,
        /// An empty text removes it
        #[arg(long, value_name = "TEXT")]
        purchase_order: String,
    },
    #[command(subcommand)]
    Note(notes::Note),
    /// Send the confirmation, or another email about an order, again
    Resend {
        /// Order number or id
        id: Reference<OrderId>,
        /// The email's sequence number, as shown by `order timeline` (default: the confirmation)
        #[arg(long, value_name = "SEQ")]
        notification: Option<u64>,
    },
    /// Import past orders from Shopify's export, for reports and customers' histories
    ///
    /// They cause no charge, email, invoice or change of stock. Import products first.
    Import(ImportContent),
    Past(past::Past),
    /// Show each step of an order with the index of its log entry
    Timeline {
        /// Order number or id
        id: Reference<OrderId>,
    },
    /// Erase the customer's details and address from an order, and keep the order
    ///
    /// For guest orders. This cannot be undone, and unshipped units can no longer be delivered.
    Erase {
        /// Order number or id
        id: Reference<OrderId>,
    },
}

impl Order {
    pub async fn run(self, context: &Context) -> Result<(), Failure> {
        match self {
            Self::List { filters, counting } => {
                let filters = filters.query()?;
                let query = |limit, cursor, count| OrdersQuery { limit, cursor, count, ..filters.clone() };
                paging::list_or_count(context, &op::ListOrders.at([]), counting, query, view::list).await
            }
            Self::Get { id } => {
                let answer = context.client.get(&op::GetOrder.at([&id]), &()).await?;
                let mut to_do = Vec::new();
                context.output.answer(&answer.body, |order: &OrderView| {
                    to_do = open_refunds(order);
                    view::one(order)
                })?;
                if !context.output.is_json() {
                    to_do.extend(warnings::sentences(&answer.body, |_| true));
                }
                to_do.iter().for_each(|sentence| context.output.say(sentence));
                Ok(())
            }
            Self::MarkPaid { id, amount, reference, received_on } => {
                if let Some(amount) = amount {
                    warnings::confirm_excess(context, &id.to_string(), amount).await?;
                }
                let input = MarkPaidInput {
                    amount,
                    allow_excess: None,
                    reference: reference.map(Private),
                    received_on,
                };
                let body =
                    if input == MarkPaidInput::default() { Payload::Nothing } else { Payload::json(&input)? };
                let answer = context.client.change(&op::MarkOrderPaid.at([&id]), body).await?;
                context.changed(&answer, |order: &OrderView| {
                    let mut sentences = vec![match amount {
                        Some(amount) => {
                            format!("recorded {} for order {}", format_money(amount), order.number)
                        }
                        None => format!("order {} is marked as paid", order.number),
                    }];
                    sentences.extend(order.refunds.iter().filter_map(payment::to_send));
                    (sentences.join("; "), view::changed(order))
                })
            }
            Self::Refund(verb) => verb.run(context).await,
            Self::Adjust(verb) => verb.run(context).await,
            Self::Edit(verb) => verb.run(context).await,
            Self::CorrectFields(verb) => verb.run(context).await,
            Self::Set { id, purchase_order } => {
                let body = Payload::json(&json!({"details": {"purchase_order": purchase_order}}))?;
                let answer = context.client.change_if(&op::PatchOrder.at([&id]), body, None).await?;
                context.ended(&answer, &format!("updated order {id}"))
            }
            Self::Downloads { id } => {
                let answer = context.client.get(&op::ListOrderDownloads.at([&id]), &()).await?;
                context.output.answer(&answer.body, downloads::lines)
            }
            Self::Ledger { id } => {
                let answer = context.client.get(&op::GetOrderLedger.at([&id]), &()).await?;
                context.output.answer(&answer.body, ledger::entries)
            }
            Self::Price { id } => edit::explain_price(context, &id.to_string()).await,
            Self::Cancel { id, rest, lines, reason, no_email, no_restock, confirm } => {
                confirm.despite_risks(context, &id.to_string(), "Cancel it anyway?").await?;
                let is_whole = !rest && lines.is_empty();
                let notify = no_email.then_some(false);
                let restock = no_restock.then_some(false);
                let input = CancelInput {
                    lines: (!lines.is_empty()).then_some(lines),
                    rest,
                    reason,
                    notify,
                    restock,
                };
                let body =
                    if input == CancelInput::default() { Payload::Nothing } else { Payload::json(&input)? };
                let answer = context.client.change(&op::CancelOrder.at([&id]), body).await?;
                context.changed(&answer, |order: &OrderView| {
                    if is_whole || order.status == Status::Canceled {
                        (canceled(order), view::changed(order))
                    } else {
                        (partly_canceled(order), view::with_lines(order))
                    }
                })
            }
            Self::Ship(verb) => verb.run(context).await,
            Self::ShipMany(verb) => verb.run(context).await,
            Self::Pack(verb) => verb.run(context).await,
            Self::Correct(verb) => verb.run(context).await,
            Self::Track(verb) => verb.run(context).await,
            Self::Note(verb) => verb.run(context).await,
            Self::Resend { id, notification } => {
                let body = Payload::json(&ResendInput { notification_id: notification })?;
                let answer = context.client.change(&op::ResendOrderEmail.at([&id]), body).await?;
                context.ended(&answer, &format!("the email about order {id} is queued"))
            }
            Self::Import(verb) => verb.run(context, ContentKind::Orders).await,
            Self::Past(verb) => verb.run(context).await,
            Self::Timeline { id } => {
                let answer = context.client.get(&op::GetOrderTimeline.at([&id]), &()).await?;
                context
                    .output
                    .answer(&answer.body, |page: &shopnode_api_types::Page<TimelineStepView>| {
                        vec![timeline::steps(&page.data)]
                    })?;
                if context.output.lively {
                    context.output.say(&format!(
                        "`shopctl trace {id}` shows which node did what, and how long it took"
                    ));
                }
                Ok(())
            }
            Self::Erase { id } => {
                let answer = context.client.change(&op::EraseOrder.at([&id]), Payload::Nothing).await?;
                let kept = super::customer::invoices_kept(answer.invoices_kept_until.as_deref());
                context.ended(&answer, &format!("erased the personal data of order {id}{kept}"))
            }
        }
    }
}

/// Reads the order beside a change. If that fails, the change is still made, because some keys may only
/// change orders.
pub async fn read_order(context: &Context, id: impl Display) -> Option<OrderView> {
    let answer = context.client.get(&op::GetOrder.at([&id]), &()).await.ok()?;
    output::read(&answer.body).ok()
}

/// Returns whether the order was paid, and the whole amount was or will be refunded.
pub fn is_fully_refunded(order: &OrderView) -> bool {
    let sum = |amount: fn(&AttemptView) -> i64| order.payment_attempts.iter().map(amount).sum::<i64>();
    let captured = sum(|attempt| attempt.captured.amount);
    captured > 0 && sum(|attempt| attempt.refunded.amount) == captured
}

fn canceled(order: &OrderView) -> String {
    let sentence = if order.cancel_requested {
        format!("order {} will be canceled when its pending payment finishes", order.number)
    } else {
        format!("order {} is {}", order.number, word_of(&order.status))
    };
    with_open_refunds(sentence, order)
}

fn partly_canceled(order: &OrderView) -> String {
    // The refunds of this cancellation were created by the same command that updated the order.
    let is_new = |refund: &&RefundView| {
        refund.created_at == order.updated_at && refund.origin != RefundOrigin::Assigned
    };
    let amount = order.refunds.iter().filter(is_new).map(|refund| refund.amount.amount).sum();
    let money = if amount == 0 {
        "nothing is refunded".to_owned()
    } else {
        let is_open = order.refunds.iter().filter(is_new).any(|refund| refund.to_send);
        let verb = if is_open { "is to be refunded" } else { "is refunded" };
        format!("{} {verb}", format_money(Money::new(amount, order.currency)))
    };
    let sentence = format!(
        "part of order {} is canceled, and {money}; the order is {}",
        order.number,
        word_of(&order.status)
    );
    with_open_refunds(sentence, order)
}

fn with_open_refunds(mut sentence: String, order: &OrderView) -> String {
    for refund in &order.refunds {
        if refund.origin == RefundOrigin::Assigned && refund.created_at == order.updated_at {
            let amount =
                if refund.amount.amount > 0 { format_money(refund.amount) } else { "money".to_owned() };
            sentence += &format!("; {amount} had been refunded before, and is not sent again");
        }
    }
    [vec![sentence], open_refunds(order)].concat().join("\n")
}

/// Returns what staff have to do about each refund: send it, or repeat a failed one that no later one covers.
fn open_refunds(order: &OrderView) -> Vec<String> {
    let of_attempt = |attempt: &AttemptView| {
        let failed = attempt.refund_failed?;
        let is_all = failed.amount == attempt.captured.amount - attempt.refunded.amount;
        let part = if is_all {
            String::new()
        } else {
            format!(" --amount {}", format_money(failed).replace(' ', ""))
        };
        Some(format!(
            "a refund of {} failed: `shopctl payment refund {}{part}` retries it",
            format_money(failed),
            attempt.id
        ))
    };
    let to_send = order.refunds.iter().filter_map(payment::to_send);
    order.payment_attempts.iter().filter_map(of_attempt).chain(to_send).collect()
}
