//! Reads stock: rows, available units, and the movements of a row.

use std::sync::Arc;

use storage::{Fault, Read, ReadBytes, Span};

use crate::broker::queries::{Recorded, event_at};
use crate::catalog::{Backorder, Quantities, Sku, Skus, Slug, VariantDetails};
use crate::event::Event;
use crate::ids::LocationId;
use crate::inventory::{self, Location, LocationBook, Locations, Movement, Stock, StockLevel};
use crate::pagination::{Found, MAX_LIMIT};
use crate::time::Timestamp;

/// Returns all locations; the first is the default.
pub fn locations(read: &dyn ReadBytes) -> Result<Arc<LocationBook>, Fault> {
    Ok(read.shared::<Locations, LocationBook>(&())?.unwrap_or_default())
}

/// Returns the rows of one SKU: at most one for each location.
pub fn stock_of(read: &dyn ReadBytes, sku: &Sku) -> Result<Vec<StockLevel>, Fault> {
    // Most shops have one location, and a single record is cached, unlike a scan.
    if let [Location { id: location, .. }] = locations(read)?.locations[..] {
        let row = read.get::<Stock>(&(sku.clone(), location))?;
        return Ok(Vec::from_iter(row.map(|row| StockLevel { sku: sku.clone(), location, row })));
    }
    let rows = read.scan(Span::<Stock>::prefix(sku));
    rows.map(|row| row.map(|((sku, location), row)| StockLevel { sku, location, row })).collect()
}

/// What customers can order of a SKU.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Availability {
    /// The available units over all locations; negative with backorders.
    pub units: i64,
    /// Whether a unit is in stock or can be backordered. See also [`is_orderable`].
    pub orderable: bool,
}

/// Returns what customers can order of a SKU, over all locations; `None` if it is not for sale.
pub fn availability(read: &dyn ReadBytes, sku: &Sku) -> Result<Option<Availability>, Fault> {
    let Some(record) = read.get::<Skus>(sku)?.filter(|record| record.sellable) else {
        return Ok(None);
    };
    let rows = stock_of(read, sku)?;
    let units = rows.iter().map(|level| level.row.available()).sum();
    let in_stock = rows.iter().any(|level| level.row.available() > 0);
    Ok(Some(Availability { units, orderable: in_stock || record.backorder == Backorder::Allow }))
}

/// Returns whether a customer without a group can order now: the SKU is released, and not sold out.
pub fn is_orderable(read: &dyn ReadBytes, sku: &Sku, now: Timestamp) -> Result<bool, Fault> {
    let Some(record) = read.get::<Skus>(sku)?.filter(|record| record.is_on_sale(now)) else {
        return Ok(false);
    };
    Ok(orderable_units(read, sku, record.backorder, &record.details, None)? != Some(0))
}

/// Returns the units in stock that a buyer of this group can order, in whole packs; `None` if the stock is no limit.
pub fn orderable_units(
    read: &dyn ReadBytes,
    sku: &Sku,
    backorder: Backorder,
    details: &VariantDetails,
    group: Option<&Slug>,
) -> Result<Option<u32>, Fault> {
    if backorder == Backorder::Allow || !details.tracks_stock {
        return Ok(None);
    }
    let units: i64 = stock_of(read, sku)?.iter().map(|level| level.row.available().max(0)).sum();
    Ok(Some(Quantities::of(details, group).round_down(units.try_into().unwrap_or(u32::MAX))))
}

/// Returns all rows, by SKU and location.
pub fn list(
    read: &dyn ReadBytes,
    after: Option<(Sku, LocationId)>,
    limit: usize,
) -> Result<Found<StockLevel, (Sku, LocationId)>, Fault> {
    let mut span = Span::<Stock>::all();
    if let Some(after) = after {
        span = span.resume_after(&after);
    }
    let found = Found::of(read.scan(span), limit)?;
    Ok(found.map(|((sku, location), row)| StockLevel { sku, location, row }))
}

/// Returns the movements of a row, newest first. `from` is the row's `last_movement` for the first page, then
/// the `next` of the previous page. The list ends where the feed was trimmed.
pub fn movements(
    read: &dyn ReadBytes,
    from: u64,
    limit: usize,
) -> Result<Found<(Recorded, Movement), u64>, Fault> {
    let limit = limit.clamp(1, MAX_LIMIT);
    let mut items = Vec::new();
    let mut seq = from;
    while items.len() < limit && seq > 0 {
        let Some(found) = event_at(read, seq)? else {
            return Ok(Found { items, next: None });
        };
        let Event::Inventory(inventory::Event::Moved(movement)) = &found.event else {
            return Err(Fault::corrupt(
                "a stock row's ledger",
                format!("event {seq} is not a stock movement"),
            ));
        };
        seq = movement.previous;
        let movement = movement.clone();
        items.push((found, movement));
    }
    Ok(Found { items, next: (seq > 0).then_some(seq) })
}
