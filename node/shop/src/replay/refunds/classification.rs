//! What staff say that a refund at the provider was for. Without their answer, `adopt.rs` guesses it from the amount.
//!
//! Staff refund 20.00 twice in the dashboard, and classify both as for items. Items worth 45.00 come back, so 5.00 is sent.
//! The two refunds stay as the provider knows them. A third one of 0.00 moves their 40.00 from goodwill to the items.

use serde::{Deserialize, Serialize};

use super::settle::owed_for;
use super::tax_correction;
use crate::ids::PaymentId;
use crate::ledger::Subject;
use crate::order::Order;
use crate::order::record::Draft;
use crate::payment::settle::{append, check_room};
use crate::payment::{Purpose, Refund, RefundCause, RefundClass, RefundOrigin, RefundState};
use crate::{Code, Ctx, Halt, Rejection, detail};

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Classification {
    pub class: RefundClass,
    /// The minor units that were deducted so far.
    pub used: i64,
}

impl Refund {
    /// Returns the minor units of a classified refund that no items have used.
    pub(crate) fn unused(&self) -> i64 {
        self.classification.map_or(0, |classification| self.amount - self.corrected_tax - classification.used)
    }

    /// Returns the minor units that are still to be deducted. A failed refund counts too, because it stays owed.
    pub(crate) fn deductible(&self) -> i64 {
        let is_for_items = self.classification.is_some_and(|it| it.class == RefundClass::Items);
        if is_for_items { self.unused() } else { 0 }
    }

    /// Returns the minor units that it moves from earlier refunds to its own lines and shipping.
    pub(crate) fn deducted(&self) -> i64 {
        let purpose = self.purpose.as_ref().filter(|_| self.origin == RefundOrigin::Assigned);
        purpose.map_or(0, |purpose| (-purpose.goodwill).max(0))
    }
}

/// Items for which too little money was left have used such refunds already, so only the ledger's goodwill can be deducted.
pub(crate) fn deductible(order: &Order) -> i64 {
    let classified: i64 = order.refunds.iter().map(Refund::deductible).sum();
    classified.min(goodwill(order)).max(0)
}

/// Returns the minor units that have come off the sale without items.
pub(crate) fn goodwill(order: &Order) -> i64 {
    let postings = order.ledger.iter().flat_map(|entry| &entry.postings);
    postings.filter(|it| it.subject == Subject::Goodwill).map(|it| -it.total()).sum()
}

/// Lets the classified refunds from position `first` on pay for `purpose`. The caller has checked that they suffice.
pub(crate) fn deduct(
    ctx: &mut Ctx<'_, '_>,
    draft: &mut Draft,
    first: usize,
    cause: RefundCause,
    mut purpose: Purpose,
) -> Result<(), Halt> {
    check_room(&draft.order, cause)?;
    let amount = purpose.total();
    purpose.goodwill -= amount;
    if let Some(payment) = use_up(&mut draft.order.refunds[first..], amount) {
        let refund = Refund::new(ctx, payment, 0, cause, RefundState::Succeeded);
        append(ctx, draft, Refund { purpose: Some(purpose), origin: RefundOrigin::Assigned, ..refund });
    }
    Ok(())
}

/// Lets the classified refunds pay for the items that the refund at `position` was matched with, because that one was
/// goodwill. The ledger stays as it is: the same amount of goodwill only has another origin.
pub(crate) fn take_over_match(order: &mut Order, position: usize) -> Result<(), Rejection> {
    let refund = &order.refunds[position];
    let value = refund.amount - refund.corrected_tax;
    let rounding = if refund.corrected_tax > 0 { tax_correction::rounding(order) } else { 0 };
    if deductible(order) < (value - rounding).max(1) {
        let detail = detail!(
            "this refund has paid for items of its value, so it cannot be goodwill. If other refunds were for those items, classify those first"
        );
        return Err(Rejection::new(Code::Conflict, detail));
    }
    use_up(&mut order.refunds, value);
    order.refunds[position].classification =
        Some(Classification { class: RefundClass::Goodwill, used: value });
    Ok(())
}

impl Order {
    /// Deducts classified refunds from removed units whose value would pay for added ones, instead of going back.
    pub(crate) fn deduct_from_swap(&mut self, removed: &Purpose, active_version: u32) {
        let amount = deductible(self).min(removed.total() - removed.shipping);
        let goes_back = owed_for(self, removed, active_version) - removed.shipping;
        if let Some(edit) = self.edits.last_mut().filter(|_| amount > goes_back.max(0)) {
            edit.written_off += amount;
            use_up(&mut self.refunds, amount);
        }
    }
}

/// Takes minor units off the classified refunds, oldest first. Returns the payment of the last.
fn use_up(refunds: &mut [Refund], mut amount: i64) -> Option<PaymentId> {
    let mut payment = None;
    for refund in refunds {
        let part = refund.deductible().min(amount);
        if let Some(classification) = refund.classification.as_mut().filter(|_| part > 0) {
            classification.used += part;
            amount -= part;
            payment = Some(refund.payment);
        }
    }
    payment
}
