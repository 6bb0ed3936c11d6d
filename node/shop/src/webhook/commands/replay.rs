use serde::{Deserialize, Serialize};

use super::find;
use crate::broker::queries::first_since;
use crate::command::Execute;
use crate::ids::WebhookId;
use crate::webhook::Progresses;
use crate::{Ctx, Halt, Outcome, Timestamp};

/// Sends an endpoint all retained events since a time. Its position never moves forward, so nothing is skipped.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReplayWebhook {
    pub id: WebhookId,
    pub since: Timestamp,
}

impl Execute for ReplayWebhook {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        let mut progress = find(ctx, self.id)?.1;
        if let Some((first, _)) = first_since(&*ctx.tx, self.since)? {
            progress.after = progress.after.min(first - 1);
            progress.retries.retain(|seq, _| *seq < first);
            progress.paused_until = Timestamp::default();
            progress.revision += 1;
            ctx.tx.put::<Progresses>(&self.id, &progress)?;
        }
        Ok(Outcome::Done)
    }
}
