//! Derives what a sale is worth from its money.

use std::borrow::Cow;

use super::repetition::owed_after;
use crate::ledger::Standing;
use crate::order::{Order, Status};
use crate::payment::{Attempt, Purpose, Refund, RefundState, has_failed_refund, not_given_back};

impl Standing {
    pub fn of_version_11(order: &Order) -> Self {
        let order = &*with_debts(order, Attempt::lost);
        Self::after(order, order.refunding() + order.attempts.iter().map(Attempt::lost).sum::<i64>())
    }

    /// Returns the standing that documents show below active version 10, where a lost dispute leaves the sale as it is.
    pub fn of_version_9(order: &Order) -> Self {
        let order = &*with_owed_refunds(order);
        Self::after(order, order.refunding())
    }

    /// `returned` is the money that has gone back to the buyer, or must. Goodwill is what the shop neither keeps nor asks for.
    pub(super) fn after(order: &Order, returned: i64) -> Self {
        let mut standing = Self::of_items(order);
        if !matches!(order.status, Status::Canceled | Status::Expired) {
            // What was too little to charge counts as paid, but is not refunded.
            let paid: i64 = order.attempts.iter().map(Attempt::settled).sum();
            let kept = if returned >= order.captured() { 0 } else { paid - returned };
            standing.goodwill -= kept + order.due().max(0);
        }
        standing
    }
}

/// A refund that failed is still owed to the buyer, so it stays off the sale until staff repeat it. A lost dispute can pay that
/// debt, but it does not bring the refund's items back into the sale.
pub(super) fn with_debts(order: &Order, taken: fn(&Attempt) -> i64) -> Cow<'_, Order> {
    if !order.refunds.iter().any(Refund::has_failed) {
        return Cow::Borrowed(order);
    }
    let debts = owed_after(order, |_| 0).into_iter().zip(owed_after(order, taken));
    let mut order = order.clone();
    for (refund, (whole, unpaid)) in order.refunds.iter_mut().zip(debts).filter(|(it, _)| it.has_failed()) {
        refund.state = RefundState::Pending;
        refund.amount = unpaid.total();
        let restocked = refund.purpose.take().map(|purpose| purpose.restocked).unwrap_or_default();
        refund.purpose = Some(Purpose { restocked, ..whole });
    }
    Cow::Owned(order)
}

/// Below active version 10, no refund says which failed one it repeats. So the latest ones count as still owed.
fn with_owed_refunds(order: &Order) -> Cow<'_, Order> {
    if !has_failed_refund(order) {
        return Cow::Borrowed(order);
    }
    let mut owed = Vec::from_iter((0..order.attempts.len()).map(|position| not_given_back(order, position)));
    let mut order = order.clone();
    for refund in order.refunds.iter_mut().rev().filter(|refund| refund.has_failed()) {
        let position = usize::from(refund.payment.ordinal()).saturating_sub(1);
        if let Some(owed) = owed.get_mut(position).filter(|owed| **owed >= refund.amount) {
            *owed -= refund.amount;
            refund.state = RefundState::Pending;
        }
    }
    Cow::Owned(order)
}
