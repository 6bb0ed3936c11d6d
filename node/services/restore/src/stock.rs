//! Keeps units that were shipped later from being sold again.

use std::collections::BTreeMap;

use shop::catalog::{Products, Sku, Skus};
use shop::ids::{LocationId, OrderId};
use shop::inventory::{Allocation, Stock};
use shop::order::{Order, Orders};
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
            // What the restored order claims leaves the stock when staff enter its shipment again.
            let claimed = match &first {
                Some(first) => units(first, then, |allocation| allocation.quantity)?,
                None => Units::new(),
            };
            for (place, shipped) in units(&last, then, |allocation| allocation.shipped)? {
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

    /// Names what [`Later::carry_over_stock`] will take for an order. Its repeated changes would take that once more.
    pub fn taken_units(&self, tx: &Txn<'_>, order: OrderId) -> Result<Vec<String>, Fault> {
        let mut names = Vec::new();
        for (place, gone) in self.shipped.get(&order).into_iter().flatten() {
            let (sku, location) = place;
            if is_tracked(tx, sku)? && tx.get::<Stock>(place)?.is_some() {
                names.push(format!("{gone} of {sku} at {location}"));
            }
        }
        Ok(names)
    }

    /// No command does this, because it must also take units that restored orders claim: they may have released them later.
    pub fn carry_over_stock(&mut self, tx: &mut Txn<'_>) -> Result<(), Fault> {
        let mut all = Units::new();
        for (place, gone) in std::mem::take(&mut self.shipped).into_values().flatten() {
            *all.entry(place).or_default() += gone;
        }
        for (place, gone) in all {
            let (sku, location) = &place;
            let is_tracked = is_tracked(tx, sku)?;
            let Some(mut row) = tx.get::<Stock>(&place)?.filter(|_| is_tracked) else { continue };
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

fn is_tracked(tx: &Txn<'_>, sku: &Sku) -> Result<bool, Fault> {
    Ok(tx.get::<Skus>(sku)?.is_some_and(|record| record.details.tracks_stock))
}

/// Adds up an order's allocations, under the SKUs that their variants have in the restored state.
fn units(order: &Order, then: &View<'_>, count: fn(&Allocation) -> u32) -> Result<Units, Fault> {
    let mut units = Units::new();
    for line in &order.lines {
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
