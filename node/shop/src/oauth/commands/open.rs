use serde::{Deserialize, Serialize};
use storage::Read;

use crate::codes::Code;
use crate::command::Execute;
use crate::ctx::Ctx;
use crate::ids::{ClientId, GrantId};
use crate::oauth::model::{add, end};
use crate::oauth::{
    CODE_MILLIS, Consent, Consents, Event, Grant, Grants, KEPT_MILLIS, ONCE_MILLIS, Outcome, Person,
    registered,
};
use crate::rejection::{Halt, Rejection};
use crate::staff;
use crate::time::Timestamp;
use crate::user::{Customers, Scope, Scopes};

/// Opens the grant of a code. The second use of a code ends the grant (RFC 6749, section 4.1.2).
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct OpenGrant {
    /// The id that the node gave the code. It contains the time.
    pub id: GrantId,
    pub person: Person,
    pub client: ClientId,
    pub scopes: Scopes,
    /// When the person signed in.
    pub signed_in_at: Timestamp,
    /// Whether the person has just agreed to these scopes.
    pub has_agreed: bool,
}

impl Execute for OpenGrant {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<crate::Outcome, Halt> {
        if let Some(known) = ctx.tx.get::<Grants>(&self.id)? {
            misused(ctx, self.id, known)?;
            return Ok(Outcome::Misused.into());
        }
        if ctx.now.since(self.id.created_at()) >= CODE_MILLIS {
            return Err(Rejection::new(Code::GrantInvalid, "the code has expired").into());
        }
        let grant = begin(ctx, self.id, self.person, (self.client, self.scopes), self.signed_in_at)?;
        if self.has_agreed {
            let key = (self.person, self.client);
            let before = ctx.tx.get::<Consents>(&key)?.map_or_else(Scopes::default, |before| before.scopes);
            let consent = Consent { scopes: before.union(self.scopes), given_at: ctx.now };
            ctx.tx.put::<Consents>(&key, &consent)?;
        }
        Ok(Outcome::Granted { id: self.id, grant }.into())
    }
}

/// Ends a grant whose code or token was copied.
pub(super) fn misused(ctx: &mut Ctx<'_, '_>, id: GrantId, grant: Grant) -> Result<(), Halt> {
    if grant.is_open(ctx.now) {
        let client = grant.client;
        let person = grant.person;
        end(ctx.tx, id, grant, ctx.now)?;
        ctx.emit(crate::Event::Grant(Event::GrantMisused { grant: id, client, person }));
    }
    Ok(())
}

/// Adds a grant, if its app and its person are still there.
pub(super) fn begin(
    ctx: &mut Ctx<'_, '_>,
    id: GrantId,
    person: Person,
    (client, scopes): (ClientId, Scopes),
    signed_in_at: Timestamp,
) -> Result<Grant, Halt> {
    let has_account = match person {
        Person::Customer(id) => {
            ctx.tx.get::<Customers>(&id)?.is_some_and(|customer| customer.personal.is_some())
        }
        Person::Staff(id) => staff::rights(&*ctx.tx, id)?.is_some(),
    };
    if !has_account || registered(&*ctx.tx, client)?.is_none() {
        return Err(Rejection::new(Code::GrantInvalid, "the app or the account no longer exists").into());
    }
    let is_kept = scopes.names(Scope::OfflineAccess);
    let grant = Grant {
        person,
        client,
        scopes,
        signed_in_at,
        number: u32::from(is_kept),
        refreshed_at: ctx.now,
        expires_at: ctx.now.plus_millis(if is_kept { KEPT_MILLIS } else { ONCE_MILLIS }),
        ended_at: None,
    };
    add(ctx.tx, id, &grant, ctx.now)?;
    Ok(grant)
}

#[cfg(test)]
mod tests {
    use storage::{Read, Span};

    use crate::oauth::commands::fixtures::{code, create_app, grant_bench, granted, web_app};
    use crate::oauth::{
        CODE_MILLIS, Grants, GrantsByPerson, KEPT_MILLIS, MAX_GRANTS, ONCE_MILLIS, Outcome, Person, consent,
        grant, grants_of,
    };
    use crate::user::commands::fixtures::create_customer;
    use crate::user::{EraseCustomer, RevokeClient, Scope, Scopes};

