use serde::{Deserialize, Serialize};
use storage::Read;

use super::quarantine::{Account, Stranger, quarantine};
use crate::command::Execute;
use crate::ctx::Ctx;
use crate::event::Event;
use crate::ids::PaymentId;
use crate::money::Money;
use crate::order::record::Draft;
use crate::outcome::Outcome;
use crate::payment::payout::{lower_unsent, release};
use crate::payment::{self, Dispute, DisputeChanged, DisputeLosses, Loss, Mismatch, OpenDisputes, Provider};
use crate::rejection::Halt;
use crate::replay::refunds::dispute::{refund_canceled, refund_returned};
use crate::tables::Present;
use crate::version::LEDGER_SINCE;

/// The maximum number of disputes of one payment. Further ones are listed as unmatched.
const MAX_DISPUTES: usize = 10;

/// Reports the state of a dispute. Repeated and late reports change nothing.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ObserveDispute {
    pub provider: Provider,
    /// The attempt that the disputed payment's metadata names.
    pub payment: Option<PaymentId>,
    /// The provider's id of the disputed payment.
    pub payment_object: String,
    pub dispute: Dispute,
}

impl Execute for ObserveDispute {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        self.record(ctx, self.provider.into())
    }
}

impl ObserveDispute {
    pub(super) fn record(&self, ctx: &mut Ctx<'_, '_>, account: Account<'_>) -> Result<Outcome, Halt> {
        let dispute = &self.dispute;
        let stranger = Stranger {
            account,
            object: &dispute.object,
            payment: self.payment,
            status: "disputed",
            amount: dispute.amount,
        };
        let Some(payment_id) = self.payment else {
            return quarantine(ctx, Mismatch::Unclaimed, &stranger);
        };
        let order_id = payment_id.order();
        let position = usize::from(payment_id.ordinal()).wrapping_sub(1);
        let Some(mut draft) =
            Draft::find(ctx, order_id)?.filter(|draft| position < draft.order.attempts.len())
        else {
            return quarantine(ctx, Mismatch::NoSuchPayment, &stranger);
        };
        if dispute.amount.currency != draft.order.currency {
            return quarantine(ctx, Mismatch::OtherAmount, &stranger);
        }
        let before = draft.order.account.is_some().then(|| draft.order.balance());
        let attempt = &mut draft.order.attempts[position];
        let withdrawn_before = attempt.withdrawn();
        let known = attempt.disputes.iter().position(|known| known.object == dispute.object);
        if !account.owns(attempt)
            || attempt.payment_object().is_some_and(|object| object != self.payment_object)
            || (known.is_none() && attempt.disputes.len() >= MAX_DISPUTES)
        {
            return quarantine(ctx, Mismatch::OtherObject, &stranger);
        }
        let others = attempt.disputes.iter().filter(|it| it.object != dispute.object && it.status.is_lost());
        let left = attempt.captured - others.map(|other| other.amount.amount).sum::<i64>();
        let most = if dispute.status.is_lost() { left } else { attempt.captured };
        if account.connection.is_some() && !(1..=most).contains(&dispute.amount.amount) {
            return quarantine(ctx, Mismatch::OtherAmount, &stranger);
        }
        // A connected provider shows the current state, and may ask for a response again. A decision stands.
        let is_news = |known: &Dispute| {
            dispute.status.follows(known.status)
                || (account.connection.is_some()
                    && known != dispute
                    && known.status.is_open()
                    && !known.status.is_lost())
        };
        let changed = DisputeChanged { order_id, payment_id, amount: dispute.amount, status: dispute.status };
        let lost_before = attempt.lost();
        match known.map(|at| &mut attempt.disputes[at]) {
            Some(known) if !is_news(known) => {
                return Ok(Outcome::Payment(payment::Outcome::NothingNew));
            }
            Some(known) => *known = dispute.clone(),
            None => {
                attempt.disputes.push(dispute.clone());
                ctx.emit(Event::Payment(payment::Event::DisputeOpened(changed)));
            }
        }
        let amount = Money::new(attempt.lost() - lost_before, dispute.amount.currency);
        let taken = attempt.withdrawn() - withdrawn_before;
        if amount.amount != 0 {
            let mut losses = ctx.tx.get::<DisputeLosses>(&order_id)?.unwrap_or_default();
            losses.0.push(Loss { payment: payment_id, object: dispute.object.clone(), amount, at: ctx.now });
            ctx.tx.put::<DisputeLosses>(&order_id, &losses)?;
        }
        if !dispute.status.is_open() {
            ctx.emit(Event::Payment(payment::Event::DisputeClosed(changed)));
        } else if known.is_some() {
            ctx.emit(Event::Payment(payment::Event::DisputeUpdated(changed)));
        }
        if draft.order.disputes().any(|dispute| dispute.status.is_open()) {
            ctx.tx.put::<OpenDisputes>(&order_id, &Present)?;
        } else {
            ctx.tx.delete::<OpenDisputes>(&order_id)?;
        }
        if let Some(before) = before {
            lower_unsent(ctx, &mut draft, taken.max(0), before.unpaid)?;
            let after = draft.order.balance();
            // Providers refuse refunds during a dispute, so its end also repeats those.
            if taken < 0 || after.disputed < before.disputed {
                release(ctx, &mut draft, after.owed)?;
            }
        }
        let is_regained = before.is_none() && amount.amount < 0 && ctx.active_version >= LEDGER_SINCE;
        if is_regained {
            refund_canceled(ctx, &mut draft, position, -amount.amount)?;
        }
        draft.save(ctx)?;
        if is_regained {
            refund_returned(ctx, order_id, -amount.amount)?;
        }
        Ok(Outcome::Payment(payment::Outcome::Changed(order_id)))
    }
}
