//! Works out what a sale is worth at one moment.
//!
//! Three mugs at 14.90 and shipping at 4.90 were paid with 49.60. One mug was refunded, and so were another 5.00. Two mugs and
//! the shipping are still sold, which is 34.70. The shop keeps 29.70 of the money. The 5.00 between the two are goodwill.
//!
//! Goodwill is always found as this difference. The sum of the refunds that name no item would be wrong, because they may
//! have paid for units that were canceled later.

use std::borrow::Cow;

use crate::ledger::posting::shares;
use crate::ledger::{Posting, Subject, classes, spread_goodwill};
use crate::order::{Order, Status};
use crate::payment::{Attempt, Refund, RefundState, has_failed_refund, not_given_back, owed_after};
use crate::pricing::half_up;

/// Amounts are in minor units, with tax. The default is a sale of which nothing is left.
#[derive(Debug, Clone, Default)]
pub(crate) struct Standing {
    pub lines: Vec<Sold>,
    /// The part of the shipping charge that is not refunded.
    pub shipping: i64,
    pub goodwill: i64,
}

/// What has happened to one line.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Sold {
    /// The units that are not canceled.
    pub units: u32,
    pub refunded_units: u32,
    pub refunded: i64,
}

impl Standing {
    pub fn of(order: &Order) -> Self {
        let mut order = Cow::Borrowed(order);
        // A refund that failed is still owed to the buyer, so it stays off the sale until staff repeat it.
        // A lost dispute can pay that debt, but it does not bring the refund's items back into the sale.
        if order.refunds.iter().any(Refund::has_failed) {
            let debts = owed_after(&order, |_| 0).into_iter().zip(owed_after(&order, Attempt::lost));
            for (refund, (whole, unpaid)) in
                order.to_mut().refunds.iter_mut().zip(debts).filter(|(refund, _)| refund.has_failed())
            {
                refund.state = RefundState::Pending;
                refund.amount = unpaid.total();
                refund.purpose = Some(whole);
            }
        }
        Self::after(&order, order.refunding() + order.attempts.iter().map(Attempt::lost).sum::<i64>())
    }

    /// Returns the standing that documents show below active version 10, where a lost dispute leaves the sale as it is.
    pub fn of_version_9(order: &Order) -> Self {
        let order = &*with_owed_refunds(order);
        Self::after(order, order.refunding())
    }

    /// `returned` is the money that has gone back to the buyer, or must.
    fn after(order: &Order, returned: i64) -> Self {
        if matches!(order.status, Status::Canceled | Status::Expired) {
            return Self::default();
        }
        let mut lines = Vec::with_capacity(order.lines.len());
        let shipping = order.refundable_shipping();
        let mut sold = shipping;
        for (position, line) in (0..).zip(&order.lines) {
            let refunded_units = order.refunded_units(position);
            let refunded = order.refunded_amount(position);
            sold += (line.total - refunded).max(0);
            lines.push(Sold { units: order.priced_units(line), refunded_units, refunded });
        }
        // What was too little to charge counts as paid, but is not refunded.
        let paid: i64 = order.attempts.iter().map(Attempt::settled).sum();
        let kept = if returned >= order.captured() { 0 } else { paid - returned };
        Self { lines, shipping, goodwill: sold - kept - order.due().max(0) }
    }

    /// Divides the sale by subject and class. `shipping` has the parts of the whole charge, and `before` is the balance so far.
    pub fn postings(&self, order: &Order, shipping: &[Posting], before: &[Posting]) -> Vec<Posting> {
        let lines = (0..).zip(&self.lines).filter(|(_, sold)| sold.units > 0);
        let mut postings = Vec::from_iter(lines.map(|(position, sold)| sold.posting(order, position)));
        if postings.is_empty() {
            return postings;
        }
        match order.exemption(Subject::Shipping) {
            None => postings.extend(shares(shipping, self.shipping)),
            reason => postings.push(Posting::untaxed(Subject::Shipping, reason, 0, self.shipping)),
        }
        let goodwill = spread_goodwill(&postings, before, self.goodwill);
        postings.extend(goodwill);
        postings
    }
}

impl Sold {
    /// Cancellations take the first units of a line, so these are its last ones.
    fn posting(self, order: &Order, position: u16) -> Posting {
        let subject = Subject::Item(position);
        let kept = self.units.saturating_sub(self.refunded_units);
        let canceled = order.lines[usize::from(position)].quantity - self.units;
        let [all, of_kept] = [self.units, kept].map(|units| order.charged_for(position, units, canceled));
        let total = (all.total - self.refunded).max(0);
        let priced =
            order.pricing.as_ref().and_then(|all| Some((all, all.lines.get(usize::from(position))?)));
        let exemption = order.exemption(subject);
        let Some((pricing, priced)) = priced.filter(|_| exemption.is_none()) else {
            return Posting::untaxed(subject, exemption, kept.into(), total);
        };
        // Whole units keep exactly the tax that they were charged. Any other amount has it in proportion.
        let tax = if total == of_kept.total { of_kept.tax } else { half_up(all.tax, total, all.total) };
        classes::of_line(pricing, position, priced).part(kept.into(), total, tax)
    }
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
