use serde::{Deserialize, Serialize};

use crate::command::Execute;
use crate::ctx::Ctx;
use crate::ids::ClientId;
use crate::oauth::model::end;
use crate::oauth::{Consents, Person, grants_of};
use crate::rejection::Halt;

/// Takes back all that a person has granted an app. Next time the app has to ask again.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ForgetApp {
    pub person: Person,
    pub client: ClientId,
}

impl Execute for ForgetApp {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<crate::Outcome, Halt> {
        for (id, grant) in grants_of(&*ctx.tx, self.person, ctx.now)? {
            if grant.client == self.client {
                end(ctx.tx, id, grant, ctx.now)?;
            }
        }
        ctx.tx.delete::<Consents>(&(self.person, self.client))?;
        Ok(crate::Outcome::Done)
    }
}
