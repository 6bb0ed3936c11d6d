//! Gives an order the VAT rates of the moment at which its tax becomes chargeable (Directive 2006/112/EC, Article 93).
//!
//! That is the first of its supply (Article 63), a payment (Article 65) and an invoice (Article 66).

use storage::{Fault, Read};

use crate::ctx::Ctx;
use crate::ids::OrderId;
use crate::invoice::Ledgers;
use crate::ledger::{self, Reason};
use crate::order::Order;
use crate::pricing::tax;
use crate::time::Timestamp;
use crate::version::RATE_CHANGES_SINCE;

/// Returns when an order was first paid or shipped. A transfer counts on the day on which it was received.
pub(super) fn reached_at(order: &Order) -> Option<Timestamp> {
    let payments =
        order.ledger.iter().filter(|entry| entry.reason == Reason::Payment && entry.money.is_some());
    payments.map(|entry| entry.at).chain(order.fulfilments.iter().map(|parcel| parcel.shipped_at)).min()
}

/// Applies the rates of a time, unless the order has an invoice. Its ledger must be up to date.
pub(super) fn apply_rates(
    ctx: &Ctx<'_, '_>,
    id: OrderId,
    order: &mut Order,
    at: Timestamp,
) -> Result<(), Fault> {
    if ctx.active_version < RATE_CHANGES_SINCE || order.is_ended() {
        return Ok(());
    }
    let rules = ctx.rules.get(&*ctx.tx)?;
    let has_begun = |rate: &tax::TaxRate| rate.from.is_some_and(|from| order.created_at < from && from <= at);
    let has_new_rates = rules.tax.iter().flat_map(|table| &table.rates).any(has_begun);
    if has_new_rates && !ctx.tx.contains::<Ledgers>(&id)? && tax::rerate(&*ctx.tx, &rules, order, at)? {
        // A transfer may be recorded weeks late, and past days keep their figures.
        ledger::record_rate_change(order, ctx.now);
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use crate::bill::Bill;
    use crate::ids::OrderId;
    use crate::invoice::tests::{by_hand, german_tax, goodwill, ship, shop, to_berlin};
    use crate::invoice::{IssueInvoice, IssueOn};
    use crate::order::testing::{Desk, edit};
    use crate::order::{AdjustOrder, AdjustmentKind, CancelUnits, PlaceOrder, RecordPayment};
    use crate::payment::MarkPaid;
    use crate::{Private, VERSIONS, ledger};

    const DAY_MILLIS: u64 = 86_400_000;

    type Step = fn(&mut Desk, OrderId);

    /// Places an unpaid order on the day before the standard rate becomes 21 %.
    fn ordered(is_gross: bool, wanted: &[(&str, u32)]) -> (Desk, OrderId) {
        let mut table = german_tax(is_gross);
        let next = json!({"area": "DE", "name": "VAT", "percent": "21", "from": "2026-01-02T00:00:00Z"});
        table["rates"].as_array_mut().unwrap().push(next);
        let mut desk = shop(IssueOn::Payment, table);
        desk.harness.active_version = VERSIONS.most;
        let order = desk.place(PlaceOrder { payment: by_hand(), ..to_berlin(wanted) });
        (desk, order)
    }

    /// Describes each group of each document as `percent net+tax`.
    fn groups(desk: &Desk, order: OrderId) -> Vec<String> {
        let all = desk.documents(order).into_iter().flat_map(|document| document.groups);
        all.map(|group| format!("{}% {}+{}", group.taxes[0].percent, group.net, group.tax())).collect()
    }

    #[test]
    fn the_first_of_shipment_payment_and_invoice_decides_the_rate() {
        let wait: Step = |_, _| {};
        let send: Step = |desk, order| ship(desk, order, &[]);
        let pay: Step = |desk, order| _ = desk.harness.ok(MarkPaid { order });
        let invoice: Step = |desk, order| _ = desk.harness.ok(IssueInvoice { order, replace: false });
        let record_late: Step = |desk, order| {
            let received_at = Some("2026-01-01T23:59:59.999Z".parse().unwrap());
            let reference = Private(String::new());
            let received_on = Some("2026-01-01".to_owned());
            desk.harness.ok(RecordPayment {
                order,
                reference,
                received_on,
                received_at,
                amount: None,
                rejects_excess: false,
            });
        };
        let old = "19% 1439+274";
        let new = "21% 1416+297";
        for (before, after, expected) in [
            (wait, send, new),
            (wait, pay, new),
            (wait, invoice, new),
            (pay, send, old),
            (send, pay, old),
            (invoice, send, old),
            (wait, record_late, old),
        ] {
            let (mut desk, order) = ordered(true, &[("COFFEE", 1), ("MUG", 1)]);
            before(&mut desk, order);
            desk.harness.pass_millis(2 * DAY_MILLIS);
            after(&mut desk, order);
            assert_eq!(groups(&desk, order), ["7% 1913+134", expected]);
            let stored = desk.order(order);
            let booked: i64 = ledger::balance(&stored.ledger).iter().map(ledger::Posting::tax).sum();
            assert_eq!((stored.totals.total, stored.totals.tax), (3_760, booked));
        }
    }

    #[test]
    fn a_reduction_keeps_its_shares() {
        let [at_old_rate, at_new_rate] = [0, 2].map(|days| {
            let (mut desk, order) = ordered(true, &[("COFFEE", 1), ("MUG", 1)]);
            let kind = AdjustmentKind::PriceReduction { line: None, amount: 376 };
            desk.harness.ok(AdjustOrder { order, kind, note: None, expected: None, if_revision: None });
            desk.harness.pass_millis(days * DAY_MILLIS);
            desk.harness.ok(MarkPaid { order });
            let sums =
                ledger::by_class(&ledger::balance(&desk.order(order).ledger), ledger::Subject::Goodwill);
            Vec::from_iter(sums.iter().map(ledger::Posting::total).filter(|total| *total != 0))
        });
        assert_eq!((at_new_rate.len(), at_new_rate), (2, at_old_rate));
    }

    #[test]
    fn an_even_swap_costs_nothing_after_a_net_price_got_a_new_rate() {
        let wait: Step = |_, _| {};
        let pay: Step = |desk, order| _ = desk.harness.ok(MarkPaid { order });
        for (before, after) in [(wait, wait), (wait, pay), (pay, wait)] {
            let (mut desk, order) = ordered(false, &[("MUG", 2)]);
            let total = desk.order(order).totals.total;
            before(&mut desk, order);
            desk.harness.pass_millis(2 * DAY_MILLIS);
            after(&mut desk, order);
            desk.harness.ok(edit(order, &[("MUG", 1)], &[(0, 1)]));
            let stored = desk.order(order);
            let booked: i64 = ledger::balance(&stored.ledger).iter().map(ledger::Posting::tax).sum();
            assert_eq!((stored.totals.total, stored.totals.tax), (total, booked));
            assert_eq!((stored.lines[1].total, stored.lines[1].tax), (1_773, 308));
        }
    }

    #[test]
    fn a_net_price_gives_way_and_a_refund_has_the_new_rate() {
        let (mut desk, order) = ordered(false, &[("MUG", 3)]);
        desk.harness.ok(CancelUnits { order, lines: vec![(0, 1)] });
        let total = desk.order(order).totals.total;
        desk.harness.pass_millis(2 * DAY_MILLIS);
        desk.harness.ok(MarkPaid { order });

        let bill = Bill::of_order(&desk.order(order));
        assert_eq!((bill.total, bill.subtotal - bill.discount + bill.shipping), (total, bill.net));
        let mugs = desk.documents(order).remove(0).lines.remove(0);
        assert_eq!((mugs.unit_price, mugs.discount, mugs.net), (None, 0, bill.subtotal));
        ship(&mut desk, order, &[]);
        desk.harness.ok(goodwill(order, None));
        let invoiced = format!("21% {}+{}", bill.net, bill.tax);
        assert_eq!(groups(&desk, order), [invoiced.as_str(); 2]);
    }
}
