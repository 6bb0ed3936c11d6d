//! Gives back the units of a canceled label. None may ship after its refund, and none may return to stock twice.

use super::record::Record;
use super::{Label, ParcelStatus, Reason, refunded};
use crate::ids::FulfilmentId;
use crate::inventory::{self, Claim, Outstanding};
use crate::order::{self, Edit, Order, Shipped, Status, UnitsCanceled, lifecycle};
use crate::payment::{
    self, CreditSource, MAX_REFUNDS, Payout, Purpose, RefundCause, RefundedLine, has_failed_refund,
};
use crate::replay::refunds::settle::give_back_of_all;
use crate::version::REFUNDED_LABELS_SINCE;
use crate::{Ctx, Event, Halt, Timestamp};

/// An order without a label's shipment, and what follows for the stock.
struct Unshipped {
    order: Order,
    /// The units that are on hand and committed again.
    restored: Outstanding,
    /// The refunded ones among them, which are for sale again.
    released: Outstanding,
    canceled_units: u64,
    /// What rounding leaves to refund for them.
    owed: Purpose,
}

impl Record {
    /// Cancels the label's fulfilment, unless something else relies on it. Its units go back to where they came from.
    pub fn unship(&mut self, ctx: &mut Ctx<'_, '_>) -> Result<(), Halt> {
        let label = self.label().clone();
        let Some(ordinal) = label.fulfilment else { return Ok(()) };
        let order_id = self.draft.id;
        let order = &self.draft.order;
        let at = usize::from(ordinal) - 1;
        let numbers =
            [&order.fulfilments[at].tracking, &label.tracking].map(|it| it.as_ref().map(|it| &it.number));
        if order.fulfilments[at].delivered_at.is_some() || numbers[0].is_some() && numbers[0] != numbers[1] {
            self.alert(ctx, Reason::ShippedOtherwise);
            return Ok(());
        }
        let Some(after) = without(order, &label, at, ctx.now, ctx.active_version) else {
            self.alert(ctx, Reason::UnitsInUse);
            return Ok(());
        };
        let number = order.number;
        let is_ending = after.order.cancel_wanted && !order.cancel_wanted;
        let before = order.account.is_some().then(|| order.balance());
        self.draft.order = after.order;
        self.label_mut().fulfilment = None;
        self.label_mut().sources.clear();
        inventory::cancel_fulfilment(ctx, order_id, after.restored)?;
        ctx.emit(Event::Order(order::Event::FulfilmentCanceled(Shipped {
            order_id,
            number,
            fulfilment_id: FulfilmentId::of(order_id, ordinal),
            units: label.lines.iter().map(|(_, units)| u64::from(*units)).sum(),
        })));
        if is_ending {
            payment::undo(ctx, &mut self.draft)?;
        } else if after.canceled_units > 0 {
            inventory::release(ctx, order_id, after.released, Claim::Commit, inventory::Reason::Released)?;
            let canceled = UnitsCanceled { order_id, number, units: after.canceled_units };
            ctx.emit(Event::Order(order::Event::UnitsCanceled(canceled)));
            let cause = RefundCause::UnitsCanceled;
            if let Some(before) = before {
                self.draft.order.credit(CreditSource::Request, after.owed.clone());
                Payout::since(&before, &self.draft.order).send(ctx, &mut self.draft, cause, after.owed)?;
            } else {
                give_back_of_all(ctx, &mut self.draft, after.owed.total(), cause, Some(after.owed))?;
            }
            lifecycle::complete_if_done(ctx, &mut self.draft);
        }
        Ok(())
    }
}

