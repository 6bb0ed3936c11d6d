//! Changes of the price that leave the items as they are: price reductions, tax corrections and write-offs.
//!
//! Two books cost 21.40 each, and staff take 10.70 off that line. Both books can still come back. The reduction stays with the
//! last book that the buyer keeps, so the first to come back is worth 21.40, and the second 10.70. That way the buyer gets the
//! same money, whether the reduction comes before or after the first return.

use std::ops::Range;

use serde::{Deserialize, Serialize};

use crate::codes::Code;
use crate::detail;
use crate::ledger::{Reason, Subject};
use crate::order::{Order, Totals};
use crate::payment::{CreditSource, Purpose, RefundedLine, has_failed_refund};
use crate::pricing::half_up;
use crate::pricing::tax::TaxReason;
use crate::rejection::Rejection;
use crate::time::Timestamp;

/// The maximum number of adjustments of an order.
pub const MAX_ADJUSTMENTS: usize = 50;

/// Amounts are in minor units, with tax.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Adjustment {
    pub at: Timestamp,
    /// A price reduction, a tax correction or a write-off.
    pub reason: Reason,
    /// What staff took off.
    pub amount: i64,
    /// What comes off each line and off shipping. The total is what it took off the amount due, so the part that was refunded
    /// instead is negative `goodwill`.
    pub credit: Purpose,
    /// The positions of the refunds that it opened.
    pub refunds: Range<u8>,
    /// What a tax correction has freed from tax, and why.
    pub exemptions: Vec<(Subject, TaxReason)>,
    /// The part of `amount` that was for units which have since been canceled, and have left the order's total.
    pub released: i64,
}

impl Order {
    /// Returns the minor units that are written off. A late payment or a return lowers them before anything is refunded.
    pub fn bad_debt(&self) -> i64 {
        let is_written_off = self.adjustments.iter().any(|adjustment| adjustment.reason == Reason::WriteOff);
        if is_written_off { self.unpaid().max(0) } else { 0 }
    }

    /// Returns why a line or shipping is no longer taxed, if a correction has taken its tax off.
    pub fn exemption(&self, subject: Subject) -> Option<TaxReason> {
        let mut all = self.adjustments.iter().flat_map(|adjustment| &adjustment.exemptions);
        all.find(|(exempt, _)| *exempt == subject).map(|(_, reason)| *reason)
    }

    /// Returns what was charged for the `units` of a line that follow its first `skipped` ones.
    pub(crate) fn charged_for(&self, position: u16, units: u32, skipped: u32) -> Totals {
        let Some(line) = self.lines.get(usize::from(position)) else { return Totals::default() };
        let subtotal = line.unit_price * i64::from(units);
        match self.pricing.as_ref().and_then(|pricing| pricing.lines.get(usize::from(position))) {
            Some(priced) => priced.value(units, skipped, line.quantity),
            None => Totals { subtotal, total: subtotal, ..Totals::default() },
        }
    }

    /// As [`Order::charged_for`], without tax that was corrected.
    pub(crate) fn value_after_exemption(&self, position: u16, units: u32, skipped: u32) -> Totals {
        let value = self.charged_for(position, units, skipped);
        match self.exemption(Subject::Item(position)) {
            Some(_) => Totals { tax: 0, total: value.total - value.tax, ..value },
            None => value,
        }
    }

    /// Returns what the buyer gets back for these units, after all adjustments.
    pub(crate) fn adjusted_value(&self, position: u16, units: u32, skipped: u32) -> Totals {
        let value = self.value_after_exemption(position, units, skipped);
        if self.adjustments.iter().all(|adjustment| adjustment.of_line(position) == 0) {
            return value;
        }
        let total = value.total.min(self.reducible(position));
        let tax = half_up(value.tax, total, value.total);
        let is_gross = self.pricing.as_ref().is_some_and(|pricing| pricing.prices_include_tax);
        let reduction = value.total - total - if is_gross { 0 } else { value.tax - tax };
        Totals { discount: value.discount + reduction, tax, total, ..value }
    }

