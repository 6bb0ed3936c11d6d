use serde::{Deserialize, Serialize};
use storage::Read;

use crate::command::Execute;
use crate::ids::CustomerId;
use crate::pricing::tax::VatCheck;
use crate::storefront::storefront;
use crate::subscriber::{Content, Limits, State, add_notice};
use crate::user::Event;
use crate::user::application::{self, Application, Applications, Business};
use crate::user::commands::update_customer::owned;
use crate::{Code, Ctx, Halt, Outcome, Private, Rejection};

/// Beyond this many applications in an hour, the merchant finds them only in the console.
const EMAILS_PER_HOUR: u32 = 30;

/// Stores a customer's application for a business account, and tells the merchant.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SubmitApplication {
    pub customer: CustomerId,
    pub business: Private<Business>,
    pub language: String,
    pub vat_check: Option<VatCheck>,
}

impl Execute for SubmitApplication {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        let Self { customer, business, language, vat_check } = self.clone();
        let conflict = |detail: &str| Err(Rejection::new(Code::Conflict, detail.to_owned()).into());
        let settings = storefront(&*ctx.tx)?.settings;
        if !settings.forms.business_account {
            return conflict("the shop accepts no applications: the setting `forms.business_account` is off");
        }
        let Some(Private(personal)) = owned(ctx, customer, None)?.personal else {
            return conflict("the customer is erased");
        };
        match ctx.tx.get::<Applications>(&customer)?.filter(|earlier| !earlier.allows_another(&personal)) {
            Some(earlier) if earlier.business == business => return Ok(Outcome::Done),
            Some(_) => {
                return conflict("the customer already has an application that is pending or approved");
            }
            None => application::erase(ctx.tx, customer)?,
        }
        let content = Content::BusinessApplication(customer);
        let mut notices = Vec::new();
        if settings.identity.email.is_some() && Limits::count(ctx, &content, EMAILS_PER_HOUR)? {
            notices.push(add_notice(ctx, &Private(personal.email), &language, content, State::due(ctx.now))?);
        }
        Application { business, language, vat_check, created_at: ctx.now, decision: None, notices }
            .store(ctx.tx, customer)?;
        ctx.emit(crate::Event::User(Event::ApplicationSubmitted { customer }));
        Ok(Outcome::Done)
    }
}
