//! What a tax correction means for adopted refunds that have no items yet.
//!
//! Staff refund 119.00 in the dashboard, and then correct the order's tax. That refund has returned 19.00 of the tax, so the
//! correction sends that much less, and only 100.00 are left to pay for items. With several rates, a refund that nobody has
//! classified gets the order's average rate, as goodwill does. It still finds its items, by their price with tax.

use super::adopt::assign_matching;
use super::{Refundable, classification};
use crate::ledger::{self, Posting, Subject};
use crate::order::Order;
use crate::order::record::Draft;
use crate::payment::{Purpose, Refund, RefundCause};
use crate::pricing::half_up;
use crate::{Ctx, Halt};

/// Returns whether the tax that is left depends on items that staff have announced, but not entered yet. A correction must wait
/// for them, because too high a refund cannot be taken back. `settled` is the amount of a refund that the correction explains.
pub(crate) fn depends_on_items(order: &Order, sold: &[Posting], settled: i64) -> bool {
    let classes = ledger::by_class(sold, Subject::Goodwill);
    classes.iter().filter(|class| class.has_amount()).count() > 1
        && classification::deductible(order) > settled
}

/// An adopted refund whose amount staff enter again as a price reduction. It is classified, or older than the correction.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct EnteredRefund {
    position: usize,
    /// The tax in its amount, which lowers no price.
    pub tax: i64,
    /// What it has paid of the rest. That is too little if the correction took its tax at a higher rate than the line had.
    pub paid: i64,
}

impl EnteredRefund {
    pub fn find(order: &Order, amount: i64, line: Option<u16>) -> Option<Self> {
        let find = |is_open: fn(&Refund) -> bool| {
            order.refunds.iter().enumerate().find(|(_, refund)| refund.amount == amount && is_open(refund))
        };
        let is_unused = |refund: &Refund| refund.deductible() == refund.amount - refund.corrected_tax;
        let (position, refund) = find(Refund::is_unassigned).or_else(|| find(is_unused))?;
        let net = amount - refund.corrected_tax;
        let has_tax = refund.corrected_tax > 0;
        let can_pay = order.due() <= 0 && (1..=classification::goodwill(order)).contains(&net);
        if !can_pay || (refund.is_unassigned() && !has_tax) {
            return None;
        }
        let of_line =
            line.filter(|_| has_tax).map(|line| CorrectedRates::of(order).tax_included(line, amount));
        // Rounding explains one minor unit, which is not worth a refund.
        let tax =
            of_line.filter(|tax| (tax - refund.corrected_tax).abs() > 1).unwrap_or(refund.corrected_tax);
        Some(Self { position, tax, paid: net.min(amount - tax) })
    }

    /// Lets the refund pay for the reduction.
    pub fn assign(self, ctx: &mut Ctx<'_, '_>, draft: &mut Draft, purpose: &mut Purpose) -> Result<(), Halt> {
        let refund = &draft.order.refunds[self.position];
        let cause = RefundCause::Requested;
        if refund.is_unassigned() {
            let found = Refundable::of(&draft.order, ctx.active_version).assign(refund.amount, purpose);
            return assign_matching(ctx, draft, found, cause, purpose).map(drop);
        }
        classification::deduct(ctx, draft, self.position, cause, purpose.take(self.paid))
    }
}

/// The lines and the shipping whose tax was corrected, each with that tax and its net price.
pub(crate) struct CorrectedRates(Vec<(Subject, i64, i64)>);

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

    /// Returns the tax that the correction has taken off `gross` minor units of a line.
    fn tax_included(&self, line: u16, gross: i64) -> i64 {
        let rate = self.0.iter().find(|(exempt, ..)| *exempt == Subject::Item(line));
        rate.map_or(0, |&(_, tax, price)| half_up(tax, gross, price + tax))
    }
}

/// Returns the minor units by which two calculations of a price can differ, as each line and shipping are rounded.
pub(crate) fn rounding(order: &Order) -> i64 {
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
    let net = |gross: i64| half_up(total - tax, gross, total);
    let mut sum = 0;
    for refund in &mut order.refunds {
        if refund.is_matched() {
            // Staff may still pass its items to the classified refunds, which are net from now on.
            refund.corrected_tax = refund.amount - net(refund.amount - refund.corrected_tax);
        }
        let open =
            if refund.is_unassigned() { refund.amount - refund.corrected_tax } else { refund.unused() };
        refund.corrected_tax += open - (net(sum + open) - net(sum));
        sum += open;
    }
}
