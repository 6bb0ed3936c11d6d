//! Finds the part of an order's ledger that its documents should show.
//!
//! That is usually all of it. But say a shop invoices each shipment, and the ledger has three mugs at 14.90 and shipping at 4.90.
//! After the first mug has left, the other two are still waiting, so 19.80 is billable.

use crate::invoice::Invoiced;
use crate::ledger::{self, Posting, Standing, Subject, UntaxedShipping};
use crate::order::{Line, Order};
use crate::version::LEDGER_SINCE;

pub(super) fn billable(order: &Order, invoiced: &Invoiced, active_version: u32) -> Vec<Posting> {
    let balance = ledger::balance(&order.ledger);
    // Staff can ask for the invoice of an order that is not confirmed, and so is no sale yet.
    if balance.is_empty() {
        let rule = if active_version < LEDGER_SINCE {
            UntaxedShipping::AsOnePart
        } else {
            UntaxedShipping::InProportion
        };
        return without_ledger(order, invoiced, rule);
    }
    let item = |posting: &Posting| {
        let Subject::Item(position) = posting.subject else { return None };
        let line = order.lines.get(usize::from(position))?;
        let sold = order.priced_units(line);
        let units = billable_units(order, invoiced, position, line);
        if units == sold || units == 0 {
            return (units > 0).then(|| posting.clone());
        }
        let waiting = order.value_after_exemption(position, sold - units, line.quantity - sold);
        let total = (posting.total() - waiting.total).max(0);
        let tax = (posting.tax() - waiting.tax).clamp(0, total);
        Some(posting.part((posting.units - i64::from(sold - units)).max(0), total, tax))
    };
    let mut postings = Vec::from_iter(balance.iter().filter_map(item));
    if !postings.is_empty() && is_shipping_billable(order, invoiced) {
        postings.extend(balance.iter().filter(|posting| posting.subject == Subject::Shipping).cloned());
    }
    let goodwill = ledger::within(&postings, &balance);
    postings.extend(goodwill);
    postings
}

/// Below active version 10, no order has a ledger, and the documents follow the order itself.
fn without_ledger(order: &Order, invoiced: &Invoiced, rule: UntaxedShipping) -> Vec<Posting> {
    let mut standing = Standing::of_version_9(order);
    for ((position, line), sold) in (0..).zip(&order.lines).zip(&mut standing.lines) {
        sold.units = billable_units(order, invoiced, position, line);
    }
    let shipping = is_shipping_billable(order, invoiced).then(|| ledger::shipping_parts(order, rule));
    standing.postings(order, &shipping.unwrap_or_default(), &invoiced.postings)
}

fn billable_units(order: &Order, invoiced: &Invoiced, position: u16, line: &Line) -> u32 {
    if position < invoiced.whole_lines { order.priced_units(line) } else { line.shipped() }
}

/// Gift cards are delivered at once, and the parcel later.
fn is_shipping_billable(order: &Order, invoiced: &Invoiced) -> bool {
    invoiced.whole_lines > 0 || order.any_goods_shipped() || order.all_shipped()
}
