//! A refund that staff ask for. It repeats what failed refunds owe, and the rest is a new credit.

use crate::order::record::Draft;
use crate::order::{Order, Totals};
use crate::payment::balance::failed_parts;
use crate::payment::{
    self, Balance, CreditSource, Payout, Purpose, RefundCause, RefundItems, RefundOrder, RefundReason,
    RefundedLine, payout, still_owed, value_of,
};
use crate::pricing::half_up;
use crate::{Code, Ctx, Halt, Money, Rejection, detail};

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Request {
    /// The minor units that staff want to go back.
    pub amount: i64,
    /// The position of each failed refund that it repeats, and that part.
    pub repeats: Vec<(u8, Purpose)>,
    pub credit: Purpose,
    /// The position of the payment that staff have named.
    pub payment: Option<usize>,
    has_items: bool,
}

impl Request {
    pub fn of(order: &Order, refund: &RefundOrder, reason: Option<RefundReason>) -> Result<Self, Rejection> {
        order.check_room_for_credit()?;
        let left = order.refundable();
        let owed = order.balance().owed;
        let debts = (0..=u8::MAX).zip(still_owed(order)).filter(|(_, debt)| debt.total() > 0);
        let mut debts = Vec::from_iter(debts);
        debts.reverse();
        let has_items = refund.items != RefundItems::default();
        // An amount that equals an unexplained refund's rest may be that refund again.
        let is_all =
            !has_items && refund.amount.is_none_or(|amount| amount == left && order.paid_in_advance() == 0);
        let mut request = if has_items {
            Self::of_items(order, refund, &debts)?
        } else {
            let amount = refund.amount.unwrap_or(left);
            let is_on_top = reason == Some(RefundReason::Goodwill) && amount <= order.sale();
            debts.retain(|(_, debt)| !is_on_top || debt.is_goodwill());
            let owed = if is_on_top { debts.iter().map(|(_, debt)| debt.total()).sum() } else { owed };
            Self::of_amount(amount, owed, debts)
        };
        let most = left.min(order.sale() + owed);
        let is_beyond_sale = !is_all && request.credit.total() > order.sale();
        if !(1..=left + order.paid_in_advance()).contains(&request.amount) || is_beyond_sale {
            let detail = detail!("only {left} can be refunded", left = Money::new(most, order.currency));
            return Err(Rejection::at(Code::AmountExceeded, "/amount", detail));
        }
        if !is_all && reason != Some(RefundReason::Goodwill) {
            request.check_is_no_retry(order)?;
        }
        // Giving back a part payment leaves the items sold.
        if is_all && order.is_paid() {
            request.credit = Purpose::of_rest(order);
        }
        request.credit.reason = reason;
        Ok(Self { has_items, ..request })
    }

    /// The retry of a failed refund whose money waits would count as a new credit, and pay twice.
    fn check_is_no_retry(&self, order: &Order) -> Result<(), Rejection> {
        let Balance { owed, waiting, .. } = order.balance();
        let credit = &self.credit;
        let looks_alike = |failed: &Purpose| {
            credit.goodwill > 0
                || credit.shipping.min(failed.shipping) > 0
                || credit
                    .lines
                    .iter()
                    .any(|new| failed.lines.iter().any(|it| it.line == new.line && !it.is_removed))
        };
        let mut parts = failed_parts(order, owed + waiting).into_iter().zip(failed_parts(order, owed));
        if parts.any(|(failed, owed)| failed.total() > owed.total() && looks_alike(&failed)) {
            let detail = detail!(
                "a failed refund of this order may have gone back in another way, so it cannot be repeated: say what the refund at the payment provider was for, or wait for the end of the dispute"
            );
            return Err(Rejection::new(Code::Conflict, detail));
        }
        Ok(())
    }

    fn of_amount(amount: i64, owed: i64, mut debts: Vec<(u8, Purpose)>) -> Self {
        let repeated = owed.min(amount);
        debts.sort_by_key(|(_, debt)| debt.total() != amount);
        let credit = Purpose { goodwill: amount - repeated, ..Purpose::default() };
        Self { amount, repeats: up_to(debts, repeated), credit, ..Self::default() }
    }

