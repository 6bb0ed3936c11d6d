//! What failed refunds still owe, and which later refunds pay it.
//!
//! The refund of a mug at 14.90 fails, and the buyer then returns a pot at 45.00. The pot's refund repeats nothing, so 14.90
//! is still owed. A refund of the mug, or of 14.90 without items, repeats the failed one, and records that.

use crate::order::Order;
use crate::payment::{
    Attempt, Purpose, Refund, RefundCause, RefundOrigin, RefundState, RefundedLine, payment_of,
};

/// How new refunds can repeat failed ones.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Repeat {
    /// Staff named only an amount. The refunds take over the purposes of those that they repeat.
    Amount,
    /// As `Amount`, but staff called it goodwill, so it repeats only other goodwill.
    Goodwill,
    /// Staff named the same lines, or shipping.
    Items,
    /// A return is for other units of a line, as long as the buyer has any.
    Return,
    Cancellation,
}

/// Returns, for each refund of the order, the part that has failed and that the buyer is still owed.
pub(crate) fn still_owed(order: &Order) -> Vec<Purpose> {
    // Refunding what a dispute has taken would pay the customer twice.
    owed_after(order, Attempt::withdrawn)
}

/// As [`still_owed`], where `taken` gives the amount that the bank has taken from each payment.
pub(crate) fn owed_after(order: &Order, taken: fn(&Attempt) -> i64) -> Vec<Purpose> {
    let mut kept = Vec::from_iter(order.attempts.iter().map(|attempt| attempt.captured - taken(attempt)));
    for refund in order.refunds.iter().filter(|refund| refund.state != RefundState::Failed) {
        if let Some(kept) = kept.get_mut(payment_of(refund)) {
            *kept -= refund.amount;
        }
    }
    let mut kept_of_all: i64 = kept.iter().map(|kept| (*kept).max(0)).sum();
    let records_repetitions = order.refunds.iter().any(|refund| refund.repeats.is_some());
    let mut debts = not_repeated(order);
    for (debt, refund) in debts.iter_mut().zip(&order.refunds).rev() {
        let position = payment_of(refund);
        let Some(kept) = kept.get_mut(position) else { continue };
        // If a refund for something else has used up the payment, the order's other payments hold the money.
        let is_shared = records_repetitions && taken(&order.attempts[position]) == 0;
        let amount = debt.total().min(if is_shared { kept_of_all } else { kept_of_all.min(*kept) }).max(0);
        *debt = debt.take(amount);
        *kept -= amount;
        kept_of_all -= amount;
    }
    debts
}

/// Records what the refunds from position `first` on repeat. They have their purposes already.
pub(crate) fn record(order: &mut Order, first: usize, how: Repeat) {
    if !order.refunds.iter().any(Refund::has_failed) {
        return;
    }
    for at in first..order.refunds.len() {
        let new = &order.refunds[at];
        if !new.repeats.as_ref().is_some_and(Vec::is_empty) {
            continue;
        }
        let mut debts = Vec::from_iter((0..=u8::MAX).zip(not_repeated(order)));
        // A debt of just this amount is meant, or else the latest.
        debts.sort_by_key(|(_, debt)| debt.total() == new.amount);
        let mut items = whole(new);
        let mut left = new.amount;
        let mut repeats = Vec::new();
        for (position, mut debt) in debts.into_iter().rev() {
            let failed = &order.refunds[usize::from(position)];
            let part = match how {
                // A cancellation does not repeat its own refunds.
                Repeat::Cancellation if failed.payment != new.payment || failed.cause == new.cause => {
                    continue;
                }
                Repeat::Goodwill if !whole(failed).is_goodwill() => continue,
                Repeat::Amount | Repeat::Goodwill | Repeat::Cancellation => debt.take(left.min(debt.total())),
                Repeat::Items => common(&debt, &items),
                Repeat::Return => common(&without_other_units(order, debt), &items),
            };
            if part.total() > 0 {
                subtract(&mut items, &part);
                left -= part.total();
                repeats.push((position, part));
            }
        }
        // A refund of all that is left has named all items.
        if matches!(how, Repeat::Amount | Repeat::Goodwill)
            && !repeats.is_empty()
            && (left == 0 || order.refundable() > 0 || !order.is_paid())
        {
            let has_purpose =
                repeats.iter().any(|(failed, _)| order.refunds[usize::from(*failed)].purpose.is_some());
            order.refunds[at].purpose = (has_purpose || left > 0).then(|| sum(&repeats, left));
        }
        order.refunds[at].repeats = Some(repeats);
    }
}

