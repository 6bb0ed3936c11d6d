//! `shopctl return`: enters, approves, receives, refunds and exchanges returns, and sets the return policy.

use serde_json::{Value, json};
use shop::catalog::{LineFieldValue, Slug};
use shop::ids::{LocationId, OrderId, ReturnId};
use shop::money::Money;
use shop::order::DraftLine;
use shop::private::Private;
use shop::returns::Reason;
use shopnode_api_types::Reference;
use shopnode_api_types::order::{DraftPayment, FulfilmentLineInput};
use shopnode_api_types::returns::{
    CloseReturnInput, CreateReturnInput, ExchangeInput, ReceiptInput, ReceiveReturnInput, ReceivedLineInput,
    RefundTarget, ReturnFilter, ReturnLineInput, ReturnPreview, ReturnRefundInput, ReturnView,
};
use shopnode_operations::{self as op, Operation, Target};

use super::input::word;
use super::order::{field_values, parse_field, parse_line, payout, withheld};
use super::payment::amount;
use crate::client::Payload;
use crate::failure::Failure;
use crate::output;
use crate::paging::PAGING;
use crate::table::{Cell, Table};
use crate::verb::{Arguments, Call, Layout, Request, Verb, View};

const RETURN: Arguments = arguments! {
    /// Return number or id
    id: Reference<ReturnId> => path,
};

pub const NOUN: Verb = noun! {
    /// Take returns, refund or exchange them, and set the return policy
    "return":

    /// List returns, newest first
    "list"(
        /// open, requested, approved, received, closed, rejected or canceled
        --status: Option<ReturnFilter> = word => "status",
        /// Only the returns of this order (number or id)
        --order: Option<Reference<OrderId>> [Excludes(&["status"])] => path,
        ..PAGING,
    ) => list(op::ListReturns, &LIST)
        .when("order", &Call::read(op::ListOrderReturns).shows(&[LIST.of("data")]));
    /// Show one return
    "get"(
        /// Return number, e.g. 1042-R1, or id
        id: Reference<ReturnId> => path,
    ) => read(op::GetReturn).shows(ONE);
    /// Enter a return, which is approved at once
    "create"(
        /// Order number or id
        order: Reference<OrderId> => path,
        /// Units that come back, e.g. 0=2: the line number from `order get`, and the quantity
        --lines "LINE=UNITS": Vec<FulfilmentLineInput> [Long("line"), Required] = parse_line,
        /// too_small, too_large, changed_mind, not_as_described, wrong_item, damaged or other
        --reason: Option<Reason> = word,
        /// The units have arrived already. Any option about stock or the refund implies this
        --receive: bool,
        ..stock: Restock,
        ..refund: Refund,
    ) => change(op::CreateReturn).says(STATE).shows(ONE) via create(lines, reason, stock, refund);
    /// Approve a requested return
    "approve"(..DECISION) => change(op::ApproveReturn).says(STATE).shows(ONE);
    /// Reject a return that has not arrived
    "reject"(..DECISION) => change(op::RejectReturn).says(STATE).shows(ONE);
    /// Cancel a return that has not arrived
    "cancel"(..DECISION) => change(op::CancelReturn).says(STATE).shows(ONE);
    /// Record what has arrived and restock it, and optionally refund or exchange it
    "receive"(
        ..RETURN,
        /// Units that have arrived (default: all)
        --lines "LINE=UNITS": Vec<FulfilmentLineInput> [Long("line")] = parse_line,
        /// How many units of a --line are for sale again (default: all, unless personalized)
        --restock "LINE=UNITS": Vec<(u16, u32)> [Requires("lines")] = parse_restock,
        ..stock: Restock,
        ..refund: Refund,
    ) => change(op::ReceiveReturn).says(STATE).shows(ONE) via receive(lines, restock, stock, refund);
    /// Refund or exchange a received return, or close it without a refund
    "close"(
        ..RETURN,
        /// Give nothing back
        --no_refund: bool [Excludes(&["giving"])],
        ..refund: Refund,
    ) => change(op::CloseReturn).says(STATE).shows(ONE) via close(no_refund, refund);
    /// Show or change the return policy
    "settings"(
        /// Days after delivery in which customers can request a return; 0 turns requests off
        --window_days "DAYS": Option<u16> => "window_days",
        /// Where customers send returns; empty to remove it
        --address "TEXT": Option<String> => "address",
        /// What customers should do once a return is approved; empty to remove it
        --instructions "TEXT": Option<String> => "instructions",
    ) => change(op::PatchReturnSettings)
        .if_match()
        .says("saved the return policy")
        .shows(&[POLICY])
        .without_fields(&Call::read(op::GetReturnSettings).shows(&[POLICY]));
};

const DECISION: Arguments = arguments! {
    ..RETURN,
    /// Text for the customer's email
    --message "TEXT": Option<String> => "message",
};

