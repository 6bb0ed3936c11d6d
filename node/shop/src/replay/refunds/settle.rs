//! Gives back the money of cancellations and returns.

use super::repetition::{self, Repeat};
use super::{Refundable, assign, record_purpose};
use crate::ledger::Reason;
use crate::order::record::Draft;
use crate::order::{Adjustment, Line, Order, Status};
use crate::payment::settle::{
    ask_for_less, give_back, not_returned, open_refund, refund_sequence, refundable,
};
use crate::payment::{Attempt, Destination, Provider, Purpose, Refund, RefundCause, RefundState};
use crate::pricing::Occasion;
use crate::version::{REFUND_PURPOSE_SINCE, REQUOTE_SINCE};
use crate::{Ctx, Halt, Timestamp};

/// Refunds all money of a canceled order.
pub(crate) fn refund_canceled_order(ctx: &mut Ctx<'_, '_>, draft: &mut Draft) -> Result<(), Halt> {
    let first = draft.order.refunds.len();
    for position in 0..draft.order.attempts.len() {
        // A failed refund for this reason is not opened again: staff repeat it.
        let tried = |refund: &Refund| refund.cause == RefundCause::OrderCanceled;
        let owed = not_returned(&draft.order, position, |refund| {
            refund.state != RefundState::Failed || tried(refund)
        });
        give_back(ctx, draft, position, owed, RefundCause::OrderCanceled)?;
    }
    let rest = Purpose::of_rest(&draft.order);
    record_purpose(ctx, &mut draft.order, first, Some(rest));
    repetition::record(&mut draft.order, first, Repeat::Cancellation);
    Ok(())
}

pub(crate) fn refund_canceled_units(
    ctx: &mut Ctx<'_, '_>,
    draft: &mut Draft,
    mut units: Purpose,
) -> Result<(), Halt> {
    let order = &mut draft.order;
    order.cancel_delivery(&mut units);
    units.shipping = units.shipping.max(order.unused_shipping());
    order.cancel_unused_shipping(&mut units, ctx.now, ctx.active_version);
    order.deduct_from_swap(&units, ctx.active_version);
    settle_lower_total(ctx, draft, units)
}

/// Adds the shipping to the units that an edit has removed, and returns the refunds that [`settle_lower_total`] will open.
pub(crate) fn plan_edit(
    order: &mut Order,
    removed: &mut Purpose,
    occasion: Occasion,
) -> Vec<(Provider, i64)> {
    let Occasion { now, active_version, .. } = occasion;
    let added = &order.lines[order.edits.last().map_or(0, |edit| usize::from(edit.added.start))..];
    // The new lines have no stock yet, so they do not count as units to ship.
    let adds_goods = added.iter().any(Line::needs_fulfilment);
    if added.is_empty() {
        order.cancel_delivery(removed);
    }
    if !adds_goods {
        order.cancel_unused_shipping(removed, now, active_version);
    }
    order.deduct_from_swap(removed, active_version);
    let mut payments = Refundable::of(order, active_version);
    let owed = payments.after_assigning(owed_for(order, removed, active_version), removed);
    payments.take(owed);
    let end = order.refunds.len() + payments.planned.len() + usize::from(payments.assigned > 0);
    if let Some(edit) = order.edits.last_mut() {
        edit.refunds.end = end as u8;
    }
    payments.planned
}

/// Updates the payments of an order whose total fell because these units were canceled. What was captured for them
/// is refunded, as far as the order has money left. A payment by hand asks for less.
pub(crate) fn settle_lower_total(
    ctx: &mut Ctx<'_, '_>,
    draft: &mut Draft,
    mut units: Purpose,
) -> Result<(), Halt> {
    let owed = owed_for(&draft.order, &units, ctx.active_version);
    if units.shipping > 0 {
        // Units that were paid only in part must not take the share of the delivery.
        units.lines = units.take(owed - units.shipping).lines;
    }
    let assigned = assign(ctx, draft, owed, RefundCause::UnitsCanceled, &mut units)?;
    give_back_of_all(ctx, draft, owed - assigned, RefundCause::UnitsCanceled, Some(units))?;
    ask_for_less(ctx, draft);
    Ok(())
}

/// Returns how much goes back for canceled units, which the order's total no longer includes, and for their delivery.
pub(crate) fn owed_for(order: &Order, units: &Purpose, active_version: u32) -> i64 {
    // What staff have refunded was for something else, so it does not count as a refund of these units.
    let returned =
        if active_version >= REFUND_PURPOSE_SINCE { refunded_by_itself(order) } else { order.refunding() };
    let for_units = (units.total() - units.shipping).min(beyond_total(order, returned));
    if units.shipping > 0 { for_units.max(0) + units.shipping } else { for_units }
}

/// Returns the minor units that the order has beyond its total, after `returned` went back.
fn beyond_total(order: &Order, returned: i64) -> i64 {
    // An edit has written off what was beyond the total before it. If that refund fails, staff repeat it.
    if order.edits.is_empty() {
        order.captured() + order.credited() - returned - order.totals.total
    } else {
        -order.unpaid()
    }
}

