use serde::{Deserialize, Serialize};
use storage::Read;

use super::quarantine::{Account, Stranger, quarantine};
use crate::command::Execute;
use crate::ctx::Ctx;
use crate::event::Event;
use crate::ids::{OrderId, PaymentId};
use crate::ledger::Standing;
use crate::money::Money;
use crate::order::record::Draft;
use crate::outcome::Outcome;
use crate::payment::settle::{give_back, give_back_of_all, refundable};
use crate::payment::{
    self, Dispute, DisputeChanged, DisputeLosses, Loss, MAX_REFUNDS, Mismatch, OpenDisputes, Provider,
    Purpose, RefundCause, still_owed,
};
use crate::rejection::Halt;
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
        let attempt = &mut draft.order.attempts[position];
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
        let is_regained = amount.amount < 0 && ctx.active_version >= LEDGER_SINCE;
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

/// What was canceled while a dispute was lost got no refund. It is owed now that the bank has returned the money.
fn refund_canceled(
    ctx: &mut Ctx<'_, '_>,
    draft: &mut Draft,
    position: usize,
    regained: i64,
) -> Result<(), Halt> {
    if draft.order.cancel_wanted {
        return payment::undo(ctx, draft);
    }
    let beyond_sale = (-Standing::of(&draft.order).goodwill).min(regained).min(refundable(draft, position));
    give_back(ctx, draft, position, beyond_sale, RefundCause::LateMoney).map(drop)
}

/// Refunds what returns have withheld. This is a change of its own, so that the buyer gets its credit note, while the
/// reversal of the chargeback stays internal.
fn refund_returned(ctx: &mut Ctx<'_, '_>, id: OrderId, regained: i64) -> Result<(), Halt> {
    let mut draft = Draft::load(ctx, id)?;
    let failed: i64 = still_owed(&draft.order).iter().map(Purpose::total).sum();
    let first = draft.order.refunds.len();
    let mut left = regained.min(draft.order.refundable() - failed);
    for at in 0..draft.order.returns.len() {
        let order = &mut draft.order;
        // The report is a fact, so the limit of refunds must not reject it.
        if left <= 0 || order.refunds.len() + order.attempts.len() > MAX_REFUNDS {
            break;
        }
        let Some(settlement) = &mut order.returns[at].settlement else { continue };
        let mut owed = settlement.withheld.take(left.min(settlement.withheld.total()));
        // Staff may have refunded some of it from another payment.
        owed.shipping = owed.shipping.min(order.refundable_shipping());
        for part in &mut owed.lines {
            let charged = order.lines.get(usize::from(part.line)).map_or(0, |line| line.total);
            part.amount = part.amount.min((charged - order.refunded_amount(part.line)).max(0));
        }
        left -= owed.total();
        give_back_of_all(ctx, &mut draft, owed.total(), RefundCause::Requested, Some(owed))?;
    }
    if draft.order.refunds.len() > first {
        draft.save(ctx)?;
    }
    Ok(())
}
