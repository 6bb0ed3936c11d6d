use serde::{Deserialize, Serialize};
use storage::Since;

use crate::codes::Code;
use crate::command::Execute;
use crate::ctx::Ctx;
use crate::event::Event;
use crate::ids::{FulfilmentId, OrderId};
use crate::inventory::{self, Outstanding};
use crate::order::lifecycle::complete_if_done;
use crate::order::record::Draft;
use crate::order::{self, Fulfilment, Line, MAX_FULFILMENTS, Order, Safeguards, Shipped, Status, Tracking};
use crate::outcome::Outcome;
use crate::payment::Warning;
use crate::rejection::{Halt, Rejection};
use crate::version::REFUNDED_GOODS_SINCE;

/// Ships units of an open order: some lines, some units, or all that is left.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct FulfilOrder {
    pub order: OrderId,
    /// The position of each line in the order, and the units to ship. Empty: all units that have not shipped.
    #[serde(with = "crate::order::position")]
    pub lines: Vec<(u16, u32)>,
    pub tracking: Option<Tracking>,
    #[serde(default, with = "Since::<12>")]
    pub safeguards: Safeguards,
}

impl Execute for FulfilOrder {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        crate::withdrawal::check_shipping(&*ctx.tx, self.order, &self.lines)?;
        self.ship(ctx)
    }
}

impl FulfilOrder {
    /// Returns the command without tracking and safeguards.
    pub fn new(order: OrderId, lines: Vec<(u16, u32)>) -> Self {
        Self { order, lines, tracking: None, safeguards: Safeguards::default() }
    }

    /// Ships the units, even if they are withdrawn.
    pub(crate) fn ship(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        let mut draft = Draft::load(ctx, self.order)?;
        self.safeguards.check(&*ctx.tx, self.order, &draft.order)?;
        self.ship_in(ctx, &mut draft)?;
        Ok(order::Outcome::of(draft.save(ctx)?))
    }

    /// Marks the units as shipped. Returns them, and those that leave each stock row.
    pub(crate) fn take_units(
        &self,
        order: &mut Order,
        active_version: u32,
    ) -> Result<(Vec<(u16, u32)>, Outstanding), Rejection> {
        self.check(order)?;
        if active_version >= REFUNDED_GOODS_SINCE && order.has_refunded_goods_left() {
            let detail = Warning::Refunded { order: self.order }.to_string();
            return Err(Rejection::new(Code::Conflict, detail));
        }
        let mut lines = if self.lines.is_empty() { all_left(order) } else { self.lines.clone() };
        lines.retain(|(position, _)| !is_automatic(order, *position));
        let rows = ship(order, &lines)?;
        Ok((lines, rows))
    }

    /// As [`FulfilOrder::ship`], within another command.
    pub(crate) fn ship_in(&self, ctx: &mut Ctx<'_, '_>, draft: &mut Draft) -> Result<(), Halt> {
        let (lines, rows) = self.take_units(&mut draft.order, ctx.active_version)?;
        order::notes::check_not_held(&*ctx.tx, self.order)?;
        draft.order.check_claimed_units()?;
        let units = lines.iter().map(|(_, units)| u64::from(*units)).sum();
        inventory::fulfil(ctx, self.order, rows)?;
        let tracking = with_url(ctx, self.tracking.clone())?;
        draft.order.fulfilments.push(Fulfilment { lines, tracking, shipped_at: ctx.now, delivered_at: None });
        let fulfilment_id = FulfilmentId::of(self.order, draft.order.fulfilments.len() as u8);
        ctx.emit(Event::Order(order::Event::Shipped(Shipped {
            order_id: self.order,
            number: draft.order.number,
            fulfilment_id,
            units,
        })));
        complete_if_done(ctx, draft);
        Ok(())
    }

    fn check(&self, order: &Order) -> Result<(), Rejection> {
        if order.status != Status::Open || order.cancel_wanted {
            let wish = if order.cancel_wanted { " and has a pending cancellation" } else { "" };
            let detail = format!("order {} is {}{wish}", self.order, order.status.as_str());
            return Err(Rejection::new(Code::Conflict, detail));
        }
        if order.awaits_prepayment() {
            let detail = format!(
                "order {0} must be paid in advance: when the money has arrived, run `shopctl order mark-paid {0}`",
                self.order
            );
            return Err(Rejection::new(Code::Conflict, detail));
        }
        if order.all_shipped() {
            let detail = format!("all of order {} has shipped", self.order);
            return Err(Rejection::new(Code::Conflict, detail));
        }
        if order.all_goods_shipped() || self.lines.iter().any(|(position, _)| is_automatic(order, *position))
        {
            let detail = if order.lines.iter().any(Line::is_download) {
                "downloads and gift cards are not shipped: the shop delivers them when the order is paid"
            } else {
                "gift cards are not shipped: the shop emails them when the order is paid"
            };
            return Err(Rejection::new(Code::Conflict, detail));
        }
        if order.fulfilments.len() >= MAX_FULFILMENTS {
            let detail = format!("an order can have at most {MAX_FULFILMENTS} fulfilments");
            return Err(Rejection::new(Code::LimitReached, detail));
        }
        Ok(())
    }
}

fn is_automatic(order: &Order, position: u16) -> bool {
    order.lines.get(usize::from(position)).is_some_and(|line| !line.needs_fulfilment())
}