    fn of_items(order: &Order, refund: &RefundOrder, debts: &[(u8, Purpose)]) -> Result<Self, Rejection> {
        let mut new = refund.clone();
        let repeats = Vec::from_iter(debts.iter().map(|(at, debt)| (*at, take_owed(&mut new.items, debt))));
        let is_repeated =
            |line: u16| repeats.iter().any(|(_, part)| part.lines.iter().any(|it| it.line == line));
        new.items.lines.retain(|&(line, units)| units > 0 || !is_repeated(line));
        let mut priced = Purpose::of_items(order, &new.with_delivery(order, order.refundable())?)?;
        let repeated: i64 = repeats.iter().map(|(_, part)| part.total()).sum();
        let amount = refund.amount.unwrap_or(repeated + priced.total());
        let mut credit = priced.take((amount - repeated).max(0));
        // These units have come back too, although the amount does not reach them.
        let others = priced.lines.iter().filter(|line| line.quantity > 0);
        credit.lines.extend(others.map(|line| RefundedLine { amount: 0, ..*line }));
        Ok(Self { amount, repeats: up_to(repeats, amount), credit, ..Self::default() })
    }

    /// Lowers the sale, and plans the refunds. What is due stays due, because staff have asked for money to go back.
    pub fn credit_to(&self, order: &mut Order) -> Result<Payout, Rejection> {
        let before = order.balance();
        let is_empty = self.credit == Purpose { reason: self.credit.reason, ..Purpose::default() };
        if !order.is_ended() && !is_empty {
            order.credit(CreditSource::Request, self.credit.clone());
        }
        let after = order.balance();
        let amount = self.amount.min(after.net + before.unpaid).min(payout::room(order)).max(0);
        let payout = Payout::of(order, amount, self.amount - amount, after.waiting - before.waiting);
        if !self.has_items && amount == 0 && payout.waiting == 0 {
            let detail = detail!(
                "nothing would go back, because a dispute or a refund at the payment provider covers this amount"
            );
            return Err(Rejection::at(Code::AmountExceeded, "/amount", detail));
        }
        Ok(match self.payment {
            Some(position) => payout.preferring(order, position),
            None => payout,
        })
    }

    /// Returns the prices of the units that staff have named, as they were paid.
    pub fn items(&self, order: &Order, named: &RefundItems) -> Vec<Totals> {
        let new = self.credit.lines.iter().filter(|_| self.has_items);
        let new = new.map(|line| value_of(order, line.line, line.quantity));
        let repeated = self.repeats.iter().flat_map(|(_, part)| &part.lines);
        let repeated =
            repeated.filter(|line| named.lines.iter().any(|(at, _)| *at == line.line)).map(|line| {
                let whole = order.value_after_exemption(line.line, line.quantity, 0);
                Totals { total: line.amount, tax: half_up(whole.tax, line.amount, whole.total), ..whole }
            });
        new.chain(repeated).collect()
    }

    /// Returns all that it is for.
    pub fn label(&self) -> Purpose {
        let mut label = Purpose::default();
        for part in self.repeats.iter().map(|(_, part)| part).chain([&self.credit]) {
            label.lines.extend(&part.lines);
            label.shipping += part.shipping;
            label.reason = part.reason.or(label.reason);
        }
        label
    }

    pub fn send(&self, ctx: &mut Ctx<'_, '_>, draft: &mut Draft) -> Result<(), Halt> {
        let first = draft.order.refunds.len();
        self.credit_to(&mut draft.order)?.send(ctx, draft, RefundCause::Requested, self.label())?;
        if let Some(refund) = draft.order.refunds.get_mut(first) {
            refund.repeats = Some(self.repeats.clone());
        }
        payment::ask_for_less(ctx, draft);
        crate::order::lifecycle::complete_if_done(ctx, draft);
        Ok(())
    }
}

/// Returns the parts of the debts that add up to at most `amount`.
fn up_to(debts: Vec<(u8, Purpose)>, mut amount: i64) -> Vec<(u8, Purpose)> {
    let mut parts = Vec::new();
    for (at, mut debt) in debts {
        let part = debt.total().min(amount);
        amount -= part;
        parts.extend((part > 0).then(|| (at, debt.take(part))));
    }
    parts
}

/// Takes out of the items what a failed refund was for, and returns that.
fn take_owed(items: &mut RefundItems, debt: &Purpose) -> Purpose {
    let mut part = Purpose {
        shipping: debt.shipping.min(items.shipping).max(0),
        reason: debt.reason,
        ..Purpose::default()
    };
    items.shipping -= part.shipping;
    for (line, units) in &mut items.lines {
        for owed in debt.lines.iter().filter(|owed| owed.line == *line && !owed.is_removed) {
            let quantity = owed.quantity.min(*units);
            *units -= quantity;
            // Without units, it is the rest of a price that another payment has begun to refund.
            let amount = match owed.quantity {
                0 => owed.amount,
                all => half_up(owed.amount, i64::from(quantity), i64::from(all)),
            };
            part.lines.extend((amount > 0).then_some(RefundedLine { quantity, amount, ..*owed }));
        }
    }
    part
}
