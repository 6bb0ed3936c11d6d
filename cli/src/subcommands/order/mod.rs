//! `shopctl order`: lists, shows, cancels, ships and erases orders.

mod adjust;
mod batch;
mod correct;
mod edit;
mod fields;
mod filters;
mod ledger;
mod notes;
mod refund;
mod ship;
mod timeline;
mod view;
mod warnings;

pub use self::fields::{field_values, parse_field};
pub use self::filters::{ORDER_FILTERS, resolve_totals};
pub use self::ship::{confirm_shipping, parse_line};
pub use self::view::address_line;
pub use self::warnings::{CONFIRM, confirm_risks, payout};

use std::fmt::Display;

use shop::ids::{CustomerId, OrderId};
use shop::money::Money;
use shop::order::{CancelReason, Status};
use shopnode_api_types::Reference;
use shopnode_api_types::order::{FulfilmentLineInput, OrderView};
use shopnode_api_types::payment::{AttemptView, RefundView, WarningView};
use shopnode_operations::{self as op, Operation};

use super::input::word;
use super::payment::{self, amount};
use super::product::{CONTENT_FILE, import_file};
use crate::context::Context;
use crate::failure::Failure;
use crate::output;
use crate::paging::{COUNTING, PAGING};
use crate::table::{format_money, word_of};
use crate::verb::{Arguments, Layout, Request, Verb, layout};

pub const ORDER: Arguments = arguments! {
    /// Order number or id
    id: Reference<OrderId> => path,
};

pub const NOUN: Verb = noun! {
    /// List, show, cancel, refund, ship and erase orders
    "order":

    /// List, search or count orders, newest first
    "list"(..ORDER_FILTERS, ..COUNTING) => list(op::ListOrders, &view::LIST) via resolve_totals();
    /// Show one order with its lines, payments and shipments
    "get"(..ORDER) => read(op::GetOrder).shows(view::ONE) via get();
    /// Cancel an order, release its stock, and void or refund its payment
    ///
    /// If a payment is in progress, the order is canceled when that payment finishes. If part of the order
    /// has shipped, only the rest can be canceled: the order continues without those units, and they are
    /// refunded.
    "cancel"(
        ..ORDER,
        /// Cancel only the units that have not shipped
        --rest: bool [Excludes(&["lines"])] => "rest",
        /// Cancel only these units, e.g. 0=2: the line number from `order get`, and the quantity
        --lines "LINE=UNITS": Vec<FulfilmentLineInput> [Long("line")] = parse_line => "lines",
        /// Why it is canceled, for staff only: customer, inventory, fraud, unpaid, mistake or other
        --reason: Option<CancelReason> = word => "reason",
        /// Send the customer no email about the cancellation or its refund
        --no_email: bool [Sends("false")] => "notify",
        /// Remove the units from the stock on hand, instead of selling them again
        --no_restock: bool [Sends("false")] => "restock",
        ..CONFIRM,
    ) => change(op::CancelOrder).without_empty_body().shows(view::CHANGED) via cancel();
    /// Record that an order was paid outside the shop, by bank transfer or in cash
    "mark-paid"(
        ..ORDER,
        /// The amount that arrived, e.g. 12.50EUR (default: all that is due)
        --amount "MONEY": Option<Money> = amount::parse => "amount",
        /// The reference on the bank statement or the receipt
        --reference: Option<String> => "reference",
        /// The date on which the money arrived, e.g. 2027-01-31
        --received_on "DATE": Option<String> => "received_on",
    ) => change(op::MarkOrderPaid).without_empty_body().shows(view::CHANGED) via mark_paid(amount);
    ..refund::REFUND;
    ..adjust::REDUCE;
    ..adjust::CORRECT_TAX;
    ..adjust::WRITE_OFF;
    ..edit::EDIT;
    /// Explain the price of each line, of shipping and of tax
    "price"(..ORDER) => read(op::ExplainOrderPrice) via edit::explain_price();
    /// Show whether the buyer can download the files of each line, or why not
    "downloads"(..ORDER) => read(op::ListOrderDownloads).shows(&[DOWNLOADS.of("data")]);
    /// Show each change of the sale by tax rate, and each movement of money
    "ledger"(..ORDER) => read(op::GetOrderLedger).shows(&[Layout::several(typed!(ledger::entries))]);
    ..ship::SHIP;
    ..batch::SHIP_MANY;
    ..batch::PACK;
    ..correct::CORRECT;
    ..fields::CORRECT;
    ..correct::TRACK;
    /// Set the buyer's purchase order number, which later invoices show
    "set"(
        ..ORDER,
        /// An empty text removes it
        --purchase_order "TEXT": String => "details.purchase_order",
    ) => change(op::PatchOrder).if_match().says("updated order {$id}");
    ..notes::NOUN;
    /// Send the confirmation, or another email about an order, again
    "resend"(
        ..ORDER,
        /// The email's sequence number, as shown by `order timeline` (default: the confirmation)
        --notification "SEQ": Option<u64> => "notification_id",
    ) => change(op::ResendOrderEmail).says("the email about order {$id} is queued");
    /// Import past orders from Shopify's export, for reports and customers' histories
    ///
    /// They cause no charge, email, invoice or change of stock. Import products first.
    "import"(..CONTENT_FILE) => change(op::ImportProducts).with("kind", "orders") via import_file("items");
    /// List the orders that were imported from another system, newest first
    "past"(
        /// Only orders with this number in the other system
        number: Option<String> => "number",
        /// Only this customer's orders
        --customer "ID": Option<CustomerId> => "customer_id",
        ..PAGING,
    ) => list(op::ListPastOrders, &PAST);
    /// Show each step of an order with the index of its log entry
    "timeline"(..ORDER) => read(op::GetOrderTimeline)
        .shows(&[Layout::with(typed!(timeline::steps)).of("data")])
        via timeline();
    /// Erase the customer's details and address from an order, and keep the order
    ///
    /// For guest orders. This cannot be undone. Ship or cancel a paid order first.
    "erase"(..ORDER) => change(op::EraseOrder) via erase();
};

