use serde::{Deserialize, Serialize};

use super::of_call::{Target, touch};
use crate::command::Execute;
use crate::ctx::Ctx;
use crate::event::Event;
use crate::ids::RefundId;
use crate::lease::Fence;
use crate::money::Money;
use crate::order::record::Draft;
use crate::outcome::Outcome;
use crate::payment::connected::{PROVIDER_FAILED, Shown, note_try};
use crate::payment::settle::settle;
use crate::payment::step::{is_settled_error, is_too_old, is_wanted};
use crate::payment::{
    self, ABSENT_CERTAIN_MILLIS, Call, MAX_KEYS, Operation, RESEND_MILLIS, RefundState, Sent, State, queries,
};
use crate::rejection::Halt;
use crate::time::Timestamp;

/// The failure code of a call that never reached its provider.
const NEVER_ARRIVED: &str = "never_arrived";

/// Reports that a provider knows no object for a call with an unknown result.
///
/// The shop accepts this once the call is no longer repeated. That is 23 hours after it was first sent. For a
/// payment that is no longer wanted, and for a call that ended in an internal error of the provider, it is 10
/// minutes after it was last sent. After an internal error the call is made again, under another key. So is a
/// refund whose key the provider may have forgotten.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReportAbsent {
    pub fence: Fence,
    pub call: Call,
}

impl Execute for ReportAbsent {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        self.fence.check(&*ctx.tx)?;
        let id = self.call.payment.order();
        let mut draft = Draft::load(ctx, id)?;
        let wanted = is_wanted(&draft.order);
        let currency = draft.order.currency;
        let now = ctx.now;
        let payment_id = self.call.payment;
        let with_lapsing_keys =
            queries::attempt(&draft.order, payment_id).filter(|it| !it.capabilities().keeps_keys).cloned();
        match Target::of_sent(&mut draft, self.call)? {
            Target::Attempt(attempt) if !attempt.capabilities().ends_attempts => {
                note_try(ctx, draft, usize::from(payment_id.ordinal()) - 1, Shown::Absent)?;
                return Ok(Outcome::Payment(payment::Outcome::Changed(id)));
            }
            Target::Attempt(attempt) => {
                let unknown = matches!(attempt.state, State::Sending | State::Unknown);
                if !unknown || attempt.is_clearing() || self.call.operation != Operation::Authorize {
                    return Ok(Outcome::Payment(payment::Outcome::NothingNew));
                }
                let failed = attempt.sent.is_some_and(|sent| is_settled_error(&sent, now));
                if failed && wanted && attempt.sequence < MAX_KEYS {
                    attempt.state = State::Created;
                    attempt.updated_at = now;
                    begin_anew(&mut attempt.sent);
                    draft.save(ctx)?;
                    return Ok(Outcome::Payment(payment::Outcome::Changed(id)));
                }
                if !failed && !attempt.sent.is_some_and(|sent| is_certain(&sent, wanted, now)) {
                    touch(&mut attempt.sent, now, |_| {});
                    draft.save_quietly(ctx)?;
                    return Ok(Outcome::Payment(payment::Outcome::Changed(id)));
                }
                attempt.state = State::Declined;
                let code = if failed { PROVIDER_FAILED } else { NEVER_ARRIVED }.to_owned();
                attempt.failure = Some(code.clone());
                attempt.updated_at = now;
                let operation = self.call.operation;
                ctx.emit(Event::Payment(payment::Event::Failed {
                    order_id: id,
                    payment_id,
                    operation,
                    code,
                }));
                settle(ctx, &mut draft, usize::from(payment_id.ordinal()) - 1, 0)?;
            }
            Target::Refund(refund) => {
                if !matches!(refund.state, RefundState::Sending | RefundState::Unknown) {
                    return Ok(Outcome::Payment(payment::Outcome::NothingNew));
                }
                if let (Some(attempt), Some(sent)) = (&with_lapsing_keys, &mut refund.sent)
                    && !attempt.is_spent(sent, now)
                {
                    sent.note_try(now);
                    draft.save_quietly(ctx)?;
                    return Ok(Outcome::Payment(payment::Outcome::Changed(id)));
                }
                let has_lapsed = with_lapsing_keys.is_some();
                let failed = has_lapsed || refund.sent.is_some_and(|sent| is_settled_error(&sent, now));
                // The provider, or the shop, may have been down all day.
                let is_first_key = has_lapsed && self.call.sequence == u16::from(self.call.refund_ordinal());
                // No customer waits for a refund, so it is tried for as long as any other call.
                if failed && (is_first_key || now.since(refund.created_at) < RESEND_MILLIS) {
                    refund.state = RefundState::Created;
                    refund.updated_at = now;
                    begin_anew(&mut refund.sent);
                    // The dashboard or a dispute may have taken its money while it could not be lowered.
                    let amount = refund.amount;
                    if draft.order.account.is_some() {
                        let due = draft.order.balance().unpaid;
                        let lowered = payment::payout::lower_unsent(ctx, &mut draft, amount, due)?;
                        draft.order.use_outside_refunds(lowered);
                    }
                    draft.save(ctx)?;
                    return Ok(Outcome::Payment(payment::Outcome::Changed(id)));
                }
                if !failed && !refund.sent.is_some_and(|sent| is_too_old(&sent, now)) {
                    touch(&mut refund.sent, now, |_| {});
                    draft.save_quietly(ctx)?;
                    return Ok(Outcome::Payment(payment::Outcome::Changed(id)));
                }
                refund.state = RefundState::Failed;
                let code = if failed { PROVIDER_FAILED } else { NEVER_ARRIVED }.to_owned();
                refund.failure = Some(code.clone());
                refund.updated_at = now;
                ctx.emit(Event::Payment(payment::Event::RefundFailed {
                    order_id: id,
                    payment_id,
                    refund_id: RefundId::of(id, self.call.refund_ordinal()),
                    amount: Money::new(refund.amount, currency),
                    code,
                }));
            }
        }
        draft.save(ctx)?;
        Ok(Outcome::Payment(payment::Outcome::Changed(id)))
    }
}

/// Resets the pauses between tries: the next key has none behind it.
fn begin_anew(sent: &mut Option<Sent>) {
    if let Some(sent) = sent {
        sent.tries = 0;
    }
}

fn is_certain(sent: &Sent, wanted: bool, now: Timestamp) -> bool {
    is_too_old(sent, now) || (!wanted && now.since(sent.sent_at) >= ABSENT_CERTAIN_MILLIS)
}
