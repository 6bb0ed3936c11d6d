//! Movements of stock, the only way in which stock changes. Each is an event that links to the row's previous
//! movement.

use serde::{Deserialize, Serialize};
use storage::{Read, Txn};

use crate::catalog::Sku;
use crate::codes::Code;
use crate::ctx::Ctx;
use crate::event::Event;
use crate::ids::{LocationId, OrderId};
use crate::inventory::{self, Alert, Levels, Stock, StockRow};
use crate::rejection::{Halt, Rejection};
use crate::version::SKU_CHANGES_SINCE;

/// The reason for a movement. Append-only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum Reason {
    /// Staff set the quantity after a stock count.
    Set,
    /// Staff added or removed units, for the reason in the note.
    Adjusted,
    /// The units were transferred to or from another location.
    Transferred,
    /// The units were reserved for an order.
    Held,
    /// The reserved units were committed to the order.
    Committed,
    /// An order released the units.
    Released,
    /// The reservation expired.
    Expired,
    /// The units were shipped.
    Fulfilled,
}

/// A change to the stock of one SKU at one location. `previous` is the sequence number of the previous
/// movement for that SKU and location, or 0 for the first.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Movement {
    pub sku: Sku,
    pub location_id: LocationId,
    pub change: Levels,
    /// The levels after the movement.
    pub after: Levels,
    pub reason: Reason,
    /// The order that the movement is for.
    pub order_id: Option<OrderId>,
    /// The note entered by staff.
    pub note: Option<String>,
    pub previous: u64,
}

/// The cause of a movement.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Cause {
    pub reason: Reason,
    pub order: Option<OrderId>,
    pub note: Option<String>,
}

impl Cause {
    pub(crate) fn of_order(reason: Reason, order: OrderId) -> Self {
        Self { reason, order: Some(order), note: None }
    }
}

/// Changes the units of a row, and emits the movement and the stock alerts that follow from it.
///
/// Rejected with `stock_negative` if a level would leave `0..=MAX_UNITS`. The caller checks whether orders
/// may claim more than is there.
pub(crate) fn move_stock(
    ctx: &mut Ctx<'_, '_>,
    place: &(Sku, LocationId),
    mut row: StockRow,
    change: Levels,
    cause: Cause,
) -> Result<StockRow, Halt> {
    let Some(after) = row.levels.plus(change) else {
        return Err(out_of_bounds(place, row.levels, change).into());
    };
    let available_before = row.available();
    let previous = row.last_movement;
    row.levels = after;
    row.last_movement = ctx.emit(Event::Inventory(inventory::Event::Moved(Movement {
        sku: place.0.clone(),
        location_id: place.1,
        change,
        after,
        reason: cause.reason,
        order_id: cause.order,
        note: cause.note,
        previous,
    })));
    emit_alerts(ctx, place, available_before, &row);
    ctx.tx.put::<Stock>(place, &row)?;
    Ok(row)
}

/// Moves the stock to the new SKU of a variant, with its thresholds.
pub(crate) fn follow_sku(ctx: &mut Ctx<'_, '_>, old: &Sku, new: &Sku) -> Result<(), Halt> {
    let cause = |note| Cause { reason: Reason::Transferred, order: None, note: Some(note) };
    let book = inventory::queries::locations(&*ctx.tx)?;
    for location in &book.locations {
        let from = (old.clone(), location.id);
        let to = (new.clone(), location.id);
        let Some(source) = ctx.tx.get::<Stock>(&from)? else { continue };
        let target = ctx.tx.get::<Stock>(&to)?.unwrap_or_default();
        let target = StockRow { safety: source.safety, low_at: source.low_at, ..target };
        let moved = match ctx.active_version >= SKU_CHANGES_SINCE {
            true => source.levels,
            false => Levels::new(source.levels.free().max(0), 0, 0),
        };
        let removed = Levels::new(-moved.on_hand, -moved.held, -moved.committed);
        move_stock(ctx, &from, source, removed, cause(new.to_string()))?;
        move_stock(ctx, &to, target, moved, cause(old.to_string()))?;
    }
    Ok(())
}

fn out_of_bounds(place: &(Sku, LocationId), levels: Levels, change: Levels) -> Rejection {
    let (sku, location) = place;
    let detail = format!(
        "{sku} at {location} has {} on hand, {} held, {} committed; changing them by {}, {} and {} would put the stock out of range",
        levels.on_hand, levels.held, levels.committed, change.on_hand, change.held, change.committed
    );
    Rejection::new(Code::StockNegative, detail)
}

/// Emits `stock.out`, `stock.back` and `stock.low`, each when it becomes true.
pub(crate) fn emit_alerts(
    ctx: &mut Ctx<'_, '_>,
    place: &(Sku, LocationId),
    available_before: i64,
    row: &StockRow,
) {
    let available = row.available();
    let alert = Alert { sku: place.0.clone(), location_id: place.1, available, on_hand: row.levels.on_hand };
    if available_before > 0 && available <= 0 {
        ctx.emit(Event::Inventory(inventory::Event::Out(alert)));
    } else if available_before <= 0 && available > 0 {
        ctx.emit(Event::Inventory(inventory::Event::Back(alert)));
    } else if available_before > row.low_at && available <= row.low_at {
        ctx.emit(Event::Inventory(inventory::Event::Low(alert)));
    }
}

/// Adds a trimmed movement to the opening levels of its row, so that the row's sum still holds. Call it for
/// each deleted movement, oldest first, in the command that deletes it.
pub fn fold(tx: &mut Txn<'_>, movement: &Movement) -> Result<(), storage::Fault> {
    let place = (movement.sku.clone(), movement.location_id);
    let Some(mut row) = tx.get::<Stock>(&place)? else {
        return Ok(());
    };
    row.opening = movement.after;
    tx.put::<Stock>(&place, &row)
}
