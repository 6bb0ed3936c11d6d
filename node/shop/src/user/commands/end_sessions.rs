use serde::{Deserialize, Serialize};
use storage::Read;

use crate::command::Execute;
use crate::ctx::Ctx;
use crate::ids::{CustomerId, SessionId};
use crate::oauth::{Person, end_all_grants};
use crate::rejection::Halt;
use crate::user::SessionsByCustomer;
use crate::user::sign_in::{end_other_sessions, end_session};

/// Ends sessions of a customer. Ending a session again changes nothing.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct EndSessions {
    pub customer: CustomerId,
    pub which: WhichSessions,
}

/// Which sessions of a customer. Append-only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum WhichSessions {
    One(SessionId),
    AllBut(SessionId),
}

impl Execute for EndSessions {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<crate::Outcome, Halt> {
        match self.which {
            WhichSessions::One(id) => {
                if ctx.tx.contains::<SessionsByCustomer>(&(self.customer, id))? {
                    end_session(ctx.tx, self.customer, id)?;
                }
            }
            WhichSessions::AllBut(kept) => {
                end_other_sessions(ctx.tx, self.customer, kept)?;
                // A lost phone has its apps, too.
                end_all_grants(ctx.tx, Person::Customer(self.customer), ctx.now)?;
            }
        }
        Ok(crate::Outcome::Done)
    }
}

#[cfg(test)]
mod tests {
    use super::{EndSessions, WhichSessions};
    use crate::ids::{CustomerId, SessionId};
    use crate::testing::Harness;
    use crate::user::commands::fixtures::{personal, sign_in_bench, signed_in};
    use crate::user::sign_in::sessions_of;
    use crate::user::{EraseCustomer, UpdateCustomer};

    fn open(harness: &Harness, customer: CustomerId) -> Vec<SessionId> {
        sessions_of(&harness.view(), customer).unwrap().into_iter().map(|(id, _)| id).collect()
    }

    #[test]
    fn a_customer_ends_one_session_or_the_others_and_never_another_s() {
        let mut harness = sign_in_bench();
        let (ada, first) = signed_in(&mut harness, 1);
        let (_, second) = signed_in(&mut harness, 1);
        let (_, third) = signed_in(&mut harness, 1);
        let (eve, of_eve) = signed_in(&mut harness, 2);
        harness.ok(EndSessions { customer: eve, which: WhichSessions::One(first) });
        assert_eq!(open(&harness, ada), [first, second, third]);
        harness.ok(EndSessions { customer: ada, which: WhichSessions::One(second) });
        assert_eq!(open(&harness, ada), [first, third]);
        harness.ok(EndSessions { customer: ada, which: WhichSessions::AllBut(third) });
        assert_eq!((open(&harness, ada), open(&harness, eve)), (vec![third], vec![of_eve]));
    }

    #[test]
    fn no_session_outlives_the_address_that_it_was_opened_with() {
        let mut harness = sign_in_bench();
        let (id, _) = signed_in(&mut harness, 1);
        let update =
            |if_revision, email| UpdateCustomer { id, client: None, if_revision, personal: personal(email) };
        harness.ok(update(1, "1@example.com"));
        assert_eq!(open(&harness, id).len(), 1, "a new name ends nothing");
        harness.ok(update(2, "other@example.com"));
        assert_eq!(open(&harness, id), []);

        let (id, _) = signed_in(&mut harness, 2);
        harness.ok(EraseCustomer { id, client: None, orders_after: None });
        assert_eq!(open(&harness, id), []);
        assert_ne!(signed_in(&mut harness, 2).0, id, "the next sign-in is a new customer's");
    }
}
