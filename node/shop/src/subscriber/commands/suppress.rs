use serde::{Deserialize, Serialize};

use crate::command::Execute;
use crate::subscriber::{Consent, EmailKey, Event, Subscriber, customers, record};
use crate::{Ctx, Halt, Outcome, Private, Timestamp};

/// Unsubscribes an address. One that has no subscriber gets a record from these fields, so that no later import subscribes it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SuppressAddress {
    pub email: Private<String>,
    pub consent: Consent,
    pub confirmed_at: Option<Timestamp>,
    pub unsubscribed_at: Timestamp,
}

impl Execute for SuppressAddress {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        record::unsubscribe_at(ctx, &EmailKey::of(self.email.reveal()), self.unsubscribed_at)?;
        if customers::decision(&*ctx.tx, self.email.reveal())?.is_none() {
            let Self { email, consent, confirmed_at, unsubscribed_at } = self.clone();
            let new = Subscriber { email, consent, confirmed_at, unsubscribed_at: Some(unsubscribed_at) };
            let id = record::store_subscriber(ctx, &new)?;
            ctx.emit(crate::Event::Subscriber(Event::Unsubscribed(id)));
        }
        customers::set_consent(ctx, self.email.reveal(), false)?;
        Ok(Outcome::Done)
    }
}
