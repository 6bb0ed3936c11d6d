//! Keeps an order from taking units a second time that it had shipped before a restore.

use serde::{Deserialize, Serialize};
use storage::{Fault, Read, ReadBytes};

use crate::catalog::{Sku, sku_history};
use crate::ctx::Ctx;
use crate::ids::{LocationId, OrderId, VariantId};
use crate::inventory::{Demand, Outstanding, adjust_for_refund};
use crate::rejection::Halt;
use crate::table;

table!(
    /// The units that a restore has taken off the stock for an order that does not claim them. Only a restore adds any.
    TakenByRestore: OrderId => TakenUnits,
    audit: None, secrets: None, files: None, personal: None;
);

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct TakenUnits(pub Vec<((Sku, VariantId, LocationId), i64)>);

storage::versioned!(TakenUnits, 1);

pub fn taken_by_restore(read: &dyn ReadBytes, order: OrderId) -> Result<TakenUnits, Fault> {
    Ok(read.get::<TakenByRestore>(&order)?.unwrap_or_default())
}

/// Puts the taken units back that the order now claims, because its shipment will take them off.
pub(crate) fn put_back_taken(
    ctx: &mut Ctx<'_, '_>,
    order: OrderId,
    demands: &[Demand<'_>],
) -> Result<(), Halt> {
    let Some(TakenUnits(mut taken)) = ctx.tx.get::<TakenByRestore>(&order)? else { return Ok(()) };
    let mut back = Outstanding::new();
    for demand in demands {
        let mut wanted = i64::from(demand.quantity);
        for (place, left) in &mut taken {
            if sku_history::current(&*ctx.tx, &place.0, place.1)? == *demand.sku {
                let units = wanted.min(*left);
                wanted -= units;
                *left -= units;
                back.push((place.clone(), units));
            }
        }
    }
    taken.retain(|(_, left)| *left > 0);
    if taken.is_empty() {
        ctx.tx.delete::<TakenByRestore>(&order)?;
    } else {
        ctx.tx.put::<TakenByRestore>(&order, &TakenUnits(taken))?;
    }
    adjust_for_refund(ctx, order, back)
}
