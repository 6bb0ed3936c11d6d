use serde::{Deserialize, Serialize};

use super::fulfil::with_url;
use crate::command::Execute;
use crate::ids::FulfilmentId;
use crate::order::record::Draft;
use crate::order::{self, Tracking, TrackingChanged};
use crate::{Ctx, Event, Halt, Outcome};

/// Adds, corrects or removes the tracking of a shipment. A repetition changes nothing, and sends no email.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SetTracking {
    pub fulfilment: FulfilmentId,
    pub tracking: Option<Tracking>,
    /// Whether the customer gets the shipment's email again.
    pub notify: bool,
}

impl Execute for SetTracking {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        let order_id = self.fulfilment.order();
        let fulfilment_id = self.fulfilment;
        let mut draft = Draft::load(ctx, order_id)?;
        let fulfilment = draft.order.shipment_mut(fulfilment_id)?;
        let tracking = with_url(ctx, self.tracking.clone())?;
        if fulfilment.tracking == tracking {
            return Ok(order::Outcome::of(draft.unchanged()));
        }
        fulfilment.tracking = tracking;
        let changed =
            TrackingChanged { order_id, number: draft.order.number, fulfilment_id, notify: self.notify };
        ctx.emit(Event::Order(order::Event::TrackingChanged(changed)));
        Ok(order::Outcome::of(draft.save(ctx)?))
    }
}
