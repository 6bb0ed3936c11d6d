//! Changes stock for orders: holds it, commits it, releases it, ships it. A command changes each row once.

use std::collections::BTreeMap;

use crate::catalog::{Backorder, Sku, Skus, sku_history};
use crate::codes::Code;
use crate::ctx::Ctx;
use crate::ids::{LocationId, OrderId, VariantId};
use crate::inventory::movement::{Cause, move_stock};
use crate::inventory::queries::stock_of;
use crate::inventory::{Allocation, Levels, LocationBook, Locations, Reason, Stock, StockRow};
use crate::rejection::{Halt, Rejection};
use storage::{Fault, Read, ReadBytes};

/// A claim looks up the stock at this many locations. Then it scans the rows that the SKU has, which may be far fewer than the
/// locations.
const LOOKED_UP_LOCATIONS: usize = 8;

/// The units that one order line needs.
#[derive(Debug, Clone, Copy)]
pub struct Demand<'a> {
    pub sku: &'a Sku,
    pub quantity: u32,
    pub backorder: Backorder,
}

/// The result of a claim.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Held {
    /// All stock is claimed: each line's allocations, in the order of the lines.
    All(Vec<Vec<Allocation>>),
    /// Nothing is claimed, because these lines need more than is available.
    Short(Vec<Shortage>),
}

/// A line that needs more units than are available.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Shortage {
    /// The position of the line among the demands.
    pub line: usize,
    /// The available units of its SKU, over all locations.
    pub available: i64,
}

/// The level to which claimed stock is added.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Claim {
    /// `held`, for an order that is still to be paid.
    Hold,
    /// `committed`, for a confirmed order.
    Commit,
}

/// The stock rows of one SKU, as many as the claim needs.
struct Pool<'a> {
    sku: &'a Sku,
    wanted: i64,
    rows: Vec<PoolRow>,
}

struct PoolRow {
    location: LocationId,
    row: StockRow,
    taken: i64,
}

impl PoolRow {
    fn left(&self) -> i64 {
        self.row.available() - self.taken
    }
}

/// Claims stock for an order: for all lines or for none.
///
/// The demand of all lines is added up for each SKU before it is compared with the stock. Locations are
/// emptied in their order. A SKU with backorders takes the missing units from the default location.
pub(crate) fn claim(
    ctx: &mut Ctx<'_, '_>,
    order: OrderId,
    demands: &[Demand<'_>],
    claim: Claim,
) -> Result<Held, Halt> {
    let book = ctx.locations.get::<Locations>(&*ctx.tx)?;
    let mut pools: Vec<Pool<'_>> = Vec::with_capacity(demands.len());
    let mut shortages = Vec::new();
    for demand in demands {
        if pools.iter().any(|pool| pool.sku == demand.sku) {
            continue;
        }
        let wanted = demands
            .iter()
            .filter(|other| other.sku == demand.sku)
            .map(|other| i64::from(other.quantity))
            .sum();
        let pool = fill(ctx, &book, demand.sku, wanted)?;
        let available: i64 = pool.rows.iter().map(|row| row.row.available().max(0)).sum();
        let takes_more = demand.backorder == Backorder::Allow && !pool.rows.is_empty();
        if available < pool.wanted && !takes_more {
            let lines = demands.iter().enumerate().filter(|(_, other)| other.sku == demand.sku);
            shortages.extend(lines.map(|(line, _)| Shortage { line, available }));
        }
        pools.push(pool);
    }
    if !shortages.is_empty() {
        shortages.sort_by_key(|shortage| shortage.line);
        return Ok(Held::Short(shortages));
    }
    let allocations = demands.iter().map(|demand| allocate(&mut pools, demand)).collect();
    for pool in pools {
        for PoolRow { location, row, taken } in pool.rows.into_iter().filter(|row| row.taken > 0) {
            let (change, reason) = match claim {
                Claim::Hold => (Levels::new(0, taken, 0), Reason::Held),
                Claim::Commit => (Levels::new(0, 0, taken), Reason::Committed),
            };
            move_stock(ctx, &(pool.sku.clone(), location), row, change, Cause::of_order(reason, order))?;
        }
    }
    Ok(Held::All(allocations))
}

/// Reads rows in the order of the locations until they have enough units.
fn fill<'a>(ctx: &Ctx<'_, '_>, book: &LocationBook, sku: &'a Sku, wanted: i64) -> Result<Pool<'a>, Halt> {
    let mut pool = Pool { sku, wanted, rows: Vec::with_capacity(1) };
    let mut available = 0;
    let mut scanned = BTreeMap::new();
    for (at, location) in book.locations.iter().enumerate() {
        if at == LOOKED_UP_LOCATIONS {
            scanned.extend(stock_of(&*ctx.tx, sku)?.into_iter().map(|level| (level.location, level.row)));
        }
        let stored = match at < LOOKED_UP_LOCATIONS {
            true => ctx.tx.get::<Stock>(&(sku.clone(), location.id))?,
            false => scanned.remove(&location.id),
        };
        // Backorders go to the default location, with or without stock.
        if stored.is_none() && !pool.rows.is_empty() {
            continue;
        }
        let row = stored.unwrap_or_default();
        available += row.available().max(0);
        pool.rows.push(PoolRow { location: location.id, row, taken: 0 });
        if available >= wanted {
            break;
        }
    }
    Ok(pool)
}