    #[test]
    fn a_code_opens_one_grant_and_its_second_use_ends_it() {
        let mut harness = grant_bench();
        let client = create_app(&mut harness, web_app());
        let person = Person::Customer(create_customer(&mut harness, None, "ada@example.com"));
        let command = code(&harness, 1, client, person);
        let (id, opened) = granted(harness.ok(command.clone()));
        assert_eq!((id, opened.number), (command.id, 1));
        assert_eq!(grant(&harness.view(), id, harness.now()).unwrap(), Some(opened));
        assert_eq!(consent(&harness.view(), person, client).unwrap(), command.scopes);

        assert_eq!(harness.ok(command.clone()), Outcome::Misused.into());
        assert_eq!(grant(&harness.view(), id, harness.now()).unwrap(), None);
        assert_eq!(harness.ok(command), Outcome::Misused.into(), "it cannot open another");
        let misused = harness.event_kinds().into_iter().filter(|kind| kind == "shopnode.grant.misused.v1");
        assert_eq!(misused.count(), 1);
    }

    #[test]
    fn a_code_needs_its_time_its_app_and_its_person() {
        let mut harness = grant_bench();
        let client = create_app(&mut harness, web_app());
        let customer = create_customer(&mut harness, None, "ada@example.com");
        let person = Person::Customer(customer);
        let refused = |harness: &mut crate::testing::Harness, command| {
            assert_eq!(harness.refused(command).code.as_str(), "grant_invalid");
        };
        let late = code(&harness, 1, client, person);
        harness.pass_millis(CODE_MILLIS);
        refused(&mut harness, late);
        let other = create_app(&mut harness, web_app());
        harness.ok(RevokeClient { id: other });
        let command = code(&harness, 2, other, person);
        refused(&mut harness, command);
        let (id, _) = granted(harness.ok(code(&harness, 3, client, person)));
        harness.ok(EraseCustomer { id: customer, client: None, orders_after: None });
        assert_eq!(
            grant(&harness.view(), id, harness.now()).unwrap(),
            None,
            "the account's end is the grant's"
        );
        let command = code(&harness, 4, client, person);
        refused(&mut harness, command);
    }

    #[test]
    fn a_grant_lasts_as_long_as_its_tokens() {
        let mut harness = grant_bench();
        let client = create_app(&mut harness, web_app());
        let person = Person::Customer(create_customer(&mut harness, None, "ada@example.com"));
        let kept = granted(harness.ok(code(&harness, 1, client, person))).1;
        let mut command = code(&harness, 2, client, person);
        command.scopes = Scopes::of(&[Scope::OpenId]);
        let once = granted(harness.ok(command)).1;
        let lasts = |grant: &crate::oauth::Grant| grant.expires_at.since(grant.refreshed_at);
        assert_eq!((lasts(&kept), lasts(&once)), (KEPT_MILLIS, ONCE_MILLIS));
        assert_eq!((kept.number, once.number), (1, 0));
    }

    #[test]
    fn grants_are_bounded_and_old_ones_go() {
        let mut harness = grant_bench();
        let client = create_app(&mut harness, web_app());
        let person = Person::Customer(create_customer(&mut harness, None, "ada@example.com"));
        let (first, _) = granted(harness.ok(code(&harness, 1, client, person)));
        for number in 0..MAX_GRANTS {
            harness.ok(code(&harness, 2 + number as u8, client, person));
        }
        let open = grants_of(&harness.view(), person, harness.now()).unwrap();
        assert_eq!((open.len(), open.iter().any(|(id, _)| *id == first)), (MAX_GRANTS, false));
        harness.pass_millis(KEPT_MILLIS);
        harness.ok(code(&harness, 200, client, person));
        assert_eq!(harness.view().scan::<Grants>(Span::all()).count(), 1);
        assert_eq!(harness.view().scan::<GrantsByPerson>(Span::all()).count(), 1);
    }

    #[test]
    fn no_person_has_more_grants_than_a_sign_out_ends() {
        let mut harness = grant_bench();
        let client = create_app(&mut harness, web_app());
        let customer = create_customer(&mut harness, None, "ada@example.com");
        let person = Person::Customer(customer);
        for number in 0..2 * MAX_GRANTS {
            harness.ok(code(&harness, number as u8, client, person));
        }
        let command = code(&harness, 200, client, person);
        assert_eq!(harness.refused(command).code.as_str(), "grant_invalid");
        harness.ok(EraseCustomer { id: customer, client: None, orders_after: None });
        let view = harness.view();
        let mut grants = view.scan::<Grants>(Span::all()).map(|record| record.unwrap().1);
        assert!(grants.all(|grant| grant.ended_at.is_some()));
        assert_eq!(consent(&view, person, client).unwrap(), Scopes::default(), "the app has to ask again");
    }
}
