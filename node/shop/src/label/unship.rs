//! Gives back the units of a canceled label. None may ship after its refund, and none may return to stock twice.

use storage::Read;

use super::record::Record;
use super::{Label, Reason};
use crate::catalog::Skus;
use crate::ids::{FulfilmentId, OrderId};
use crate::inventory::{self, Claim, Demand, Held, Outstanding};
use crate::order::{self, Order, Shipped, Status, lifecycle};
use crate::version::REFUNDED_LABELS_SINCE;
use crate::{Ctx, Event, Halt};

/// What becomes of the units.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Plan {
    /// They stay shipped.
    Keep,
    /// All can ship again.
    Free,
    /// Refunded ones stay shipped, because an order cannot hold back only some of its units.
    FreeUnrefunded,
    /// All are refunded, so the order holds them back until staff cancel them.
    Hold,
    /// Nothing has left and all money is refunded, so the order ends.
    CancelOrder,
}

impl Record {
    /// Cancels the label's fulfilment, unless something else relies on it. Its units go back to where they came from.
    pub fn unship(&mut self, ctx: &mut Ctx<'_, '_>) -> Result<(), Halt> {
        let label = self.label().clone();
        let Some(ordinal) = label.fulfilment else { return Ok(()) };
        let (order_id, order, at) = (self.draft.id, &mut self.draft.order, usize::from(ordinal) - 1);
        let numbers =
            [&order.fulfilments[at].tracking, &label.tracking].map(|it| it.as_ref().map(|it| &it.number));
        if order.fulfilments[at].delivered_at.is_some() || numbers[0].is_some() && numbers[0] != numbers[1] {
            self.alert(ctx, Reason::ShippedOtherwise);
            return Ok(());
        }
        let plan = plan(order, &label, ctx.active_version);
        let restocked = Vec::from_iter(label.lines.iter().map(|(line, _)| order.restocked_units(*line)));
        if plan == Plan::Keep || (plan == Plan::Hold && !claim_restocked(ctx, order_id, order, &label)?) {
            self.alert(ctx, Reason::UnitsInUse);
            return Ok(());
        }
        let mut rows = Outstanding::new();
        let mut still_shipped = Vec::new();
        for (&(line, units), restocked) in label.lines.iter().zip(restocked) {
            let kept = match plan {
                Plan::FreeUnrefunded => units.saturating_sub(free_units(order, line)),
                Plan::Hold | Plan::CancelOrder => restocked,
                Plan::Keep | Plan::Free => 0,
            };
            take_back(order, &label, line, kept, &mut rows);
            if kept > 0 && plan == Plan::FreeUnrefunded {
                still_shipped.push((line, kept));
            }
        }
        inventory::cancel_fulfilment(ctx, order_id, rows)?;
        ctx.emit(Event::Order(order::Event::FulfilmentCanceled(Shipped {
            order_id,
            number: order.number,
            fulfilment_id: FulfilmentId::of(order_id, ordinal),
            units: sum(&label.lines) - sum(&still_shipped),
        })));
        order.fulfilments[at].lines = still_shipped;
        order.fulfilments[at].tracking = None;
        order.status = Status::Open;
        self.label_mut().fulfilment = None;
        self.label_mut().sources.clear();
        match plan {
            Plan::FreeUnrefunded => self.alert(ctx, Reason::PartlyRefunded),
            Plan::Hold => self.alert(ctx, Reason::Refunded),
            Plan::CancelOrder => {
                self.draft.order.cancel_wanted = true;
                lifecycle::cancel(ctx, &mut self.draft)?;
            }
            Plan::Keep | Plan::Free => {}
        }
        Ok(())
    }
}

fn plan(order: &Order, label: &Label, active_version: u32) -> Plan {
    let lines = || label.lines.iter().copied();
    if order.bad_debt() > 0 {
        return Plan::Keep;
    }
    if active_version < REFUNDED_LABELS_SINCE {
        let are_free = lines().all(|(line, units)| order.returnable_units(line) >= units);
        return if are_free { Plan::Free } else { Plan::Keep };
    }
    let has_return = lines().any(|(line, _)| order.returns.iter().any(|one| one.units(line) > 0));
    let mut after = Order { status: Status::Open, ..order.clone() };
    for (line, _) in lines() {
        take_back(&mut after, label, line, 0, &mut Outstanding::new());
    }
    let are_goods_refunded = !has_return
        && after.has_refunded_goods_left()
        && order.is_paid()
        && order.refundable() <= order.refundable_shipping();
    let is_only_parcel = |line| after.lines[usize::from(line)].shipped() == 0;
    let is_idle = order.open_attempt().is_none() && order.requested_label().is_none();
    if are_goods_refunded && order.refundable() == 0 && !after.any_shipped() && is_idle {
        Plan::CancelOrder
    } else if are_goods_refunded
        && lines().all(|(line, _)| order.restocked_units(line) == 0 || is_only_parcel(line))
    {
        Plan::Hold
    } else if lines().all(|(line, units)| free_units(order, line) >= units) {
        Plan::Free
    } else if !has_return && lines().any(|(line, _)| free_units(order, line) > 0) {
        Plan::FreeUnrefunded
    } else {
        Plan::Keep
    }
}

/// Makes the units that refunds have restocked the order's unshipped units again. Returns false, and changes nothing, if
/// they are no longer available.
fn claim_restocked(
    ctx: &mut Ctx<'_, '_>,
    id: OrderId,
    order: &mut Order,
    label: &Label,
) -> Result<bool, Halt> {
    let mut wanted = Vec::new();
    for &(at, _) in label.lines.iter().filter(|(at, _)| order.restocked_units(*at) > 0) {
        let sku = order.lines[usize::from(at)].current_sku(&*ctx.tx)?;
        let Some(record) = ctx.tx.get::<Skus>(&sku)? else { return Ok(false) };
        wanted.push((at, sku, order.restocked_units(at), record.backorder));
    }
    let demands = wanted.iter().map(|(_, sku, units, backorder)| Demand {
        sku,
        quantity: *units,
        backorder: *backorder,
    });
    let Held::All(claimed) = inventory::claim(ctx, id, &Vec::from_iter(demands), Claim::Commit)? else {
        return Ok(false);
    };
    for ((at, _, mut units, _), claimed) in wanted.into_iter().zip(claimed) {
        let allocations = &mut order.lines[usize::from(at)].allocations;
        for from in allocations.iter_mut() {
            let taken = from.shipped.min(units);
            from.shipped -= taken;
            from.quantity -= taken;
            units -= taken;
        }
        allocations.retain(|from| from.quantity > 0);
        allocations.extend(claimed);
        for purpose in order.refunds.iter_mut().filter_map(|refund| refund.purpose.as_mut()) {
            purpose.restocked.retain(|(line, _)| *line != at);
        }
    }
    Ok(true)
}

/// Returns the shipped units of a line on which nothing relies. Those that a failed refund has restocked stay in stock.
fn free_units(order: &Order, line: u16) -> u32 {
    let away = order.lines[usize::from(line)].shipped().saturating_sub(order.restocked_units(line));
    order.returnable_units(line).min(away)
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

fn sum(lines: &[(u16, u32)]) -> u64 {
    lines.iter().map(|(_, units)| u64::from(*units)).sum()
}
