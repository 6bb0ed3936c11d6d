//! Tells refunds from the other changes of a sale. A refund is value that the buyer has paid and gets back.
//!
//! A shirt at 25.00 is paid, and then swapped for one at 20.00. Of the 25.00 that are taken off, 20.00 pay for the new shirt,
//! and so only lower the sales. The other 5.00 are a refund. A change depends on no later one, so past days keep their figures.

use std::borrow::Cow;

use shop::Timestamp;
use shop::ledger::{self, Entry, Posting, Reason};
use shop::order::{Line, Order};
use shop::payment::Refund;
use shop::pricing::half_up;
use shopnode_api_types::report::TaxFigures;

/// An entry that changes the sale.
pub(crate) struct Change<'a> {
    /// The position of the entry.
    pub position: usize,
    pub at: Timestamp,
    pub reason: Reason,
    /// With tax, and with sold gift cards.
    pub total: i64,
    /// The postings without sold gift cards.
    pub goods: Cow<'a, [Posting]>,
    pub refunded: Share,
}

/// The part of a change, or of a document, that is a refund.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Share {
    part: i64,
    whole: i64,
}

impl Share {
    pub const NONE: Self = Self { part: 0, whole: 1 };
    pub const ALL: Self = Self { part: 1, whole: 1 };

    /// Returns the share that `part` has in `whole`. It has none if their signs differ.
    pub fn between(part: i64, whole: i64) -> Self {
        Self { part: (part * whole.signum()).clamp(0, whole.abs()), whole: whole.abs() }
    }

    pub fn of(self, amount: i64) -> i64 {
        amount.signum() * half_up(amount.abs(), self.part, self.whole)
    }

    /// Divides a change of the net amount and the tax between sales and refunds.
    pub fn tax_figures(self, net: i64, tax: i64) -> TaxFigures {
        let (refunds, refunds_tax) = (-self.of(net), -self.of(tax));
        TaxFigures { sales: net + refunds, sales_tax: tax + refunds_tax, refunds, refunds_tax, net, tax }
    }
}

pub(crate) fn changes<'a>(order: &Order, recorded: &'a [Entry]) -> Vec<Change<'a>> {
    let mut changes = Vec::new();
    let mut unpaid = 0_i64;
    for (position, entry) in recorded.iter().enumerate() {
        if let Some(money) = entry.money.filter(|_| entry.reason == Reason::Payment) {
            unpaid -= money.amount;
        }
        if entry.postings.is_empty() {
            continue;
        }
        let total = ledger::total(&entry.postings);
        if entry.reason == Reason::ItemsAdded {
            // What was paid too much has gone back, so it pays for no later item.
            unpaid = unpaid.max(0);
        }
        let refunded = match entry.reason {
            Reason::Sale
            | Reason::ItemsAdded
            | Reason::TaxCorrection
            | Reason::RateChange
            | Reason::WriteOff
            | Reason::Payment => {
                unpaid += total;
                Share::NONE
            }
            Reason::Refund | Reason::Dispute => Share::ALL,
            _ if total >= 0 && unpaid <= 0 => Share::ALL,
            _ if total >= 0 => Share::NONE,
            _ => {
                let never_paid = unpaid.clamp(0, -total);
                unpaid -= never_paid;
                Share::between(total + never_paid + exchanged(order, &recorded[position + 1..]), total)
            }
        };
        let goods = goods(order, recorded, position);
        changes.push(Change { position, at: entry.at, reason: entry.reason, total, goods, refunded });
    }
    changes
}

/// Returns what the sale is worth after these entries, without sold gift cards.
pub(super) fn balance_of_goods(order: &Order, entries: &[Entry]) -> Vec<Posting> {
    ledger::without_gift_cards(order, ledger::balance(entries))
}

fn goods<'a>(order: &Order, recorded: &'a [Entry], position: usize) -> Cow<'a, [Posting]> {
    if !order.has_gift_cards() {
        return Cow::Borrowed(&recorded[position].postings[..]);
    }
    if order.lines.iter().all(Line::is_gift_card) {
        return Cow::Owned(Vec::new());
    }
    let [before, after] = [position, position + 1].map(|end| balance_of_goods(order, &recorded[..end]));
    Cow::Owned(ledger::difference(&before, after))
}

/// Returns how much of a change has paid for the new order of an exchange. Its money comes first in the `later` entries.
fn exchanged(order: &Order, later: &[Entry]) -> i64 {
    let own = later.iter().take_while(|entry| entry.postings.is_empty());
    let moved = own.filter_map(|entry| {
        let refund = refund_of(order, entry)?;
        (refund.to_order().is_some() && !order.has_passed_back(refund)).then_some(entry.money?.amount)
    });
    // An amount that comes back is a later refund of the new order.
    moved.map(|amount| (-amount).max(0)).sum()
}

/// Returns the refund whose money an entry moves.
pub(crate) fn refund_of<'a>(order: &'a Order, entry: &Entry) -> Option<&'a Refund> {
    let money = entry.money.filter(|_| entry.reason == Reason::Refund)?;
    order.refunds.get(usize::from(money.ordinal).checked_sub(1)?)
}