const DOWNLOADS: Layout = table! {
    "LINE": number("line"),
    "SKU": text("sku"),
    "ACCESS": word("access"),
    "FROM": text("available_on") | dash(),
    "FILES": list("files").item("{name}"),
};

const PAST: Layout = table! {
    "NUMBER": text("number"),
    "CREATED": time("created_at"),
    "PAYMENT": word("payment_status"),
    "FULFILMENT": word("fulfilment_status"),
    "TOTAL": text("total"),
    "CUSTOMER": text("customer_id") | dash(),
};

async fn get(request: Request<'_>) -> Result<(), Failure> {
    let output = &request.context.output;
    let answer = request.send().await?;
    request.report(&answer)?;
    if !output.is_json() {
        let mut to_do = output::read(&answer.body).map(|order| open_refunds(&order)).unwrap_or_default();
        to_do.extend(warnings::sentences(&answer.body, |_| true));
        to_do.iter().for_each(|sentence| output.say(sentence));
    }
    Ok(())
}

async fn cancel(mut request: Request<'_>) -> Result<(), Failure> {
    let id = request.id().to_owned();
    confirm_risks(&mut request, &id, None, "Cancel it anyway?").await?;
    let is_whole = !request.is_given("rest") && !request.is_given("lines");
    request.context.report_change(&request.send().await?, &|response| {
        let order: OrderView = output::decode(response)?;
        Ok(if is_whole || order.status == Status::Canceled {
            (canceled(&order), layout::tables(view::CHANGED, response)?)
        } else {
            (partly_canceled(&order), layout::tables(view::WITH_LINES, response)?)
        })
    })
}

async fn mark_paid(request: Request<'_>, amount: Option<Money>) -> Result<(), Failure> {
    if let Some(amount) = amount {
        warnings::confirm_excess(request.context, request.id(), amount).await?;
    }
    request.report_with(&request.send().await?, &|response| {
        let order: OrderView = output::decode(response)?;
        let mut sentences = vec![match amount {
            Some(amount) => format!("recorded {} for order {}", format_money(amount), order.number),
            None => format!("order {} is marked as paid", order.number),
        }];
        sentences.extend(order.refunds.iter().filter_map(payment::to_send));
        Ok(sentences.join("; "))
    })
}

async fn timeline(request: Request<'_>) -> Result<(), Failure> {
    request.finish().await?;
    let output = &request.context.output;
    if output.lively {
        let id = request.id();
        output.say(&format!("`shopctl trace {id}` shows which node did what, and how long it took"));
    }
    Ok(())
}

async fn erase(request: Request<'_>) -> Result<(), Failure> {
    let answer = request.send().await?;
    let kept = super::customer::invoices_kept(answer.invoices_kept_until.as_deref());
    request.context.ended(&answer, &format!("erased the personal data of order {}{kept}", request.id()))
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
    let is_new = |refund: &&RefundView| refund.created_at == order.updated_at;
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

fn with_open_refunds(sentence: String, order: &OrderView) -> String {
    [vec![sentence], open_refunds(order), withheld(&order.warnings)].concat().join("\n")
}

/// Returns the sentences about money that was not sent.
pub fn withheld(warnings: &[WarningView]) -> Vec<String> {
    let of_code =
        |code: &'static str| warnings.iter().filter(move |it| it.code == code).map(|it| it.detail.clone());
    [WarningView::NOTHING_SENT, WarningView::WAITING, WarningView::UNEXPLAINED]
        .into_iter()
        .flat_map(of_code)
        .collect()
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
