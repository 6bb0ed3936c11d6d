use serde::{Deserialize, Serialize};

use crate::command::Execute;
use crate::subscriber::{Consent, Event, Subscriber, customers, record};
use crate::{Code, Ctx, Halt, Outcome, Private, Rejection, Timestamp, detail};

/// Records a consent that was given elsewhere. It never replaces a decision that the shop knows.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ImportSubscriber {
    pub email: Private<String>,
    pub consent: Consent,
    pub confirmed_at: Timestamp,
}

impl Execute for ImportSubscriber {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        if customers::accepts_marketing(&*ctx.tx, self.email.reveal())? == Some(false) {
            let detail = detail!("this address has unsubscribed: only its owner can sign up again");
            return Err(Rejection::new(Code::Conflict, detail).into());
        }
        if customers::decision(&*ctx.tx, self.email.reveal())?.is_none() {
            let Self { email, consent, confirmed_at } = self.clone();
            let new = Subscriber { email, consent, confirmed_at: Some(confirmed_at), unsubscribed_at: None };
            let id = record::store_subscriber(ctx, &new)?;
            ctx.emit(crate::Event::Subscriber(Event::Subscribed(id)));
            customers::set_consent(ctx, self.email.reveal(), true)?;
        }
        Ok(Outcome::Done)
    }
}
