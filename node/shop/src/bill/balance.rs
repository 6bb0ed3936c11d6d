//! How much of a bill is settled, and what has gone back to the buyer.
//!
//! An invoice is for 104.90. The buyer pays 50.00, and returns goods for 20.00. That leaves 34.90.

use serde::Serialize;

use crate::order::{Order, Status};
use crate::payment::{Provider, Purpose, RefundState, has_failed_refund, is_wanted, still_owed};

/// Amounts are in minor units. The first five add up to the bill's total. They are 0 for an order that is canceled or expired.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize)]
pub struct Balance {
    /// What price reductions and tax corrections have taken off before it was paid.
    pub adjusted: i64,
    /// The same for returns. On the new order of an exchange, it includes what the returned items have paid.
    pub returned: i64,
    pub gift_cards: Vec<i64>,
    pub paid: i64,
    /// A write-off does not lower it, because it does not waive the claim.
    pub unpaid: i64,
    /// The part of `unpaid` that the shop asks for.
    pub due: i64,
    /// What the order's own returns have taken off before it was paid.
    pub credited_for_returns: i64,
    /// What the shop has received, less lost disputes and the refunds that have not failed.
    pub net_payment: i64,
    /// What has left the shop, or is on a gift card.
    pub refunded: i64,
    /// Refunds that are in flight, that staff have to send, or that have failed and are still owed.
    pub to_refund: i64,
    /// What has paid for the new order of an exchange.
    pub exchanged: i64,
    /// What an exchange has passed back to the first order, whose bill says whether it has left.
    pub passed_back: i64,
}

impl Balance {
    pub fn of(order: &Order) -> Self {
        let credited_for_returns = order.credited_for_returns();
        let adjusted = order.credited() - credited_for_returns;
        let mut balance = Self {
            due: if is_wanted(order) { order.due() } else { 0 },
            credited_for_returns,
            net_payment: order.captured() - order.refunding() - order.lost(),
            ..Self::default()
        };
        if !matches!(order.status, Status::Canceled | Status::Expired) {
            balance.divide_total(order, adjusted);
        }
        balance.add_refunds(order);
        balance
    }

    /// Payments can exceed a total that has fallen since. The excess is among the refunds.
    fn divide_total(&mut self, order: &Order, adjusted: i64) {
        self.unpaid = order.unpaid().max(0);
        let mut settled = order.totals.total - self.unpaid;
        let mut take = |amount: i64| {
            let part = amount.min(settled).max(0);
            settled -= part;
            part
        };
        let exchanges = order.attempts.iter().filter(|attempt| attempt.of_return().is_some());
        let by_exchange: i64 = exchanges.map(|attempt| attempt.captured).sum();
        self.adjusted = take(adjusted);
        self.returned = take(order.credited() - self.adjusted + by_exchange);
        let cards = order.attempts.iter().filter(|attempt| attempt.provider == Provider::GiftCard);
        self.gift_cards = cards.map(|card| take(card.captured)).collect();
        self.paid = settled;
    }

    fn add_refunds(&mut self, order: &Order) {
        for refund in &order.refunds {
            let sum = match refund.state {
                RefundState::Failed | RefundState::Canceled => continue,
                _ if order.has_passed_back(refund) => &mut self.passed_back,
                _ if refund.to_order().is_some() => &mut self.exchanged,
                RefundState::Succeeded => &mut self.refunded,
                RefundState::Created | RefundState::Sending | RefundState::Pending | RefundState::Unknown => {
                    &mut self.to_refund
                }
            };
            *sum += refund.amount;
        }
        if has_failed_refund(order) {
            self.to_refund += still_owed(order).iter().map(Purpose::total).sum::<i64>();
        }
    }
}