/// Takes the shipment at `at` off an order, and cancels its refunded units. Returns `None` if they must stay shipped.
fn without(
    before: &Order,
    label: &Label,
    at: usize,
    now: Timestamp,
    active_version: u32,
) -> Option<Unshipped> {
    let follows_refunds = active_version >= REFUNDED_LABELS_SINCE;
    let mut order = Order { status: Status::Open, ..before.clone() };
    order.fulfilments[at].lines.clear();
    order.fulfilments[at].tracking = None;
    let mut restored = Outstanding::new();
    let mut in_use = Vec::new();
    for &(line, units) in &label.lines {
        // Refunds count against the line's other parcels first.
        let refunded = units.saturating_sub(before.returnable_units(line));
        let elsewhere = before.lines[usize::from(line)].shipped().saturating_sub(units);
        let restocked =
            if follows_refunds { before.restocked_units(line).saturating_sub(elsewhere) } else { 0 };
        take_back(&mut order, label, line, restocked, &mut restored);
        if refunded > 0 || restocked > 0 {
            in_use.push(refunded::Units { line, refunded, restocked });
        }
    }
    let has_return = in_use.iter().any(|units| before.returns.iter().any(|one| one.units(units.line) > 0));
    let is_settled = before.is_paid() && before.open_attempt().is_none() && !has_failed_refund(before);
    let can_cancel = follows_refunds && is_settled && !has_return;
    if before.bad_debt() > 0 || (!in_use.is_empty() && !can_cancel) {
        return None;
    }
    let mut released = Outstanding::new();
    let mut owed = Purpose::default();
    let canceled_units: u64 = in_use.iter().map(|units| u64::from(units.refunded)).sum();
    if can_cancel && leaves_nothing(before, label) {
        // Canceling refunds the rest. That is right only for the shipping of a parcel that never left.
        let unused =
            if label.parcel > Some(ParcelStatus::Announced) { 0 } else { before.refundable_shipping() };
        if before.refundable() > unused || before.requested_label().is_some() {
            return None;
        }
        order.cancel_wanted = true;
    } else if !in_use.is_empty() {
        let mut removed = Purpose::default();
        for units in &in_use {
            let (line, amount) = units.cancel(&mut order, &mut released)?;
            removed.lines.push(line);
            owed.lines.push(RefundedLine { quantity: 0, amount, is_removed: false, ..line });
        }
        if owed.total() > 0 && order.refunds.len() + order.attempts.len() > MAX_REFUNDS {
            return None;
        }
        // A fee that staff have kept of a refund needs its unit in the books.
        let items: i64 =
            (0..).zip(&order.lines).map(|(at, line)| line.total - order.refunded_amount(at)).sum();
        if order.refundable() > items + order.refundable_shipping() {
            return None;
        }
        let edit = Edit::of(&order, now, &removed);
        order.record_cancellation(edit).ok()?;
    }
    Some(Unshipped { order, restored, released, canceled_units, owed })
}

/// Returns whether all items are refunded, and only the label's count as shipped.
fn leaves_nothing(order: &Order, label: &Label) -> bool {
    let keeps_no_money = order.captured() > 0 && order.refunding() >= order.captured();
    (0..).zip(&order.lines).all(|(at, line)| {
        let is_only_here = line.shipped() == 0 || label.lines.contains(&(at, line.shipped()));
        is_only_here && (keeps_no_money || order.refunded_units(at) >= order.priced_units(line))
    })
}

/// Marks the label's units of a line as not shipped, and adds them to `rows`. It leaves the first `kept` ones, which are
/// those that a refund restocks.
fn take_back(order: &mut Order, label: &Label, position: u16, mut kept: u32, rows: &mut Outstanding) {
    let line = &mut order.lines[usize::from(position)];
    for &(_, location, shipped) in label.sources.iter().filter(|(at, ..)| *at == position) {
        let mut units = shipped.saturating_sub(kept);
        kept = kept.saturating_sub(shipped);
        if units > 0 {
            inventory::add_to(rows, &line.sku, line.variant, location, units);
        }
        for from in line.allocations.iter_mut().filter(|from| from.location == location) {
            let taken = from.shipped.min(units);
            from.shipped -= taken;
            units -= taken;
        }
    }
}
