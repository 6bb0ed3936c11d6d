//! Refunds what was withheld while a dispute was lost.

use super::settle::give_back_of_all;
use crate::ids::OrderId;
use crate::ledger::Standing;
use crate::order::record::Draft;
use crate::payment::settle::{give_back, refundable};
use crate::payment::{self, MAX_REFUNDS, Purpose, RefundCause, still_owed};
use crate::{Ctx, Halt};

/// What was canceled while a dispute was lost got no refund. It is owed now that the bank has returned the money.
pub(crate) fn refund_canceled(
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
pub(crate) fn refund_returned(ctx: &mut Ctx<'_, '_>, id: OrderId, regained: i64) -> Result<(), Halt> {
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
