use serde::{Deserialize, Serialize};

use super::find;
use crate::command::Execute;
use crate::ids::WebhookId;
use crate::webhook::{Deliveries, Endpoints, LOGGED_ROUNDS, Progresses};
use crate::{Ctx, Halt, Outcome};

/// Deletes an endpoint with its position and its log.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct DeleteWebhook {
    pub id: WebhookId,
}

impl Execute for DeleteWebhook {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        let logged = find(ctx, self.id)?.1.logged;
        for round in logged.saturating_sub(LOGGED_ROUNDS)..logged {
            ctx.tx.delete::<Deliveries>(&(self.id, round))?;
        }
        ctx.tx.delete::<Progresses>(&self.id)?;
        ctx.tx.delete::<Endpoints>(&self.id)?;
        Ok(Outcome::Done)
    }
}
