//! Keeps units that were shipped later from being sold again.

use std::collections::BTreeMap;

use shop::catalog::{Products, Sku, Skus, sku_history};
use shop::ids::{LocationId, OrderId, VariantId};
use shop::inventory::{Allocation, Locations, Stock, TakenByRestore, taken_by_restore};
use shop::order::{Hold, Line, Order, Orders};
use shop::restore::PROCESSORS;
use storage::{Fault, Read, Span, Txn, View};

use super::later::Later;
use super::report::Section;

/// Units by stock row.
pub type Units = BTreeMap<(Sku, LocationId), i64>;

impl Later {
    /// Only shipments count, because a later count or import may be the reason for the restore.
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
            for (place, shipped) in units(&last.lines, then, |allocation| allocation.shipped)? {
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
        let variants =
            then.get::<Products>(&line.product)?.map(|product| product.variants).unwrap_or_default();
        let variant = variants.iter().find(|variant| variant.id == line.variant);
        let sku = variant.map_or(&line.sku, |variant| &variant.sku);
        for allocation in &line.allocations {
            *units.entry((sku.clone(), allocation.location)).or_default() += i64::from(count(allocation));
        }
    }
    Ok(units)
}
