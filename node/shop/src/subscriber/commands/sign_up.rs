use serde::{Deserialize, Serialize};

use crate::command::Execute;
use crate::ids::SubscriberId;
use crate::subscriber::limits::Limits;
use crate::subscriber::{
    Consent, Content, EmailKey, Source, State, Status, Subscriber, Subscribers, SubscribersByEmail, queries,
    record,
};
use crate::{Ctx, Halt, Outcome, Private};

const LIMITS: Limits = Limits { shop_per_hour: 500, mailbox_per_day: 3, mailbox_total: 5 };
const SECOND_CLICK_MILLIS: u64 = 60_000;

/// Asks the owner of an address to confirm a subscription. Nothing about the address changes the outcome.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SignUp {
    pub email: Private<String>,
    pub source: Source,
    pub language: String,
    /// One of the shop's own texts, because it is sent to the address.
    pub wording: String,
    pub allows_reminders: bool,
}

impl Execute for SignUp {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        let Self { email, source, language, wording, allows_reminders } = self.clone();
        let consent = Consent { requested_at: ctx.now, source, language, wording, allows_reminders };
        let key = EmailKey::of(email.reveal());
        let content = Content::Confirmation(consent.clone());
        // A flood of the form must not cost buyers their sign-up. An order sends its address an email anyway.
        if source != Source::Checkout {
            LIMITS.charge_shop(ctx, &content)?;
        }
        let known = queries::subscriber(&*ctx.tx, &key)?;
        let earlier = queries::of_mailbox(&*ctx.tx, &key)?;
        let is_repeated = earlier.iter().any(|(id, it)| {
            let is_same =
                matches!(&it.content, Content::Confirmation(other) if other.wording == consent.wording);
            is_same && it.email == email && ctx.now.since(id.created_at()) < SECOND_CLICK_MILLIS
        });
        let has_agreed = known.as_ref().is_some_and(|(_, found)| found.has_agreed_to(&consent));
        if is_repeated || has_agreed || LIMITS.check_mailbox(&earlier, &content, ctx.now).is_err() {
            return Ok(Outcome::Done);
        }
        if known.as_ref().is_none_or(|(_, found)| found.status() == Status::Pending) {
            let id = known.map_or_else(|| SubscriberId::fresh(&mut ctx.ids), |(id, _)| id);
            ctx.tx.put::<Subscribers>(
                &id,
                &Subscriber { email, consent, confirmed_at: None, unsubscribed_at: None },
            )?;
            ctx.tx.put::<SubscribersByEmail>(&key.address, &id)?;
        }
        record::add_notice(ctx, &self.email, &self.language, content, State::due(ctx.now))?;
        Ok(Outcome::Done)
    }
}
