//! The values that a parcel declares. They come from the ledger, like those of the invoice that travels with it.

use shop::ledger::{self, Posting, Subject};
use shop::order::Order;

/// Amounts are in minor units, without tax.
pub(super) struct Values<'a> {
    order: &'a Order,
    balance: Vec<Posting>,
}

impl<'a> Values<'a> {
    pub fn of(order: &'a Order) -> Self {
        let balance = ledger::balance(&ledger::entries(order));
        Self { order, balance: ledger::without_gift_cards(order, balance) }
    }

    /// Returns what the buyer pays for units of a line. A reduction that names no item comes off all in proportion.
    pub fn of_units(&self, line: u16, units: i64) -> i64 {
        let items = self.net(|subject| matches!(subject, Subject::Item(_)));
        let reduced = items + self.net(|subject| subject == Subject::Goodwill);
        let of_line = share(self.net(|subject| subject == Subject::Item(line)), reduced, items);
        let paid = share(of_line, units, self.units(line));
        // A gift has a value for customs too.
        if paid > 0 { paid } else { self.order.lines[usize::from(line)].unit_price * units }
    }

    /// Returns the share of the shipping charge for a parcel with goods of this value.
    pub fn freight(&self, value: i64) -> i64 {
        let goods = (0..).zip(&self.order.lines).filter(|(_, line)| line.needs_fulfilment());
        let all: i64 = goods.map(|(line, _)| self.of_units(line, self.units(line))).sum();
        share(self.net(|subject| subject == Subject::Shipping), value.min(all), all)
    }

    fn net(&self, counts: impl Fn(Subject) -> bool) -> i64 {
        self.balance.iter().filter(|posting| counts(posting.subject)).map(|posting| posting.net).sum()
    }

    fn units(&self, line: u16) -> i64 {
        self.balance
            .iter()
            .filter(|posting| posting.subject == Subject::Item(line))
            .map(|posting| posting.units)
            .sum()
    }
}

fn share(amount: i64, part: i64, whole: i64) -> i64 {
    let whole = i128::from(whole.max(1));
    ((i128::from(amount) * i128::from(part) + whole / 2) / whole) as i64
}
