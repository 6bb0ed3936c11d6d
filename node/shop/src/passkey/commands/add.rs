use serde::{Deserialize, Serialize};
use storage::Read;

use crate::codes::Code;
use crate::command::Execute;
use crate::ctx::Ctx;
use crate::ids::PasskeyId;
use crate::passkey::model::credential_key;
use crate::passkey::{
    Event, MAX_PASSKEYS, Outcome, Owner, Passkey, Passkeys, PasskeysByCredential, passkeys_of,
};
use crate::private::Private;
use crate::rejection::{Halt, Rejection};
use crate::staff::rights;
use crate::user::customer;

/// Adds a passkey that the node has verified. A repeated command gets the same passkey.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct AddPasskey {
    pub owner: Owner,
    /// The credential's id.
    pub credential: Vec<u8>,
    /// The domain that the passkey was made for.
    pub party: String,
    /// The public key as the authenticator wrote it.
    pub public_key: Vec<u8>,
    pub counter: u32,
    pub is_backed_up: bool,
    pub transports: Vec<String>,
    pub name: Private<String>,
}

impl Execute for AddPasskey {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<crate::Outcome, Halt> {
        let by_credential = credential_key(&self.credential);
        if let Some(id) = ctx.tx.get::<PasskeysByCredential>(&by_credential)? {
            let own = ctx.tx.get::<Passkeys>(&(self.owner, id))?;
            if own.is_some_and(|passkey| passkey.public_key == self.public_key) {
                return Ok(Outcome::Added { id }.into());
            }
            return Err(Rejection::new(Code::AlreadyExists, "this passkey is already registered").into());
        }
        // A request that began before an account was reset must leave no passkey behind.
        let missing = match self.owner {
            Owner::Customer(id) => customer(&*ctx.tx, id, None)?
                .is_none_or(|customer| customer.personal.is_none())
                .then(|| format!("there is no customer {id}")),
            Owner::Staff(id) => rights(&*ctx.tx, id)?
                .is_none()
                .then(|| format!("there is no staff member {id} who can sign in")),
        };
        if let Some(detail) = missing {
            return Err(Rejection::new(Code::NotFound, detail).into());
        }
        if passkeys_of(&*ctx.tx, self.owner)?.len() >= MAX_PASSKEYS {
            let detail = format!("a user can have at most {MAX_PASSKEYS} passkeys: remove one first");
            return Err(Rejection::new(Code::LimitReached, detail).into());
        }
        let id = PasskeyId::fresh(&mut ctx.ids);
        let passkey = Passkey {
            credential: self.credential.clone(),
            party: self.party.clone(),
            public_key: self.public_key.clone(),
            counter: self.counter,
            is_backed_up: self.is_backed_up,
            transports: self.transports.clone(),
            name: self.name.clone(),
            last_used_at: None,
        };
        ctx.tx.insert::<Passkeys>(&(self.owner, id), &passkey)?;
        ctx.tx.insert::<PasskeysByCredential>(&by_credential, &id)?;
        ctx.emit(crate::Event::Passkey(Event::Added { owner: self.owner, passkey: id }));
        Ok(Outcome::Added { id }.into())
    }
}

#[cfg(test)]
mod tests {
    use storage::{Read, Span};

    use super::AddPasskey;
    use crate::ids::CustomerId;
    use crate::passkey::commands::fixtures::{add, added};
    use crate::passkey::{MAX_PASSKEYS, Owner, PasskeysByCredential, RemovePasskey, passkeys_of};
    use crate::staff::commands::fixtures::joined;
    use crate::user::commands::fixtures::{personal, sign_in_bench, signed_in};
    use crate::user::{EraseCustomer, UpdateCustomer};

    #[test]
    fn a_credential_is_one_person_s_and_a_repetition_adds_nothing() {
        let mut harness = sign_in_bench();
        let ada = Owner::Customer(signed_in(&mut harness, 1).0);
        let eve = Owner::Customer(signed_in(&mut harness, 2).0);
        let first = added(&mut harness, ada, 1);
        assert_eq!(added(&mut harness, ada, 1), first);
        assert_eq!(passkeys_of(&harness.view(), ada).unwrap().len(), 1);
        assert_eq!(harness.refused(add(eve, 1)).code.as_str(), "already_exists");
        let other_key = AddPasskey { public_key: vec![9], ..add(ada, 1) };
        assert_eq!(harness.refused(other_key).code.as_str(), "already_exists");
        let mia = Owner::Staff(joined(&mut harness, 1, "support").0);
        added(&mut harness, mia, 2);
        let nobody = Owner::Customer(CustomerId([1; 16]));
        assert_eq!(harness.refused(add(nobody, 3)).code.as_str(), "not_found");
    }

    #[test]
    fn a_person_has_a_bounded_number() {
        let mut harness = sign_in_bench();
        let ada = Owner::Customer(signed_in(&mut harness, 1).0);
        let ids: Vec<_> =
            (0..MAX_PASSKEYS as u8).map(|credential| added(&mut harness, ada, credential)).collect();
        assert_eq!(harness.refused(add(ada, 99)).code.as_str(), "limit_reached");
        harness.ok(RemovePasskey { owner: ada, id: ids[3] });
        added(&mut harness, ada, 99);
    }

    #[test]
    fn none_outlives_the_account_or_its_address() {
        let mut harness = sign_in_bench();
        let ada = signed_in(&mut harness, 1).0;
        let eve = signed_in(&mut harness, 2).0;
        for (number, customer) in [(1, ada), (2, eve)] {
            added(&mut harness, Owner::Customer(customer), number);
        }
        let personal = personal("other@example.com");
        harness.ok(UpdateCustomer { id: ada, client: None, if_revision: 1, personal });
        harness.ok(EraseCustomer { id: eve, client: None, orders_after: None });
        assert_eq!(harness.view().scan::<PasskeysByCredential>(Span::all()).count(), 0);
        assert_eq!(harness.refused(add(Owner::Customer(eve), 2)).code.as_str(), "not_found");
        added(&mut harness, Owner::Customer(ada), 2);
    }
}
