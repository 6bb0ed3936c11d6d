//! Changes the stock on hand for refunded units.

use storage::Read;

use crate::catalog::Skus;
use crate::ctx::Ctx;
use crate::ids::OrderId;
use crate::inventory::movement::{Cause, move_stock};
use crate::inventory::{Levels, Outstanding, Reason, Stock, current_rows};
use crate::rejection::Halt;

/// Adds units that came back, or with a negative number writes off released ones. It never takes units that other orders
/// claim, and skips variants that are deleted or whose stock is not tracked.
pub(crate) fn adjust_for_refund(
    ctx: &mut Ctx<'_, '_>,
    order: OrderId,
    rows: Outstanding,
) -> Result<(), Halt> {
    for (place, units) in current_rows(&*ctx.tx, &rows)? {
        let is_tracked = ctx.tx.get::<Skus>(&place.0)?.is_some_and(|record| record.details.tracks_stock);
        let row = ctx.tx.get::<Stock>(&place)?.unwrap_or_default();
        let units = units.max(-row.levels.free().max(0));
        if is_tracked && units != 0 {
            move_stock(ctx, &place, row, Levels::new(units, 0, 0), Cause::of_order(Reason::Adjusted, order))?;
        }
    }
    Ok(())
}
