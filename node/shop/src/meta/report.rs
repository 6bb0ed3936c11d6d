use serde::{Deserialize, Serialize};
use storage::Read;

use super::{MetaAccountTable, MetaFailure, Purchases, State, account};
use crate::command::Execute;
use crate::lease::Fence;
use crate::{Ctx, Halt, Outcome, Timestamp, outbox};

/// An outage is recorded once a purchase has waited this long.
const PATIENT_MILLIS: u64 = 10 * 60 * 1_000;

/// Records the results of calls to Meta.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReportPurchases {
    pub fence: Fence,
    pub results: Vec<Ended>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Ended {
    pub number: u64,
    /// That of the token which was used.
    pub revision: u64,
    pub delivery: Delivery,
}

/// Append-only.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Delivery {
    Sent,
    /// It is too old, or the shop no longer has a token or that pixel.
    Dropped,
    /// Meta will never accept this event.
    Rejected {
        message: String,
    },
    Postponed {
        until: Timestamp,
        message: String,
        is_token_refused: bool,
    },
}

impl Execute for ReportPurchases {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        self.fence.check(&*ctx.tx)?;
        let mut account = account(&*ctx.tx)?;
        let now = ctx.now;
        for Ended { number, revision, delivery } in &self.results {
            let Some(old) = ctx.tx.get::<Purchases>(number)? else { continue };
            let State::Pending { browser, tries, .. } = old.state.clone() else { continue };
            let (new, failure) = match delivery {
                Delivery::Sent => (old.moved(State::Sent, now), None),
                Delivery::Dropped => (old.moved(State::Failed, now), None),
                Delivery::Rejected { message } => (old.moved(State::Failed, now), Some((message, false))),
                Delivery::Postponed { until, message, is_token_refused } => {
                    let state = State::Pending { browser, due_at: *until, tries: tries.saturating_add(1) };
                    let lasts = *is_token_refused || now.since(old.since) >= PATIENT_MILLIS;
                    (old.moved(state, old.since), lasts.then_some((message, *is_token_refused)))
                }
            };
            outbox::replace(ctx, *number, &old, &new)?;
            if *revision != account.revision {
                continue;
            }
            if *delivery == Delivery::Sent {
                account.accepted_at = Some(now);
                account.failure = None;
            } else if let Some((message, is_token_refused)) = failure {
                let since = account.failure.as_ref().map_or(now, |known| known.since);
                account.failure =
                    Some(MetaFailure { is_token_refused, message: outbox::truncate_reason(message), since });
            }
        }
        ctx.tx.put::<MetaAccountTable>(&(), &account)?;
        Ok(Outcome::Done)
    }
}
