//! The one balance of an order: the money that the shop holds, less the sale after all credits.
//!
//! A buyer has paid 100.00, and staff refund 20.00 in the provider's dashboard. Goods worth 45.00 come back. The shop owes 25.00
//! either way, and sends that. Another 20.00 wait: they are owed only if the first refund was goodwill.

use crate::ids::OrderId;
use crate::order::Order;
use crate::payment::{Attempt, CreditSource, Purpose, payment_of, payout};
use crate::replay::refunds as old;
use crate::table;
use crate::tables::Present;
use crate::version::BALANCE_SINCE;

table!(
    /// Orders whose money waits for an answer by staff, or for the end of a dispute.
    WaitingBalances: OrderId => Present,
    audit: None, secrets: None, files: None, personal: None;
);

/// Amounts are in minor units, and at least 0.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Balance {
    /// What should have gone back, and has no refund on its way. Outside a command, that means that a refund has failed.
    pub owed: i64,
    /// What goes back only if the unexplained refunds were goodwill, or if the open disputes are won.
    pub waiting: i64,
    /// The refunds from the provider's dashboard of which staff have yet to say what they were for.
    pub unexplained: i64,
    /// What the bank holds for disputes that are not decided.
    pub disputed: i64,
    /// Whether the shop or its books depend on an answer about `unexplained`.
    pub needs_answer: bool,
    /// The balance itself, without the disputed money. Below 0, the buyer has paid less than the sale.
    pub(super) net: i64,
    pub(super) unpaid: i64,
}

impl Balance {
    pub fn is_waiting(&self) -> bool {
        self.waiting > 0 || self.needs_answer
    }
}

impl Order {
    pub fn balance(&self) -> Balance {
        if self.account.is_none() {
            return self.at_version(BALANCE_SINCE).balance();
        }
        let lost = self.lost();
        let disputed = self.attempts.iter().map(Attempt::withdrawn).sum::<i64>() - lost;
        let held = self.captured() - lost - self.refunding();
        // What was too little to charge counts as paid, but is not refunded.
        let sale = (self.sale() - (self.settled() - self.captured())).max(0);
        let mut net = held - disputed - sale;
        if storage::planted!("refund-paid-twice") {
            net += self.paid_in_advance();
        }
        let unexplained: i64 = self.questions().map(|refund| refund.amount).sum();
        let owed = net.min(payout::room(self)).max(0);
        let waiting = ((held - (sale - unexplained).max(0)).min(self.refundable()) - owed).max(0);
        Balance {
            owed,
            waiting,
            unexplained,
            disputed,
            needs_answer: self.questions().any(|refund| waiting > 0 || !refund.is_booked),
            net,
            unpaid: if self.is_ended() { 0 } else { self.unpaid().max(0) },
        }
    }

    /// Returns the balance, unless nothing is owed, waiting, unexplained or disputed.
    pub fn open_balance(&self) -> Option<Balance> {
        // Nearly every order has neither, and one without an account would be copied.
        if self.refunds.is_empty() && self.disputes().next().is_none() {
            return None;
        }
        Some(self.balance()).filter(|it| it.owed + it.waiting + it.unexplained + it.disputed > 0)
    }

    /// As [`Order::due`], with what is written off. The shop asks only for what is due whatever the unexplained refunds were for.
    pub fn unpaid(&self) -> i64 {
        if self.account.is_none() || self.is_ended() {
            return old::settle::unpaid(self);
        }
        let sale = self.sale();
        (sale - self.settled() + self.explained_refunds()).min(sale)
    }

    /// Returns the minor units that were or will be refunded, without those from the dashboard whose credit may still come.
    pub(crate) fn explained_refunds(&self) -> i64 {
        self.refunding() - self.paid_in_advance()
    }

    /// Returns whether a credit has not gone back because the bank has, or may keep, that money.
    pub(crate) fn has_disputed_credit(&self) -> bool {
        self.attempts.iter().any(|attempt| attempt.withdrawn() > 0) && -self.unpaid() > self.balance().owed
    }

