//! What a tax correction means for adopted refunds that have no items yet.
//!
//! Staff refund 119.00 in the dashboard, and then correct the order's tax. That refund has returned 19.00 of the tax, so the
//! correction sends that much less, and only 100.00 are left to pay for items. With several rates, a refund that nobody has
//! classified gets the order's average rate, as goodwill does. It still finds its items, by their price with tax.

use crate::ledger::{self, Posting, Subject};
use crate::order::Order;
use crate::payment::{Purpose, classification};
use crate::pricing::half_up;

/// Returns whether the tax that is left depends on items that staff have announced, but not entered yet. A correction must wait
/// for them, because too high a refund cannot be taken back. `settled` is the amount of a refund that the correction explains.
pub(crate) fn depends_on_items(order: &Order, sold: &[Posting], settled: i64) -> bool {
    let classes = ledger::by_class(sold, Subject::Goodwill);
    classes.iter().filter(|class| class.has_amount()).count() > 1
        && classification::deductible(order) > settled
}

/// Returns the corrected tax in an unclassified refund of this amount, unless classified ones come before it.
pub(crate) fn in_unassigned(order: &Order, amount: i64) -> i64 {
    let refund = order.refunds.iter().find(|refund| refund.amount == amount && refund.is_unassigned());
    refund.filter(|_| classification::deductible(order) == 0).map_or(0, |refund| refund.corrected_tax)
}

/// Returns the corrected tax in a refund of this amount that is for items, if all its net amount can be deducted.
pub(crate) fn in_deductible(order: &Order, amount: i64) -> i64 {
    let most = if order.due() > 0 { 0 } else { classification::deductible(order) };
    let refund = order.refunds.iter().find(|refund| {
        let net = refund.amount - refund.corrected_tax;
        refund.amount == amount && refund.deductible() == net && (1..=most).contains(&net)
    });
    refund.map_or(0, |refund| refund.corrected_tax)
}

/// The lines and the shipping whose tax was corrected, each with that tax and its net price.
pub(super) struct CorrectedRates(Vec<(Subject, i64, i64)>);

impl CorrectedRates {
    pub fn of(order: &Order) -> Self {
        let exempt = order.adjustments.iter().flat_map(|adjustment| &adjustment.exemptions);
        let rates = exempt.filter_map(|&(subject, _)| {
            let (tax, total) = match subject {
                Subject::Item(position) => {
                    let charged =
                        order.charged_for(position, order.lines.get(usize::from(position))?.quantity, 0);
                    (charged.tax, charged.total)
                }
                Subject::Shipping => {
                    order.pricing.as_ref()?.shipping.as_ref().map(|it| (it.tax, it.total))?
                }
                Subject::Goodwill => return None,
            };
            Some((subject, tax, total - tax))
        });
        Self(rates.collect())
    }

    /// Returns the tax that the correction has taken off `net` minor units of these items.
    pub fn tax(&self, net: i64, items: &Purpose) -> i64 {
        if net < 1 || items.total() < 1 {
            return 0;
        }
        let lines = items.lines.iter().map(|line| (Subject::Item(line.line), line.amount));
        let taxes = lines.chain([(Subject::Shipping, items.shipping)]).filter_map(|(subject, amount)| {
            let &(_, tax, price) = self.0.iter().find(|(exempt, ..)| *exempt == subject)?;
            Some(half_up(tax, amount.min(price), price))
        });
        half_up(taxes.sum(), net, items.total())
    }
}

/// Returns the minor units by which two calculations of a price can differ, as each line and shipping are rounded.
pub(super) fn rounding(order: &Order) -> i64 {
    order.lines.len() as i64 / 2 + 2
}

/// Records the tax in the refunds that wait for their items. Call it before the order's tax is corrected.
pub(crate) fn set_aside(order: &mut Order) {
    let sold = ledger::balance(&order.ledger);
    let goodwill = sold.iter().filter(|posting| posting.subject == Subject::Goodwill);
    let (tax, total) = goodwill.fold((0, 0), |(tax, total), it| (tax - it.tax(), total - it.total()));
    if tax <= 0 || total <= tax {
        return;
    }
    // Rounding the running sum makes the parts add up to the ledger's goodwill.
    let net = |gross: i64| (i128::from(gross) * i128::from(total - tax) / i128::from(total)) as i64;
    let mut sum = 0;
    for refund in &mut order.refunds {
        let open =
            if refund.is_unassigned() { refund.amount - refund.corrected_tax } else { refund.unused() };
        refund.corrected_tax += open - (net(sum + open) - net(sum));
        sum += open;
    }
}
