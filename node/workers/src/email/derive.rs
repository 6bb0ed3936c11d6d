//! Derives notifications from events: mails to customers, and log warnings for the operator.

use shop::email::{Cursor, Item, Kind};
use shop::event::Event;
use shop::ids::{OrderId, PaymentId, RefundId, ReturnId};
use shop::ledger::Reason;
use shop::{Money, Timestamp, inventory, order, outbox, payment, returns};
use storage::{Fault, View};

use super::late_payments;
use crate::outbox::{Cause, Derived};

/// Events older than this bring no mail. That matters in a shop whose mail was off for a while.
pub(super) const NEWS_MILLIS: u64 = 3 * 24 * 60 * 60 * 1_000;

/// A refund that did not reach the customer.
pub struct FailedRefund {
    pub order: OrderId,
    pub payment: PaymentId,
    pub refund: RefundId,
    pub amount: Money,
    /// The provider's code for the reason.
    pub code: String,
}

/// Reads the events after the committed cursor, or after `seen` if that is later. It skips kinds of
/// notification that the active version does not include. It also returns failed refunds of any age, because
/// the shop still has the money.
pub fn after(
    view: &View<'_>,
    seen: u64,
    now: Timestamp,
    active_version: u32,
    limit: usize,
) -> Result<(Derived<Item>, Vec<FailedRefund>), Fault> {
    let committed = outbox::cursor::<Cursor>(view)?.unwrap_or(0);
    let mut failed_refunds = Vec::new();
    let found = Derived::read(view, committed, seen, limit, |cause| {
        let Cause { seq, event, batch, .. } = cause;
        failed_refunds.extend(failed_refund(event));
        if now.since(batch.at) >= NEWS_MILLIS {
            return Ok(None);
        }
        if let Some(item) = late_payments::email(view, cause)? {
            return Ok((item.kind.min_active_version() <= active_version).then_some(item));
        }
        match notification(event) {
            Some((kind, order))
                if kind.min_active_version() <= active_version
                    && is_due(view, kind, order, &batch.events)? =>
            {
                Ok(Some(Item { seq, kind, order }))
            }
            _ => match of_canceled_refund(view, cause)? {
                Some(item) => Ok(Some(item)),
                None => super::documents::own_email(view, cause),
            },
        }
    })?;
    Ok((found, failed_refunds))
}

/// As [`after`], for a shop without a mail server.
pub fn only_failed_refunds(
    view: &View<'_>,
    seen: u64,
    limit: usize,
) -> Result<(Derived<Item>, Vec<FailedRefund>), Fault> {
    let committed = outbox::cursor::<Cursor>(view)?.unwrap_or(0);
    let mut failed_refunds = Vec::new();
    let found = Derived::read(view, committed, seen, limit, |Cause { event, .. }| {
        failed_refunds.extend(failed_refund(event));
        Ok(None)
    })?;
    Ok((found, failed_refunds))
}

/// Returns whether the customer gets a notification that follows from one of these events.
pub(super) fn is_due(view: &View<'_>, kind: Kind, order: OrderId, events: &[Event]) -> Result<bool, Fault> {
    Ok((kind != Kind::Canceled || was_confirmed(view, order, events)?)
        && !follows_label(kind, events)
        && !is_said_elsewhere(view, kind, order)?
        && !is_said_for_exchange(view, kind, order, events)?
        && !is_spent_again(view, kind, order, events)?
        && !is_muted(view, kind, order, events)?)
}

/// A canceled label cancels only units that are refunded, and their refund has its own email.
fn follows_label(kind: Kind, events: &[Event]) -> bool {
    kind == Kind::PartlyCanceled
        && events.iter().any(|event| matches!(event, Event::Order(order::Event::FulfilmentCanceled(_))))
}

fn failed_refund(event: &Event) -> Option<FailedRefund> {
    let Event::Payment(payment::Event::RefundFailed { order_id, payment_id, refund_id, amount, code }) =
        event
    else {
        return None;
    };
    if code == payment::REPLACED {
        return None;
    }
    let order = *order_id;
    let payment = *payment_id;
    let refund = *refund_id;
    Some(FailedRefund { order, payment, refund, amount: *amount, code: code.clone() })
}

