//! Works out what a sale is worth at one moment.
//!
//! Three mugs at 14.90 and shipping at 4.90 cost 49.60. One mug was credited, and so were another 5.00. Two mugs and the
//! shipping are still sold, which is 34.70, and the sale is worth 29.70. The 5.00 between the two are goodwill.
//!
//! Goodwill is found as this difference, because it also has what a lost dispute or a write-off has cost.

use crate::ledger::posting::shares;
use crate::ledger::{Posting, Subject, classes, spread_goodwill};
use crate::order::Order;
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
        if order.account.is_none() {
            return Self::of_version_11(order);
        }
        let mut standing = Self::of_items(order);
        standing.goodwill -= order.booked_value();
        standing
    }

    /// Returns the standing of a sale that is worth nothing: all that its items and shipping cost is goodwill.
    pub fn of_items(order: &Order) -> Self {
        if order.is_ended() {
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
        Self { lines, shipping, goodwill: sold }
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
