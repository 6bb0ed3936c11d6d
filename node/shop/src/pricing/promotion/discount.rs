//! What one promotion takes off. Each works on what the earlier ones have left, and is rounded once for a line or for the
//! order, never for a unit.

use super::{Promotion, PromotionClass, PromotionKind};
use crate::order::MAX_LINES;
use crate::pricing::arithmetic::{half_up, spread};
use crate::pricing::shipping::ShippingMethod;
use crate::pricing::{Item, Percent};

/// A set of lines, one bit for each. It iterates over their positions.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(super) struct Lines([u128; MAX_LINES.div_ceil(BITS)]);

const BITS: usize = u128::BITS as usize;

impl Lines {
    pub fn of(positions: impl Iterator<Item = usize>) -> Self {
        let mut lines = Self::default();
        positions.for_each(|at| lines.0[at / BITS] |= 1 << (at % BITS));
        lines
    }

    pub fn units(self, items: &[Item<'_>]) -> i64 {
        self.map(|at| i64::from(items[at].quantity)).sum()
    }

    fn has(self, at: usize) -> bool {
        self.0[at / BITS] >> (at % BITS) & 1 == 1
    }

    fn union(self, other: Self) -> Self {
        Self(std::array::from_fn(|word| self.0[word] | other.0[word]))
    }
}

impl Iterator for Lines {
    type Item = usize;

    fn next(&mut self) -> Option<usize> {
        let (word, bits) = self.0.iter_mut().enumerate().find(|(_, bits)| **bits != 0)?;
        let at = word * BITS + bits.trailing_zeros() as usize;
        *bits &= *bits - 1;
        Some(at)
    }
}

/// A promotion whose conditions a cart meets.
#[derive(Debug)]
pub(super) struct Discount<'a> {
    pub promotion: &'a Promotion,
    /// Its position among the cart's results.
    pub position: usize,
    pub items: &'a [Item<'a>],
    /// The eligible lines.
    pub lines: Lines,
    /// The lines whose units a set may reduce.
    pub rewards: Lines,
    pub percent: Percent,
    /// Its amount in the cart's currency.
    pub amount: Option<i64>,
}

impl Discount<'_> {
    pub fn class(&self) -> PromotionClass {
        self.promotion.kind.class()
    }

    /// Returns what a discount on the order or on shipping takes off a sum.
    pub fn off_sum(&self, sum: i64) -> i64 {
        self.percent.of(sum).min(self.amount.unwrap_or(sum))
    }

    /// As [`Discount::off_sum`], for the price of a method. Discounts on the goods can change which one is the cheapest.
    pub fn off_shipping(&self, method: Option<&ShippingMethod>, price: i64) -> i64 {
        if self.promotion.covers(method) { self.off_sum(price) } else { 0 }
    }

    /// Reduces what is left of the lines.
    pub fn take_off(&self, left: &mut [i64]) {
        let for_all_units =
            |at: usize| self.amount.unwrap_or(0).saturating_mul(self.items[at].quantity.into());
        match self.promotion.kind {
            PromotionKind::ProductPrice => {
                // The fixed price is that of the plain product.
                let fields = |at: usize| self.items[at].surcharge * i64::from(self.items[at].quantity);
                self.lines
                    .for_each(|at| left[at] = left[at].min(for_all_units(at).saturating_add(fields(at))))
            }
            PromotionKind::ProductAmount => {
                self.lines.for_each(|at| left[at] -= left[at].min(for_all_units(at)))
            }
            PromotionKind::ProductPercentage | PromotionKind::QuantityTiers => {
                self.lines.for_each(|at| left[at] -= self.percent.of(left[at]))
            }
            PromotionKind::BuyXGetY => self.take_off_sets(left),
            PromotionKind::OrderPercentage | PromotionKind::OrderAmount => {
                let weights: Vec<i64> = self.lines.map(|at| left[at]).collect();
                let shares = spread(self.off_sum(weights.iter().sum()), &weights);
                self.lines.zip(shares).for_each(|(at, share)| left[at] -= share);
            }
            PromotionKind::FreeShipping => {}
        }
    }

    /// Returns the number of whole sets. A unit counts once: as bought, or as reduced.
    pub fn sets(&self) -> i64 {
        let (buy, get) = self.set();
        let all = self.lines.union(self.rewards).units(self.items);
        let sets = (self.lines.units(self.items) / buy)
            .min(self.rewards.units(self.items) / get)
            .min(all / (buy + get));
        self.promotion.max_sets.map_or(sets, |most| sets.min(most.into()))
    }

    fn set(&self) -> (i64, i64) {
        let units = |units: Option<u32>| i64::from(units.unwrap_or(1).max(1));
        (units(self.promotion.buy), units(self.promotion.get))
    }

    /// Reduces the cheapest units, and spreads the saving over all units of the sets. So each has its true value for tax
    /// and refunds.
    fn take_off_sets(&self, left: &mut [i64]) {
        let quantity = |at: usize| i64::from(self.items[at].quantity);
        let mut cheapest_first: Vec<usize> = self.lines.union(self.rewards).collect();
        cheapest_first.sort_by(|a, b| (left[*a] * quantity(*b)).cmp(&(left[*b] * quantity(*a))));
        let sets = self.sets();
        let (buy, get) = self.set();
        let mut to_buy = sets * buy;
        let mut to_get = sets * get;
        let mut spare = self.lines.units(self.items) - to_buy;
        let mut in_sets = vec![0; left.len()];
        let mut reduced = 0;
        for at in cheapest_first.iter().copied().filter(|at| self.rewards.has(*at)) {
            let mut units = quantity(at).min(to_get);
            if self.lines.has(at) {
                units = units.min(spare);
                spare -= units;
            }
            to_get -= units;
            in_sets[at] = units;
            reduced += half_up(left[at], units, quantity(at));
        }
        for at in cheapest_first.iter().copied().rev().filter(|at| self.lines.has(*at)) {
            let units = (quantity(at) - in_sets[at]).min(to_buy);
            to_buy -= units;
            in_sets[at] += units;
        }
        let values: Vec<i64> =
            (0..left.len()).map(|at| half_up(left[at], in_sets[at], quantity(at))).collect();
        for (left, share) in left.iter_mut().zip(spread(self.percent.of(reduced), &values)) {
            *left -= share;
        }
    }
}