/// Returns the notification that follows from one event.
pub(super) fn notification(event: &Event) -> Option<(Kind, OrderId)> {
    match event {
        Event::Order(order::Event::Confirmed(confirmed) | order::Event::PrepaymentRequested(confirmed)) => {
            Some((Kind::Confirmed, confirmed.order_id))
        }
        Event::Order(order::Event::Canceled(canceled)) => Some((Kind::Canceled, canceled.order_id)),
        Event::Order(order::Event::UnitsCanceled(canceled)) => {
            Some((Kind::PartlyCanceled, canceled.order_id))
        }
        Event::Order(order::Event::Edited(edited)) => Some((Kind::Edited(edited.edit), edited.order_id)),
        Event::Order(order::Event::Adjusted(adjusted)) if adjusted.reason != Reason::WriteOff => {
            Some((Kind::Adjusted, adjusted.order_id))
        }
        Event::Order(order::Event::Shipped(shipped)) => {
            Some((Kind::Shipped(shipped.fulfilment_id.ordinal()), shipped.order_id))
        }
        Event::Order(order::Event::PaymentRequested(asked)) => Some((Kind::PaymentLink, asked.order_id)),
        Event::Order(order::Event::TrackingChanged(changed)) if changed.notify => {
            Some((Kind::Shipped(changed.fulfilment_id.ordinal()), changed.order_id))
        }
        Event::Return(returns::Event::Changed(changed)) if !changed.is_passing => {
            Some((Kind::Return(changed.return_id.ordinal(), changed.status), changed.return_id.order()))
        }
        Event::Payment(payment::Event::Clearing { order_id, .. }) => Some((Kind::PaymentUnderWay, *order_id)),
        Event::Payment(payment::Event::RefundSucceeded { order_id, refund_id, .. }) => {
            Some((Kind::Refunded(refund_id.ordinal()), *order_id))
        }
        _ => None,
    }
}

/// Returns whether another email tells all of it. A return that ends in nothing but a provider's refund has the refund's
/// email, and any other has its own. A refund that staff send later is confirmed in either case.
fn is_said_elsewhere(view: &View<'_>, kind: Kind, id: OrderId) -> Result<bool, Fault> {
    let (Kind::Refunded(ordinal) | Kind::Return(ordinal, returns::Status::Closed)) = kind else {
        return Ok(false);
    };
    let Some(found) = order::queries::get(view, id)? else { return Ok(false) };
    let goes_elsewhere =
        |at: u8| found.refunds.get(usize::from(at)).is_some_and(|refund| refund.destination.is_some());
    let is_by_provider = |at: u8| {
        // The answer must not change when a refund is canceled later.
        let has_money =
            |refund: &&payment::Refund| refund.amount > 0 || refund.state == payment::RefundState::Canceled;
        let refund = found.refunds.get(usize::from(at)).filter(has_money).filter(|_| !goes_elsewhere(at));
        let attempt = refund.and_then(|refund| payment::queries::attempt(&found, refund.payment));
        attempt.is_some_and(|attempt| attempt.provider != payment::Provider::Manual)
    };
    let is_refund = kind == Kind::Refunded(ordinal);
    let at = ordinal.wrapping_sub(1);
    // The refund that it replaces had succeeded, and a second email would read like a second refund.
    let was_told = |refund: &payment::Refund| {
        refund.origin == payment::RefundOrigin::Assigned && refund.updated_at == refund.created_at
    };
    if is_refund && found.refunds.get(usize::from(at)).is_some_and(was_told) {
        return Ok(true);
    }
    for (id, one) in found.returns_with_ids(id) {
        let Some(settlement) = &one.settlement else { continue };
        let is_meant = if is_refund { settlement.refunds.contains(&at) } else { id.ordinal() == ordinal };
        if is_meant {
            let is_plain = !settlement.refunds.is_empty()
                && settlement.refunds.clone().all(is_by_provider)
                && (settlement.deduction, settlement.credit.total()) == (0, 0)
                && one.lines.iter().all(|line| line.received == line.quantity)
                && returns::texts::get(view, id)?.message(returns::Status::Closed).is_none()
                && !has_withheld(view, id, &found)?;
            return Ok(if is_refund {
                !is_plain && (goes_elsewhere(at) || is_by_provider(at))
            } else {
                is_plain
            });
        }
    }
    Ok(false)
}

/// Returns whether the command that closed a return has withheld a part of its value.
fn has_withheld(view: &View<'_>, id: ReturnId, order: &order::Order) -> Result<bool, Fault> {
    let closed = Some((Kind::Return(id.ordinal(), returns::Status::Closed), id.order()));
    Ok(order::queries::timeline(view, id.order(), order)?.iter().any(|step| {
        let events = || step.events.iter().map(|recorded| &recorded.event);
        events().any(|event| notification(event) == closed)
            && events().any(|event| matches!(event, Event::Payment(payment::Event::RefundWithheld { .. })))
    }))
}

