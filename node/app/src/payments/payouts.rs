//! Says where the money of a planned change goes. Every preview takes its figures from here.

use shop::Money;
use shop::ids::OrderId;
use shop::order::Order;
use shop::payment::{Payout, Provider, final_refunds};
use shop::version::BALANCE_SINCE;
use shopnode_api_types::payment::{PayoutView, PlannedRefund};
use storage::{Fault, ReadBytes};

/// What a plan gives back on its own order, in minor units.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Planned<'a> {
    pub refunds: &'a [(Provider, i64)],
    pub withheld: i64,
    /// The part of `withheld` that waits.
    pub waiting: i64,
    /// What pays for an exchange before the refunds.
    pub exchanged: i64,
}

impl Planned<'_> {
    /// Follows the refunds of an exchange's order to the payments of the first one, which may withhold more.
    pub fn follow(
        self,
        read: &dyn ReadBytes,
        (id, order): (OrderId, &Order),
        active_version: u32,
    ) -> Result<PayoutView, Fault> {
        let found = final_refunds(read, (id, order), self.refunds, self.exchanged, active_version)?;
        let sent = sum(&found.refunds);
        let waiting = self.waiting + found.waiting;
        let withheld = self.withheld + (sum(self.refunds) - sent).max(0);
        let money = |amount| Money::new(amount, order.currency);
        let unless_zero = |amount: i64| (amount > 0).then(|| money(amount));
        let refund =
            |&(provider, amount): &(Provider, i64)| PlannedRefund { provider, amount: money(amount) };
        Ok(PayoutView {
            refunds: found.refunds.iter().map(refund).collect(),
            sent: unless_zero(sent),
            waiting: unless_zero(waiting),
            covered: unless_zero(withheld - waiting),
        })
    }
}

pub(crate) fn sum(refunds: &[(Provider, i64)]) -> i64 {
    refunds.iter().map(|(_, amount)| amount).sum()
}

/// Returns where the money of a cancellation would go.
///
/// # Errors
/// When the state cannot be read.
pub fn of_cancellation(
    read: &dyn ReadBytes,
    (id, order): (OrderId, &Order),
    payout: &Payout,
) -> Result<PayoutView, Fault> {
    let refunds = payout.refunds(order);
    let planned =
        Planned { refunds: &refunds, withheld: payout.withheld, waiting: payout.waiting, exchanged: 0 };
    planned.follow(read, (id, order), BALANCE_SINCE)
}