arguments! {
    struct Restock {
        /// Do not put the units back into stock
        --no_restock: bool,
        /// Id of the location that stocks them (default: the one that shipped them)
        --location "ID": Option<LocationId>,
    }
}

arguments! {
    struct Refund {
        /// Refund the units to the original payment, and close the return
        --refund: bool [Group("giving")],
        /// Refund to a new gift card, which is emailed to the customer
        --gift_card: bool [Group("giving")],
        /// Send these items instead, e.g. TEE-L=1. Any difference is refunded or requested
        --exchange "SKU=UNITS": Vec<DraftLine> [Group("giving")] = parse_item,
        /// Value of a line field for all new items, e.g. engraving=Ada. KEY alone checks a checkbox. Can be repeated
        --field "KEY[=TEXT]": Vec<(Slug, LineFieldValue)> [Requires("exchange")] = parse_field,
        /// How the customer pays the difference: link (emailed, the default), paid or later
        --payment "HOW": Option<DraftPayment> [Requires("exchange")] = word,
        /// Shipping amount to refund, e.g. 4.90EUR (default: standard delivery if a whole order is withdrawn)
        --shipping "MONEY": Option<Money> [Requires("giving")] = amount::parse,
        /// Amount to keep for a loss of value, or as a fee
        --deduct "MONEY": Option<Money> [Requires("giving")] = amount::parse,
        /// Show the amounts without changing anything
        --dry_run: bool [Requires("giving")],
        /// Do not ask or warn about a dispute or an unexplained refund
        --yes: bool,
        /// Text for the customer's email
        --message "TEXT": Option<String>,
    }
}

const STATE: &str = "return {number} is {status}";
const ONE: View = &[ABOUT, LINES.of("lines")];

const LIST: Layout = table! {
    "NUMBER": text("number"),
    "STATUS": word("status"),
    "ORIGIN": word("origin"),
    "UNITS": with("", typed!(units)),
    "OPENED": time("created_at"),
};

const ABOUT: Layout = details! {
    "number": text("number"),
    "id": text("id"),
    "status": word("status"),
    "origin": word("origin"),
    "opened": time("created_at"),
    "withdrawn": time("withdrawn_at") | omit(),
    "message": each("messages").item("{text}"),
    "deducted": unless_zero("settlement.deduction") | omit(),
    "no longer due": unless_zero("settlement.credit") | omit(),
    "exchanged": unless_zero("settlement.exchanged") | omit(),
    "refund": unless_zero("settlement.refund") | omit(),
    "gift card": text("settlement.gift_card_id") | omit(),
    "new order": text("settlement.exchange_order_id") | omit(),
};

const LINES: Layout = table! {
    "LINE": number("line"),
    "SKU": text("sku"),
    "TITLE": text("title"),
    "UNITS": number("quantity"),
    "RECEIVED": number("received"),
    "RESTOCKED": number("restocked"),
    "REASON": text("reason") | dash(),
    "NOTE": text("note") | dash(),
};

const POLICY: Layout = details! {
    "window in days": number("window_days"),
    "address": with("address", typed!(on_one_line)) | dash(),
    "instructions": with("instructions", typed!(on_one_line)) | dash(),
};

fn units(view: &ReturnView) -> Cell {
    Cell::number(view.lines.iter().map(|line| line.quantity).sum::<u32>())
}

fn on_one_line(text: &str) -> Cell {
    Cell::text(text.replace('\n', " / "))
}

