//! What a label does to its units: it claims them, and ships them.

use storage::{Read, ReadBytes};

use super::record::Record;
use crate::catalog::Skus;
use crate::ids::OrderId;
use crate::inventory::{self, Stock};
use crate::order::record::erased;
use crate::order::{FulfilOrder, Order, notes};
use crate::{Code, Ctx, Halt, Rejection, detail};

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
        self.labels.iter_mut().for_each(|label| {
            label.street = None;
            label.reason = None;
        });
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
    notes::check_not_held(read, id)?;
    let mut after = order.clone();
    let fulfil = FulfilOrder::new(id, lines.to_vec());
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
        let label = self.label().clone();
        let before = self.draft.order.lines.clone();
        FulfilOrder { tracking: label.tracking, ..FulfilOrder::new(self.draft.id, label.lines) }
            .ship_in(ctx, &mut self.draft)?;
        let mut sources = Vec::new();
        for ((position, old), new) in (0..).zip(&before).zip(&self.draft.order.lines) {
            let pairs = old.allocations.iter().zip(&new.allocations).filter(|(old, new)| old != new);
            sources.extend(pairs.map(|(old, new)| (position, new.location, new.shipped - old.shipped)));
        }
        let ordinal = self.draft.order.fulfilments.len() as u8;
        let label = self.label_mut();
        label.fulfilment = Some(ordinal);
        label.sources = sources;
        Ok(())
    }
}
