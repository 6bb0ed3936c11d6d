use serde::{Deserialize, Serialize};
use storage::Read;

use crate::catalog::Slug;
use crate::command::Execute;
use crate::ids::CustomerId;
use crate::subscriber::{Content, State, add_notice};
use crate::user::application::{Applications, ApplicationsByStatus, Decision};
use crate::user::commands::update_customer::owned;
use crate::user::customer::relist;
use crate::user::{Customers, Event};
use crate::{Code, Ctx, Halt, Outcome, Private, Rejection, detail};

/// Puts an applicant into a group, and copies what they have stated to their record. It grants no tax exemption.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ApproveApplication {
    pub customer: CustomerId,
    pub group: Slug,
    pub sends_email: bool,
}

/// Declines an application. The customer can apply again.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct DeclineApplication {
    pub customer: CustomerId,
    pub reason: Option<Private<String>>,
    pub sends_email: bool,
}

impl Execute for ApproveApplication {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        let decision = Decision { at: ctx.now, group: Some(self.group.clone()), reason: None };
        decide(ctx, self.customer, decision, self.sends_email)
    }
}

impl Execute for DeclineApplication {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        let decision = Decision { at: ctx.now, group: None, reason: self.reason.clone() };
        decide(ctx, self.customer, decision, self.sends_email)
    }
}

fn decide(
    ctx: &mut Ctx<'_, '_>,
    id: CustomerId,
    decision: Decision,
    sends_email: bool,
) -> Result<Outcome, Halt> {
    let mut customer = owned(ctx, id, None)?;
    let Some((mut application, before)) = ctx.tx.get::<Applications>(&id)?.zip(customer.personal.take())
    else {
        return Err(Rejection::new(Code::NotFound, format!("customer {id} has no application")).into());
    };
    if application.decision.is_some() {
        let detail =
            detail!("this application has already been decided: change the customer's group instead");
        return Err(Rejection::new(Code::Conflict, detail).into());
    }
    let Private(mut personal) = before.clone();
    let (content, event) = if decision.group.is_some() {
        let Private(business) = application.business.clone();
        personal.terms.group.clone_from(&decision.group);
        personal.details.company = Some(business.company);
        personal.details.vat_id = business.vat_id.or(personal.details.vat_id);
        personal.phone = personal.phone.or(business.phone);
        (Content::BusinessApproved(id), Event::ApplicationApproved { customer: id })
    } else {
        (Content::BusinessDeclined(id), Event::ApplicationDeclined { customer: id })
    };
    if sends_email {
        let to = Private(personal.email.clone());
        application.notices.push(add_notice(ctx, &to, &application.language, content, State::due(ctx.now))?);
    }
    ctx.tx.delete::<ApplicationsByStatus>(&application.list_key(id))?;
    application.decision = Some(decision);
    application.store(ctx.tx, id)?;
    // Either decision counts as a change of the customer, so that it is in their history.
    customer.personal = Some(Private(personal));
    customer.updated_at = ctx.now;
    customer.revision += 1;
    relist(ctx.tx, id, Some(&before), customer.personal.as_ref())?;
    ctx.tx.put::<Customers>(&id, &customer)?;
    ctx.emit(crate::Event::User(Event::CustomerUpdated { customer: id, revision: customer.revision }));
    ctx.emit(crate::Event::User(event));
    Ok(Outcome::Done)
}
