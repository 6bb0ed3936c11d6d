use serde::{Deserialize, Serialize};

use crate::actor::Caller;
use crate::calendar::Calendar;
use crate::codes::Code;
use crate::command::Execute;
use crate::ids::OrderId;
use crate::order::record::Draft;
use crate::returns::{self, Origin, WantedLine, open, settings};
use crate::{Ctx, Halt, Outcome, Rejection};

/// Leaves room for staff and withdrawals, however often a customer requests and cancels.
const MAX_REQUESTS: usize = 20;

/// A customer asks to return units, within the shop's return window.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RequestReturn {
    pub order: OrderId,
    pub caller: Caller,
    pub lines: Vec<WantedLine>,
}

impl Execute for RequestReturn {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        let mut draft = Draft::load_for(ctx, self.order, self.caller)?;
        let days = settings(&*ctx.tx)?.settings.window_days;
        if days == 0 {
            let detail = "this shop takes no return requests online: contact the shop";
            return Err(Rejection::new(Code::Conflict, detail).into());
        }
        if draft.order.returns.len() >= MAX_REQUESTS {
            let detail = "this order has too many returns: contact the shop";
            return Err(Rejection::new(Code::LimitReached, detail).into());
        }
        let calendar = Calendar::of(ctx)?;
        let is_late = |wanted: &WantedLine| {
            wanted.quantity <= draft.order.returnable_units(wanted.line)
                && wanted.quantity > draft.order.requestable_units(wanted.line, &calendar, days, ctx.now)
        };
        if let Some(at) = self.lines.iter().position(is_late) {
            let detail =
                format!("a return must be requested within {days} days of delivery: contact the shop");
            return Err(Rejection::at(Code::Conflict, format!("/lines/{at}/quantity"), detail).into());
        }
        let id = open(ctx, &mut draft, &self.lines, Origin::Customer, false)?;
        Ok(returns::Outcome::of(id, draft.save(ctx)?))
    }
}