    /// Returns the minor units that the buyer still pays for the units of a line that are neither canceled nor refunded.
    pub fn reducible(&self, position: u16) -> i64 {
        let Some(line) = self.lines.get(usize::from(position)) else { return 0 };
        let sold = self.priced_units(line);
        let left = (line.total - self.refunded_amount(position)).max(0);
        let mut settlements = self.returns.iter().filter_map(|one| one.settlement.as_ref());
        // After a tax correction, the calculation below can be off by a cent.
        if self.exemption(Subject::Item(position)).is_some() && settlements.all(|it| it.deduction == 0) {
            return left;
        }
        // The fee for an earlier return is a part of `left`, but not of these units.
        let reduced = self.adjustments.iter().fold(0, |reduced: i64, adjustment| match adjustment.reason {
            Reason::TaxCorrection => reduced - half_up(reduced.max(0), line.tax, line.total),
            _ => reduced + adjustment.of_line(position),
        });
        let kept = sold.saturating_sub(self.refunded_units(position));
        (self.value_after_exemption(position, kept, line.quantity - sold).total - reduced).clamp(0, left)
    }

    /// Returns whether a price reduction has paid money back for a line, and nothing is left of its price.
    pub(super) fn is_refunded_by_reduction(&self, position: u16) -> bool {
        let mut reductions = self.adjustments.iter().filter(|it| it.reason == Reason::PriceReduction);
        reductions.any(|it| it.of_line(position) > 0 && !it.refunds.is_empty())
            && !has_failed_refund(self)
            && self.reducible(position) == 0
    }

    /// Below active version 12, rejects taking back units of a reduced line while a refund has failed. The units of that refund
    /// count as kept, so the reduction would be paid again.
    pub(crate) fn check_reduced(&self, position: u16) -> Result<(), Rejection> {
        let is_reduced =
            self.adjustments.iter().any(|it| it.reason == Reason::PriceReduction && it.of_line(position) > 0);
        if is_reduced && self.account.is_none() && has_failed_refund(self) {
            Err(failed_refund())
        } else {
            Ok(())
        }
    }

    /// Prepares the cancellation of units. Their full price is about to leave the order's total, so what adjustments have
    /// taken off them must not count as well. Returns those minor units.
    pub(crate) fn release_adjustments(&mut self, position: u16, units: u32, skipped: u32) -> i64 {
        let full = self.charged_for(position, units, skipped).total;
        let untaxed = self.value_after_exemption(position, units, skipped).total;
        let reduced = self.adjusted_value(position, units, skipped).total;
        for (reason, amount) in
            [(Reason::TaxCorrection, full - untaxed), (Reason::PriceReduction, untaxed - reduced)]
        {
            let of_line = self.adjustments.iter_mut().filter_map(|adjustment| {
                let is_alike = adjustment.reason == reason;
                let line = adjustment.credit.lines.iter_mut().find(|line| line.line == position)?;
                Some((is_alike, line, &mut adjustment.released))
            });
            if let Some((_, line, released)) = of_line.max_by_key(|(is_alike, ..)| *is_alike) {
                line.amount -= amount;
                *released += amount;
            }
        }
        if full != reduced && self.account.is_some() {
            let lines = vec![off_line(position, reduced - full)];
            self.append_credit(CreditSource::Request, Purpose { lines, ..Purpose::default() });
        }
        full - reduced
    }
}

impl Adjustment {
    /// Returns the minor units that it takes off the order's present total.
    pub fn off_total(&self) -> i64 {
        self.amount - self.released
    }

    fn of_line(&self, position: u16) -> i64 {
        self.credit.lines.iter().filter(|line| line.line == position).map(|line| line.amount).sum()
    }
}

/// Returns an amount off a line that leaves its units alone.
pub(crate) fn off_line(line: u16, amount: i64) -> RefundedLine {
    RefundedLine { line, quantity: 0, amount, is_removed: false }
}

pub(super) fn failed_refund() -> Rejection {
    Rejection::new(Code::Conflict, detail!("a refund of the order has failed: send it again first"))
}
