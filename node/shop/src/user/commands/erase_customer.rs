use serde::{Deserialize, Serialize};
use storage::{Read, Span};

use crate::command::Execute;
use crate::ctx::Ctx;
use crate::ids::{ClientId, CustomerId, OrderId};
use crate::oauth::{Person, end_all_grants};
use crate::order::{self, OrdersByCustomer};
use crate::payment::gift_card_details;
use crate::rejection::Halt;
use crate::tables::rules::OfCustomer;
use crate::user::commands::update_customer::owned;
use crate::user::customer::relist;
use crate::user::email_change::{changes_of, remove_change};
use crate::user::sign_in::end_all_sessions;
use crate::user::{Customers, CustomersByEmail, Event, Outcome, UnprovenCustomers};

/// How many orders one command erases: each writes a few keys.
const ORDERS_PER_COMMAND: usize = 100;

/// Erases a customer's personal data, also in their orders: gone from the state at once. Record and orders stay without
/// it. Erasing again is no change.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct EraseCustomer {
    pub id: CustomerId,
    /// The client on whose behalf it comes: others' customers are `not_found`. `None`: staff, who may erase any.
    pub client: Option<ClientId>,
    /// The `next` of the command before; `None` for the first.
    pub orders_after: Option<OrderId>,
}

impl Execute for EraseCustomer {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<crate::Outcome, Halt> {
        let mut customer = owned(ctx, self.id, self.client)?;
        let owner = customer.owner;
        if let Some(personal) = customer.personal.take() {
            // An API client can give its customers any address, which must not reach the carts of others.
            let email = personal.reveal().email_address().filter(|_| owner.is_none()).map(String::as_str);
            self.erase_records(ctx, email)?;
            let subscriber = email.map(crate::subscriber::EmailKey::of);
            relist(ctx.tx, self.id, Some(&personal), None)?;
            ctx.tx.delete::<CustomersByEmail>(&(personal.into_inner().email, owner))?;
            customer.erased_at = Some(ctx.now);
            customer.updated_at = ctx.now;
            customer.revision += 1;
            ctx.tx.put::<Customers>(&self.id, &customer)?;
            if ctx.tx.contains::<UnprovenCustomers>(&self.id)? {
                ctx.tx.delete::<UnprovenCustomers>(&self.id)?;
            } else if let Some(email) = &subscriber {
                crate::subscriber::erase(ctx, email)?;
            }
            ctx.emit(crate::Event::User(Event::CustomerErased { customer: self.id }));
        }
        let mut orders = self.orders_of(ctx, owner)?;
        if owner.is_some() {
            // Those that staff placed for a client's customer.
            orders.extend(self.orders_of(ctx, None)?);
        }
        orders.sort_unstable();
        let more = orders.len() > ORDERS_PER_COMMAND;
        orders.truncate(ORDERS_PER_COMMAND);
        for id in &orders {
            order::erase(ctx, *id)?;
        }
        // Only the last step ends the sessions: a customer whose request stops half-way can repeat it.
        if !more {
            end_all_sessions(ctx.tx, self.id)?;
            end_all_grants(ctx.tx, Person::Customer(self.id), ctx.now)?;
        }
        Ok(Outcome::Erased { next: orders.last().copied().filter(|_| more) }.into())
    }
}

impl EraseCustomer {
    fn erase_records(&self, ctx: &mut Ctx<'_, '_>, email: Option<&str>) -> Result<(), Halt> {
        for table in OfCustomer::ALL {
            match table {
                OfCustomer::CartCheckouts => crate::cart::erase_of_customer(ctx, self.id, email)?,
                OfCustomer::Drafts => order::drafts::erase(ctx.tx, self.id)?,
                OfCustomer::EmailChanges => {
                    for (id, change) in changes_of(&*ctx.tx, self.id)? {
                        remove_change(ctx.tx, id, &change)?;
                    }
                }
                OfCustomer::Applications => crate::user::application::erase(ctx.tx, self.id)?,
                OfCustomer::GiftCardDetails => gift_card_details::erase(ctx.tx, self.id)?,
                // They name the customer only by id.
                OfCustomer::PastOrders => {}
                // The orders take several steps, and the last step ends all ways to sign in.
                OfCustomer::Orders
                | OfCustomer::Sessions
                | OfCustomer::Passkeys
                | OfCustomer::OutsideAccountsByCustomer
                | OfCustomer::Consents => {}
            }
        }
        Ok(())
    }

    /// One more than are erased at once, to know whether there are more.
    fn orders_of(&self, ctx: &Ctx<'_, '_>, placed_by: Option<ClientId>) -> Result<Vec<OrderId>, Halt> {
        let customer = Some(self.id);
        let mut span = Span::<OrdersByCustomer>::prefix(&(placed_by, customer));
        if let Some(after) = self.orders_after {
            span = span.resume_after(&(placed_by, customer, after));
        }
        let rows = ctx.tx.scan::<OrdersByCustomer>(span).take(ORDERS_PER_COMMAND + 1);
        Ok(rows.map(|row| row.map(|((_, _, order), _)| order)).collect::<Result<_, _>>()?)
    }
}

