use serde::{Deserialize, Serialize};
use storage::Read;

use crate::codes::Code;
use crate::command::Execute;
use crate::ctx::Ctx;
use crate::ids::CustomerId;
use crate::rejection::{Halt, Rejection};
use crate::user::outside_account::unlink;
use crate::user::{
    MAX_OUTSIDE_ACCOUNTS, OutsideAccount, OutsideAccounts, OutsideAccountsByCustomer, customer,
    outside_accounts,
};

/// Lets a customer sign in with an account at an identity provider. The customer has just proven both. An
/// account that was another customer's is this one's from now on.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct LinkAccount {
    pub customer: CustomerId,
    /// The SHA-256 of issuer and subject.
    pub account: [u8; 32],
    pub issuer: String,
}

impl Execute for LinkAccount {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<crate::Outcome, Halt> {
        match ctx.tx.get::<OutsideAccounts>(&self.account)? {
            Some(owner) if owner == self.customer => return Ok(crate::Outcome::Done),
            Some(before) => unlink(ctx.tx, before, self.account)?,
            None => {}
        }
        if customer(&*ctx.tx, self.customer, None)?.is_none_or(|customer| customer.personal.is_none()) {
            return Err(
                Rejection::new(Code::NotFound, format!("there is no customer {}", self.customer)).into()
            );
        }
        if outside_accounts(&*ctx.tx, self.customer)?.len() >= MAX_OUTSIDE_ACCOUNTS {
            let detail = format!("a customer can have at most {MAX_OUTSIDE_ACCOUNTS} linked accounts");
            return Err(Rejection::new(Code::LimitReached, detail).into());
        }
        let account = OutsideAccount { issuer: self.issuer.clone(), linked_at: ctx.now };
        ctx.tx.insert::<OutsideAccountsByCustomer>(&(self.customer, self.account), &account)?;
        ctx.tx.put::<OutsideAccounts>(&self.account, &self.customer)?;
        Ok(crate::Outcome::Done)
    }
}

#[cfg(test)]
mod tests {
    use storage::{Read, Span};

    use super::LinkAccount;
    use crate::ids::CustomerId;
    use crate::testing::Harness;
    use crate::user::commands::fixtures::{sign_in_bench, signed_in};
    use crate::user::{
        EraseCustomer, MAX_OUTSIDE_ACCOUNTS, Outcome, OutsideAccounts, SignInWithAccount, outside_accounts,
    };

    fn link(customer: CustomerId, account: u8) -> LinkAccount {
        LinkAccount { customer, account: [account; 32], issuer: "https://id.example".into() }
    }

    fn owner(harness: &mut Harness, account: u8) -> Option<CustomerId> {
        let command =
            SignInWithAccount { account: [account; 32], user_agent: crate::Private("Browser".into()) };
        match harness.run(command) {
            Ok(crate::Outcome::User(Outcome::SignedIn { customer, .. })) => Some(customer),
            Err(refused) if refused.code.as_str() == "not_found" => None,
            other => panic!("{other:?}"),
        }
    }

    #[test]
    fn an_account_signs_in_the_customer_who_linked_it_last() {
        let mut harness = sign_in_bench();
        let ada = signed_in(&mut harness, 1).0;
        let eve = signed_in(&mut harness, 2).0;
        assert_eq!(owner(&mut harness, 1), None);
        for _ in 0..2 {
            harness.ok(link(ada, 1));
        }
        assert_eq!((owner(&mut harness, 1), owner(&mut harness, 2)), (Some(ada), None));
        harness.ok(link(eve, 1));
        assert_eq!(owner(&mut harness, 1), Some(eve));
        assert!(outside_accounts(&harness.view(), ada).unwrap().is_empty());

        for account in 2..=MAX_OUTSIDE_ACCOUNTS as u8 {
            harness.ok(link(eve, account));
        }
        assert_eq!(harness.refused(link(eve, 99)).code.as_str(), "limit_reached");
        harness.ok(EraseCustomer { id: eve, client: None, orders_after: None });
        assert_eq!(harness.view().scan::<OutsideAccounts>(Span::all()).count(), 0);
        assert_eq!(harness.refused(link(eve, 1)).code.as_str(), "not_found");
    }
}
