use serde::{Deserialize, Serialize};

use crate::command::Execute;
use crate::sms::{Event, Message};
use crate::{Ctx, Event as ShopEvent, Halt, Outcome, outbox};

/// Makes a failed SMS message due again, with its earlier tries counted. If it is unknown whether the message
/// was sent, it may then arrive twice. So only staff send this command.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RetryMessage {
    /// The sequence number of the event that it follows from.
    pub seq: u64,
}

impl Execute for RetryMessage {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        let seq = self.seq;
        let Message { order, kind, .. } = outbox::retry(ctx, seq)?;
        ctx.emit(ShopEvent::Sms(Event::Retried { order, kind, seq }));
        Ok(Outcome::Done)
    }
}
