//! A posting is an amount for one subject that is taxed in one way.
//!
//! Coffee at 7 % and a mug at 19 % are shipped for 4.90. That makes four postings: the coffee, the mug, 2.67 of shipping at
//! 7 %, and 2.23 of shipping at 19 %.

use serde::{Deserialize, Serialize};

use crate::pricing::tax::TaxReason;
use crate::pricing::{half_up, spread};

/// What an amount is for. Append-only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Subject {
    /// The line at this position of the order.
    Item(u16),
    Shipping,
    /// What the shop has given up or lost without naming an item. It lowers the sale, so it is negative.
    Goodwill,
}

/// A way of being taxed.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Class {
    pub reason: Option<TaxReason>,
    /// Positions in the `taxes` of the order's breakdown, which only grow. A position beyond them stands for a tax that an
    /// external provider has charged and not named.
    pub taxes: Vec<u16>,
}

/// Amounts are in minor units. They are positive if the buyer owes more.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Posting {
    pub subject: Subject,
    pub class: Class,
    pub units: i64,
    pub net: i64,
    /// One for each tax of the class.
    pub taxes: Vec<i64>,
}

impl Posting {
    pub(super) fn untaxed(subject: Subject, reason: Option<TaxReason>, units: i64, net: i64) -> Self {
        Self { subject, class: Class { reason, taxes: Vec::new() }, units, net, taxes: Vec::new() }
    }

    pub fn tax(&self) -> i64 {
        self.taxes.iter().sum()
    }

    pub fn total(&self) -> i64 {
        self.net + self.tax()
    }

    pub(crate) fn has_amount(&self) -> bool {
        self.net != 0 || self.taxes.iter().any(|tax| *tax != 0)
    }

    /// Returns a part of this posting with the given total, which includes `tax`.
    pub(crate) fn part(&self, units: i64, total: i64, tax: i64) -> Self {
        let taxes = spread(tax, &self.taxes);
        let net = total - taxes.iter().sum::<i64>();
        Self { subject: self.subject, class: self.class.clone(), units, net, taxes }
    }

    /// Adds another posting of the same class, multiplied by `factor`.
    fn add(&mut self, other: &Self, factor: i64) {
        self.units += other.units * factor;
        self.net += other.net * factor;
        self.taxes.iter_mut().zip(&other.taxes).for_each(|(tax, other)| *tax += other * factor);
    }

    pub(crate) fn times(&self, factor: i64) -> Self {
        let mut product = self.clone();
        product.add(self, factor - 1);
        product
    }
}

/// Adds a posting, multiplied by `factor`, to the sum with its subject and class.
pub fn post(sums: &mut Vec<Posting>, posting: &Posting, factor: i64) {
    match sums.iter_mut().find(|sum| sum.subject == posting.subject && sum.class == posting.class) {
        Some(sum) => sum.add(posting, factor),
        None => sums.push(posting.times(factor)),
    }
}

/// Returns the postings that lead from `before` to `after`, sorted by subject.
pub fn difference(before: &[Posting], mut after: Vec<Posting>) -> Vec<Posting> {
    before.iter().for_each(|posting| post(&mut after, posting, -1));
    after.retain(|posting| posting.units != 0 || posting.has_amount());
    after.sort_by_key(|posting| posting.subject);
    after
}

/// Returns the sum of each class, under one subject.
pub fn by_class(postings: &[Posting], subject: Subject) -> Vec<Posting> {
    let mut sums = Vec::new();
    for posting in postings {
        post(&mut sums, &Posting { subject, units: 0, ..posting.clone() }, 1);
    }
    sums
}

pub fn total(postings: &[Posting]) -> i64 {
    postings.iter().map(Posting::total).sum()
}

/// Returns parts of the postings, in proportion, that add up to an amount. The amount is at most their total.
pub(super) fn shares(postings: &[Posting], amount: i64) -> Vec<Posting> {
    let totals = Vec::from_iter(postings.iter().map(Posting::total));
    let shares = postings.iter().zip(spread(amount, &totals));
    shares.map(|(whole, share)| whole.part(0, share, half_up(whole.tax(), share, whole.total()))).collect()
}
