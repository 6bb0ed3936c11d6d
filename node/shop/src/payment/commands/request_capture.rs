use serde::{Deserialize, Serialize};

use super::of_call::OfAttempt;
use crate::codes::Code;
use crate::command::Execute;
use crate::ctx::Ctx;
use crate::detail;
use crate::ids::PaymentId;
use crate::money::Money;
use crate::outcome::Outcome;
use crate::payment::step::is_wanted;
use crate::payment::{self, Intent, State};
use crate::rejection::{Halt, Rejection};
use crate::version::PARTIAL_CAPTURE_SINCE;

/// Records the decision to capture authorised money, in whole or in part. The rest is released. A worker
/// makes the call.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RequestCapture {
    pub payment: PaymentId,
    /// Minor units, at least 1; `None`: all that is authorised and still due.
    pub amount: Option<i64>,
}

impl Execute for RequestCapture {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        let mut found = OfAttempt::load(ctx, self.payment)?;
        let wanted = is_wanted(&found.draft.order);
        let currency = found.draft.order.currency;
        let due = found.draft.order.due();
        let attempt = found.attempt();
        if attempt.state != State::Authorized || !wanted {
            let detail = format!("payment {} is {}", self.payment, attempt.state.as_str());
            return Err(Rejection::new(Code::Conflict, detail).into());
        }
        if !attempt.capabilities().reserves_money {
            let detail = format!("payment {} is captured automatically", self.payment);
            return Err(Rejection::new(Code::Conflict, detail).into());
        }
        // Units may have been canceled since the authorisation.
        let all = if ctx.active_version >= PARTIAL_CAPTURE_SINCE {
            attempt.authorized.min(due)
        } else {
            attempt.authorized
        };
        let mut amount = self.amount.unwrap_or(all);
        if !(1..=attempt.authorized).contains(&amount) {
            let detail = detail!(
                "only {authorized} is authorized",
                authorized = Money::new(attempt.authorized, currency)
            );
            return Err(Rejection::at(Code::AmountExceeded, "/amount", detail).into());
        }
        if let Some(limits) = attempt.limits(ctx.active_version, currency) {
            amount = limits.round_down(amount).max(limits.round_up(1));
            attempt.waived = if amount == limits.round_down(due) { due - amount } else { 0 };
        }
        attempt.intent = Some(Intent::Capture(amount));
        attempt.updated_at = ctx.now;
        let (_, order) = found.draft.save(ctx)?;
        Ok(Outcome::Payment(payment::Outcome::Attempt(self.payment, order)))
    }
}
