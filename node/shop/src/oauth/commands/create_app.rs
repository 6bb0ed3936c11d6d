use serde::{Deserialize, Serialize};

use crate::command::Execute;
use crate::ctx::Ctx;
use crate::oauth::{App, Apps};
use crate::rejection::Halt;
use crate::user::{CreateClient, Outcome};

/// Adds an API client that is an app.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct CreateApp {
    /// The hash of its secret is empty for a public app.
    pub client: CreateClient,
    pub app: App,
}

impl Execute for CreateApp {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<crate::Outcome, Halt> {
        let made = self.client.execute(ctx)?;
        if let crate::Outcome::User(Outcome::Client { id }) = &made {
            ctx.tx.insert::<Apps>(id, &self.app)?;
        }
        Ok(made)
    }
}
