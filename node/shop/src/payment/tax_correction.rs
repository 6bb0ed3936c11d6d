//! What a tax correction means for adopted refunds that have no items yet.
//!
//! Staff refund 119.00 in the dashboard, and then correct the order's tax. That refund has returned 19.00 of the tax, so the
//! correction sends that much less, and only 100.00 are left to pay for items.

use std::collections::BTreeSet;

use crate::ledger::{self, Posting, Subject};
use crate::order::Order;
use crate::payment::classification;

/// An order with more ways to choose its units has items of nearly any price.
const MAX_COMBINATIONS: usize = 50_000;

/// Returns whether the tax that is left depends on items that staff have not entered yet. A correction must wait for them,
/// because too high a refund cannot be taken back. `settled` is the amount of a refund that the correction itself explains.
pub(crate) fn depends_on_items(order: &Order, sold: &[Posting], settled: i64) -> bool {
    let classes = ledger::by_class(sold, Subject::Goodwill);
    if classes.iter().filter(|class| class.has_amount()).count() < 2 {
        return false;
    }
    let unassigned = order.refunds.iter().filter(|it| it.is_unassigned() && it.amount != settled);
    let mut amounts = BTreeSet::from_iter(unassigned.clone().map(|it| it.amount));
    amounts.extend(unassigned.map(|it| it.amount).reduce(|sum, amount| sum + amount));
    classification::deductible(order) > settled || amounts.into_iter().any(|it| may_be_a_price(order, it))
}

/// Returns whether some of the units, with or without shipping, may cost this amount.
fn may_be_a_price(order: &Order, amount: i64) -> bool {
    let (least, most) = (amount - rounding(order), amount + rounding(order));
    let (mut prices, mut combinations) = (BTreeSet::from([0, order.refundable_shipping()]), 0);
    for (position, line) in (0..).zip(&order.lines) {
        let (sold, others) = (order.priced_units(line), prices.clone());
        for units in 1..=sold.saturating_sub(order.refunded_units(position)) {
            let price = order.adjusted_value(position, units, line.quantity - sold).total;
            if price == 0 || price > most {
                break;
            }
            combinations += others.len();
            if combinations > MAX_COMBINATIONS {
                return true;
            }
            prices.extend(others.range(..=most - price).map(|other| other + price));
        }
    }
    prices.range(least.max(1)..=most).next().is_some()
}

/// Returns the minor units by which two calculations of a price can differ, as each line and shipping are rounded.
pub(super) fn rounding(order: &Order) -> i64 {
    order.lines.len() as i64 / 2 + 2
}

/// Records the tax in the refunds that wait for their items. Call it before the order's tax is corrected.
pub(crate) fn set_aside(order: &mut Order) {
    let sold = ledger::balance(&order.ledger);
    let goodwill = sold.iter().filter(|posting| posting.subject == Subject::Goodwill);
    let (tax, total) = goodwill.fold((0, 0), |(tax, total), it| (tax - it.tax(), total - it.total()));
    if tax <= 0 || total <= tax {
        return;
    }
    // Rounding the running sum makes the parts add up to the ledger's goodwill.
    let net = |gross: i64| (i128::from(gross) * i128::from(total - tax) / i128::from(total)) as i64;
    let mut sum = 0;
    for refund in &mut order.refunds {
        let open =
            if refund.is_unassigned() { refund.amount - refund.corrected_tax } else { refund.unused() };
        refund.corrected_tax += open - (net(sum + open) - net(sum));
        sum += open;
    }
}
