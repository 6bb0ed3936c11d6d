//! What staff see of an order's money before they decide.

use crate::order::Order;
use crate::payment::{Balance, CreditSource, Payout, Purpose, RefundClass};
use crate::version::BALANCE_SINCE;

impl Order {
    /// Returns the balance, unless nothing is owed, waiting, unexplained or disputed.
    pub fn open_balance(&self) -> Option<Balance> {
        // Nearly every order has neither, and one without an account would be copied.
        if self.refunds.is_empty() && self.disputes().next().is_none() {
            return None;
        }
        Some(self.balance()).filter(|it| it.owed + it.waiting + it.unexplained + it.disputed > 0)
    }

    /// Returns what goes back if staff say that the refund at this position was goodwill.
    pub fn payout_of_goodwill(&self, position: usize) -> Payout {
        let mut order = self.at_version(BALANCE_SINCE).into_owned();
        let before = order.balance();
        let found = order.account_mut().outside.iter_mut().find(|it| usize::from(it.refund) == position);
        let Some(refund) = found.filter(|it| it.answer != Some(RefundClass::Goodwill)) else {
            return Payout::default();
        };
        refund.answer = Some(RefundClass::Goodwill);
        let purpose = Purpose { goodwill: refund.amount, ..Purpose::default() };
        order.append_credit(CreditSource::Provider, purpose);
        Payout::since(&before, &order)
    }

    /// Returns the minor units that this edited order does not give back, because the buyer has had them, or may have.
    pub fn withheld_since(&self, before: &Order) -> i64 {
        if self.account.is_some() { Payout::since(&before.balance(), self).withheld } else { 0 }
    }
}
