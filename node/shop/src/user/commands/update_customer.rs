use serde::{Deserialize, Serialize};
use storage::Read;

use crate::codes::Code;
use crate::command::Execute;
use crate::ctx::Ctx;
use crate::detail;
use crate::ids::{ClientId, CustomerId};
use crate::oauth::{Person, end_all_grants};
use crate::private::Private;
use crate::rejection::{Halt, Rejection};
use crate::user::customer::relist;
use crate::user::email_change::{changes_of, free, remove_change};
use crate::user::sign_in::end_all_sessions;
use crate::user::{Customer, Customers, CustomersByEmail, Event, Outcome, Personal, by_phone, holder_of};

/// Replaces a customer's personal data with the result of a merge patch.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct UpdateCustomer {
    pub id: CustomerId,
    /// The client on whose behalf it comes: others' customers are `not_found`. `None`: staff, who may change any.
    pub client: Option<ClientId>,
    /// The revision that the patch was applied to: refused with `precondition_failed` if it is not the current one.
    pub if_revision: u64,
    pub personal: Private<Personal>,
}

impl Execute for UpdateCustomer {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<crate::Outcome, Halt> {
        let mut customer = owned(ctx, self.id, self.client)?;
        let Some(before) = customer.personal.take() else {
            return Err(Rejection::new(Code::Conflict, format!("customer {} is erased", self.id)).into());
        };
        if customer.revision != self.if_revision {
            let detail = format!("customer {} is at revision {}", self.id, customer.revision);
            return Err(Rejection::new(Code::PreconditionFailed, detail).into());
        }
        if before == self.personal {
            return Ok(Outcome::Customer { id: self.id, revision: customer.revision }.into());
        }
        let [stored, areas] = [&before, &self.personal]
            .map(|it| it.reveal().terms.tax_exemptions.iter().map(|right| &right.area));
        crate::pricing::check_areas(ctx, "/terms/tax_exemptions", areas, &stored)?;
        by_phone::check_free(ctx.tx, Some(self.id), self.personal.reveal())?;
        let old = &before.reveal().email;
        let new = &self.personal.reveal().email;
        if old != new {
            let key = (new.clone(), customer.owner);
            if holder_of(&*ctx.tx, &key.0, customer.owner, ctx.active_version)?
                .is_some_and(|holder| holder != self.id)
            {
                let detail = detail!("a customer with this email address already exists");
                return Err(Rejection::at(Code::AlreadyExists, "/email", detail).into());
            }
            ctx.tx.put::<CustomersByEmail>(&key, &self.id)?;
            end_all_sessions(ctx.tx, self.id)?;
            end_all_grants(ctx.tx, Person::Customer(self.id), ctx.now)?;
        }
        relist(ctx.tx, self.id, Some(&before), Some(&self.personal))?;
        let personal = customer.personal.insert(self.personal.clone());
        crate::subscriber::edit_customer(ctx, before.reveal(), &mut personal.0)?;
        customer.updated_at = ctx.now;
        customer.revision += 1;
        ctx.tx.put::<Customers>(&self.id, &customer)?;
        if old != new {
            // The address that staff set is final: no link in an earlier email undoes it.
            for (id, change) in changes_of(&*ctx.tx, self.id)? {
                remove_change(ctx.tx, id, &change)?;
            }
            free(ctx.tx, self.id, old)?;
        }
        let revision = customer.revision;
        ctx.emit(crate::Event::User(Event::CustomerUpdated { customer: self.id, revision }));
        Ok(Outcome::Customer { id: self.id, revision }.into())
    }
}

/// The customer, if this client may touch it.
pub(super) fn owned(ctx: &Ctx<'_, '_>, id: CustomerId, client: Option<ClientId>) -> Result<Customer, Halt> {
    let customer = ctx.tx.get::<Customers>(&id)?;
    let visible = customer.filter(|customer| client.is_none() || customer.owner == client);
    visible.ok_or_else(|| Rejection::new(Code::NotFound, format!("there is no customer {id}")).into())
}

#[cfg(test)]
mod tests {
    use super::UpdateCustomer;
    use crate::testing::Harness;
    use crate::user::commands::fixtures::{create_client, create_customer, personal};
    use crate::user::{Filter, Scopes, customers};

    #[test]
    fn a_new_address_is_found_and_the_old_one_is_free() {
        let mut harness = Harness::new();
        let id = create_customer(&mut harness, None, "ada@example.com");
        harness.ok(UpdateCustomer {
            id,
            client: None,
            if_revision: 1,
            personal: personal("ada@new.example"),
        });
        let by = |email: &str| Filter { email: Some(email.into()), ..Filter::default() };
        assert!(customers(&harness.view(), &by("ada@example.com"), None, 9).unwrap().items.is_empty());
        assert_eq!(customers(&harness.view(), &by("ada@new.example"), None, 9).unwrap().items[0].0, id);
        create_customer(&mut harness, None, "ada@example.com");
        let taken =
            UpdateCustomer { id, client: None, if_revision: 2, personal: personal("ada@example.com") };
        assert_eq!(harness.refused(taken).code.as_str(), "already_exists");
    }

    #[test]
    fn only_the_owner_and_staff_may() {
        let mut harness = Harness::new();
        let owner = Some(create_client(&mut harness, Scopes::EVERY));
        let other = Some(create_client(&mut harness, Scopes::EVERY));
        let id = create_customer(&mut harness, owner, "ada@example.com");
        let by =
            |client, if_revision| UpdateCustomer { id, client, if_revision, personal: personal("a@b.c") };
        assert_eq!(harness.refused(by(other, 1)).code.as_str(), "not_found");
        assert_eq!(harness.refused(by(owner, 7)).code.as_str(), "precondition_failed");
        harness.ok(by(owner, 1));
        harness.ok(by(None, 2));
        assert_eq!(harness.event_kinds().len(), 4, "the same data again is no event");
    }
}
