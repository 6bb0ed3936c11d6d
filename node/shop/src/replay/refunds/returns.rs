//! Where the value of a return goes.

use super::Refundable;
use super::settle::refund_to;
use crate::ids::{OrderId, ReturnId};
use crate::order::Order;
use crate::order::record::Draft;
use crate::payment::{Destination, Purpose, RefundCause, RefundReason, RefundedLine};
use crate::pricing::spread;
use crate::returns::{Plan, ReturnRefund, Settlement};
use crate::version::{LEDGER_SINCE, PAYMENT_CORRECTIONS_SINCE};
use crate::{Ctx, Halt};

/// What earlier refunds and lost disputes pay of a return, in minor units.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Matches {
    /// The amount by which an adopted refund was found.
    matched: i64,
    /// What classified refunds pay.
    deducted: i64,
    /// As [`Settlement::withheld`].
    withheld: Purpose,
}

impl Plan {
    /// Completes a plan that has its items, its shipping and its deduction.
    pub(crate) fn divide_without_account(
        &mut self,
        order: &Order,
        mut lines: Vec<RefundedLine>,
        active_version: u32,
    ) -> Matches {
        let plan = self;
        let Self { deduction, exchange_total, .. } = *plan;
        let mut matches = Matches::default();
        let due = order.unpaid().max(0);
        let mut payments = Refundable::of(order, active_version);
        let worth = plan.items.total + plan.shipping - deduction;
        let owed = worth - due - exchange_total;
        let items = Purpose { lines: lines.clone(), shipping: plan.shipping, ..Purpose::default() };
        // What the buyer has had back can pay neither for an exchange nor for what is due.
        let deducted = if payments.prefers_classified(owed, &items) { payments.deduct(worth) } else { 0 };
        let assigned = if deducted > 0 { deducted } else { owed - payments.after_assigning(owed, &items) };
        // After a tax correction, a refund can pay less than the price that it matches.
        let is_matched = deducted == 0 && assigned > 0 && active_version >= PAYMENT_CORRECTIONS_SINCE;
        matches.matched = if is_matched { owed } else { assigned };
        matches.deducted = deducted;
        let value = (worth - assigned).min(due + payments.left());
        plan.refunded_before = worth - value;
        plan.credit = value.min(due);
        plan.exchanged = exchange_total.min(value - plan.credit);
        payments.reserve(plan.exchanged);
        payments.take(value - plan.credit - plan.exchanged);
        plan.refunds = payments.planned;

        // What the shop keeps comes off each line in proportion, so it stays under that line's tax rate.
        let off_lines = plan.items.total.min(deduction + plan.refunded_before - assigned);
        let amounts = Vec::from_iter(lines.iter().map(|line| line.amount));
        let shares = spread(off_lines, &amounts);
        lines.iter_mut().zip(&shares).for_each(|(line, share)| line.amount -= share);
        let shipping = value + assigned - (plan.items.total - off_lines);
        let has_loss = order.disputes().any(|dispute| dispute.status.is_lost());
        if active_version >= LEDGER_SINCE && has_loss && plan.refunded_before > assigned {
            let unpaid = lines.iter().zip(spread(off_lines - deduction, &shares));
            matches.withheld = Purpose {
                lines: unpaid.map(|(line, amount)| RefundedLine { quantity: 0, amount, ..*line }).collect(),
                shipping: plan.shipping - shipping,
                reason: Some(RefundReason::Returned),
                ..Purpose::default()
            };
        }
        plan.purpose =
            Purpose { lines, shipping, reason: Some(RefundReason::Returned), ..Purpose::default() };
        matches
    }
}

impl ReturnRefund {
    /// `placed` is the new order of an exchange, with its total.
    pub(crate) fn settle_without_account(
        &self,
        ctx: &mut Ctx<'_, '_>,
        draft: &mut Draft,
        id: ReturnId,
        placed: Option<(OrderId, i64)>,
        plan: &Plan,
    ) -> Result<(), Halt> {
        let matches = plan.matches.clone();
        let first = draft.order.refunds.len() as u8;
        let mut rest = plan.purpose.clone();
        let worthless = Vec::from_iter(rest.lines.iter().filter(|line| line.amount == 0).copied());
        let mut credit = rest.take(plan.credit);
        credit.lines.extend(worthless);
        if matches.deducted > 0 {
            super::deduct(ctx, draft, matches.deducted, RefundCause::Requested, &mut rest)?;
        } else {
            super::assign(ctx, draft, matches.matched, RefundCause::Requested, &mut rest)?;
        }
        if let Some((exchange, (new, _))) = self.exchange.as_ref().zip(placed) {
            let part = rest.take(plan.exchanged);
            refund_to(ctx, draft, plan.exchanged, Some(Destination::Order(new)), part)?;
            exchange.pay(ctx, (id, &draft.order), new, plan.exchanged)?;
        }
        let card = self.gift_card.as_ref().filter(|_| plan.refund() > 0);
        let gift_card = card.map(|card| card.issue(ctx, &draft.order)).transpose()?;
        refund_to(ctx, draft, plan.refund(), gift_card.map(Destination::GiftCard), rest)?;

        draft.order.returns[id.position()].settlement = Some(Settlement {
            at: ctx.now,
            credit,
            refunds: first..draft.order.refunds.len() as u8,
            deduction: self.deduction,
            gift_card,
            exchange: placed.map(|(new, _)| new),
            withheld: matches.withheld,
        });
        Ok(())
    }
}