/// Adds the carrier's link to tracking that has none.
pub(super) fn with_url(ctx: &Ctx<'_, '_>, mut tracking: Option<Tracking>) -> Result<Option<Tracking>, Halt> {
    if let Some(tracking) = tracking.as_mut().filter(|tracking| tracking.url.is_none())
        && let Some(table) = &ctx.rules.get(&*ctx.tx)?.shipping
    {
        tracking.url = table.tracking_url(&tracking.carrier, &tracking.number);
    }
    Ok(tracking)
}

/// Returns all units that have not shipped, by the positions of their lines.
pub(super) fn all_left(order: &Order) -> Vec<(u16, u32)> {
    let left = |(position, line): (usize, &Line)| (position as u16, line.outstanding());
    order.lines.iter().enumerate().map(left).filter(|(_, units)| *units > 0).collect()
}

/// Ships units from the lines' allocations, in their order. Returns the units that leave each stock row.
fn ship(order: &mut Order, lines: &[(u16, u32)]) -> Result<Outstanding, Rejection> {
    let mut rows = Outstanding::new();
    for (position, (index, units)) in lines.iter().enumerate() {
        let line = line_with(order, position, *index, *units)?;
        let mut missing = *units;
        for allocation in &mut line.allocations {
            let taken = allocation.outstanding().min(missing);
            if taken > 0 {
                allocation.shipped += taken;
                missing -= taken;
                inventory::add_to(&mut rows, &line.sku, line.variant, allocation.location, taken);
            }
        }
    }
    Ok(rows)
}

/// Returns the line at `position`, if at least the given number of its units have not shipped.
pub(super) fn line_with(
    order: &mut Order,
    position: usize,
    index: u16,
    units: u32,
) -> Result<&mut Line, Rejection> {
    let Some(line) = order.lines.get_mut(usize::from(index)) else {
        let detail = format!("the order has no line {index}");
        return Err(Rejection::at(Code::InvalidValue, format!("/lines/{position}/line"), detail));
    };
    let left = line.outstanding();
    if !(1..=left).contains(&units) {
        let detail = format!("line {index} has {left} of {} units left to ship", line.quantity);
        return Err(Rejection::at(Code::InvalidValue, format!("/lines/{position}/quantity"), detail));
    }
    Ok(line)
}

#[cfg(test)]
mod tests {
    use super::FulfilOrder;
    use crate::codes::Code;
    use crate::ids::{FulfilmentId, RefundId};
    use crate::order::testing::{Desk, lines, refund_report};
    use crate::order::{CancelUnits, DeliverFulfilment, FulfilmentStatus};
    use crate::payment::{RefundOrder, RefundStatus, Source, Warning};

    #[test]
    fn what_is_refunded_is_canceled_and_not_shipped() {
        let mut desk = Desk::new();
        desk.harness.active_version = crate::VERSIONS.most;
        let order = desk.place(lines(&[("TEA-1", 3)]));
        desk.pay(order);
        let ship = || FulfilOrder::new(order, vec![(0, 1)]);
        let refund = |amount| RefundOrder { order, amount, items: Default::default() };
        desk.harness.ok(refund(Some(997)));
        desk.harness.ok(ship());
        desk.harness.ok(refund(None));
        assert!(desk.harness.refused(ship()).detail.contains("cancel them"));
        assert_eq!(Warning::all(order, &desk.order(order)), [Warning::Refunded { order }]);

        desk.observe(refund_report(RefundId::of(order, 2), RefundStatus::Failed, 2_000), Source::Webhook);
        // The buyer is still owed the money, not the goods.
        assert_eq!(desk.harness.refused(ship()).code, Code::Conflict);
        desk.harness.ok(refund(None));
        desk.harness.ok(CancelUnits { order, lines: Vec::new() });
        assert!(Warning::all(order, &desk.order(order)).is_empty());
        assert_eq!(desk.order(order).refunding(), 2_997);
    }

    #[test]
    fn only_what_is_paid_and_has_not_shipped_is_shipped() {
        let mut desk = Desk::new();
        let order = desk.place(lines(&[("TEA-1", 2)]));
        let ship = |lines: &[(u16, u32)]| FulfilOrder::new(order, lines.to_vec());
        assert_eq!(desk.harness.refused(ship(&[])).code, Code::Conflict);
        desk.pay(order);
        for wrong in [&[(0, 3)][..], &[(0, 0)], &[(1, 1)], &[(0, 1), (0, 2)], &[(255, 1)]] {
            assert_eq!(desk.harness.refused(ship(wrong)).code, Code::InvalidValue, "{wrong:?}");
        }
        desk.harness.ok(ship(&[(0, 1), (0, 1)]));
        assert_eq!(desk.harness.refused(ship(&[])).code, Code::Conflict);
    }

    #[test]
    fn an_order_is_delivered_when_all_of_its_shipments_are() {
        let mut desk = Desk::new();
        let order = desk.place(lines(&[("TEA-1", 2)]));
        desk.pay(order);
        for _ in 0..2 {
            desk.harness.ok(FulfilOrder::new(order, vec![(0, 1)]));
        }
        let deliver = |ordinal| DeliverFulfilment { fulfilment: FulfilmentId::of(order, ordinal) };
        desk.harness.ok(deliver(1));
        assert_eq!(desk.order(order).fulfilment_status(), FulfilmentStatus::Fulfilled);
        desk.harness.ok(deliver(2));
        assert_eq!(desk.order(order).fulfilment_status(), FulfilmentStatus::Delivered);
        let before = desk.harness.store.digest();
        desk.harness.ok(deliver(2));
        assert_eq!(desk.harness.store.digest(), before);
        assert_eq!(desk.harness.refused(deliver(3)).code, Code::NotFound);
        assert_eq!(desk.harness.refused(deliver(0)).code, Code::NotFound);
    }
}
