use serde::{Deserialize, Serialize};
use storage::Read;

use crate::command::Execute;
use crate::ctx::Ctx;
use crate::ids::{ClientId, GrantId};
use crate::oauth::Grants;
use crate::oauth::model::end;
use crate::rejection::Halt;

/// Ends a grant for its app (RFC 7009). Ending it again, or another app's, changes nothing.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct EndGrant {
    pub id: GrantId,
    pub client: ClientId,
}

impl Execute for EndGrant {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<crate::Outcome, Halt> {
        if let Some(grant) = ctx.tx.get::<Grants>(&self.id)?.filter(|grant| grant.client == self.client) {
            end(ctx.tx, self.id, grant, ctx.now)?;
        }
        Ok(crate::Outcome::Done)
    }
}

#[cfg(test)]
mod tests {
    use super::EndGrant;
    use crate::oauth::commands::fixtures::{code, create_app, grant_bench, granted, web_app};
    use crate::oauth::{ForgetApp, Person, consent, grant, grants_of};
    use crate::user::Scopes;
    use crate::user::commands::fixtures::create_customer;

    #[test]
    fn an_app_ends_its_own_grants_and_a_person_all_of_an_app() {
        let mut harness = grant_bench();
        let client = create_app(&mut harness, web_app());
        let other = create_app(&mut harness, web_app());
        let person = Person::Customer(create_customer(&mut harness, None, "ada@example.com"));
        let ids = [1, 2, 3].map(|number| granted(harness.ok(code(&harness, number, client, person))).0);
        let (kept, _) = granted(harness.ok(code(&harness, 4, other, person)));
        harness.ok(EndGrant { id: ids[0], client: other });
        assert!(grant(&harness.view(), ids[0], harness.now()).unwrap().is_some());
        harness.ok(EndGrant { id: ids[0], client });
        harness.ok(EndGrant { id: ids[0], client });
        assert!(grant(&harness.view(), ids[0], harness.now()).unwrap().is_none());

        harness.ok(ForgetApp { person, client });
        let left: Vec<_> = grants_of(&harness.view(), person, harness.now()).unwrap();
        assert_eq!(left.into_iter().map(|(id, _)| id).collect::<Vec<_>>(), [kept]);
        assert_eq!(consent(&harness.view(), person, client).unwrap(), Scopes::default());
        assert_ne!(consent(&harness.view(), person, other).unwrap(), Scopes::default());
    }
}
