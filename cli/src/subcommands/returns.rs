//! `shopctl return`: enters, approves, receives, refunds and exchanges returns, and sets the return policy.

use serde::Serialize;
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
    CloseReturnInput, CreateReturnInput, ExchangeInput, OrderReturns, ReceiptInput, ReceiveReturnInput,
    ReceivedLineInput, RefundTarget, ReturnFilter, ReturnLineInput, ReturnMessageInput, ReturnPreview,
    ReturnRefundInput, ReturnSettingsView, ReturnView, ReturnsQuery,
};
use shopnode_operations::{self as op, Operation, Target};

use super::order::{field_values, parse_field, parse_line};
use super::payment::amount;
use super::words::word;
use crate::client::Payload;
use crate::context::Context;
use crate::failure::Failure;
use crate::output;
use crate::paging::{self, Paging};
use crate::table::{Cell, Table};

/// Take returns, refund or exchange them, and set the return policy
#[derive(Debug, clap::Subcommand)]
pub enum Return {
    /// List returns, newest first
    List {
        /// open, requested, approved, received, closed, rejected or canceled
        #[arg(long, value_parser = word::<ReturnFilter>)]
        status: Option<ReturnFilter>,
        /// Only the returns of this order (number or id)
        #[arg(long, conflicts_with = "status")]
        order: Option<Reference<OrderId>>,
        #[command(flatten)]
        paging: Paging,
    },
    /// Show one return
    Get {
        /// Return number, e.g. 1042-R1, or id
        id: Reference<ReturnId>,
    },
    /// Enter a return, which is approved at once
    Create {
        /// Order number or id
        order: Reference<OrderId>,
        /// Units that come back, e.g. 0=2: the line number from `order get`, and the quantity
        #[arg(long = "line", value_name = "LINE=UNITS", value_parser = parse_line, required = true)]
        lines: Vec<FulfilmentLineInput>,
        /// too_small, too_large, changed_mind, not_as_described, wrong_item, damaged or other
        #[arg(long, value_parser = word::<Reason>)]
        reason: Option<Reason>,
        /// The units have arrived already. Any option about stock or the refund implies this
        #[arg(long)]
        receive: bool,
        #[command(flatten)]
        stock: Restock,
        #[command(flatten)]
        refund: Refund,
    },
    /// Approve a requested return
    Approve(Decision),
    /// Reject a return that has not arrived
    Reject(Decision),
    /// Cancel a return that has not arrived
    Cancel(Decision),
    /// Record what has arrived and restock it, and optionally refund or exchange it
    Receive {
        /// Return number or id
        id: Reference<ReturnId>,
        /// Units that have arrived (default: all)
        #[arg(long = "line", value_name = "LINE=UNITS", value_parser = parse_line)]
        lines: Vec<FulfilmentLineInput>,
        /// How many units of a --line are for sale again (default: all, unless personalized)
        #[arg(long, value_name = "LINE=UNITS", value_parser = parse_restock, requires = "lines")]
        restock: Vec<(u16, u32)>,
        #[command(flatten)]
        stock: Restock,
        #[command(flatten)]
        refund: Refund,
    },
    /// Refund or exchange a received return, or close it without a refund
    Close {
        /// Return number or id
        id: Reference<ReturnId>,
        /// Give nothing back
        #[arg(long, conflicts_with = "giving")]
        no_refund: bool,
        #[command(flatten)]
        refund: Refund,
    },
    /// Show or change the return policy
    Settings {
        /// Days after delivery in which customers can request a return; 0 turns requests off
        #[arg(long, value_name = "DAYS")]
        window_days: Option<u16>,
        /// Where customers send returns; empty to remove it
        #[arg(long, value_name = "TEXT")]
        address: Option<String>,
        /// What customers should do once a return is approved; empty to remove it
        #[arg(long, value_name = "TEXT")]
        instructions: Option<String>,
    },
}

#[derive(Debug, clap::Args)]
pub struct Decision {
    /// Return number or id
    id: Reference<ReturnId>,
    /// Text for the customer's email
    #[arg(long, value_name = "TEXT")]
    message: Option<String>,
}

#[derive(Debug, clap::Args)]
pub struct Restock {
    /// Do not put the units back into stock
    #[arg(long)]
    no_restock: bool,
    /// Id of the location that stocks them (default: the one that shipped them)
    #[arg(long, value_name = "ID")]
    location: Option<LocationId>,
}

