//! What the documents of an order add up to.

use serde::{Deserialize, Serialize};

use crate::ids::{InvoiceId, OrderId};
use crate::invoice::{InvoiceSettings, IssueOn};
use crate::order::Order;
use crate::pricing::spread;
use crate::pricing::tax::TaxReason;
use crate::table;

table!(
    /// The ledger of each order that has an invoice.
    Ledgers, INVOICE_LEDGERS, OrderId => Ledger
);

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Ledger {
    /// Oldest first.
    pub documents: Vec<InvoiceId>,
    /// How many of the documents were canceled and replaced, or cancel others.
    pub replaced: u16,
    /// The settings at the first invoice hold for the order.
    pub by_shipment: bool,
    pub is_test: bool,
    /// The number of the order's lines that are invoiced whether they have shipped or not.
    pub whole_lines: u8,
    /// The number of refunds that the order had at the last document.
    pub refunds: u8,
    /// Invoices minus credit notes.
    pub entries: Vec<Entry>,
}

storage::versioned!(Ledger, 1);

impl Ledger {
    pub(super) fn new(settings: &InvoiceSettings, order: &Order) -> Self {
        Self {
            documents: Vec::new(),
            replaced: 0,
            by_shipment: settings.issue_on == IssueOn::Shipment,
            is_test: settings.separate_test_orders && order.is_test(),
            whole_lines: 0,
            refunds: 0,
            entries: Vec::new(),
        }
    }
}

/// What an amount is for. Append-only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Subject {
    /// The line at this position of the order.
    Item(u8),
    Shipping,
    /// Its amounts are negative.
    Goodwill,
}

/// A way of being taxed.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Class {
    pub reason: Option<TaxReason>,
    /// Positions in the `taxes` of the order's breakdown, which only grow.
    pub taxes: Vec<u16>,
}

/// An amount in minor units.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Entry {
    pub subject: Subject,
    pub class: Class,
    pub units: i64,
    pub net: i64,
    /// One for each tax of the class.
    pub taxes: Vec<i64>,
}

impl Entry {
    pub(super) fn tax(&self) -> i64 {
        self.taxes.iter().sum()
    }

    pub(super) fn total(&self) -> i64 {
        self.net + self.tax()
    }

    /// Returns a part of this entry that has this total, of which so much is tax.
    pub(super) fn part(&self, units: i64, total: i64, tax: i64) -> Self {
        let taxes = spread(tax, &self.taxes);
        Self { units, net: total - taxes.iter().sum::<i64>(), taxes, ..self.clone() }
    }

    /// Adds another entry of the same class, so many times.
    pub(super) fn add(&mut self, other: &Self, factor: i64) {
        self.units += other.units * factor;
        self.net += other.net * factor;
        self.taxes.iter_mut().zip(&other.taxes).for_each(|(tax, other)| *tax += other * factor);
    }

    pub(super) fn times(&self, factor: i64) -> Self {
        let mut product = self.clone();
        product.add(self, factor - 1);
        product
    }
}

/// Adds an entry so many times to the one with its subject and class.
pub(super) fn post(entries: &mut Vec<Entry>, entry: &Entry, factor: i64) {
    match entries.iter_mut().find(|known| known.subject == entry.subject && known.class == entry.class) {
        Some(known) => known.add(entry, factor),
        None => entries.push(entry.times(factor)),
    }
}

/// Returns the sum of each class, under one subject.
pub(super) fn by_class(entries: &[Entry], subject: Subject) -> Vec<Entry> {
    let mut sums = Vec::new();
    for entry in entries {
        post(&mut sums, &Entry { subject, units: 0, ..entry.clone() }, 1);
    }
    sums
}

pub(super) fn total(entries: &[Entry]) -> i64 {
    entries.iter().map(Entry::total).sum()
}
