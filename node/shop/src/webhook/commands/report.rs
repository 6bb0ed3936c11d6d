use serde::{Deserialize, Serialize};

use crate::command::Execute;
use crate::ids::WebhookId;
use crate::lease::Fence;
use crate::version::MISSED_EVENTS_SINCE;
use crate::webhook::{
    Deliveries, Delivery, DeliveryRound, Endpoint, Endpoints, Failure, LOGGED_ROUNDS, Progress, Progresses,
    Retry, endpoint,
};
use crate::{Ctx, Halt, Outcome, Timestamp};

/// The seconds after each failed attempt until the next. The last one repeats until the event expires.
const RETRY_AFTER_S: [u64; 6] = [5, 60, 300, 1_800, 7_200, 18_000];
/// A failing endpoint pauses for a quarter of the time that it has failed, within these bounds.
const MIN_PAUSE_MILLIS: u64 = 1_000;
const MAX_PAUSE_MILLIS: u64 = 300_000;
/// Standard Webhooks 1.0, "Delivery success and failure": this status disables an endpoint.
const GONE: u16 = 410;

/// Records a round of deliveries.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReportDeliveries {
    pub fence: Fence,
    pub id: WebhookId,
    /// The revision of the progress from which the round began.
    pub revision: u64,
    pub after: u64,
    pub deliveries: Vec<Delivery>,
    /// The pause that the endpoint has asked for.
    pub retry_after_millis: u64,
}

impl Execute for ReportDeliveries {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        self.fence.check(&*ctx.tx)?;
        let found = endpoint(&*ctx.tx, self.id)?.filter(|(_, progress)| progress.revision == self.revision);
        let Some((endpoint, mut progress)) = found else { return Ok(Outcome::Done) };
        progress.after = self.after;
        progress.revision = self.revision + 1;
        self.note_health(&mut progress, ctx.now);
        let has_missed = self.deliveries.iter().any(|delivery| delivery.attempt == 0);
        if has_missed && ctx.active_version >= MISSED_EVENTS_SINCE {
            progress.missed_events_at = Some(ctx.now);
        }
        for delivery in &self.deliveries {
            progress.retries.remove(&delivery.seq);
        }
        for Delivery { seq, attempt, .. } in self.failed() {
            let seconds = RETRY_AFTER_S[(*attempt as usize).min(RETRY_AFTER_S.len()) - 1];
            progress
                .retries
                .insert(*seq, Retry { attempts: *attempt, due_at: ctx.now.plus_millis(seconds * 1_000) });
        }
        if let Some(gone) = self.failed().find(|delivery| delivery.status == Some(GONE)) {
            note_failure(&mut progress, gone, ctx.now);
            let revision = endpoint.revision + 1;
            ctx.tx.put::<Endpoints>(&self.id, &Endpoint { is_enabled: false, revision, ..endpoint })?;
        }
        if !self.deliveries.is_empty() {
            let round = DeliveryRound { at: ctx.now, deliveries: self.deliveries.clone() };
            ctx.tx.insert::<Deliveries>(&(self.id, progress.logged), &round)?;
            if let Some(oldest) = progress.logged.checked_sub(LOGGED_ROUNDS) {
                ctx.tx.delete::<Deliveries>(&(self.id, oldest))?;
            }
            progress.logged += 1;
        }
        ctx.tx.put::<Progresses>(&self.id, &progress)?;
        Ok(Outcome::Done)
    }
}

impl ReportDeliveries {
    fn failed(&self) -> impl Iterator<Item = &Delivery> {
        self.deliveries.iter().filter(|delivery| delivery.attempt > 0 && delivery.error.is_some())
    }

    fn note_health(&self, progress: &mut Progress, now: Timestamp) {
        let mut pause = self.retry_after_millis;
        // A failed retry alone says more about its event than about the endpoint.
        let reported = self.failed().find(|delivery| delivery.attempt == 1 || progress.failure.is_some());
        if self.deliveries.iter().any(|delivery| delivery.error.is_none()) {
            progress.last_success_at = Some(now);
            if progress.failure.take().is_some() {
                progress.retries.values_mut().for_each(|retry| retry.due_at = now);
            }
        } else if let Some(delivery) = reported {
            let since = note_failure(progress, delivery, now);
            pause = pause.max((now.since(since) / 4).clamp(MIN_PAUSE_MILLIS, MAX_PAUSE_MILLIS));
        }
        if pause > 0 {
            progress.paused_until = now.plus_millis(pause);
        }
    }
}

/// Returns since when the endpoint has failed.
fn note_failure(progress: &mut Progress, delivery: &Delivery, now: Timestamp) -> Timestamp {
    let since = progress.failure.as_ref().map_or(now, |failure| failure.since);
    let error = delivery.error.clone().unwrap_or_default();
    progress.failure = Some(Failure { since, status: delivery.status, error });
    since
}
