//! The sentences about money that a command has not given back. What is still open is neither promised nor denied.

use shop::event::Event;
use shop::ids::OrderId;
use shop::order::{Order, Orders};
use shop::payment::{self, RefundClass, RefundOrigin, RefundState};
use storage::{Fault, Read};

use super::Facts;
use super::money::{is_card, is_charged_back};

impl Facts<'_> {
    /// Says what this order has withheld.
    pub(super) fn withheld(&self) -> Result<Vec<String>, Fault> {
        self.withheld_on(&|id| id == self.id)
    }

    /// Says what this command has taken from the order's unsent refunds.
    pub(super) fn lowered(&self) -> Vec<String> {
        let change = |event: &Event| match event {
            Event::Payment(payment::Event::RefundCanceled { amount, .. }) => amount.amount,
            Event::Payment(payment::Event::RefundCreated { refund_id, amount, .. })
                if payment::queries::refund(self.order, *refund_id)
                    .is_some_and(|it| it.origin != RefundOrigin::Provider) =>
            {
                -amount.amount
            }
            _ => 0,
        };
        self.reasons(self.order, self.events.iter().map(change).sum::<i64>().max(0))
    }

    /// Says what the orders before this exchange have withheld.
    pub(super) fn withheld_earlier(&self) -> Result<Vec<String>, Fault> {
        self.withheld_on(&|id| id != self.id)
    }

    fn withheld_on(&self, is_meant: &dyn Fn(OrderId) -> bool) -> Result<Vec<String>, Fault> {
        let mut sentences = Vec::new();
        for event in &self.events {
            if let Event::Payment(payment::Event::RefundWithheld { order_id, amount }) = event
                && is_meant(*order_id)
                && let Some(order) = self.view.get::<Orders>(order_id)?
            {
                sentences.extend(self.reasons(&order, amount.amount));
            }
        }
        Ok(sentences)
    }

    /// Staff may have answered since the event, so only what the order confirms now counts as returned.
    fn reasons(&self, order: &Order, amount: i64) -> Vec<String> {
        let balance = order.balance();
        let waiting = amount.min(balance.waiting);
        let disputed = waiting.min(balance.disputed);
        let lost =
            order.disputes().filter(|dispute| dispute.status.is_lost()).map(|dispute| dispute.amount.amount);
        let charged_back = (amount - waiting).min(lost.sum());
        let covered = (amount - waiting - charged_back).min(refunded_for_items(order));
        let is_by_card = order.attempts.iter().any(|attempt| is_charged_back(attempt) && is_card(attempt));
        let to = self.say(if is_by_card { "to_card" } else { "to_method" }, &[]);
        let parts = [
            ("refund_covered", covered),
            ("refund_charged_back", charged_back),
            ("refund_disputed", disputed),
            ("refund_checking", amount - covered - charged_back - disputed),
        ];
        let parts = parts.into_iter().filter(|(_, part)| *part > 0);
        parts.map(|(name, part)| self.say(name, &[("amount", &self.money(part)), ("to", &to)])).collect()
    }
}

/// Returns the minor units that were refunded at the provider, unless staff have called them goodwill.
fn refunded_for_items(order: &Order) -> i64 {
    let is_goodwill =
        |at| order.outside_refund(at).is_some_and(|it| it.answer == Some(RefundClass::Goodwill));
    let made = order.refunds.iter().enumerate().filter(|(at, refund)| {
        refund.origin == RefundOrigin::Provider && refund.state != RefundState::Failed && !is_goodwill(*at)
    });
    made.map(|(_, refund)| refund.amount).sum()
}
