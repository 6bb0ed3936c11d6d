use serde::{Deserialize, Serialize};

use crate::command::Execute;
use crate::ctx::Ctx;
use crate::event::Event;
use crate::ids::FulfilmentId;
use crate::order::record::Draft;
use crate::order::{self, Delivered, Order};
use crate::outcome::Outcome;
use crate::rejection::Halt;
use crate::time::Timestamp;

/// Records that a shipment has arrived. A repetition changes nothing.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct DeliverFulfilment {
    pub fulfilment: FulfilmentId,
}

impl Execute for DeliverFulfilment {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        let mut draft = Draft::load(ctx, self.fulfilment.order())?;
        let now = ctx.now;
        let is_new = self.record(ctx, &mut draft.order, now)?;
        Ok(order::Outcome::of(if is_new { draft.save(ctx)? } else { draft.unchanged() }))
    }
}

impl DeliverFulfilment {
    /// Returns whether the shipment was not delivered before.
    pub(crate) fn record(
        &self,
        ctx: &mut Ctx<'_, '_>,
        order: &mut Order,
        at: Timestamp,
    ) -> Result<bool, Halt> {
        let fulfilment = order.shipment_mut(self.fulfilment)?;
        if fulfilment.delivered_at.is_some() {
            return Ok(false);
        }
        fulfilment.delivered_at = Some(at);
        ctx.emit(Event::Order(order::Event::Delivered(Delivered {
            order_id: self.fulfilment.order(),
            number: order.number,
            fulfilment_id: self.fulfilment,
        })));
        Ok(true)
    }
}
