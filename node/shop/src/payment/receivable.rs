//! When a manual payment is due, and what is overdue.
//!
//! With 30 days to pay, two parcels are invoiced at 20.00 each, on 1 and 20 March. The buyer pays 5.00, which counts toward the
//! older invoice. On 2 April, 15.00 is 2 days overdue.

use serde::{Deserialize, Serialize};
use storage::{Fault, Read, ReadBytes, Span};

use crate::calendar::Calendar;
use crate::ctx::Ctx;
use crate::ids::OrderId;
use crate::invoice::{self, Invoice, Invoices, Kind};
use crate::order::{Order, Orders, OrdersByStatus, Status};
use crate::pagination::Found;
use crate::payment::offline::OfflineKind;
use crate::payment::queries::MAX_LOOKED_AT;
use crate::payment::{Attempt, Provider, is_wanted, reminders};
use crate::time::Timestamp;
use crate::version::{PROMPT_INVOICES_SINCE, RECEIVABLES_SINCE};

/// The days to pay an invoice, unless its method says otherwise.
const DEFAULT_DAYS: u32 = 30;

/// The payment term of a manual payment, and its reminders.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Receivable {
    /// The days to pay that the method named when it was chosen.
    pub days: Option<u32>,
    /// When the payment term of the order's latest invoice began.
    pub invoiced_at: Option<Timestamp>,
    /// The number of reminders since the payment was overdue, and the time of the latest.
    pub reminders: u32,
    pub reminded_at: Option<Timestamp>,
}

/// What the buyer of an order should have paid by now.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Overdue {
    /// Minor units.
    pub amount: i64,
    /// When the oldest part was due, and the whole days since then: at least 1.
    pub due_at: Timestamp,
    pub days: u64,
    pub receivable: Receivable,
}

/// What is unpaid of an invoice, or of an order that has none.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Unpaid {
    pub invoice_number: Option<String>,
    pub due_at: Timestamp,
    /// Minor units.
    pub amount: i64,
}

impl Order {
    /// Returns whether the buyer pays later, and all that is left are downloads and gift cards. These wait for the payment, so
    /// no shipment will ever call for it.
    pub(crate) fn awaits_payment_to_deliver(&self) -> bool {
        self.all_goods_shipped()
            && !self.all_shipped()
            && self.manual_payment_due().is_some()
            && !self.awaits_prepayment()
    }

    /// Returns when the latest invoice is due. Without an invoice, the days count from the first shipment. `None` if they have
    /// not begun, if no manual payment is due, and for cash on delivery.
    pub fn payment_due_at(&self, calendar: &Calendar) -> Option<Timestamp> {
        let (_, attempt) = awaited(self)?;
        let shipped_at = self.shipments().next().map(|(_, shipment)| shipment.shipped_at);
        attempt
            .receivable
            .invoiced_at
            .or(shipped_at)
            .map(|from| due_at(calendar, attempt, from))
            .or(attempt.act_until)
    }
}

/// Returns what is overdue of an order.
pub fn overdue(
    read: &dyn ReadBytes,
    calendar: &Calendar,
    id: OrderId,
    order: &Order,
    now: Timestamp,
) -> Result<Option<Overdue>, Fault> {
    let Some((_, attempt)) = awaited(order) else { return Ok(None) };
    let mut parts = unpaid(read, calendar, id, order)?;
    // The buyer has all of the last day.
    parts.retain(|part| part.amount > 0 && calendar.days_between(part.due_at, now) > 0);
    Ok(parts.last().map(|&Unpaid { due_at, .. }| Overdue {
        amount: parts.iter().map(|part| part.amount).sum(),
        due_at,
        days: calendar.days_between(due_at, now),
        receivable: attempt.receivable,
    }))
}

/// Returns the overdue orders among the next [`MAX_LOOKED_AT`] open ones, oldest first. An unpaid order is never completed.
pub fn list_overdue(
    read: &dyn ReadBytes,
    now: Timestamp,
    after: Option<OrderId>,
    limit: usize,
) -> Result<Found<(OrderId, Order, Overdue), OrderId>, Fault> {
    let key = |id: OrderId| (Status::Open.key(), id);
    let span = Span::<OrdersByStatus>::after(&key(after.unwrap_or(OrderId([0; 16]))))
        .until(&key(OrderId([0xff; 16])));
    let calendar = Calendar::read(read)?;
    let mut items = Vec::new();
    let mut last = None;
    for (looked_at, entry) in read.scan(span).enumerate() {
        let ((_, id), _) = entry?;
        if looked_at == MAX_LOOKED_AT || items.len() == limit {
            return Ok(Found { items, next: last });
        }
        last = Some(id);
        if let Some(order) = read.get::<Orders>(&id)?
            && let Some(overdue) = overdue(read, &calendar, id, &order, now)?
        {
            items.push((id, order, overdue));
        }
    }
    Ok(Found { items, next: None })
}