/// Connects the shop's refunds from position `first` on with failed ones from the provider's dashboard, whose items are
/// unknown. A refund for items repeats one of its amount. After a retry by amount, the failed one waits for its items again.
pub(crate) fn repeat_unexplained(order: &mut Order, first: usize) {
    for at in first..order.refunds.len() {
        let new = &order.refunds[at];
        let is_own = new.origin == RefundOrigin::Shop && new.to_order().is_none();
        let Some(repeats) = new.repeats.clone().filter(|_| is_own) else { continue };
        if repeats.is_empty() && new.purpose.as_ref().is_some_and(|purpose| purpose.goodwill == 0) {
            let repeated = (0..=u8::MAX).zip(not_repeated(order)).find(|(failed, debt)| {
                order.refunds[usize::from(*failed)].is_unexplained() && debt.total() == new.amount
            });
            order.refunds[at].repeats = Some(Vec::from_iter(repeated));
        }
        for (failed, _) in repeats {
            let failed = &mut order.refunds[usize::from(failed)];
            failed.is_retried |= failed.is_unexplained();
        }
    }
}

/// Returns, for each refund, the part that has failed and that no later refund has taken over.
fn not_repeated(order: &Order) -> Vec<Purpose> {
    let debt = |refund: &Refund| if refund.has_failed() { whole(refund) } else { Purpose::default() };
    let mut debts = Vec::from_iter(order.refunds.iter().map(debt));
    for later in order.refunds.iter().filter(|refund| !refund.is_replaced()) {
        for (position, part) in later.repeats.iter().flatten() {
            if let Some(debt) = debts.get_mut(usize::from(*position)) {
                subtract(debt, part);
            }
        }
        // Before active version 10, such a refund repeated whatever had failed on its payment.
        if later.repeats.is_none()
            && matches!(later.cause, RefundCause::Requested | RefundCause::OrderCanceled)
        {
            let mut left = later.amount;
            for (debt, failed) in debts.iter_mut().zip(&order.refunds) {
                // A failed refund never changes, so its last change is the failure.
                if failed.payment == later.payment && failed.updated_at < later.created_at {
                    let part = debt.clone().take(left.min(debt.total()));
                    subtract(debt, &part);
                    left -= part.total();
                }
            }
        }
    }
    debts
}

fn whole(refund: &Refund) -> Purpose {
    refund.purpose.clone().unwrap_or_default().take(refund.amount + refund.deducted())
}

fn is_same(one: &RefundedLine, other: &RefundedLine) -> bool {
    (one.line, one.is_removed) == (other.line, other.is_removed)
}

/// Returns the part of a debt that is for these items.
fn common(debt: &Purpose, items: &Purpose) -> Purpose {
    let lines = items.lines.iter().filter_map(|item| {
        let owed = debt.lines.iter().find(|owed| is_same(owed, item))?;
        Some(RefundedLine {
            quantity: owed.quantity.min(item.quantity),
            amount: owed.amount.min(item.amount),
            ..*owed
        })
    });
    Purpose { lines: lines.collect(), shipping: debt.shipping.min(items.shipping), ..Purpose::default() }
}

/// Leaves those units of a debt that other refunds must be for, because no more have shipped.
fn without_other_units(order: &Order, mut debt: Purpose) -> Purpose {
    for owed in &mut debt.lines {
        let shipped = order.lines.get(usize::from(owed.line)).map_or(0, |line| line.shipped());
        let twice = owed.quantity.saturating_sub(shipped.saturating_sub(order.refunded_units(owed.line)));
        owed.amount = crate::pricing::half_up(owed.amount, i64::from(twice), i64::from(owed.quantity.max(1)));
        owed.quantity = twice;
    }
    debt
}

fn subtract(from: &mut Purpose, part: &Purpose) {
    for mut taken in part.lines.iter().copied() {
        for line in &mut from.lines {
            if is_same(line, &taken) {
                let units = line.quantity.min(taken.quantity);
                let amount = line.amount.min(taken.amount);
                line.quantity -= units;
                line.amount -= amount;
                taken.quantity -= units;
                taken.amount -= amount;
            }
        }
    }
    from.shipping -= part.shipping;
    from.goodwill -= part.goodwill;
}

fn sum(parts: &[(u8, Purpose)], goodwill: i64) -> Purpose {
    let mut sum = Purpose { goodwill, ..Purpose::default() };
    for (_, part) in parts {
        sum.lines.extend(&part.lines);
        sum.shipping += part.shipping;
        sum.goodwill += part.goodwill;
        sum.reason = sum.reason.or(part.reason);
    }
    sum
}