#[derive(Debug, clap::Args)]
#[group(skip)]
#[command(group = clap::ArgGroup::new("giving").multiple(true))]
pub struct Refund {
    /// Refund the units to the original payment, and close the return
    #[arg(long, group = "giving")]
    refund: bool,
    /// Refund to a new gift card, which is emailed to the customer
    #[arg(long, group = "giving")]
    gift_card: bool,
    /// Send these items instead, e.g. TEE-L=1. Any difference is refunded or requested
    #[arg(long, value_name = "SKU=UNITS", value_parser = parse_item, group = "giving")]
    exchange: Vec<DraftLine>,
    /// Value of a line field for all new items, e.g. engraving=Ada. KEY alone checks a checkbox. Can be repeated
    #[arg(long, requires = "exchange", value_name = "KEY[=TEXT]", value_parser = parse_field)]
    field: Vec<(Slug, LineFieldValue)>,
    /// How the customer pays the difference: link (emailed, the default), paid or later
    #[arg(long, value_name = "HOW", value_parser = word::<DraftPayment>, requires = "exchange")]
    payment: Option<DraftPayment>,
    /// Shipping amount to refund, e.g. 4.90EUR (default: standard delivery if a whole order is withdrawn)
    #[arg(long, value_name = "MONEY", value_parser = amount::parse, requires = "giving")]
    shipping: Option<Money>,
    /// Amount to keep for a loss of value, or as a fee
    #[arg(long, value_name = "MONEY", value_parser = amount::parse, requires = "giving")]
    deduct: Option<Money>,
    /// Show the amounts without changing anything
    #[arg(long, requires = "giving")]
    dry_run: bool,
    /// Do not ask or warn about a dispute or an unassigned refund
    #[arg(long)]
    yes: bool,
    /// Text for the customer's email
    #[arg(long, value_name = "TEXT")]
    message: Option<String>,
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

impl Return {
    pub async fn run(self, context: &Context) -> Result<(), Failure> {
        let client = &context.client;
        match self {
            Self::List { order: Some(order), .. } => {
                let answer = client.get(&op::ListOrderReturns.at([&order]), &()).await?;
                context.output.answer(&answer.body, |found: &OrderReturns| vec![list(&found.data)])
            }
            Self::List { status, paging, .. } => {
                let query = |limit, cursor| ReturnsQuery { status, limit, cursor };
                paging::list(context, &op::ListReturns.at([]), paging, query, list).await
            }
            Self::Get { id } => {
                context.output.answer(&client.get(&op::GetReturn.at([&id]), &()).await?.body, one)
            }
            Self::Create { order, lines, reason, receive, stock, refund } => {
                let line = |FulfilmentLineInput { line, quantity }| ReturnLineInput {
                    line,
                    quantity,
                    reason,
                    note: None,
                };
                let has_arrived =
                    receive || stock.no_restock || stock.location.is_some() || refund.input().is_some();
                let receipt = ReceiptInput {
                    lines: None,
                    restock: stock.no_restock.then_some(false),
                    location_id: stock.location,
                };
                let body = CreateReturnInput {
                    lines: lines.into_iter().map(line).collect(),
                    receive: has_arrived.then_some(receipt),
                    refund: refund.input(),
                    message: refund.message.clone().map(Private),
                };
                refund
                    .send(
                        context,
                        &op::PreviewCreateReturn.at([&order]),
                        &op::CreateReturn.at([&order]),
                        &body,
                    )
                    .await
            }
            Self::Approve(decision) => decision.send(context, &op::ApproveReturn.at([&decision.id])).await,
            Self::Reject(decision) => decision.send(context, &op::RejectReturn.at([&decision.id])).await,
            Self::Cancel(decision) => decision.send(context, &op::CancelReturn.at([&decision.id])).await,
            Self::Receive { id, lines, restock, stock, refund } => {
                if let Some((line, _)) =
                    restock.iter().find(|(line, _)| lines.iter().all(|known| known.line != *line))
                {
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
                refund
                    .send(context, &op::PreviewReceiveReturn.at([&id]), &op::ReceiveReturn.at([&id]), &body)
                    .await
            }
            Self::Close { id, no_refund, refund } => {
                if !no_refund && refund.input().is_none() {
                    let advice = "choose --refund, --gift-card, --exchange or --no-refund";
                    return Err(Failure::Usage(advice.to_owned()));
                }
                let body =
                    CloseReturnInput { refund: refund.input(), message: refund.message.clone().map(Private) };
                refund
                    .send(context, &op::PreviewCloseReturn.at([&id]), &op::CloseReturn.at([&id]), &body)
                    .await
            }
            Self::Settings { window_days: None, address: None, instructions: None } => {
                context.output.answer(&client.get(&op::GetReturnSettings.at([]), &()).await?.body, policy)
            }
            Self::Settings { window_days, address, instructions } => {
                let fields = [
                    ("window_days", window_days.map(Value::from)),
                    ("address", address.map(Value::from)),
                    ("instructions", instructions.map(Value::from)),
                ];
                let patch =
                    Value::from_iter(fields.into_iter().filter_map(|(name, value)| Some((name, value?))));
                let answer =
                    client.change_if(&op::PatchReturnSettings.at([]), Payload::json(&patch)?, None).await?;
                context.changed(&answer, |saved: &ReturnSettingsView| {
                    ("saved the return policy".to_owned(), policy(saved))
                })
            }
        }
    }
}

impl Decision {
    async fn send(&self, context: &Context, target: &Target) -> Result<(), Failure> {
        let body = ReturnMessageInput { message: self.message.clone().map(Private) };
        send(context, target, &body).await
    }
}

impl Refund {
    /// Shows the preview, or takes the step. Before a refund with warnings, it asks at a terminal and warns a script.
    async fn send(
        &self,
        context: &Context,
        preview_target: &Target,
        target: &Target,
        body: &impl Serialize,
    ) -> Result<(), Failure> {
        if self.dry_run || (self.input().is_some() && !self.yes) {
            let answer = context.client.change(preview_target, Payload::json(body)?).await;
            if self.dry_run {
                return context.output.answer(&answer?.body, preview);
            }
            // The step reports its own errors, and may be the repetition of one that has succeeded.
            let shown = answer.and_then(|answer| output::read::<ReturnPreview>(&answer.body));
            let warnings = shown.map(|shown| shown.warnings).unwrap_or_default();
            if !warnings.is_empty() {
                let risks = Vec::from_iter(warnings.into_iter().map(|warning| warning.detail)).join("; ");
                let doubt = format!("{risks}. A refund may fail, or pay the customer twice");
                context.doubt(&doubt, "Close the return anyway?").await?;
            }
        }
        send(context, target, body).await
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

async fn send(context: &Context, target: &Target, body: &impl Serialize) -> Result<(), Failure> {
    let answer = context.client.change(target, Payload::json(body)?).await?;
    context.changed(&answer, |view: &ReturnView| {
        (format!("return {} is {}", view.number, view.status.as_str()), one(view))
    })
}

fn list(returns: &[ReturnView]) -> Table {
    let mut table = Table::new(&["NUMBER", "STATUS", "ORIGIN", "UNITS", "OPENED"]);
    for view in returns {
        table.row(vec![
            Cell::text(&view.number),
            Cell::word(&view.status),
            Cell::word(&view.origin),
            Cell::number(view.lines.iter().map(|line| line.quantity).sum::<u32>()),
            Cell::time(view.created_at),
        ]);
    }
    table
}

/// Returns the rows of the amounts that are not 0.
fn amounts<const N: usize>(all: [(&'static str, Money); N]) -> impl Iterator<Item = (&'static str, Cell)> {
    all.into_iter().filter(|(_, money)| money.amount != 0).map(|(name, money)| (name, Cell::money(money)))
}

fn one(view: &ReturnView) -> Vec<Table> {
    let mut details = vec![
        ("number", Cell::text(&view.number)),
        ("id", Cell::of(view.id)),
        ("status", Cell::word(&view.status)),
        ("origin", Cell::word(&view.origin)),
        ("opened", Cell::time(view.created_at)),
    ];
    details.extend(view.withdrawn_at.map(|at| ("withdrawn", Cell::time(at))));
    details.extend(view.messages.iter().map(|message| ("message", Cell::text(message.text.reveal()))));
    if let Some(settled) = &view.settlement {
        details.extend(amounts([
            ("deducted", settled.deduction),
            ("no longer due", settled.credit),
            ("exchanged", settled.exchanged),
            ("refund", settled.refund),
        ]));
        details.extend(settled.gift_card_id.map(|id| ("gift card", Cell::of(id))));
        details.extend(settled.exchange_order_id.map(|id| ("new order", Cell::of(id))));
    }
    let mut lines = Table::new(&["LINE", "SKU", "TITLE", "UNITS", "RECEIVED", "RESTOCKED", "REASON", "NOTE"]);
    for line in &view.lines {
        lines.row(vec![
            Cell::number(line.line),
            Cell::of(&line.sku),
            Cell::text(&line.title),
            Cell::number(line.quantity),
            Cell::number(line.received),
            Cell::number(line.restocked),
            Cell::maybe(line.reason.map(Reason::as_str)),
            Cell::maybe(line.note.as_ref().map(Private::reveal)),
        ]);
    }
    vec![Table::details(details), lines]
}

fn preview(preview: &ReturnPreview) -> Vec<Table> {
    let mut rows = vec![("items", Cell::money(preview.items))];
    rows.extend(amounts([
        ("shipping", preview.shipping),
        ("deducted", preview.deduction),
        ("refunded before", preview.refunded_before),
        ("no longer due", preview.credit),
        ("new order", preview.exchange_total),
        ("customer pays", preview.exchange_due),
    ]));
    rows.push(("refund", Cell::money(preview.refund)));
    rows.extend(preview.warnings.iter().map(|warning| ("warning", Cell::text(&warning.detail))));
    vec![Table::details(rows)]
}

fn policy(policy: &ReturnSettingsView) -> Vec<Table> {
    let on_one_line =
        |text: &Option<String>| Cell::maybe(text.as_ref().map(|text| text.replace('\n', " / ")));
    vec![Table::details([
        ("window in days", Cell::number(policy.window_days)),
        ("address", on_one_line(&policy.address)),
        ("instructions", on_one_line(&policy.instructions)),
    ])]
}
