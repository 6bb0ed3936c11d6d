//! Tells where refunds would go, without opening them.

use super::classification;
use super::tax_correction::{self, CorrectedRates};
use crate::order::Order;
use crate::payment::settle::{refund_sequence, refundable_of};
use crate::payment::{CurrencyRule, Provider, Purpose};

/// What each payment of an order has left, and the refunds that were planned so far.
pub(crate) struct Refundable {
    payments: Vec<(Provider, Option<CurrencyRule>, i64)>,
    unassigned: Vec<Unassigned>,
    /// What is left of the adopted refunds that staff have classified as for items.
    deductible: i64,
    /// All that adopted refunds can pay for.
    goodwill: i64,
    corrected: CorrectedRates,
    rounding: i64,
    /// The minor units of the adopted refunds that were assigned. `planned` leaves them out.
    pub assigned: i64,
    /// The part of `assigned` that classified refunds have paid.
    pub deducted: i64,
    /// The provider and the minor units of each refund.
    pub planned: Vec<(Provider, i64)>,
}

/// An adopted refund without items.
pub(crate) struct Unassigned {
    pub position: usize,
    pub amount: i64,
    /// What it pays of items: its amount without the tax that was corrected since.
    pub value: i64,
    /// An index of `payments`.
    payment: usize,
}

impl Refundable {
    pub fn of(order: &Order, active_version: u32) -> Self {
        let payment = |position: usize| {
            let attempt = &order.attempts[position];
            (attempt.provider, attempt.limits(active_version, order.currency), refundable_of(order, position))
        };
        let sequence = refund_sequence(order);
        let adopted = order.refunds.iter().enumerate().filter(|(_, refund)| refund.is_unassigned());
        let unassigned = Vec::from_iter(adopted.filter_map(|(position, refund)| {
            let payment =
                sequence.iter().position(|position| position + 1 == usize::from(refund.payment.ordinal()))?;
            Some(Unassigned {
                position,
                amount: refund.amount,
                value: refund.amount - refund.corrected_tax,
                payment,
            })
        }));
        Self {
            payments: sequence.into_iter().map(payment).collect(),
            unassigned,
            deductible: classification::deductible(order),
            goodwill: classification::goodwill(order),
            corrected: CorrectedRates::of(order),
            rounding: tax_correction::rounding(order),
            assigned: 0,
            deducted: 0,
            planned: Vec::new(),
        }
    }

    /// For staff who enter an amount instead of items. A refund of that amount counts whole.
    pub fn by_amount(mut self) -> Self {
        self.unassigned.iter_mut().for_each(|refund| refund.value = refund.amount);
        self
    }

    /// Finds an adopted refund that is just what the shop would have sent for `owed` minor units of these items: that amount,
    /// the same with the tax that was corrected since, or all that its payment had left if another has the rest.
    pub(crate) fn assign(&mut self, owed: i64, items: &Purpose) -> Option<Unassigned> {
        let is_first_part = |refund: &Unassigned| {
            refund.value < owed && self.payments[refund.payment].2 == 0 && self.left() > 0
        };
        let found =
            self.exact_match(owed, items).or_else(|| self.unassigned.iter().rposition(is_first_part))?;
        let mut refund = self.unassigned.remove(found);
        if self.is_price_with_tax(&refund, owed, items) {
            // Only what rounding explains may come from other goodwill.
            let is_rounded = owed - refund.value <= self.rounding;
            refund.value = owed.min(if is_rounded { self.goodwill.max(refund.value) } else { refund.value });
        }
        self.assigned += refund.value;
        Some(refund)
    }

    /// Returns an index of `unassigned`.
    fn exact_match(&self, owed: i64, items: &Purpose) -> Option<usize> {
        let is_equal = |&Unassigned { amount, payment, .. }: &Unassigned| {
            amount == owed
                || self.payments[payment].1.as_ref().is_some_and(|limits| amount == limits.round_up(owed))
        };
        let with_tax = self.unassigned.iter().position(|refund| self.is_price_with_tax(refund, owed, items));
        with_tax.or_else(|| self.unassigned.iter().position(is_equal))
    }

    fn is_price_with_tax(&self, refund: &Unassigned, owed: i64, items: &Purpose) -> bool {
        let amount = refund.amount;
        let tax = self.corrected.tax(owed, items);
        // The tax of the refund and that of its items were rounded separately.
        (1..amount).contains(&refund.value)
            && (1..=amount).contains(&owed)
            && tax > 0
            && (amount - owed - tax).abs() <= self.rounding
    }

    /// Returns whether classified refunds pay for these items. An unclassified one of just their value comes first, because
    /// nothing else would find it, and it would be sent again.
    pub fn prefers_classified(&self, owed: i64, items: &Purpose) -> bool {
        self.exact_match(owed, items).is_none()
    }

    /// Returns the part of `owed` minor units that classified refunds have paid.
    pub fn deduct(&mut self, owed: i64) -> i64 {
        let amount = owed.clamp(0, self.deductible);
        self.deductible -= amount;
        self.assigned += amount;
        self.deducted += amount;
        amount
    }

    /// Returns what is still to be sent for items that are worth `owed` minor units.
    pub fn after_assigning(&mut self, owed: i64, items: &Purpose) -> i64 {
        let deducted = if self.prefers_classified(owed, items) { self.deduct(owed) } else { 0 };
        match deducted {
            0 => self.after_matching(owed, items),
            deducted => owed - deducted,
        }
    }

    /// As [`Refundable::after_assigning`], without the classified refunds.
    pub fn after_matching(&mut self, owed: i64, items: &Purpose) -> i64 {
        self.assign(owed, items).map_or(owed, |refund| (owed - refund.value).max(0))
    }

    pub fn left(&self) -> i64 {
        self.payments.iter().map(|(_, _, left)| left).sum()
    }

    pub fn total(&self) -> i64 {
        self.assigned + self.planned.iter().map(|(_, amount)| amount).sum::<i64>()
    }

    /// Sets aside `owed` minor units that pay for an exchange. No provider sees them, so they are not rounded.
    pub fn reserve(&mut self, mut owed: i64) {
        for (_, _, left) in &mut self.payments {
            let part = owed.min(*left);
            *left -= part;
            owed -= part;
        }
    }

    /// Plans the refunds that [`give_back_of_all`](super::settle::give_back_of_all) opens for `owed` minor units.
    pub fn take(&mut self, mut owed: i64) {
        for (provider, limits, left) in &mut self.payments {
            let part = owed.min(*left);
            if part > 0 {
                let amount = limits.as_ref().map_or(part, |limits| limits.round_up(part).min(*left));
                self.planned.push((*provider, amount));
                *left -= amount;
                owed -= part;
            }
        }
    }
}
