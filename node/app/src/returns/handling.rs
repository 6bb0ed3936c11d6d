//! Enters, receives and closes returns for staff, with their refund or exchange.

use shop::ids::{OrderId, ReturnId};
use shop::order::{Order, PlaceOrder, Settlement, queries as orders};
use shop::payment::{LimitedCommand, Warning};
use shop::returns::{CloseReturn, CreateReturn, Exchange, Handling, Plan, ReceiveReturn};
use shop::user::Scope;
use shop::{Code, Halt, Money, Outcome};
use shopnode_api_types::payment::WarningView;
use shopnode_api_types::returns::{
    CloseReturnInput, CreateReturnInput, ReceiptInput, ReceiveReturnInput, ReceivedLineInput, RefundTarget,
    ReturnPreview, ReturnRefundInput, ReturnView, read_message, read_return_lines,
};
use shopnode_gateway::{Call, CommandResult, Problem, ReadResult};

use super::with_return;
use crate::drafts::has_order_pages;
use crate::orders::order_not_found;
use crate::payments::execute_within_limit;
use crate::payments::gift_cards::card_for_refund;
use crate::payments::look_up::{Way, before_giving_back, before_preview};
use crate::payments::payouts::Planned;
use crate::pricing::quotes::{quote, quote_order};
use crate::pricing::tax_services::apply_tax_services;

/// A step that can refund a return.
#[derive(Debug, Clone)]
pub enum ReturnStep {
    Create(OrderId, CreateReturnInput),
    Receive(ReturnId, ReceiveReturnInput),
    Close(ReturnId, CloseReturnInput),
}

impl ReturnStep {
    fn order_and_refund(&self) -> (OrderId, Option<&ReturnRefundInput>) {
        match self {
            Self::Create(order, input) => (*order, input.refund.as_ref()),
            Self::Receive(id, input) => (id.order(), input.refund.as_ref()),
            Self::Close(id, input) => (id.order(), input.refund.as_ref()),
        }
    }

    /// Returns the order and where its value goes, if the step gives any back and the caller may do that.
    fn giving_back(&self, call: &Call) -> Option<(OrderId, Way)> {
        let (order, refund) = self.order_and_refund();
        let refund = refund.filter(|_| call.principal.has(Scope::PaymentsWrite))?;
        let stays_in_shop = refund.to == RefundTarget::GiftCard || refund.exchange.is_some();
        Some((order, if stays_in_shop { Way::Elsewhere } else { Way::ToPayments }))
    }

    fn command(self, order: &Order) -> Result<Handling, Problem> {
        let refund =
            self.order_and_refund().1.cloned().map(|refund| refund.read(order.currency)).transpose()?;
        Ok(match self {
            Self::Create(id, input) => {
                let lines = read_return_lines(input.lines)?;
                let announced = Vec::from_iter(lines.iter().map(|line| (line.line, line.quantity)));
                let read = |input| with_default_restock(input, order, &announced).read("/receive");
                let receipt = input.receive.map(read).transpose()?;
                let message = read_message(input.message)?;
                Handling::Create(CreateReturn { order: id, lines, receipt, refund, message })
            }
            Self::Receive(id, ReceiveReturnInput { lines, restock, location_id, message, .. }) => {
                let announced = Vec::from_iter(
                    order.find_return(id)?.lines.iter().map(|line| (line.line, line.quantity)),
                );
                let input = ReceiptInput { lines, restock, location_id };
                let receipt = with_default_restock(input, order, &announced).read("")?;
                Handling::Receive(ReceiveReturn { id, receipt, refund, message: read_message(message)? })
            }
            Self::Close(id, input) => {
                Handling::Close(CloseReturn { id, refund, message: read_message(input.message)? })
            }
        })
    }
}

/// Keeps personalized units out of the stock, unless the request says what to restock.
fn with_default_restock(mut input: ReceiptInput, order: &Order, announced: &[(u16, u32)]) -> ReceiptInput {
    if input.restock.is_none() {
        let all =
            announced.iter().map(|&(line, quantity)| ReceivedLineInput { line, quantity, restock: None });
        for line in input.lines.get_or_insert_with(|| all.collect()) {
            line.restock = line.restock.or(order.is_personalized(line.line).then_some(0));
        }
    }
    input
}

/// A step that is checked, with its order.
struct Prepared {
    handling: Handling,
    order: Order,
    /// The new order of an exchange.
    new_order: Option<Box<PlaceOrder>>,
}

impl Prepared {
    async fn of(call: &Call, step: ReturnStep) -> Result<Self, Problem> {
        // The console has one page for receiving and closing.
        if !matches!(step, ReturnStep::Receive(..)) {
            call.require(Scope::OrdersEdit)?;
        }
        let (id, refund) = step.order_and_refund();
        if let Some(refund) = refund {
            call.require(Scope::PaymentsWrite)?;
            if refund.exchange.is_some() {
                call.require(Scope::OrdersPlace)?;
            }
        }
        let order = call.read_records(|view| orders::get(view, id)?.ok_or_else(order_not_found)).await?.value;
        let mut handling = step.command(&order)?;
        let mut new_order = None;
        let mut after = order.clone();
        let active_version = call.app.health.active_version();
        // If this fails, the command is rejected, or recognised as a repetition.
        let received = handling.receive(&mut after, call.app.clock.now(), active_version).ok();
        if let Some(exchange) = exchange_of(&mut handling) {
            let made = call.app.read_now(|view| {
                for sku in exchange.lines.iter_mut().filter_map(|line| line.sku.as_mut()) {
                    if let Some(meant) = shop::input::sku(view, sku)? {
                        *sku = meant;
                    }
                }
                let rules = call.app.rules.get(view)?;
                let now = call.app.health.shop_time();
                Ok(Box::new(exchange.order(view, &rules, &after, received, now, active_version)?))
            });
            new_order = Some(made?.value);
        }
        Ok(Self { handling, order, new_order })
    }