fn allocate(pools: &mut [Pool<'_>], demand: &Demand<'_>) -> Vec<Allocation> {
    let mut allocations: Vec<Allocation> = Vec::with_capacity(1);
    let mut missing = i64::from(demand.quantity);
    let Some(pool) = pools.iter_mut().find(|pool| pool.sku == demand.sku) else {
        return allocations;
    };
    for row in &mut pool.rows {
        let taken = row.left().clamp(0, missing);
        if taken > 0 {
            row.taken += taken;
            missing -= taken;
            allocations.push(Allocation { location: row.location, quantity: taken as u32, shipped: 0 });
        }
    }
    if missing > 0
        && let Some(row) = pool.rows.first_mut()
    {
        row.taken += missing;
        match allocations.iter_mut().find(|allocation| allocation.location == row.location) {
            Some(allocation) => allocation.quantity += missing as u32,
            None => {
                let quantity = missing as u32;
                allocations.push(Allocation { location: row.location, quantity, shipped: 0 });
            }
        }
    }
    allocations
}

/// Units of an order's lines at each location, by the SKU and the variant that were ordered.
pub(crate) type Outstanding = Vec<((Sku, VariantId, LocationId), i64)>;

/// Units in each stock row.
type Rows = Vec<((Sku, LocationId), i64)>;

/// Adds up the units for each row that has them today.
pub(crate) fn current_rows(read: &dyn ReadBytes, ordered: &Outstanding) -> Result<Rows, Fault> {
    let mut rows = Rows::with_capacity(ordered.len());
    for ((sku, variant, location), units) in ordered {
        let place = (sku_history::current(read, sku, *variant)?, *location);
        match rows.iter_mut().find(|(known, _)| *known == place) {
            Some((_, sum)) => *sum += units,
            None => rows.push((place, *units)),
        }
    }
    Ok(rows)
}

impl LocationId {
    /// The location in the allocation of a line that is no product. It has no stock.
    pub const NOWHERE: Self = Self([0; 16]);
}

/// Adds units of one line to a list.
pub(crate) fn add_to(
    rows: &mut Outstanding,
    sku: &Sku,
    variant: VariantId,
    location: LocationId,
    units: u32,
) {
    if location != LocationId::NOWHERE {
        rows.push(((sku.clone(), variant, location), i64::from(units)));
    }
}

/// Turns held stock into committed stock.
pub(crate) fn commit(ctx: &mut Ctx<'_, '_>, order: OrderId, rows: Outstanding) -> Result<(), Halt> {
    let rows = current_rows(&*ctx.tx, &rows)?;
    move_all(ctx, order, rows, Reason::Committed, |units| Levels::new(0, -units, units))
}

/// Releases claimed stock for sale. `reason` is [`Reason::Released`] or [`Reason::Expired`].
pub(crate) fn release(
    ctx: &mut Ctx<'_, '_>,
    order: OrderId,
    rows: Outstanding,
    from: Claim,
    reason: Reason,
) -> Result<(), Halt> {
    let rows = current_rows(&*ctx.tx, &rows)?;
    move_all(ctx, order, rows, reason, |units| match from {
        Claim::Hold => Levels::new(0, -units, 0),
        Claim::Commit => Levels::new(0, 0, -units),
    })
}

/// Removes committed stock that was shipped. Rejected with `stock_negative` if the units are not there (a
/// backorder).
pub(crate) fn fulfil(ctx: &mut Ctx<'_, '_>, order: OrderId, rows: Outstanding) -> Result<(), Halt> {
    for row in current_rows(&*ctx.tx, &rows)? {
        // Nobody counts the units on hand of a variant whose stock is not tracked.
        let is_tracked = ctx.tx.get::<Skus>(&row.0.0)?.is_none_or(|record| record.details.tracks_stock);
        move_all(ctx, order, vec![row], Reason::Fulfilled, |units| {
            Levels::new(if is_tracked { -units } else { 0 }, 0, -units)
        })?;
    }
    Ok(())
}

/// Reverses [`fulfil`] for units that have not left after all.
pub(crate) fn cancel_fulfilment(
    ctx: &mut Ctx<'_, '_>,
    order: OrderId,
    rows: Outstanding,
) -> Result<(), Halt> {
    for (place, units) in current_rows(&*ctx.tx, &rows)? {
        let is_tracked = ctx.tx.get::<Skus>(&place.0)?.is_none_or(|record| record.details.tracks_stock);
        let change = Levels::new(if is_tracked { units } else { 0 }, 0, units);
        let row = ctx.tx.get::<Stock>(&place)?.unwrap_or_default();
        let cause = Cause { note: Some("label canceled".into()), ..Cause::of_order(Reason::Adjusted, order) };
        move_stock(ctx, &place, row, change, cause)?;
    }
    Ok(())
}

fn move_all(
    ctx: &mut Ctx<'_, '_>,
    order: OrderId,
    rows: Rows,
    reason: Reason,
    change: impl Fn(i64) -> Levels,
) -> Result<(), Halt> {
    for (place, units) in rows {
        let Some(row) = ctx.tx.get::<Stock>(&place)? else {
            let detail = format!("{} has no stock at {}", place.0, place.1);
            return Err(Rejection::new(Code::StockNegative, detail).into());
        };
        move_stock(ctx, &place, row, change(units), Cause::of_order(reason, order))?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use super::LOOKED_UP_LOCATIONS;
    use crate::inventory::queries::locations;
    use crate::inventory::{CreateLocation, SetStock};
    use crate::order::testing::{Desk, lines, sku};

    #[test]
    fn many_locations_are_decoded_once_and_emptied_in_their_order() {
        let mut desk = Desk::new();
        for number in 1..30 {
            desk.harness.ok(CreateLocation { name: format!("{number:080}") });
        }
        let book = locations(&desk.harness.view()).unwrap();
        let stocked = [LOOKED_UP_LOCATIONS - 1, LOOKED_UP_LOCATIONS, 20, 29].map(|at| book.locations[at].id);
        for id in stocked {
            desk.harness.ok(SetStock { sku: sku("TEA-1"), location: Some(id), on_hand: 2, if_on_hand: None });
        }
        let order = desk.place(lines(&[("TEA-1", 15)]));
        let order = desk.order(order);
        let taken = Vec::from_iter(order.lines[0].allocations.iter().map(|it| (it.location, it.quantity)));
        assert_eq!(taken, [(desk.location, 10), (stocked[0], 2), (stocked[1], 2), (stocked[2], 1)]);
        assert!(desk.try_place(lines(&[("TEA-1", 4)])).is_err());
        assert!(Arc::ptr_eq(&book, &locations(&desk.harness.view()).unwrap()));
    }
}
