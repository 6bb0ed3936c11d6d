use serde::{Deserialize, Serialize};

use super::find;
use crate::command::Execute;
use crate::ids::WebhookId;
use crate::rejection::check_revision;
use crate::webhook::{Endpoint, Endpoints, Progress, Progresses};
use crate::{Ctx, Halt, Outcome, Timestamp};

/// Changes the fields that are set, and ends the endpoint's pause. A disabled endpoint keeps its position.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct UpdateWebhook {
    pub id: WebhookId,
    pub if_revision: Option<u64>,
    pub url: Option<String>,
    pub events: Option<Vec<String>>,
    pub description: Option<String>,
    pub is_enabled: Option<bool>,
}

impl Execute for UpdateWebhook {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        let (before, progress) = find(ctx, self.id)?;
        check_revision(self.if_revision, before.revision, "the webhook endpoint")?;
        let endpoint = Endpoint {
            url: self.url.clone().unwrap_or(before.url),
            events: self.events.clone().unwrap_or(before.events),
            description: self.description.clone().unwrap_or(before.description),
            is_enabled: self.is_enabled.unwrap_or(before.is_enabled),
            revision: before.revision + 1,
            ..before
        };
        ctx.tx.put::<Endpoints>(&self.id, &endpoint)?;
        // A round in flight has used the old settings.
        let (paused_until, revision) = (Timestamp::default(), progress.revision + 1);
        ctx.tx.put::<Progresses>(&self.id, &Progress { paused_until, revision, ..progress })?;
        Ok(Outcome::Done)
    }
}