    /// Returns the minor units by which credits have lowered what was due, instead of being refunded.
    pub fn credited(&self) -> i64 {
        if self.account.is_none() || self.is_ended() {
            return old::settle::credited(self);
        }
        (self.totals.total - self.unpaid().max(0) - self.settled())
            .min(self.totals.total - self.sale())
            .max(0)
    }

    /// Returns the part of [`Order::credited`] that is for returns.
    pub(crate) fn credited_for_returns(&self) -> i64 {
        let adjusted: i64 = self.adjustments.iter().map(|adjustment| adjustment.credit.total()).sum();
        let rest = self.credited() - adjusted;
        if self.account.is_none() || self.is_ended() {
            return rest;
        }
        let returns = self.credits().iter().filter(|credit| matches!(credit.source, CreditSource::Return(_)));
        rest.min(returns.map(|credit| credit.amount()).sum()).max(0)
    }

    /// Returns what the sale is worth in the ledger: less than [`Order::sale`] after a lost dispute or a write-off.
    pub(crate) fn booked_value(&self) -> i64 {
        let returned = self.explained_refunds() + self.lost();
        let kept = if returned >= self.captured() { 0 } else { self.settled() - returned };
        let advance = self.booked_in_advance();
        (self.sale() - advance).min((kept - advance).max(0) + self.due().max(0)).max(0)
    }

    /// Returns the minor units by which the ledger's sale exceeds the money that is kept or due.
    #[cfg(any(test, feature = "testing"))]
    pub fn uncredited(&self) -> i64 {
        let order = self.at_version(BALANCE_SINCE);
        let kept = order.settled() - order.lost() - order.refunding();
        (order.booked_value() - order.due().max(0) - kept).clamp(0, order.refunding())
    }

    /// Returns the captured minor units that neither a refund nor a lost dispute has taken.
    pub fn refundable(&self) -> i64 {
        (0..self.attempts.len()).map(|position| super::settle::refundable_of(self, position)).sum()
    }

    pub(super) fn settled(&self) -> i64 {
        self.attempts.iter().map(Attempt::settled).sum()
    }

    pub(crate) fn lost(&self) -> i64 {
        self.attempts.iter().map(Attempt::lost).sum()
    }
}

/// Returns, for each refund of the order, the part that has failed and that the buyer is still owed.
pub fn still_owed(order: &Order) -> Vec<Purpose> {
    if order.account.is_none() {
        return old::repetition::still_owed(order);
    }
    failed_parts(order, order.balance().owed)
}

/// Divides up to `owed` minor units among the failed refunds that no later one has repeated, newest first.
pub(super) fn failed_parts(order: &Order, mut owed: i64) -> Vec<Purpose> {
    let mut debts = vec![Purpose::default(); order.refunds.len()];
    for (at, refund) in order.refunds.iter().enumerate().rev().filter(|(_, refund)| refund.has_failed()) {
        let repeats = order.refunds.iter().flat_map(|later| later.repeats.iter().flatten());
        let repeats = repeats.filter(|(failed, _)| usize::from(*failed) == at);
        let repeated: i64 = repeats.map(|(_, part)| part.total()).sum();
        let mut label = refund.purpose.clone().unwrap_or_default();
        label.take(repeated);
        debts[at] = label.take((refund.amount - repeated).clamp(0, owed));
        owed -= debts[at].total();
    }
    debts
}

/// Returns the minor units of an attempt that should have been refunded and were not.
pub fn not_given_back(order: &Order, position: usize) -> i64 {
    if !has_failed_refund(order) {
        return 0;
    }
    let debts = order.refunds.iter().zip(still_owed(order));
    debts.filter(|(refund, _)| payment_of(refund) == position).map(|(_, debt)| debt.total()).sum()
}

/// Returns whether the order has money that should have been refunded and was not.
pub fn has_failed_refund(order: &Order) -> bool {
    // Nearly every order has no refund at all.
    if order.refunds.is_empty() {
        return false;
    }
    match order.account {
        Some(_) => order.balance().owed > 0,
        None => {
            order.refunds.iter().any(|refund| refund.has_failed())
                && still_owed(order).iter().any(|debt| debt.total() > 0)
        }
    }
}