    fn plan(&self, call: &Call, order: &Order, exchange_total: i64) -> Result<Plan, Halt> {
        self.handling.plan(order, exchange_total, call.app.clock.now(), call.app.health.active_version())
    }

    /// Returns the total of the new order from this node's state; 0 without an exchange.
    fn exchange_total(&self, call: &Call) -> Result<i64, Problem> {
        let Some(new_order) = &self.new_order else { return Ok(0) };
        let priced =
            call.app.read_now(|view| Ok(quote(call, view, new_order).map_err(Exchange::locate)?))?.value;
        match priced.obstacles.into_iter().find(|obstacle| obstacle.code != Code::TaxUnavailable) {
            Some(obstacle) => Err(obstacle.within(Exchange::POINTER).into()),
            None => Ok(priced.totals.total),
        }
    }
}

fn exchange_of(handling: &mut Handling) -> Option<&mut Exchange> {
    handling.refund_mut()?.exchange.as_mut()
}

/// Returns what [`handle_return`] would give back now. The stock for an exchange is not looked at.
///
/// # Errors
/// As [`handle_return`].
pub async fn preview_return(call: &Call, step: ReturnStep) -> Result<ReadResult<ReturnPreview>, Problem> {
    if let Some((order, way)) = step.giving_back(call) {
        before_preview(call, order, way).await;
    }
    let prepared = Prepared::of(call, step).await?;
    let mut total = prepared.exchange_total(call)?;
    if let Some(new_order) = prepared.new_order.clone() {
        // Unlike the check above, this asks the tax services.
        total =
            Box::pin(quote_order(call, *new_order, prepared.order.currency, None)).await?.value.total.amount;
    }
    call.read_records(|view| {
        let id = prepared.handling.order();
        let active_version = call.app.health.active_version();
        let order = orders::get(view, id)?.ok_or_else(order_not_found)?;
        let plan = prepared.plan(call, &order, total)?;
        let planned = Planned {
            refunds: &plan.refunds,
            withheld: plan.refunded_before,
            waiting: plan.waiting,
            exchanged: plan.exchanged,
        };
        let payout = planned.follow(view, (id, &order), active_version)?;
        let mut warnings = Vec::from_iter(Warning::disputes(view, id)?.iter().map(WarningView::of));
        if plan.items.total + plan.shipping > 0 {
            warnings.extend(WarningView::unexplained(id, &order));
        }
        Ok(ReturnPreview::of(&order, &plan, payout, warnings))
    })
    .await
}

/// Enters, receives or closes a return.
///
/// # Errors
/// `forbidden` for entering or closing without `orders:edit`, a refund without `payments:write` or an exchange without
/// `orders:place`, `not_found`, `invalid_value`, `conflict`, and as [`execute_refund`](crate::payments::execute_refund).
pub async fn handle_return(
    call: &Call,
    step: ReturnStep,
    fingerprint: [u8; 32],
) -> Result<(CommandResult, ReturnView), Problem> {
    let to_gift_card = step.order_and_refund().1.is_some_and(|refund| refund.to == RefundTarget::GiftCard);
    // This comes first, because the amount of a gift card is planned here.
    if let Some((order, way)) = step.giving_back(call) {
        before_giving_back(call, order, way).await?;
    }
    let mut prepared = Prepared::of(call, step).await?;
    if let Some((exchange, new_order)) = exchange_of(&mut prepared.handling).zip(prepared.new_order.as_mut())
    {
        apply_tax_services(call, new_order).await?;
        exchange.vat_check.clone_from(&new_order.checkout.vat_check);
        exchange.outside_tax.clone_from(&new_order.checkout.outside_tax);
    }
    // Without a plan the command is rejected, or recognised as a repetition.
    let total = prepared.exchange_total(call).ok();
    let plan = total.and_then(|total| prepared.plan(call, &prepared.order, total).ok()).unwrap_or_default();
    let Prepared { mut handling, order, .. } = prepared;
    let is_by_link = exchange_of(&mut handling)
        .is_some_and(|exchange| matches!(exchange.settlement, Settlement::Link { .. }));
    if is_by_link && plan.exchange_total > plan.exchanged && !has_order_pages(call)? {
        let detail = "a payment link needs the built-in storefront: choose another way to pay the difference";
        return Err(Problem::at(Code::Conflict, "/refund/exchange/payment", detail));
    }
    if let Some(refund) = handling.refund_mut().filter(|_| to_gift_card) {
        let amount = Money::new(plan.refund(), order.currency);
        refund.gift_card = Some(card_for_refund(call, &order, amount, fingerprint).await?);
    }
    let done = execute_within_limit(call, LimitedCommand::Return(Box::new(handling)), fingerprint).await?;
    let (done, mut view) = with_return(call, done).await?;
    if let Outcome::Return(shop::returns::Outcome::Return(id, order)) = &done.outcome {
        view.warnings = WarningView::of_balance(id.order(), order);
    }
    Ok((done, view))
}
