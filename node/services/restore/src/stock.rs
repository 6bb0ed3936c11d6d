//! Keeps units that were sold later from being sold again.

use std::collections::BTreeMap;

use shop::Timestamp;
use shop::catalog::{Sku, Skus, indexed_product, sku_history};
use shop::ids::{LocationId, OrderId, VariantId};
use shop::inventory::{Allocation, Locations, MAX_UNITS, Stock, TakenByRestore, taken_by_restore};
use shop::order::{Hold, Line, Order, Orders, Status};
use shop::restore::PROCESSORS;
use storage::{Fault, Read, Span, Txn, View};

use super::later::Later;
use super::report::Section;

/// Units by stock row.
pub type Units = BTreeMap<(Sku, LocationId), i64>;

/// The units that an order still had to ship, beyond those that it claims in the restored state.
#[derive(Debug)]
pub struct Owed {
    /// When the order last changed.
    at: Timestamp,
    units: Units,
}

impl Later {
    /// Only orders count, because a later count or import may be the reason for the restore.
    pub fn compare_stock(&mut self, then: &View<'_>, end: &View<'_>) -> Result<(), Fault> {
        for record in end.scan::<Orders>(Span::all()) {
            let (id, last) = record?;
            let first = then.get::<Orders>(&id)?;
            if first.as_ref().is_some_and(|first| first.lines == last.lines) {
                continue;
            }
            let claimed = match &first {
                Some(first) => accounted_units(id, first, &last, then)?,
                None => Units::new(),
            };
            let shipped = units(&last.lines, then, |allocation| allocation.shipped)?;
            let mut owed = units(&promised_lines(&last), then, |allocation| allocation.quantity)?;
            owed.retain(|place, count| {
                *count -= shipped.get(place).max(claimed.get(place)).copied().unwrap_or(0);
                *count > 0
            });
            // The newest version counts, because it may be shipped or canceled.
            if self.owed.get(&id).map_or(!owed.is_empty(), |known| known.at <= last.updated_at) {
                self.owed.insert(id, Owed { at: last.updated_at, units: owed });
            }
            for (place, shipped) in shipped {
                let gone = shipped - claimed.get(&place).copied().unwrap_or(0);
                if gone > 0 {
                    // Several timelines may have the same shipment.
                    let known = self.shipped.entry(id).or_default().entry(place).or_default();
                    *known = gone.max(*known);
                }
            }
        }
        Ok(())
    }

    /// No command does this, because it must also take units that restored orders claim: they may have released them later.
    pub fn carry_over_stock(&mut self, tx: &mut Txn<'_>) -> Result<(), Fault> {
        let mut all = Units::new();
        for (id, shipped) in std::mem::take(&mut self.shipped) {
            let is_restored = tx.contains::<Orders>(&id)?;
            for (place, gone) in shipped {
                let Some(variant) = tracked_variant(tx, &place)? else { continue };
                let (sku, location) = &place;
                if is_restored {
                    let mut taken = taken_by_restore(&*tx, id)?;
                    taken.0.push(((sku.clone(), variant, *location), gone));
                    tx.put::<TakenByRestore>(&id, &taken)?;
                } else {
                    let command =
                        format!("`shopctl stock adjust --location {location} {} {gone}`", argument(sku));
                    self.report.add(Section::ShippedOrders, id, command);
                }
                *all.entry(place).or_default() += gone;
            }
        }
        for (place, gone) in all {
            let (sku, location) = &place;
            let mut row = tx.get::<Stock>(&place)?.unwrap_or_default();
            let taken = gone.min(row.levels.on_hand);
            row.levels.on_hand -= taken;
            // The opening levels and the movements must still add up.
            row.opening.on_hand -= taken;
            tx.put::<Stock>(&place, &row)?;
            let on_hand = row.levels.on_hand;
            let claimed = row.levels.held + row.levels.committed;
            let line = format!("{gone} shipped, {on_hand} left on hand, {claimed} claimed by orders");
            self.report.note(Section::Stock, format!("{sku} at {location}"), line);
        }
        Ok(())
    }

