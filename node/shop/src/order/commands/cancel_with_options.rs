use serde::{Deserialize, Serialize};
use storage::Read;

use crate::actor::Caller;
use crate::catalog::Skus;
use crate::command::Execute;
use crate::ids::OrderId;
use crate::inventory::{self, AdjustStock, Movement, Reason};
use crate::order::record::Draft;
use crate::order::{self, CancelOptions, CancelOrder, CancelReason, CancelUnits, Status};
use crate::{Code, Ctx, Event, Halt, Outcome, Rejection, detail};

/// Cancels an order or some of its units for staff, with a reason, without an email, or without selling the units again.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct CancelWithOptions {
    pub order: OrderId,
    /// As [`CancelUnits::lines`]. `None` cancels the whole order.
    #[serde(with = "crate::order::position")]
    pub lines: Option<Vec<(u16, u32)>>,
    pub reason: Option<CancelReason>,
    /// Whether the customer gets emails about the cancellation and its refunds.
    pub notify: bool,
    /// Whether the units stay on hand.
    pub restock: bool,
}

impl Execute for CancelWithOptions {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        let Self { order, reason, notify, restock, .. } = *self;
        let revision = Draft::load(ctx, order)?.order.revision;
        let outcome = match self.lines.clone() {
            Some(lines) => CancelUnits { order, lines }.execute(ctx),
            None => CancelOrder { order, caller: Caller::Staff }.execute(ctx),
        }?;
        let mut draft = Draft::load(ctx, order)?;
        if draft.order.revision == revision {
            return Ok(outcome);
        }
        // A later command would cancel the order, and know nothing of these choices.
        let is_deferred = draft.order.cancel_wanted && draft.order.status != Status::Canceled;
        if is_deferred && !(notify && restock) {
            let detail = detail!(
                "a payment is in progress: wait for it, or cancel with the email and with restocking"
            );
            return Err(Rejection::new(Code::PaymentInProgress, detail).into());
        }
        if !restock {
            write_off(ctx)?;
        }
        if draft.order.cancel_wanted {
            draft.order.cancel_reason = reason;
        }
        let options = CancelOptions { order_id: order, number: draft.order.number, reason, notify, restock };
        ctx.emit(Event::Order(order::Event::CancelOptions(options)));
        Ok(order::Outcome::of(draft.save(ctx)?))
    }
}

/// Removes the units that this command has released, as far as they are on hand and no other order has claimed them.
fn write_off(ctx: &mut Ctx<'_, '_>) -> Result<(), Halt> {
    let released = ctx.events.iter().filter_map(|event| match event {
        Event::Inventory(inventory::Event::Moved(moved)) if moved.reason == Reason::Released => {
            Some(moved.clone())
        }
        _ => None,
    });
    let released: Vec<Movement> = released.collect();
    for Movement { sku, location_id, change, after, .. } in released {
        let units = (-change.held - change.committed).min(after.free());
        if units > 0 && ctx.tx.get::<Skus>(&sku)?.is_none_or(|record| record.details.tracks_stock) {
            let reason = Some("not restocked".to_owned());
            AdjustStock { sku, location: Some(location_id), by: -units, reason }.execute(ctx)?;
        }
    }
    Ok(())
}
