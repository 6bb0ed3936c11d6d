//! The statuses that are computed from an order and never stored.

use crate::money::Money;
use crate::order::{FulfilmentStatus, Order, PaymentStatus, Status};
use crate::payment::{Provider, Refund, RefundCause, RefundState, State};
use crate::user::ascii_email;

impl Order {
    /// Returns the payment status.
    pub fn payment_status(&self) -> PaymentStatus {
        if self.disputes().any(|dispute| dispute.status.is_adverse()) {
            return PaymentStatus::Disputed;
        }
        let captured = self.captured();
        // What gift cards or a return have paid does not hide the payment of the rest.
        let by_credit = self.attempts.iter().filter(|attempt| attempt.is_store_credit());
        let is_rest_pending =
            self.open_attempt().is_some_and(|(_, attempt)| attempt.provider != Provider::Manual)
                && by_credit.map(|attempt| attempt.captured).sum::<i64>() == captured
                && self.refunds.is_empty();
        if captured > 0 && !is_rest_pending {
            let succeeded = self.refunds.iter().filter(|refund| refund.state == RefundState::Succeeded);
            let refunded: i64 = succeeded.clone().map(|refund| refund.amount).sum();
            let excess: i64 = succeeded.map(|refund| self.excess_in(refund)).sum();
            return if self.balance_due().is_some() {
                PaymentStatus::PartiallyPaid
            } else if refunded >= captured {
                PaymentStatus::Refunded
            } else if refunded > excess {
                PaymentStatus::PartiallyRefunded
            } else if self.unpaid() <= 0 {
                PaymentStatus::Paid
            } else {
                PaymentStatus::PartiallyPaid
            };
        }
        match self.open_attempt().map(|(_, attempt)| (attempt.state, attempt.provider)) {
            None | Some((State::Created, Provider::Manual)) => PaymentStatus::None,
            Some((State::Authorized | State::Capturing | State::Voiding, _)) => PaymentStatus::Authorized,
            Some(_) => PaymentStatus::Processing,
        }
    }

    /// Returns the minor units of a refund that only give back an overpayment, also by repeating a failed refund.
    fn excess_in(&self, refund: &Refund) -> i64 {
        let is_excess = |refund: &Refund| refund.cause == RefundCause::PaidTwice;
        if is_excess(refund) {
            return refund.amount;
        }
        let repeats = refund.repeats.iter().flatten();
        let of_excess = repeats.filter(|(at, _)| self.refunds.get(usize::from(*at)).is_some_and(is_excess));
        of_excess.map(|(_, part)| part.total()).sum()
    }

    /// Returns the fulfilment status, from shipments and deliveries.
    pub fn fulfilment_status(&self) -> FulfilmentStatus {
        let delivered = self.shipments().all(|(_, fulfilment)| fulfilment.delivered_at.is_some());
        match (self.any_shipped(), self.all_shipped()) {
            (false, _) => FulfilmentStatus::Unfulfilled,
            (true, false) if !self.any_goods_shipped() => FulfilmentStatus::Unfulfilled,
            (true, false) => FulfilmentStatus::Partial,
            (true, true) if delivered => FulfilmentStatus::Delivered,
            (true, true) => FulfilmentStatus::Fulfilled,
        }
    }

    /// Returns whether an open order has goods left to ship whose money has gone back, or is on its way back.
    pub fn has_refunded_goods_left(&self) -> bool {
        if (self.refunds.is_empty() && self.credits().is_empty())
            || self.status != Status::Open
            || self.cancel_wanted
        {
            return false;
        }
        // A refund does not always name all items: a part of the money may have gone back as goodwill.
        let keeps_nothing = self.totals.total > 0 && self.is_paid() && self.refunding() >= self.captured();
        (0..=u16::MAX).zip(&self.lines).any(|(position, line)| {
            let is_covered = self.refunded_units(position) > line.shipped()
                && self.refunded_amount(position) >= line.total;
            !line.is_gift_card() && line.outstanding() > 0 && (keeps_nothing || is_covered)
        })
    }

    /// Returns the amount that the customer still has to pay by a manual payment.
    pub fn manual_payment_due(&self) -> Option<Money> {
        let (_, attempt) = self.open_attempt()?;
        (attempt.provider == Provider::Manual && attempt.amount > 0)
            .then(|| Money::new(attempt.amount, self.currency))
    }

    /// Returns whether the order is paid with test money, or has tried nothing else.
    pub fn is_test(&self) -> bool {
        let mut tests =
            self.attempts.iter().filter(|attempt| attempt.provider == Provider::Sandbox || attempt.is_test);
        let has_no_other = tests.clone().count() == self.attempts.len();
        self.is_test_exchange
            || tests
                .any(|attempt| has_no_other || !matches!(attempt.state, State::Declined | State::Canceled))
    }

    /// Returns whether the order is paid, and was not free. Anybody can place other orders with any address and text.
    pub fn is_paid_with_money(&self) -> bool {
        self.is_paid() && self.captured() > 0
    }

    /// Returns whether the order has this email address, and [`Order::is_paid_with_money`].
    pub fn is_paid_by(&self, email: &str) -> bool {
        self.is_paid_with_money()
            && self.personal.as_ref().is_some_and(|buyer| {
                ascii_email(&buyer.reveal().email).eq_ignore_ascii_case(&ascii_email(email))
            })
    }

    /// Returns whether the whole total is captured. A free order is paid at once.
    pub fn is_paid(&self) -> bool {
        self.due() <= 0
    }
}