/// Returns when an invoice is due, if the order awaits a manual payment.
pub(crate) fn invoice_due_at(
    ctx: &Ctx<'_, '_>,
    order: &Order,
    invoice: &Invoice,
) -> Result<Option<Timestamp>, Fault> {
    let Some((_, attempt)) = awaited(order) else { return Ok(None) };
    Ok(Some(due_at(&Calendar::of(ctx)?, attempt, term_start(&*ctx.tx, invoice)?)))
}

/// Counts the days from the latest invoice, or from the order if nothing ships, and plans the next reminder.
pub(crate) fn after_invoicing(ctx: &mut Ctx<'_, '_>, id: OrderId, order: &mut Order) -> Result<(), Fault> {
    if ctx.active_version >= RECEIVABLES_SINCE
        && let Some((position, _)) = awaited(order)
    {
        let documents = invoice::queries::of_order(&*ctx.tx, id)?;
        let latest = documents.iter().rfind(|(_, document)| document.kind == Kind::Invoice);
        let ships_nothing = ctx.active_version >= PROMPT_INVOICES_SINCE
            && order.awaits_payment_to_deliver()
            && !order.any_goods_shipped();
        let invoiced_at = latest.map(|(_, invoice)| term_start(&*ctx.tx, invoice)).transpose()?;
        order.attempts[position].receivable.invoiced_at =
            invoiced_at.or(ships_nothing.then_some(order.created_at));
        let due_at = order.payment_due_at(&Calendar::of(ctx)?);
        reminders::plan(ctx, id, order, due_at)?;
    }
    Ok(())
}

/// Returns the manual payment that the buyer has to make, and its position. The carrier collects cash on delivery.
pub(super) fn awaited(order: &Order) -> Option<(usize, &Attempt)> {
    order.open_attempt().filter(|(_, attempt)| {
        attempt.provider == Provider::Manual
            && attempt.offline.as_ref().is_none_or(|terms| terms.kind != OfflineKind::CashOnDelivery)
            && is_wanted(order)
    })
}

/// A replacement keeps the payment term of the latest invoice that it replaces.
fn term_start(read: &dyn ReadBytes, invoice: &Invoice) -> Result<Timestamp, Fault> {
    let mut start = invoice.issued_at;
    let mut replaced = invoice.replaces.last().map(|it| it.id);
    while let Some(id) = replaced
        && let Some(earlier) = read.get::<Invoices>(&id)?
    {
        start = earlier.issued_at;
        replaced = earlier.replaces.last().map(|it| it.id);
    }
    Ok(start)
}

/// Returns a time on the last day to pay.
fn due_at(calendar: &Calendar, attempt: &Attempt, from: Timestamp) -> Timestamp {
    let days = attempt.receivable.days.unwrap_or(DEFAULT_DAYS);
    attempt.act_until.unwrap_or_else(|| calendar.after(from.max(attempt.created_at), days))
}

/// Returns the unpaid parts of a manual payment whose term has begun, newest first.
pub fn unpaid(
    read: &dyn ReadBytes,
    calendar: &Calendar,
    id: OrderId,
    order: &Order,
) -> Result<Vec<Unpaid>, Fault> {
    let Some((_, attempt)) = awaited(order) else { return Ok(Vec::new()) };
    let documents = invoice::queries::of_order(read, id)?;
    if documents.is_empty() {
        let whole = |due_at| Unpaid { invoice_number: None, due_at, amount: order.due() };
        return Ok(Vec::from_iter(order.payment_due_at(calendar).map(whole)));
    }
    let invoiced: i64 =
        documents.iter().map(|(_, document)| document.kind.sign() * document.total().amount).sum();
    let mut open = (invoiced - order.captured() + order.refunding()).min(order.due());
    let mut parts = Vec::new();
    for (_, invoice) in documents.iter().rev().filter(|(_, document)| document.kind == Kind::Invoice) {
        let part = open.min(invoice.total().amount);
        if part > 0 {
            let by_term = due_at(calendar, attempt, term_start(read, invoice)?);
            // The invoice may have been counted by an earlier rule, or in another zone.
            let due_at = calendar.not_before(by_term, invoice.due_on);
            parts.push(Unpaid { invoice_number: Some(invoice.number.clone()), due_at, amount: part });
        }
        open -= part;
    }
    Ok(parts)
}