/// Refunds `owed` minor units from as many attempts as it takes, those of gift cards last.
pub(crate) fn give_back_of_all(
    ctx: &mut Ctx<'_, '_>,
    draft: &mut Draft,
    mut owed: i64,
    cause: RefundCause,
    purpose: Option<Purpose>,
) -> Result<(), Halt> {
    let first = draft.order.refunds.len();
    for position in refund_sequence(&draft.order) {
        let part = owed.min(refundable(draft, position));
        if part > 0 {
            give_back(ctx, draft, position, part, cause)?;
            owed -= part;
        }
    }
    record_purpose(ctx, &mut draft.order, first, purpose);
    Ok(())
}

/// Refunds `owed` minor units of a return, to the payments or to another destination.
pub(crate) fn refund_to(
    ctx: &mut Ctx<'_, '_>,
    draft: &mut Draft,
    mut owed: i64,
    destination: Option<Destination>,
    purpose: Purpose,
) -> Result<(), Halt> {
    let first = draft.order.refunds.len();
    for position in refund_sequence(&draft.order) {
        let part = owed.min(refundable(draft, position));
        open_refund(ctx, draft, position, part, RefundCause::Requested, destination)?;
        owed -= part;
    }
    record_purpose(ctx, &mut draft.order, first, Some(purpose));
    repetition::record(&mut draft.order, first, Repeat::Return);
    Ok(())
}

/// Returns the captured minor units of an order that no refund covers.
pub(crate) fn refundable_of_all(draft: &Draft) -> i64 {
    (0..draft.order.attempts.len()).map(|position| refundable(draft, position)).sum()
}

/// Returns the minor units captured beyond the total, without those that were refunded for that reason or as
/// late money.
pub(crate) fn surplus(order: &Order) -> i64 {
    if matches!(order.status, Status::Canceled | Status::Expired) {
        return 0;
    }
    beyond_total(order, refunded_by_itself(order)).max(0)
}

/// Returns the minor units of the refunds that staff did not request.
fn refunded_by_itself(order: &Order) -> i64 {
    let counts =
        |refund: &&Refund| refund.state != RefundState::Failed && refund.cause != RefundCause::Requested;
    // The total still includes a delivery that went back with canceled units.
    let delivery = |refund: &Refund| match (refund.cause, &refund.purpose) {
        (RefundCause::UnitsCanceled, Some(purpose)) => purpose.shipping,
        _ => 0,
    };
    let value = |refund: &Refund| refund.amount - refund.corrected_tax - delivery(refund);
    order.refunds.iter().filter(counts).map(value).sum()
}

/// Returns the minor units that are not paid, with what is written off.
pub(crate) fn unpaid(order: &Order) -> i64 {
    let written_off: i64 = order.edits.iter().map(|edit| edit.written_off).sum();
    order.totals.total + written_off
        - credited(order)
        - order.attempts.iter().map(Attempt::settled).sum::<i64>()
}

/// Returns the minor units by which returns and adjustments have lowered what was due.
pub(crate) fn credited(order: &Order) -> i64 {
    order.reductions_of_due().map(Purpose::total).sum()
}

impl Order {
    /// Adds the delivery to units that were just taken out, if they were the last. What is not paid of it is no longer due.
    pub(crate) fn cancel_delivery(&mut self, canceled: &mut Purpose) {
        if !self.has_withdrawal {
            return;
        }
        let delivery = self.delivery_with(&[]);
        let unpaid = self.due().clamp(0, delivery);
        if let Some(settlement) = self.returns.iter_mut().rev().find_map(|one| one.settlement.as_mut()) {
            settlement.credit.shipping += unpaid;
        }
        canceled.shipping = delivery - unpaid;
    }

    /// Adds the shipping to units that were just taken out, if no parcel will leave. What is not paid of it is no longer due.
    pub(crate) fn cancel_unused_shipping(
        &mut self,
        canceled: &mut Purpose,
        at: Timestamp,
        active_version: u32,
    ) {
        if active_version < REQUOTE_SINCE || !self.has_no_parcel() {
            return;
        }
        let shipping = self.refundable_shipping().max(0);
        let unpaid = self.due().clamp(0, shipping);
        canceled.shipping = shipping - unpaid;
        if unpaid > 0 {
            self.adjustments.push(Adjustment {
                at,
                reason: Reason::PriceReduction,
                amount: unpaid,
                credit: Purpose { shipping: unpaid, ..Purpose::default() },
                refunds: 0..0,
                exemptions: Vec::new(),
                released: 0,
            });
        }
    }

    /// Returns the paid shipping of an order whose goods are all canceled, and that only its downloads keep open.
    fn unused_shipping(&self) -> i64 {
        if self.has_no_parcel() && self.is_partly_delivered() && self.due() <= 0 {
            self.refundable_shipping()
        } else {
            0
        }
    }
}
