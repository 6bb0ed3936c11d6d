use serde::{Deserialize, Serialize};
use storage::Read;

use crate::broker::queries::event_at;
use crate::command::Execute;
use crate::email::{Kind, Notification, Notifications, State};
use crate::ids::OrderId;
use crate::order::record::{Draft, erased};
use crate::order::{self, EmailResent, Status};
use crate::{Code, Ctx, Event, Halt, Outcome, Rejection, outbox};

/// Sends an email about an order again, to the address that the order has now.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ResendEmail {
    pub order: OrderId,
    /// The notification to repeat. `None` sends the confirmation, also if none was sent or its record is trimmed.
    pub notification: Option<u64>,
}

impl Execute for ResendEmail {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        let draft = Draft::load(ctx, self.order)?;
        let number = draft.order.number;
        if draft.order.personal.is_none() {
            return Err(erased(&draft.order).into());
        }
        let (kind, original_seq) = match self.notification {
            Some(seq) => self.original(ctx, seq)?,
            None => (Kind::Confirmed, None),
        };
        if kind == Kind::Confirmed && !matches!(draft.order.status, Status::Open | Status::Completed) {
            let detail =
                format!("order {number} is {}, so it has no confirmation", draft.order.status.as_str());
            return Err(Rejection::new(Code::Conflict, detail).into());
        }
        let resent = EmailResent { order_id: self.order, number, original_seq };
        let seq = ctx.emit(Event::Order(order::Event::EmailResent(resent)));
        let now = ctx.now;
        let state = State::Pending { next_at: now };
        outbox::store(ctx, seq, &Notification { kind, order: self.order, created_at: now, tries: 0, state })?;
        Ok(order::Outcome::of(draft.save(ctx)?))
    }
}

impl ResendEmail {
    /// Returns the kind of a notification, and the event that caused its first copy.
    fn original(&self, ctx: &Ctx<'_, '_>, seq: u64) -> Result<(Kind, Option<u64>), Halt> {
        let found = ctx.tx.get::<Notifications>(&seq)?.filter(|found| found.order == self.order);
        let Some(Notification { kind, .. }) = found else {
            let detail = format!("the order has no email {seq}");
            return Err(Rejection::at(Code::NotFound, "/notification_id", detail).into());
        };
        Ok(match event_at(&*ctx.tx, seq)?.map(|recorded| recorded.event) {
            Some(Event::Order(order::Event::EmailResent(resent))) => (kind, resent.original_seq),
            _ => (kind, Some(seq)),
        })
    }
}
