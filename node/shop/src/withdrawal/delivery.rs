//! A withdrawal refunds the delivery, but not the extra cost of a dearer kind (Directive 2011/83/EU, Article 13).
//!
//! The step after which the buyer keeps nothing refunds it. Of two units at 20.00 with 4.90 for delivery, the first comes
//! back as 20.00 and the second as 24.90, whether it is returned, refunded on the order, or canceled.

use crate::ledger::Subject;
use crate::order::Order;
use crate::pricing::half_up;

impl Order {
    /// Returns what is left of standard delivery if the buyer keeps no goods after these units are refunded, and else 0.
    pub(crate) fn delivery_with(&self, units: &[(u16, u32)]) -> i64 {
        let charge = self.pricing.as_ref().and_then(|pricing| pricing.shipping.as_ref());
        let surcharge = charge.map_or(0, |charge| match self.exemption(Subject::Shipping) {
            Some(_) => half_up(charge.surcharge(), charge.total - charge.tax, charge.total),
            None => charge.surcharge(),
        });
        let standard = self.refundable_shipping() - surcharge;
        if self.keeps_goods(units) { 0 } else { standard.max(0) }
    }

    /// Returns whether the buyer keeps any goods after these units are refunded.
    pub(super) fn keeps_goods(&self, units: &[(u16, u32)]) -> bool {
        let mut goods = (0..=u16::MAX).zip(&self.lines).filter(|(_, line)| line.needs_fulfilment());
        goods.any(|(position, line)| {
            let now = units.iter().find(|(at, _)| *at == position).map_or(0, |(_, units)| *units);
            let owed = if self.has_withdrawal { self.units_of_failed_returns(position) } else { 0 };
            self.refunded_units(position) + owed + now < self.priced_units(line)
        })
    }
}
