//! What a label does to its units: it claims them, ships them, and gives them back.

use storage::{Read, ReadBytes};

use super::Reason;
use super::record::Record;
use crate::catalog::Skus;
use crate::ids::{FulfilmentId, OrderId};
use crate::inventory::{self, Outstanding, Stock};
use crate::order::record::erased;
use crate::order::{self, FulfilOrder, Order, Shipped, Status};
use crate::{Code, Ctx, Event, Halt, Rejection, detail};

impl Order {
    /// Rejects a change that must wait until the requested label is bought or has failed.
    pub(crate) fn check_no_label_requested(&self) -> Result<(), Rejection> {
        if self.requested_label().is_none() {
            return Ok(());
        }
        let detail = detail!(
            "a shipping label for order {number} is being bought: wait for the result, or cancel the label",
            number = self.number
        );
        Err(Rejection::new(Code::Conflict, detail))
    }

    /// Rejects a change that has taken units from the requested label.
    pub(crate) fn check_claimed_units(&self) -> Result<(), Rejection> {
        let mut claimed = self.requested_label().into_iter().flat_map(|label| &label.lines);
        if claimed.all(|(at, units)| self.lines[usize::from(*at)].outstanding() >= *units) {
            return Ok(());
        }
        self.check_no_label_requested()
    }

    /// Removes the personal data of the labels. A carrier's tracking URL may contain the recipient's postal code.
    pub(crate) fn erase_labels(&mut self) {
        self.erase_label_texts();
        for label in &mut self.labels {
            let shipped =
                label.fulfilment.and_then(|at| self.fulfilments[usize::from(at) - 1].tracking.as_mut());
            label.tracking.iter_mut().chain(shipped).for_each(|tracking| tracking.url = None);
        }
    }

    pub(crate) fn erase_label_texts(&mut self) {
        self.labels.iter_mut().for_each(|label| (label.street, label.reason) = (None, None));
    }
}

/// Rejects unless the units can ship now. Returns the order as it would be then.
pub(super) fn check(
    read: &dyn ReadBytes,
    id: OrderId,
    order: &Order,
    lines: &[(u16, u32)],
) -> Result<Order, Halt> {
    if order.personal.is_none() {
        return Err(erased(order).into());
    }
    crate::withdrawal::check_shipping(read, id, lines)?;
    let mut after = order.clone();
    let fulfil = FulfilOrder { order: id, lines: lines.to_vec(), tracking: None };
    let (_, rows) = fulfil.take_units(&mut after, crate::version::REFUNDED_GOODS_SINCE)?;
    for (place, units) in inventory::current_rows(read, &rows)? {
        let is_tracked = read.get::<Skus>(&place.0)?.is_none_or(|record| record.details.tracks_stock);
        if read.get::<Stock>(&place)?.is_none_or(|row| is_tracked && row.levels.on_hand < units) {
            let detail = detail!("too few units of {sku} are on hand: add the stock first", sku = place.0);
            return Err(Rejection::new(Code::StockNegative, detail).into());
        }
    }
    Ok(after)
}

impl Record {
    /// Returns whether the label's units can still ship.
    pub fn can_ship(&self, read: &dyn ReadBytes) -> Result<bool, Halt> {
        match check(read, self.draft.id, &self.draft.order, &self.label().lines) {
            Ok(mut after) => {
                after.labels.remove(self.id.position());
                Ok(after.check_claimed_units().is_ok())
            }
            Err(Halt::Rejected(_)) => Ok(false),
            Err(fault) => Err(fault),
        }
    }

    /// Creates the fulfilment of a bought label that [can ship](Self::can_ship).
    pub fn ship(&mut self, ctx: &mut Ctx<'_, '_>) -> Result<(), Halt> {
        let (label, before) = (self.label().clone(), self.draft.order.lines.clone());
        FulfilOrder { order: self.draft.id, lines: label.lines, tracking: label.tracking }
            .ship_in(ctx, &mut self.draft)?;
        let mut sources = Vec::new();
        for ((position, old), new) in (0..).zip(&before).zip(&self.draft.order.lines) {
            let pairs = old.allocations.iter().zip(&new.allocations).filter(|(old, new)| old != new);
            sources.extend(pairs.map(|(old, new)| (position, new.location, new.shipped - old.shipped)));
        }
        let ordinal = self.draft.order.fulfilments.len() as u8;
        let label = self.label_mut();
        (label.fulfilment, label.sources) = (Some(ordinal), sources);
        Ok(())
    }

    /// Cancels the label's fulfilment, unless something else relies on it. Its units go back to where they came from.
    pub fn unship(&mut self, ctx: &mut Ctx<'_, '_>) -> Result<(), Halt> {
        let label = self.label().clone();
        let Some(ordinal) = label.fulfilment else { return Ok(()) };
        let (order_id, order, at) = (self.draft.id, &mut self.draft.order, usize::from(ordinal) - 1);
        let numbers =
            [&order.fulfilments[at].tracking, &label.tracking].map(|it| it.as_ref().map(|it| &it.number));
        if order.fulfilments[at].delivered_at.is_some() || numbers[0].is_some() && numbers[0] != numbers[1] {
            self.explain(Reason::ShippedOtherwise);
            return Ok(());
        }
        if order.bad_debt() > 0
            || label.lines.iter().any(|(line, units)| order.returnable_units(*line) < *units)
        {
            self.explain(Reason::UnitsInUse);
            return Ok(());
        }
        let mut rows = Outstanding::new();
        for &(position, location, mut units) in &label.sources {
            let line = &mut order.lines[usize::from(position)];
            inventory::add_to(&mut rows, &line.sku, line.variant, location, units);
            for from in line.allocations.iter_mut().filter(|from| from.location == location) {
                let taken = from.shipped.min(units);
                (from.shipped, units) = (from.shipped - taken, units - taken);
            }
        }
        inventory::cancel_fulfilment(ctx, order_id, rows)?;
        (order.fulfilments[at].lines, order.fulfilments[at].tracking) = (Vec::new(), None);
        order.status = Status::Open;
        ctx.emit(Event::Order(order::Event::FulfilmentCanceled(Shipped {
            order_id,
            number: order.number,
            fulfilment_id: FulfilmentId::of(order_id, ordinal),
            units: label.lines.iter().map(|(_, units)| u64::from(*units)).sum(),
        })));
        let label = self.label_mut();
        (label.fulfilment, label.sources) = (None, Vec::new());
        Ok(())
    }
}