/// Returns the email of a return that was left to its refund, if this event cancels that refund.
fn of_canceled_refund(view: &View<'_>, Cause { seq, event, .. }: Cause<'_>) -> Result<Option<Item>, Fault> {
    let Event::Payment(payment::Event::RefundCanceled { order_id, refund_id, .. }) = event else {
        return Ok(None);
    };
    let Some(found) = order::queries::get(view, *order_id)? else { return Ok(None) };
    let is_its_first = |settlement: &returns::Settlement| {
        settlement.refunds.clone().next() == refund_id.ordinal().checked_sub(1)
    };
    let one =
        found.returns_with_ids(*order_id).find(|(_, one)| one.settlement.as_ref().is_some_and(is_its_first));
    let Some((id, _)) = one else { return Ok(None) };
    let kind = Kind::Return(id.ordinal(), returns::Status::Closed);
    Ok(is_said_elsewhere(view, kind, *order_id)?.then_some(Item { seq, kind, order: *order_id }))
}

/// A refund of an exchange is recorded on both orders. Only the new order's email about its cause tells of it.
fn is_said_for_exchange(view: &View<'_>, kind: Kind, id: OrderId, events: &[Event]) -> Result<bool, Fault> {
    let Kind::Refunded(ordinal) = kind else { return Ok(false) };
    let Some(found) = order::queries::get(view, id)? else { return Ok(false) };
    let Some(refund) = payment::queries::refund(&found, RefundId::of(id, ordinal)) else { return Ok(false) };
    let cause = events.iter().filter_map(notification).find(|(kind, of)| {
        *of == id && matches!(kind, Kind::Canceled | Kind::PartlyCanceled | Kind::Edited(_) | Kind::Adjusted)
    });
    match cause {
        Some((cause, _)) if found.has_passed_back(refund) => is_due(view, cause, id, events),
        _ => Ok(refund.origin == payment::RefundOrigin::Exchange),
    }
}

/// Returns whether a refund went to a gift card with which the same command paid for the replacing order.
fn is_spent_again(view: &View<'_>, kind: Kind, id: OrderId, events: &[Event]) -> Result<bool, Fault> {
    let Kind::Refunded(ordinal) = kind else { return Ok(false) };
    let next = events.iter().find_map(|event| match event {
        Event::Order(order::Event::Placed(placed)) if placed.order_id != id => Some(placed.order_id),
        _ => None,
    });
    let Some(next) = next else { return Ok(false) };
    let (Some(earlier), Some(next)) = (order::queries::get(view, id)?, order::queries::get(view, next)?)
    else {
        return Ok(false);
    };
    let card = payment::queries::refund(&earlier, RefundId::of(id, ordinal))
        .and_then(|refund| payment::queries::attempt(&earlier, refund.payment))
        .filter(|attempt| attempt.provider == payment::Provider::GiftCard);
    Ok(card.is_some_and(|card| next.attempts.iter().any(|attempt| attempt.method == card.method)))
}

/// Returns whether the email is about a cancellation for which staff chose not to notify the customer, or about its refund.
pub(super) fn is_muted(view: &View<'_>, kind: Kind, id: OrderId, events: &[Event]) -> Result<bool, Fault> {
    let Kind::Refunded(ordinal) = kind else { return Ok(events.iter().any(mutes)) };
    let Some(found) = order::queries::get(view, id)? else { return Ok(false) };
    let creates = |event: &Event| matches!(event, Event::Payment(payment::Event::RefundCreated { refund_id, .. }) if refund_id.ordinal() == ordinal);
    Ok(order::queries::timeline(view, id, &found)?.iter().any(|step| {
        let events = || step.events.iter().map(|recorded| &recorded.event);
        events().any(creates) && events().any(mutes)
    }))
}

fn mutes(event: &Event) -> bool {
    matches!(event, Event::Order(order::Event::CancelOptions(options)) if !options.notify)
}

/// Returns whether the shop had confirmed the canceled order to its customer. Such an order releases committed
/// stock, and not only a hold, unless it has only custom lines. The confirmation's event may be trimmed.
/// The email about a payment that is in flight counts as a confirmation.
fn was_confirmed(view: &View<'_>, id: OrderId, events: &[Event]) -> Result<bool, Fault> {
    let releases = |event: &Event| match event {
        Event::Inventory(inventory::Event::Moved(movement)) => {
            movement.order_id == Some(id) && movement.change.committed < 0
        }
        _ => false,
    };
    if events.iter().any(releases) {
        return Ok(true);
    }
    let Some(found) = order::queries::get(view, id)? else { return Ok(false) };
    let steps = order::queries::timeline(view, id, &found)?;
    let mut past = steps.iter().flat_map(|step| &step.events);
    if found.attempts.iter().any(late_payments::was_under_way)
        && !past.clone().any(|recorded| mutes(&recorded.event))
    {
        return Ok(true);
    }
    Ok(past.any(|recorded| {
        matches!(
            recorded.event,
            Event::Order(order::Event::Confirmed(_) | order::Event::PrepaymentRequested(_))
        )
    }))
}
