use serde::{Deserialize, Serialize};

use super::find;
use crate::broker::queries::event_at;
use crate::command::Execute;
use crate::ids::{EventId, WebhookId};
use crate::webhook::{MAX_RETRIES, Progresses, Retry};
use crate::{Code, Ctx, Halt, Outcome, Rejection, Timestamp, detail};

/// Sends one event to an endpoint now, whether or not it has accepted it before.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ResendWebhook {
    pub id: WebhookId,
    pub event: EventId,
}

impl Execute for ResendWebhook {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        let (endpoint, mut progress) = find(ctx, self.id)?;
        let seq = self.event.seq();
        if !endpoint.is_enabled {
            return Err(Rejection::new(
                Code::Conflict,
                detail!("the webhook endpoint is disabled: enable it first"),
            )
            .into());
        }
        if event_at(&*ctx.tx, seq)?.is_none_or(|recorded| EventId::of(recorded.at, seq) != self.event) {
            return Err(Rejection::at(
                Code::NotFound,
                "/event_id",
                "the event does not exist, or has expired",
            )
            .into());
        }
        if progress.retries.len() >= MAX_RETRIES && !progress.retries.contains_key(&seq) {
            let detail = format!("{MAX_RETRIES} events are waiting for a retry: fix the endpoint first");
            return Err(Rejection::new(Code::LimitReached, detail).into());
        }
        let attempts = progress.retries.get(&seq).map_or(0, |retry| retry.attempts);
        progress.paused_until = Timestamp::default();
        progress.retries.insert(seq, Retry { attempts, due_at: Timestamp::default() });
        ctx.tx.put::<Progresses>(&self.id, &progress)?;
        Ok(Outcome::Done)
    }
}
