use serde::{Deserialize, Serialize};
use storage::Since;

use super::find;
use crate::command::Execute;
use crate::ids::WebhookId;
use crate::rejection::check_revision;
use crate::webhook::{Endpoint, Endpoints, Header, Progress, Progresses};
use crate::{Code, Ctx, Halt, Outcome, Rejection, Timestamp};

/// Changes the fields that are set, and ends the endpoint's pause. A disabled endpoint keeps its position.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct UpdateWebhook {
    pub id: WebhookId,
    pub if_revision: Option<u64>,
    pub url: Option<String>,
    pub events: Option<Vec<String>>,
    pub description: Option<String>,
    pub is_enabled: Option<bool>,
    /// `Some(None)` removes it.
    #[serde(with = "Since::<10>")]
    pub header: Option<Option<Header>>,
}

impl Execute for UpdateWebhook {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        let (before, progress) = find(ctx, self.id)?;
        check_revision(self.if_revision, before.revision, "the webhook endpoint")?;
        // Otherwise, whoever may change the URL could read the header.
        let moves = self.url.as_ref().is_some_and(|url| *url != before.url);
        if moves && before.header.is_some() && self.header.is_none() {
            let detail = "the header is not sent to a new URL: enter it again, or remove it";
            return Err(Rejection::at(Code::InvalidValue, "/header", detail).into());
        }
        let endpoint = Endpoint {
            url: self.url.clone().unwrap_or(before.url),
            events: self.events.clone().unwrap_or(before.events),
            description: self.description.clone().unwrap_or(before.description),
            is_enabled: self.is_enabled.unwrap_or(before.is_enabled),
            revision: before.revision + 1,
            header: self.header.clone().unwrap_or(before.header),
            ..before
        };
        ctx.tx.put::<Endpoints>(&self.id, &endpoint)?;
        // A round in flight has used the old settings.
        let paused_until = Timestamp::default();
        let revision = progress.revision + 1;
        ctx.tx.put::<Progresses>(&self.id, &Progress { paused_until, revision, ..progress })?;
        Ok(Outcome::Done)
    }
}
