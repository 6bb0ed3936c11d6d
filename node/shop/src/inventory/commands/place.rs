//! Finds the row that a command names, and checks what all stock commands check.

use storage::{Read, Span};

use crate::catalog::{Backorder, Sku, Skus};
use crate::codes::Code;
use crate::ctx::Ctx;
use crate::detail;
use crate::ids::LocationId;
use crate::inventory::queries::locations;
use crate::inventory::{Levels, Stock, StockRow};
use crate::rejection::{Halt, Rejection};
use crate::version::ORPHANED_STOCK_SINCE;

/// Returns a row's key. The SKU must be a variant's or have stock; without a location, the default one is
/// taken.
pub(super) fn find(
    ctx: &Ctx<'_, '_>,
    sku: &Sku,
    location: Option<LocationId>,
    pointer: &str,
) -> Result<(Sku, LocationId), Halt> {
    let is_left_behind =
        || ctx.tx.scan(Span::<Stock>::prefix(sku)).next().transpose().map(|row| row.is_some());
    let is_known =
        ctx.tx.contains::<Skus>(sku)? || (ctx.active_version >= ORPHANED_STOCK_SINCE && is_left_behind()?);
    if !is_known {
        return Err(Rejection::at(Code::NotFound, "/sku", format!("there is no SKU {sku}")).into());
    }
    let book = locations(&*ctx.tx)?;
    let found = match location {
        Some(id) => book.get(id).map(|location| location.id),
        None => book.default_location(),
    };
    let location = found.ok_or_else(|| {
        let detail = match location {
            Some(id) => format!("there is no location {id}"),
            None => "there is no location yet: create one first".to_owned(),
        };
        Rejection::at(Code::NotFound, pointer, detail)
    })?;
    Ok((sku.clone(), location))
}

/// Rejects a change by staff that adds units at a closed location.
pub(super) fn keep_closed(ctx: &Ctx<'_, '_>, id: LocationId, added: i64, pointer: &str) -> Result<(), Halt> {
    let book = locations(&*ctx.tx)?;
    match book.get(id).filter(|location| location.details.is_closed && added > 0) {
        Some(closed) => {
            let detail = detail!("the location {name:?} is closed: reopen it first", name = closed.name);
            Err(Rejection::at(Code::Conflict, pointer, detail).into())
        }
        None => Ok(()),
    }
}

/// Rejects a change by staff that would leave fewer units than orders have claimed. It is allowed if the SKU
/// takes backorders, or if the change adds units.
pub(super) fn keep_promises(
    ctx: &Ctx<'_, '_>,
    sku: &Sku,
    row: &StockRow,
    change: Levels,
    pointer: &str,
) -> Result<(), Halt> {
    if change.on_hand >= 0 || row.levels.free().saturating_add(change.on_hand) >= 0 {
        return Ok(());
    }
    let backorder = ctx.tx.get::<Skus>(sku)?.map(|record| record.backorder).unwrap_or_default();
    if backorder == Backorder::Allow {
        return Ok(());
    }
    let claimed = row.levels.held + row.levels.committed;
    let detail = format!(
        "{sku} has {} on hand, of which {claimed} are reserved for orders: at most {} can be removed",
        row.levels.on_hand,
        row.levels.free().max(0)
    );
    Err(Rejection::at(Code::StockNegative, pointer, detail).into())
}
