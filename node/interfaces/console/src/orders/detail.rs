//! The page of one order, and of one of its emails.

use axum::response::Response;
use serde_json::{Value, json};
use shop::Code;
use shop::bill::Bill;
use shop::calendar::Calendar;
use shop::email::Notifications;
use shop::ids::OrderId;
use shop::ledger;
use shop::order::{Deliveries, Delivery, Line, Order, Status, by_number, queries};
use shop::payment::receivable::{overdue, unpaid};
use shop::payment::{Provider, State, gift_card, is_wanted};
use shop::pricing::shipping::Shipping;
use shop::user::Scope;
use shopnode_api_types::Reference;
use shopnode_api_types::order::{LedgerEntryView, OrderView};
use shopnode_api_types::payment::gift_card::GiftCardView;
use shopnode_api_types::payment::{OverdueView, PayoutView};
use shopnode_app::drafts::has_order_pages;
use shopnode_app::names::{Place, resolve};
use shopnode_app::orders::downloads::downloads_of;
use shopnode_app::orders::history::{notes_of, read_email, timeline};
use shopnode_app::orders::packing::image_of;
use shopnode_app::payments::payouts;
use shopnode_gateway::{Call, PathId, PathIds, Problem};
use storage::{Fault, Read, View};

use crate::kit::{Form, Page, Screen, done, with_keyed};
use crate::line_fields::can_correct;

pub fn get(view: &View<'_>, id: OrderId) -> Result<Order, Problem> {
    queries::get(view, id)?.ok_or_else(|| Problem::new(Code::NotFound, "no order has this id"))
}

pub(super) async fn current(call: &Call, id: OrderId) -> Result<Order, Problem> {
    Ok(call.read_records(|view| get(view, id)).await?.value)
}

/// Returns the carriers for which the shop makes tracking links.
pub(super) fn carriers(view: &View<'_>) -> Result<Vec<String>, Fault> {
    Ok(view.get::<Shipping>(&())?.map(|table| table.carriers.into_keys().collect()).unwrap_or_default())
}

/// Returns the minor units that can be captured now.
pub(super) fn capturable(order: &Order) -> Option<i64> {
    let (_, attempt) = order.open_attempt()?;
    let waits = attempt.state == State::Authorized && attempt.intent.is_none() && is_wanted(order);
    waits.then(|| attempt.authorized.min(order.due()))
}

/// Returns the minor units that marking the order as paid would record.
pub(super) fn payable(order: &Order) -> Option<i64> {
    match order.open_attempt() {
        _ if !is_wanted(order) => None,
        Some((_, attempt)) => (attempt.provider == Provider::Manual).then_some(attempt.amount),
        None => Some(order.due()),
    }
}

/// Runs a form's change, and returns to the order with a confirmation. `change` yields the key of its text.
pub async fn submit(
    page: Page,
    id: OrderId,
    form: &Form,
    change: impl Future<Output = Result<&'static str, Problem>> + Send,
) -> Response {
    let changed = async move { Ok(done(format!("/console/orders/{id}"), change.await?)) };
    form.submit(changed, order_screen(page, id)).await
}

pub async fn show(page: Page, PathId(order): PathId<Reference<OrderId>>) -> Result<Screen, Problem> {
    let id = resolve(&page.call, order, Place::Path).await?;
    order_screen(page, id).await
}

