//! Compares the quantity of a file with the movements of that stock.

use shop::Timestamp;
use shop::catalog::Sku;
use shop::ids::LocationId;
use shop::inventory::queries::movements;
use shop::inventory::{Reason, Stock};
use storage::{Fault, Read, ReadBytes};

use super::later_imports::{has_newer_file, is_of_list};
use super::later_trail::{import_of, is_of_job, job_start};

/// How many of the latest movements are compared.
const MAX_MOVEMENTS: usize = 5_000;

/// Returns the units that have come, minus those that have gone, since a time. It is `None` if a newer count has replaced the
/// stock, or if there are too many movements. The first count replaces nothing.
pub fn units_moved_since(
    read: &dyn ReadBytes,
    sku: &Sku,
    location: LocationId,
    since: Timestamp,
) -> Result<Option<i64>, Fault> {
    let mut seq = read.get::<Stock>(&(sku.clone(), location))?.unwrap_or_default().last_movement;
    let mut moved = 0_i64;
    for _ in 0..MAX_MOVEMENTS {
        let Some((event, movement)) = movements(read, seq, 1)?.items.pop() else { return Ok(Some(moved)) };
        if event.at <= since || movement.previous == 0 {
            return Ok(Some(moved));
        }
        seq = movement.previous;
        if movement.order_id.is_some() || movement.change.on_hand == 0 {
            moved = moved.saturating_add(movement.change.on_hand);
            continue;
        }
        match job_start(read, event.actor, event.request, event.index)? {
            Some(start) => {
                // An import that was undone has no writes left.
                if import_of(read, &start)?
                    .is_some_and(|import| import.left > 0 && has_newer_file(&import, since))
                {
                    return Ok(None);
                }
            }
            None if movement.reason == Reason::Set => return Ok(None),
            None => moved = moved.saturating_add(movement.change.on_hand),
        }
    }
    Ok(None)
}

/// Returns whether an import has set this quantity before, and orders, staff or a list of SKUs have changed the stock since.
pub fn is_used_quantity(
    read: &dyn ReadBytes,
    sku: &Sku,
    location: LocationId,
    quantity: i64,
) -> Result<bool, Fault> {
    let mut seq = read.get::<Stock>(&(sku.clone(), location))?.unwrap_or_default().last_movement;
    let mut has_moved = false;
    for _ in 0..MAX_MOVEMENTS {
        let Some((event, movement)) = movements(read, seq, 1)?.items.pop() else { break };
        seq = movement.previous;
        if movement.reason == Reason::Set
            && movement.after.on_hand == quantity
            && is_of_job(read, event.actor, event.request, event.index)?
        {
            return Ok(has_moved);
        }
        if has_moved || movement.change.on_hand == 0 {
            continue;
        }
        has_moved = match job_start(read, event.actor, event.request, event.index)? {
            Some(start) if movement.order_id.is_none() => {
                import_of(read, &start)?.is_some_and(|import| import.left > 0 && is_of_list(&import))
            }
            _ => true,
        };
    }
    Ok(false)
}
