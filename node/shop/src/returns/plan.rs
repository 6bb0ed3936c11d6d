//! Computes what a received return is worth, and where that value goes.

use crate::codes::Code;
use crate::detail;
use crate::ids::ReturnId;
use crate::money::Money;
use crate::order::{Order, Totals};
use crate::payment::{self, CreditSource, Payout, Provider, Purpose, RefundReason, RefundedLine};
use crate::pricing::spread;
use crate::rejection::Rejection;
use crate::replay::refunds::returns::Matches;
use crate::returns::ReturnRefund;

/// Amounts are in minor units, with tax.
///
/// `items.total + shipping − deduction − refunded_before = credit + exchanged + refund`.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Plan {
    /// What was paid for the units.
    pub items: Totals,
    /// The received units that staff have refunded on the order itself, and that `items` leaves out.
    pub units_refunded_before: u32,
    pub shipping: i64,
    pub deduction: i64,
    /// What does not go back, because an earlier refund or a dispute has returned it, or may have.
    pub refunded_before: i64,
    /// The part of `refunded_before` that waits for an answer or for a dispute.
    pub waiting: i64,
    /// The part that lowers what is due.
    pub credit: i64,
    /// The part that pays for the new order of an exchange.
    pub exchanged: i64,
    /// The total of that order.
    pub exchange_total: i64,
    /// The provider and the amount of each payment from which the rest is refunded.
    pub refunds: Vec<(Provider, i64)>,
    /// What all of it is for.
    pub(crate) purpose: Purpose,
    /// Only below active version 12.
    pub(crate) matches: Matches,
}

impl Plan {
    /// `exchange_total` is 0 without an exchange.
    pub(crate) fn of(
        order: &Order,
        id: ReturnId,
        refund: &ReturnRefund,
        exchange_total: i64,
        active_version: u32,
    ) -> Result<Self, Rejection> {
        let one = order.find_return(id)?;
        let deduction = refund.deduction;
        let money = |minor| Money::new(minor, order.currency);
        let mut plan = Self { deduction, exchange_total, ..Self::default() };
        let mut lines = Vec::new();
        for line in &one.lines {
            let quantity = order.units_to_refund(id.position(), line.line);
            plan.units_refunded_before += line.received - quantity;
            if quantity > 0 {
                order.check_reduced(line.line)?;
                let value = payment::value_of(order, line.line, quantity);
                plan.items = plan.items.plus(value).unwrap_or(plan.items);
                lines.push(RefundedLine {
                    line: line.line,
                    quantity,
                    amount: value.total,
                    is_removed: false,
                });
            }
        }
        let is_withdrawn = one.withdrawn_at.is_some() || order.has_withdrawal;
        let units = Vec::from_iter(lines.iter().map(|line| (line.line, line.quantity)));
        plan.shipping = refund.shipping.unwrap_or(if is_withdrawn { order.delivery_with(&units) } else { 0 });
        if !(0..=order.refundable_shipping()).contains(&plan.shipping) {
            let detail = detail!(
                "at most {left} of the shipping charge can be refunded",
                left = money(order.refundable_shipping())
            );
            return Err(Rejection::at(Code::AmountExceeded, "/refund/shipping", detail));
        }
        if !(0..=plan.items.total).contains(&deduction) {
            let detail = detail!("at most {most} can be deducted", most = money(plan.items.total));
            return Err(Rejection::at(Code::AmountExceeded, "/refund/deduction", detail));
        }
        if order.unpaid() > 0 {
            payment::check_at_rest(id.order(), order)?;
        }
        if order.account.is_none() {
            plan.matches = plan.divide_without_account(order, lines, active_version);
            return Ok(plan);
        }
        // What the shop keeps comes off each line in proportion, so it stays under that line's tax rate.
        let shares = spread(deduction, &Vec::from_iter(lines.iter().map(|line| line.amount)));
        lines.iter_mut().zip(shares).for_each(|(line, share)| line.amount -= share);
        let reason = Some(RefundReason::Returned);
        plan.purpose = Purpose { lines, shipping: plan.shipping, reason, ..Purpose::default() };
        let payout = plan.credit_to(&mut order.clone(), id);
        Ok(Self {
            refunded_before: plan.purpose.total() - payout.off_due - payout.amount,
            waiting: payout.waiting,
            credit: payout.off_due,
            exchanged: payout.exchanged(),
            refunds: payout.refunds(order),
            ..plan
        })
    }

    pub(super) fn credit_to(&self, order: &mut Order, id: ReturnId) -> Payout {
        let before = order.balance();
        order.credit(CreditSource::Return(id.position() as u8), self.purpose.clone());
        Payout::since(&before, order).exchanging(order, self.exchange_total)
    }

    /// Returns what goes back to the customer.
    pub fn refund(&self) -> i64 {
        self.refunds.iter().map(|(_, amount)| amount).sum()
    }

    /// Returns what goes back to the customer, or off what is due. Staff confirm this amount.
    pub fn amount(&self) -> i64 {
        self.credit + self.refund()
    }
}
