//! Computes what a received return is worth, and where that value goes.

use crate::codes::Code;
use crate::detail;
use crate::ids::ReturnId;
use crate::money::Money;
use crate::order::{Order, Totals};
use crate::payment::{self, Provider, Purpose, RefundReason, Refundable, RefundedLine};
use crate::pricing::spread;
use crate::rejection::Rejection;
use crate::returns::ReturnRefund;
use crate::version::{LEDGER_SINCE, PAYMENT_CORRECTIONS_SINCE};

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
    /// What the order no longer has, because refunds that name no items have taken it.
    pub refunded_before: i64,
    /// The part that lowers what is due.
    pub credit: i64,
    /// The part that pays for the new order of an exchange.
    pub exchanged: i64,
    /// The total of that order.
    pub exchange_total: i64,
    /// The provider and the amount of each payment from which the rest is refunded.
    pub refunds: Vec<(Provider, i64)>,
    /// The part of `refunded_before` that an adopted refund has, and that is assigned to these items.
    pub(super) assigned: i64,
    /// The amount by which that refund was found.
    pub(super) matched: i64,
    /// The part of `assigned` that classified refunds pay.
    pub(super) deducted: i64,
    /// What all of it is for.
    pub(super) purpose: Purpose,
    /// As [`Settlement::withheld`](super::Settlement::withheld).
    pub(super) withheld: Purpose,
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
        let due = order.unpaid().max(0);
        if due > 0 {
            payment::check_at_rest(id.order(), order)?;
        }
        let mut payments = Refundable::of(order, active_version);
        let worth = plan.items.total + plan.shipping - deduction;
        let owed = worth - due - exchange_total;
        let items = Purpose { lines: lines.clone(), shipping: plan.shipping, ..Purpose::default() };
        // What the buyer has had back can pay neither for an exchange nor for what is due.
        let deducted = if payments.prefers_classified(owed, &items) { payments.deduct(worth) } else { 0 };
        plan.assigned = if deducted > 0 { deducted } else { owed - payments.after_assigning(owed, &items) };
        // After a tax correction, a refund can pay less than the price that it matches.
        let is_matched = deducted == 0 && plan.assigned > 0 && active_version >= PAYMENT_CORRECTIONS_SINCE;
        plan.matched = if is_matched { owed } else { plan.assigned };
        plan.deducted = deducted;
        let value = (worth - plan.assigned).min(due + payments.left());
        plan.refunded_before = worth - value;
        plan.credit = value.min(due);
        plan.exchanged = exchange_total.min(value - plan.credit);
        payments.reserve(plan.exchanged);
        payments.take(value - plan.credit - plan.exchanged);
        plan.refunds = payments.planned;

        // What the shop keeps comes off each line in proportion, so it stays under that line's tax rate.
        let off_lines = plan.items.total.min(deduction + plan.refunded_before - plan.assigned);
        let amounts = Vec::from_iter(lines.iter().map(|line| line.amount));
        let shares = spread(off_lines, &amounts);
        lines.iter_mut().zip(&shares).for_each(|(line, share)| line.amount -= share);
        let shipping = value + plan.assigned - (plan.items.total - off_lines);
        let has_loss = order.disputes().any(|dispute| dispute.status.is_lost());
        if active_version >= LEDGER_SINCE && has_loss && plan.refunded_before > plan.assigned {
            let unpaid = lines.iter().zip(spread(off_lines - deduction, &shares));
            plan.withheld = Purpose {
                lines: unpaid.map(|(line, amount)| RefundedLine { quantity: 0, amount, ..*line }).collect(),
                shipping: plan.shipping - shipping,
                reason: Some(RefundReason::Returned),
                ..Purpose::default()
            };
        }
        plan.purpose =
            Purpose { lines, shipping, reason: Some(RefundReason::Returned), ..Purpose::default() };
        Ok(plan)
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