#[cfg(test)]
mod tests {
    use storage::{Read, ReadBytes, Span};

    use super::EraseCustomer;
    use crate::oauth::commands::fixtures::{code, create_app, web_app};
    use crate::oauth::{Person, apps_of};
    use crate::passkey::{AddPasskey, Owner, passkeys_of};
    use crate::private::Private;
    use crate::testing::Harness;
    use crate::user::commands::fixtures::{
        change_email, create_customer, request_code, sign_in_bench, signed_in,
    };
    use crate::user::{CustomersByEmail, LinkAccount, changes_of, customer, outside_accounts, sessions_of};

    #[test]
    fn nothing_personal_stays() {
        let mut harness = Harness::new();
        let id = create_customer(&mut harness, None, "ada@example.com");
        harness.ok(EraseCustomer { id, client: None, orders_after: None });
        let stub = customer(&harness.view(), id, None).unwrap().unwrap();
        assert!(stub.personal.is_none() && stub.erased_at.is_some() && stub.revision == 2);
        assert_eq!(harness.view().scan::<CustomersByEmail>(Span::all()).count(), 0);
        let everything = storage::KeyRange { start: vec![0], end: None };
        for record in harness.view().scan_bytes(everything, storage::Direction::Forward) {
            let (key, value) = record.unwrap();
            let text = [&key[..], &value[..]].concat();
            assert!(!text.windows(3).any(|window| window == b"ada" || window == b"Ada"), "{key:?}");
        }
        let before = harness.store.digest();
        harness.ok(EraseCustomer { id, client: None, orders_after: None });
        assert_eq!(before, harness.store.digest());
        create_customer(&mut harness, None, "ada@example.com");
    }

    #[test]
    fn no_way_to_sign_in_and_no_earlier_address_stays() {
        let mut harness = sign_in_bench();
        let (id, session) = signed_in(&mut harness, 1);
        harness.ok(request_code(2, 1, 1));
        harness.ok(change_email(id, session, 1, 2));
        harness.ok(LinkAccount { customer: id, account: [1; 32], issuer: "https://id.example".into() });
        harness.ok(AddPasskey {
            owner: Owner::Customer(id),
            credential: vec![1; 16],
            party: "shop.example".into(),
            public_key: vec![1],
            counter: 0,
            is_backed_up: true,
            transports: Vec::new(),
            name: Private("Phone".into()),
        });
        let app = create_app(&mut harness, web_app());
        let code = code(&harness, 1, app, Person::Customer(id));
        harness.ok(code);
        let left = |harness: &Harness| {
            let view = harness.view();
            [
                sessions_of(&view, id).unwrap().len(),
                changes_of(&view, id).unwrap().len(),
                outside_accounts(&view, id).unwrap().len(),
                passkeys_of(&view, Owner::Customer(id)).unwrap().len(),
                apps_of(&view, Person::Customer(id), harness.now()).unwrap().len(),
            ]
        };
        assert_eq!(left(&harness), [1; 5]);
        harness.ok(EraseCustomer { id, client: None, orders_after: None });
        assert_eq!(left(&harness), [0; 5]);
        assert_eq!(harness.view().scan::<CustomersByEmail>(Span::all()).count(), 0);
    }

    #[test]
    fn their_orders_are_erased_in_steps() {
        use crate::order::testing::{Desk, lines};
        use crate::user::Outcome;
        let mut desk = Desk::new();
        let id = create_customer(&mut desk.harness, None, "ada@example.com");
        let orders: Vec<_> = (0..super::ORDERS_PER_COMMAND + 3)
            .map(|_| desk.place(crate::order::PlaceOrder { customer: Some(id), ..lines(&[("CUP-1", 1)]) }))
            .collect();
        let other = desk.place(lines(&[("CUP-1", 1)]));
        let outcome = desk.harness.ok(EraseCustomer { id, client: None, orders_after: None });
        let next = orders[super::ORDERS_PER_COMMAND - 1];
        assert_eq!(outcome, Outcome::Erased { next: Some(next) }.into());
        assert!(desk.order(*orders.last().unwrap()).personal.is_some());
        let outcome = desk.harness.ok(EraseCustomer { id, client: None, orders_after: Some(next) });
        assert_eq!(outcome, Outcome::Erased { next: None }.into());
        assert!(orders.iter().all(|order| desk.order(*order).personal.is_none()));
        assert!(desk.order(other).personal.is_some(), "a guest's order is nobody's");
    }
}
