//! Turns refunded units that never left into canceled ones. Their refund becomes that of the cancellation.
//!
//! Two teas cost 22.61. A refund rounds like a line's last units, and has paid 11.30. A cancellation rounds like its first,
//! so the tea that is left is worth 11.30 too. The cent between the two goes back to the buyer.

use crate::inventory::{Allocation, Outstanding};
use crate::order::{Order, take_out};
use crate::payment::{Purpose, RefundState, RefundedLine, value_of};
use crate::pricing::half_up;

/// A canceled label's units of one line.
pub(super) struct Units {
    pub line: u16,
    pub refunded: u32,
    /// The refunded ones that are back in stock. Only these still count as shipped.
    pub restocked: u32,
}

impl Units {
    /// Cancels them, and adds those that are committed to `released`. Returns their value, and the minor units that rounding
    /// leaves to refund. Returns `None` if the line's refunds could then no longer add up to its price.
    pub fn cancel(&self, order: &mut Order, released: &mut Outstanding) -> Option<(RefundedLine, i64)> {
        let committed = self.refunded.checked_sub(self.restocked)?;
        let kept_before = self.value_of_others(order);
        let paid_back = self.mark_removed(order);
        let mut amount = 0;
        if self.restocked > 0 {
            self.unship_restocked(order);
            amount += take_out(order, &[(self.line, self.restocked)]).ok()?.1.total();
        }
        if committed > 0 {
            let (rows, value) = take_out(order, &[(self.line, committed)]).ok()?;
            released.extend(rows);
            amount += value.total();
        }
        // Apart from the rounding, two payments may share a unit.
        let has_others = !order.lines[usize::from(self.line)].allocations.is_empty();
        let rounding = if has_others { i64::from(self.refunded) } else { 0 };
        let missing = (amount - paid_back).min(order.refunded_amount(self.line) + rounding);
        if missing != 0 {
            let purpose = purposes(order).find(|it| it.lines.iter().any(|part| part.line == self.line))?;
            for (amount, is_removed) in [(missing, true), (-missing, false)] {
                purpose.lines.push(RefundedLine { line: self.line, quantity: 0, amount, is_removed });
            }
        }
        let owed = kept_before - self.value_of_others(order);
        let left = order.lines[usize::from(self.line)].total - order.refunded_amount(self.line);
        // A fee needs a refunded unit, or it would drop out of the ledger when the others are canceled.
        let has_lost_fee = left > kept_before && order.refunded_units(self.line) == 0;
        let removed = RefundedLine { line: self.line, quantity: self.refunded, amount, is_removed: true };
        (owed >= 0 && !has_lost_fee).then_some((removed, owed))
    }

    /// Returns what the buyer would get for the line's units that are neither canceled nor refunded.
    fn value_of_others(&self, order: &Order) -> i64 {
        let units = order.priced_units(&order.lines[usize::from(self.line)]);
        match units.saturating_sub(order.refunded_units(self.line)) {
            0 => 0,
            kept => value_of(order, self.line, kept).total,
        }
    }

    /// Marks the units in their refunds as canceled. Returns what those have paid for them.
    fn mark_removed(&self, order: &mut Order) -> i64 {
        let mut left = self.refunded;
        let mut paid_back = 0;
        for purpose in purposes(order) {
            let is_ours =
                |part: &RefundedLine| part.line == self.line && !part.is_removed && part.quantity > 0;
            let Some(at) = purpose.lines.iter().position(is_ours).filter(|_| left > 0) else { continue };
            let whole = purpose.lines[at];
            let quantity = whole.quantity.min(left);
            let amount = half_up(whole.amount, i64::from(quantity), i64::from(whole.quantity));
            purpose.lines[at] = RefundedLine { quantity, amount, is_removed: true, ..whole };
            if quantity < whole.quantity {
                purpose.lines.push(RefundedLine {
                    quantity: whole.quantity - quantity,
                    amount: whole.amount - amount,
                    ..whole
                });
            }
            left -= quantity;
            paid_back += amount;
        }
        paid_back
    }

    /// Moves the restocked units to the end of the line's allocations, from where a cancellation takes.
    fn unship_restocked(&self, order: &mut Order) {
        let allocations = &mut order.lines[usize::from(self.line)].allocations;
        let mut left = self.restocked;
        let mut moved = Vec::new();
        for from in allocations.iter_mut() {
            let quantity = from.shipped.min(left);
            from.shipped -= quantity;
            from.quantity -= quantity;
            left -= quantity;
            moved.push(Allocation { location: from.location, quantity, shipped: 0 });
        }
        allocations.extend(moved);
        let mut left = self.restocked;
        for (purpose, _) in all_purposes(order) {
            for (_, units) in purpose.restocked.iter_mut().filter(|(line, _)| *line == self.line) {
                let taken = left.min(*units);
                *units -= taken;
                left -= taken;
            }
            purpose.restocked.retain(|(_, units)| *units > 0);
        }
    }
}

/// Returns the purposes that lower the sale, newest first.
fn purposes(order: &mut Order) -> impl Iterator<Item = &mut Purpose> {
    all_purposes(order).into_iter().rev().filter_map(|(purpose, counts)| counts.then_some(purpose))
}

/// Returns each purpose, and whether it lowers the sale. Without an account, the refunds have them.
fn all_purposes(order: &mut Order) -> Vec<(&mut Purpose, bool)> {
    match &mut order.account {
        Some(account) => account.credits.iter_mut().map(|credit| (&mut credit.purpose, true)).collect(),
        None => {
            let refunds = order.refunds.iter_mut();
            refunds.filter_map(|it| Some((it.purpose.as_mut()?, it.state != RefundState::Failed))).collect()
        }
    }
}

#[cfg(test)]
mod tests;