    /// Adds the owed units to the safety stock. They are still on the shelf, so a count would undo a lower stock on hand.
    pub fn carry_over_owed(&mut self, tx: &mut Txn<'_>) -> Result<(), Fault> {
        let mut all: BTreeMap<(Sku, LocationId), Vec<(OrderId, i64)>> = BTreeMap::new();
        for (id, owed) in std::mem::take(&mut self.owed) {
            for (place, count) in owed.units {
                all.entry(place).or_default().push((id, count));
            }
        }
        for (place, orders) in all {
            if tracked_variant(tx, &place)?.is_none() {
                continue;
            }
            let (sku, location) = &place;
            let mut row = tx.get::<Stock>(&place)?.unwrap_or_default();
            let command = format!(
                "shopctl stock thresholds --location {location} --safety {} {}",
                row.safety,
                argument(sku)
            );
            row.safety = MAX_UNITS.min(row.safety + orders.iter().map(|(_, count)| count).sum::<i64>());
            tx.put::<Stock>(&place, &row)?;
            let shares =
                Vec::from_iter(orders.iter().map(|(id, count)| format!("{id} has {count}"))).join(", ");
            let line = format!("{shares}; to give them back, run `{command}`");
            self.report.note(Section::KeptBack, format!("{sku} at {location}"), line);
        }
        Ok(())
    }
}

/// Returns the lines of a confirmed order that has goods left to ship, without the units that were refunded instead.
fn promised_lines(order: &Order) -> Vec<Line> {
    let is_refunded = order.captured() > 0 && order.refunding() >= order.captured();
    if order.status != Status::Open || order.cancel_wanted || is_refunded {
        return Vec::new();
    }
    let mut lines = order.lines.clone();
    for (position, line) in (0..=u16::MAX).zip(&mut lines) {
        let mut refunded = order.refunded_units(position).saturating_sub(line.shipped());
        for allocation in &mut line.allocations {
            let dropped = refunded.min(allocation.outstanding());
            allocation.quantity -= dropped;
            refunded -= dropped;
        }
    }
    lines
}

/// Returns the variant of a row, if the restored state has its SKU and location, and tracks its stock.
fn tracked_variant(tx: &Txn<'_>, (sku, location): &(Sku, LocationId)) -> Result<Option<VariantId>, Fault> {
    let has_location = tx.get::<Locations>(&())?.is_some_and(|book| book.get(*location).is_some());
    let record = tx.get::<Skus>(sku)?.filter(|record| has_location && record.details.tracks_stock);
    Ok(record.map(|record| record.variant))
}

/// Returns a SKU as it is typed in a shell, after all options.
fn argument(sku: &Sku) -> String {
    let text = sku.as_str();
    let is_plain =
        !text.starts_with('-') && text.chars().all(|c| c.is_ascii_alphanumeric() || "-_.".contains(c));
    if is_plain { text.to_owned() } else { format!("-- '{}'", text.replace('\'', r"'\''")) }
}

/// Returns the units of a restored order that leave the stock without this restore: those that it claims or will claim by
/// itself, and those that an earlier restore has taken.
fn accounted_units(id: OrderId, first: &Order, last: &Order, then: &View<'_>) -> Result<Units, Fault> {
    // The shop reads a late card payment from the processor, and reopens the order.
    let reopens = matches!(first.hold, Hold::Released | Hold::Expired)
        && last.attempts.iter().any(|attempt| PROCESSORS.contains(&attempt.provider) && attempt.captured > 0);
    let lines = last.lines.get(..first.lines.len()).filter(|_| reopens).unwrap_or(first.lines.as_slice());
    let mut all = units(lines, then, |allocation| allocation.quantity)?;
    for ((sku, variant, location), taken) in taken_by_restore(then, id)?.0 {
        *all.entry((sku_history::current(then, &sku, variant)?, location)).or_default() += taken;
    }
    Ok(all)
}

/// Adds up the allocations of lines, under the SKUs that their variants have in the restored state.
fn units(lines: &[Line], then: &View<'_>, count: fn(&Allocation) -> u32) -> Result<Units, Fault> {
    let mut units = Units::new();
    for line in lines {
        let product = indexed_product(then, line.product)?;
        let variant = product.as_ref().and_then(|product| product.variant_by_id(line.variant));
        let sku = variant.map_or(&line.sku, |variant| &variant.sku);
        for allocation in &line.allocations {
            *units.entry((sku.clone(), allocation.location)).or_default() += i64::from(count(allocation));
        }
    }
    Ok(units)
}