/// Returns the rows of the amounts that are not 0.
fn amounts<const N: usize>(all: [(&'static str, Money); N]) -> impl Iterator<Item = (&'static str, Cell)> {
    all.into_iter().filter(|(_, money)| money.amount != 0).map(|(name, money)| (name, Cell::money(money)))
}

fn preview(preview: &ReturnPreview) -> Vec<Table> {
    let mut rows = vec![("items", Cell::money(preview.items))];
    rows.extend(amounts([
        ("shipping", preview.shipping),
        ("deducted", preview.deduction),
        ("no longer due", preview.credit),
        ("new order", preview.exchange_total),
        ("customer pays", preview.exchange_due),
    ]));
    let not_sent = [("refunded before", preview.covered), ("waits", preview.waiting)];
    rows.extend(not_sent.into_iter().filter_map(|(name, amount)| Some((name, Cell::money(amount?)))));
    rows.push(("refund", Cell::money(preview.sent.unwrap_or(Money::new(0, preview.items.currency)))));
    rows.extend(preview.warnings.iter().map(|warning| ("warning", Cell::text(&warning.detail))));
    vec![Table::details(rows)]
}

fn parse_restock(text: &str) -> Result<(u16, u32), String> {
    let parsed = text.split_once('=').and_then(|(line, units)| line.parse().ok().zip(units.parse().ok()));
    parsed.ok_or_else(|| "expected LINE=UNITS, e.g. 0=1".to_owned())
}

fn parse_item(text: &str) -> Result<DraftLine, String> {
    let parsed = text.rsplit_once('=').and_then(|(sku, units)| Some((sku, units.parse::<u32>().ok()?)));
    let (sku, quantity) = parsed.ok_or("expected SKU=UNITS, e.g. TEE-L=1")?;
    serde_json::from_value(json!({"sku": sku, "quantity": quantity})).map_err(|error| error.to_string())
}

async fn create(
    request: Request<'_>,
    lines: Vec<FulfilmentLineInput>,
    reason: Option<Reason>,
    stock: Restock,
    refund: Refund,
) -> Result<(), Failure> {
    let line =
        |FulfilmentLineInput { line, quantity }| ReturnLineInput { line, quantity, reason, note: None };
    let has_arrived = request.is_given("receive")
        || stock.no_restock
        || stock.location.is_some()
        || refund.input().is_some();
    let receipt =
        ReceiptInput { lines: None, restock: stock.no_restock.then_some(false), location_id: stock.location };
    let body = CreateReturnInput {
        lines: lines.into_iter().map(line).collect(),
        receive: has_arrived.then_some(receipt),
        refund: refund.input(),
        message: refund.message.clone().map(Private),
    };
    let preview = op::PreviewCreateReturn.at([&request.id()]);
    refund.send(request, &preview, json!(body)).await
}

async fn receive(
    request: Request<'_>,
    lines: Vec<FulfilmentLineInput>,
    restock: Vec<(u16, u32)>,
    stock: Restock,
    refund: Refund,
) -> Result<(), Failure> {
    if let Some((line, _)) = restock.iter().find(|(line, _)| lines.iter().all(|known| known.line != *line)) {
        return Err(Failure::Usage(format!("--restock names line {line}, but no --line does")));
    }
    let line = |FulfilmentLineInput { line, quantity }| {
        let restock = restock.iter().find(|(named, _)| *named == line).map(|(_, units)| *units);
        ReceivedLineInput { line, quantity, restock }
    };
    let body = ReceiveReturnInput {
        lines: (!lines.is_empty()).then(|| lines.into_iter().map(line).collect()),
        restock: stock.no_restock.then_some(false),
        location_id: stock.location,
        refund: refund.input(),
        message: refund.message.clone().map(Private),
    };
    let preview = op::PreviewReceiveReturn.at([&request.id()]);
    refund.send(request, &preview, json!(body)).await
}

async fn close(request: Request<'_>, no_refund: bool, refund: Refund) -> Result<(), Failure> {
    if !no_refund && refund.input().is_none() {
        return Err(Failure::Usage("choose --refund, --gift-card, --exchange or --no-refund".into()));
    }
    let body = CloseReturnInput { refund: refund.input(), message: refund.message.clone().map(Private) };
    let preview = op::PreviewCloseReturn.at([&request.id()]);
    refund.send(request, &preview, json!(body)).await
}

impl Refund {
    /// Shows the preview, or takes the step. Before a refund with warnings, it asks at a terminal and warns a script.
    async fn send(
        &self,
        mut request: Request<'_>,
        preview_target: &Target,
        body: Value,
    ) -> Result<(), Failure> {
        let context = request.context;
        request.payload = Some(Payload::json(&body)?);
        if self.dry_run || (self.input().is_some() && !self.yes) {
            let answer = request.send_to(preview_target).await;
            if self.dry_run {
                return context.output.answer(&answer?.body, preview);
            }
            // The step reports its own errors, and may be the repetition of one that has succeeded.
            if let Ok(answer) = answer
                && let Ok(shown) = output::read::<ReturnPreview>(&answer.body)
                && !shown.warnings.is_empty()
            {
                let risks = shown.warnings.into_iter().map(|warning| warning.detail);
                let doubt = Vec::from_iter(risks.chain(payout(&answer.body))).join("; ");
                request.confirm(&doubt, "Close the return anyway?", shown.revision).await?;
            }
        }
        let answer = request.send().await?;
        request.report(&answer)?;
        if let Ok(done) = output::read::<ReturnView>(&answer.body)
            && !context.output.is_json()
        {
            withheld(&done.warnings).iter().for_each(|sentence| context.output.say(sentence));
        }
        Ok(())
    }

    fn input(&self) -> Option<ReturnRefundInput> {
        let lines =
            self.exchange.iter().map(|line| DraftLine { fields: field_values(&self.field), ..line.clone() });
        let exchange =
            ExchangeInput { lines: lines.collect(), payment: self.payment, ..ExchangeInput::default() };
        (self.refund || self.gift_card || !self.exchange.is_empty()).then(|| ReturnRefundInput {
            to: if self.gift_card { RefundTarget::GiftCard } else { RefundTarget::Original },
            shipping: self.shipping,
            deduction: self.deduct,
            exchange: Some(exchange).filter(|exchange| !exchange.lines.is_empty()),
            expected_amount: None,
        })
    }
}