/// Returns the page of an order.
pub async fn order_screen(page: Page, id: OrderId) -> Result<Screen, Problem> {
    page.call.require(Scope::OrdersView)?;
    let sees_images = page.may(Scope::CatalogRead);
    let sees_cards = page.may(Scope::PaymentsView);
    let sends_email = page.call.app.sends_email();
    let has_order_pages = has_order_pages(&page.call)?;
    let now = page.call.app.clock.now();
    let app = page.call.app.clone();
    let seen = page.call.read(move |view| {
        let order = get(view, id)?;
        let deliveries = Deliveries::of(view, &order)?;
        let bill = Bill::of_order(&order);
        let mut lines = Vec::new();
        for (position, line) in (0..).zip(&order.lines) {
            lines.push(json!({
                "unit_price": bill.lines[usize::from(position)].unit_price,
                "left": if line.needs_fulfilment() { line.outstanding() } else { 0 },
                "gift": line.is_gift_card().then_some(json!({
                    "to_issue": line.outstanding(),
                    "to": order.gift_card_address(position),
                    "cards": if sees_cards { gift_cards(view, line)? } else { Vec::new() },
                })),
                "expected_on": shop::catalog::release::expected_on(view, line, now)?,
                "is_goods": deliveries.of_line(position) != Delivery::Nothing,
                "fields_url": can_correct(view, &order, position, line)?.then(|| format!("/console/orders/{id}/fields?line={position}")),
                "image": if sees_images { image_of(view, line)? } else { None },
            }));
        }
        let is_active = matches!(order.status, Status::PendingPayment | Status::Open) && !order.cancel_wanted;
        let can_cancel = is_active && (!order.is_partly_delivered() || (order.has_refunded_goods_left() && order.refundable() == 0));
        let cancel_payout = can_cancel.then(|| cancel_payout(view, id, &order)).transpose()?;
        let calendar = Calendar::read(view)?;
        let late = overdue(view, &calendar, id, &order, now)?.map(|late| OverdueView::of(id, &order, late));
        let neighbour = |number| by_number(view, number).map(|found| found.map(|(id, _)| id));
        let shown = OrderView::for_staff(id, &order);
        let warnings = shown.address_warnings.iter().map(|it| with_keyed(it, "detail", &it.detail));
        let mut shown_order = json!(shown);
        shown_order["address_warnings"] = warnings.collect();
        Ok(json!({
            "order": shown_order,
            "lines": lines,
            "is_active": is_active,
            "can_cancel": can_cancel,
            "cancel_payout": cancel_payout,
            "has_gift_cards_due": order.has_gift_cards_due(),
            "downloads": downloads_of(&app, view, id, &order, None)?,
            "sends_email": sends_email,
            "bill": bill,
            "term": {"due_at": unpaid(view, &calendar, id, &order)?.last().map(|oldest| oldest.due_at), "overdue": late},
            "adjusted": Vec::from_iter(order.adjustments.iter().map(shop::order::Adjustment::off_total)),
            "refundable": order.refundable(),
            "capturable": capturable(&order),
            "payable": payable(&order),
            "would_ship_unpaid": order.would_ship_unpaid(view, id)?,
            "is_charged_back": order.would_ship_charged_back(view, id)?,
            "reversible": Vec::from_iter((0..order.attempts.len()).filter(|at| order.attempts[*at].is_reversible())),
            "has_link": has_order_pages && order.payable_until().is_ok(),
            "resends_link": order.resends_payment_link(app.health.active_version()),
            "is_invoice_outdated": shop::invoice::queries::is_outdated(view, id, &order)?,
            "returns": crate::returns::of_order(view, id, &order)?,
            "labels": crate::labels::card(id, &order),
            "carriers": carriers(view)?,
            "withdrawals": shopnode_app::withdrawals::of_order(view, id, now)?,
            "is_held": shop::withdrawal::may_ship(view, id, &order)?.iter().all(|units| *units == 0),
            "ledger": LedgerEntryView::all(&order),
            "sold": ledger::total(&ledger::balance(&ledger::entries(&order))),
            "history": history(view, id, &order)?,
            "previous": neighbour(order.number.saturating_sub(1))?,
            "next": neighbour(order.number.saturating_add(1))?,
        }))
    });
    Ok(page.show("orders/order.html", seen.await?.value).and(crate::invoices::card(&page.call, id).await?))
}

/// Returns where the money goes if staff cancel all that is left.
fn cancel_payout(view: &View<'_>, id: OrderId, order: &Order) -> Result<PayoutView, Fault> {
    let payout = if order.is_partly_delivered() {
        let left = (0..=u16::MAX).zip(&order.lines).map(|(position, line)| (position, line.outstanding()));
        order.payout_of_canceling(&Vec::from_iter(left.filter(|(_, units)| *units > 0)))
    } else {
        order.cancellation_payout()
    };
    payouts::of_cancellation(view, (id, order), &payout)
}

fn gift_cards(view: &View<'_>, line: &Line) -> Result<Vec<GiftCardView>, Problem> {
    line.issued_cards().iter().map(|id| Ok(GiftCardView::of(*id, gift_card::get(view, *id)?))).collect()
}

/// Returns the steps and the notes of an order, newest first.
fn history(view: &View<'_>, id: OrderId, order: &Order) -> Result<Vec<Value>, Fault> {
    let mut all = Vec::new();
    for step in timeline(view, id, order)? {
        // An email that has left the outbox can be neither read nor sent again.
        let mut readable = Vec::new();
        for email in &step.notifications {
            if view.contains::<Notifications>(&email.cause_seq)? {
                readable.push(email.cause_seq);
            }
        }
        all.push((step.at, json!({"step": step, "readable": readable})));
    }
    all.extend(notes_of(view, id)?.into_iter().map(|note| (note.created_at, json!({"note": note}))));
    all.sort_by_key(|(at, _)| *at);
    Ok(all.into_iter().rev().map(|(_, entry)| entry).collect())
}

pub async fn email(page: Page, PathIds(id, seq): PathIds<OrderId, u64>) -> Result<Screen, Problem> {
    let email = read_email(&page.call, seq).await?.value;
    if email.notification.order_id != id {
        return Err(Problem::new(Code::NotFound, "the order has no such email"));
    }
    let order = current(&page.call, id).await?;
    let has_changed = order.updated_at > email.notification.created_at;
    let content = json!({"email": email, "number": order.number, "has_changed": has_changed});
    Ok(page.show("orders/email.html", content))
}
