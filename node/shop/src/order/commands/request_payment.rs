use serde::{Deserialize, Serialize};

use crate::calendar::Calendar;
use crate::codes::Code;
use crate::command::Execute;
use crate::ctx::Ctx;
use crate::detail;
use crate::ids::OrderId;
use crate::order::record::Draft;
use crate::order::{self, Hold, Order, Status, lifecycle};
use crate::outcome::Outcome;
use crate::rejection::{Halt, Rejection};
use crate::time::Timestamp;

/// The most days for which one request holds an order.
pub const MAX_LINK_DAYS: u16 = 90;
const DAY_MILLIS: u64 = 24 * 60 * 60 * 1_000;

/// Holds an unpaid order for days, so that its buyer can pay on the order's page. It never shortens a hold.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RequestPayment {
    pub order: OrderId,
    pub days: u16,
    /// Whether the buyer gets an email with the link to the page.
    pub send_email: bool,
}

impl Execute for RequestPayment {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        if !(1..=MAX_LINK_DAYS).contains(&self.days) {
            let detail = detail!("a link can be valid for 1 to {most} days", most = MAX_LINK_DAYS);
            return Err(Rejection::at(Code::InvalidValue, "/days", detail).into());
        }
        let mut draft = Draft::load(ctx, self.order)?;
        let until = draft.order.payable_until()?.max(Calendar::of(ctx)?.deadline(ctx.now, self.days.into()));
        draft.order.hold = Hold::Active { expires_at: until };
        if self.send_email {
            lifecycle::emit(ctx, &draft, order::Event::PaymentRequested);
        }
        Ok(order::Outcome::of(draft.save(ctx)?))
    }
}

impl Order {
    /// Returns until when the order can be paid on its page, or why it cannot.
    pub fn payable_until(&self) -> Result<Timestamp, Rejection> {
        let detail = match (self.status, self.hold) {
            _ if self.owner.is_some() => "the order is paid through the API client that placed it",
            _ if self.personal.is_none() => "the order's personal data was erased",
            (Status::PendingPayment, Hold::Active { expires_at }) if !self.cancel_wanted => {
                return Ok(expires_at);
            }
            _ => detail!("the order is not waiting for its buyer to choose a way to pay"),
        };
        Err(Rejection::new(Code::Conflict, detail))
    }

    /// Returns when the payment link of an order ends. An order from a checkout has none.
    pub fn link_ends_at(&self) -> Option<Timestamp> {
        self.payable_until()
            .ok()
            .filter(|until| self.cart.is_none() && until.since(self.created_at) >= DAY_MILLIS)
    }
}
