//! Seeded histories of orders, with the ledger's invariants checked after every command.

use rand::rngs::StdRng;
use rand::seq::IndexedRandom;
use rand::{Rng, SeedableRng};
use shop::actor::Caller;
use shop::ids::{OrderId, PaymentId, RefundId};
use shop::order::testing::{self, Desk, card, edit, fence, refund_report, report};
use shop::order::{CancelOrder, CancelUnits, EraseOrders, ExpireOrder, FulfilOrder, Order, Status};
use shop::payment::{
    Call, CaptureMode, MarkPaid, MarkSending, Observe, OpenAttempt, Operation, PaymentStatus, Provider,
    RefundCause, RefundItems, RefundOrder, RefundOrigin, RefundState, RefundStatus, Report, RequestCapture,
    Source,
};
use shop::pricing::tax::TaxLine;
use shop::{Command, Timestamp};
use shopnode_api_types::report::{SalesFigures, TaxFigures};

use super::{Entry, Ledger};
use crate::reports::tests::{by_invoice, open_shop, order_to};

const PLACES: [&str; 5] = ["DE/10115", "FR/75001", "CH/8001", "CA-BC/V6B 1A1", "CA-ON/M5V 2T6"];
const SKUS: [&str; 5] = ["TEA", "POT", "BOOK", "BREAD", "SAMPLE"];

fn ledger(order: &Order) -> Option<Ledger<'_>> {
    Ledger::of(order, order.created_at, Some("DE"))
}

fn sum<const N: usize>(rows: impl Iterator<Item = [i64; N]>) -> [i64; N] {
    rows.fold([0; N], |sums, row| std::array::from_fn(|at| sums[at] + row[at]))
}

fn observe(report: Report) -> Command {
    Observe { fence: None, provider: Provider::Sandbox, source: Source::Webhook, report }.into()
}

fn place(desk: &mut Desk, random: &mut StdRng) -> OrderId {
    let count = random.random_range(1..=4);
    let skus: Vec<_> = SKUS.choose_multiple(random, count).copied().collect();
    let lines: Vec<_> = skus.into_iter().map(|sku| (sku, random.random_range(1..=4))).collect();
    let mut order = order_to(PLACES.choose(random).unwrap(), &lines);
    order.payment =
        [card(CaptureMode::Automatic), card(CaptureMode::Manual), by_invoice()].choose(random).cloned();
    order.checkout.codes =
        ["TEN", "POST"].into_iter().filter(|_| random.random()).map(String::from).collect();
    desk.place(order)
}

/// Returns a command for an order. The shop rejects many of them.
fn command(random: &mut StdRng, id: OrderId, order: &Order) -> Command {
    let units = vec![(random.random_range(0..order.lines.len()) as u8, random.random_range(1..=2))];
    let position = random.random_range(0..order.attempts.len().max(1));
    let (payment, amount) = (
        PaymentId::of(id, position as u8 + 1),
        order.attempts.get(position).map_or(0, |attempt| attempt.amount),
    );
    let refund = |amount, items| RefundOrder { order: id, amount, items }.into();
    match random.random_range(0..39) {
        0..=1 => MarkSending {
            fence: fence(),
            call: Call { payment, operation: Operation::Authorize, sequence: 1 },
        }
        .into(),
        2..=5 => observe(report(payment, PaymentStatus::Captured, amount)),
        6 => observe(report(payment, PaymentStatus::Authorized, amount)),
        7 => observe(report(
            payment,
            *[PaymentStatus::Declined, PaymentStatus::Canceled].choose(random).unwrap(),
            amount,
        )),
        8 => RequestCapture { payment, amount: None }.into(),
        9 => OpenAttempt { order: id, caller: Caller::Staff, choice: card(CaptureMode::Automatic) }.into(),
        10..=11 => MarkPaid { order: id }.into(),
        12..=14 => FulfilOrder { order: id, lines: units, tracking: None }.into(),
        15..=17 => CancelUnits { order: id, lines: units }.into(),
        18 => CancelOrder { order: id, caller: Caller::Staff }.into(),
        19 => ExpireOrder { fence: fence(), order: id }.into(),
        20 => EraseOrders { orders: vec![id] }.into(),
        21..=23 => refund(None, RefundItems { lines: units, shipping: 0 }),
        24 => refund(None, RefundItems { lines: Vec::new(), shipping: random.random_range(1..300) }),
        25..=26 => refund(Some(random.random_range(1..2_000)), RefundItems::default()),
        27 => refund(None, RefundItems::default()),
        28..=30 => {
            let add = [(*SKUS.choose(random).unwrap(), random.random_range(1..=3))];
            edit(id, &add, if random.random() { &units } else { &[] }).into()
        }
        31..=32 => {
            let shipped = [(random.random_range(0..order.lines.len()) as u8, 1)];
            testing::refund(id, if random.random() { &shipped } else { &[] }, &units).into()
        }
        // Most have the value of some units, so that a later command can be assigned to them.
        33..=34 => {
            let value = order.refund_for_canceling(&[(units[0].0, 1)]).max(100);
            observe(Report::Refund(testing::dashboard_refund(
                payment,
                &format!("re_{}", random.random::<u32>()),
                value,
            )))
        }
        _ => {
            let position = random.random_range(0..order.refunds.len().max(1));
            let amount = order.refunds.get(position).map_or(1, |refund| refund.amount);
            let status =
                if random.random_ratio(3, 4) { RefundStatus::Failed } else { RefundStatus::Succeeded };
            observe(refund_report(RefundId::of(id, position as u8 + 1), status, amount))
        }
    }
}

/// Checks that the parts of each entry add up, and that all entries add up to the order's money.
fn check(order: &Order) {
    let Some(Ledger { groups, entries }) = ledger(order) else {
        return assert!(!matches!(order.status, Status::Open | Status::Completed));
    };
    for Entry { figures, products, taxes, promotions, .. } in &entries {
        assert_eq!(sum(products.iter().map(|(_, figures)| figures.values()))[1..], figures.values()[1..]);
        assert_eq!(promotions.iter().map(|(_, discount)| discount).sum::<i64>(), figures.discounts);
        assert_eq!(taxes.iter().map(|figures| figures.tax).sum::<i64>(), figures.tax);
        // British Columbia's tax comes on top of the federal one.
        let once = taxes.iter().zip(&groups).filter(|(_, group)| group.name.as_deref() != Some("PST"));
        let net = once.map(|(figures, _)| figures.net).sum::<i64>();
        assert_eq!(net, figures.net);
    }
    let all = SalesFigures::of(sum(entries.iter().map(|entry| entry.figures.values())));
    let of_group = |at: usize| TaxFigures::of(sum(entries.iter().map(|entry| entry.taxes[at].values())));
    assert_eq!(all.orders, 1);
    let has = |cause| order.refunds.iter().any(|refund| refund.cause == cause);
    let is_owed = order
        .refunds
        .iter()
        .any(|refund| refund.state == RefundState::Failed && refund.cause != RefundCause::Requested);
    let kept = order.captured() - order.refunding();
    if order.status == Status::Canceled || (order.is_paid() && kept == 0 && !order.refunds.is_empty()) {
        assert_eq!((all.total, all.tax, all.units - all.refunded_units), (0, 0, 0));
        assert!((0..groups.len()).map(of_group).all(|figures| (figures.net, figures.tax) == (0, 0)));
    } else if !has(RefundCause::Requested) {
        let units: u32 = order.lines.iter().map(|line| order.priced_units(line)).sum();
        assert_eq!((all.total, all.tax), (order.totals.total, order.totals.tax));
        assert!(all.total == 0 || all.units - all.refunded_units == i64::from(units));
    } else if order.is_paid() && !is_owed {
        assert_eq!(all.total, kept);
    } else if !order.edits.is_empty() && !is_owed {
        assert_eq!(all.total, kept + order.due());
    }
    assert!((0..groups.len()).map(of_group).all(|figures| figures.net >= 0 && figures.tax >= 0));
    if order.lines.iter().all(|line| order.priced_units(line) == line.quantity) {
        for (figures, stored) in
            (0..groups.len()).map(of_group).zip(order.pricing.iter().flat_map(|pricing| &pricing.taxes))
        {
            assert_eq!((figures.sales, figures.sales_tax), (stored.net, stored.amount));
        }
    }
}

/// Checks that a command has left the entries before `now` as they were, but for the exceptions in the manual.
fn check_past(before: &Order, after: &Order, now: Timestamp) {
    let Some(mut old) = ledger(before) else { return };
    let Ledger { groups, entries: new } = ledger(after).expect("a sale stays a sale");
    // An edit can add tax groups.
    for entry in &mut old.entries {
        let of_group = |group| old.groups.iter().position(|known| known == group).map(|at| entry.taxes[at]);
        entry.taxes = groups.iter().map(|group| of_group(group).unwrap_or_default()).collect();
    }
    let units = |order: &Order| order.lines.iter().map(|line| order.priced_units(line)).sum::<u32>();
    let is_reduced = after.lines.iter().any(|line| after.priced_units(line) < line.quantity);
    let has_free_line = after.lines.iter().any(|line| line.unit_price == 0);
    let is_undated = |order: &Order| {
        order.status == Status::Canceled
            && order.refunds.iter().all(|refund| refund.cause != RefundCause::OrderCanceled)
    };
    let is_unpaid = before.captured() - before.refunding() < before.totals.total;
    let is_exception = (units(before) != units(after) && (is_unpaid || has_free_line))
        || (is_reduced && after.captured() > before.captured());
    if is_exception && (after.edits.is_empty() || has_free_line) {
        return;
    }
    if is_undated(before) || is_undated(after) {
        return assert_eq!(new[0], old.entries[0]);
    }
    assert_eq!(new.into_iter().filter(|entry| entry.at < now).collect::<Vec<_>>(), old.entries);
}

/// Shows the order of a failed assertion.
struct Witness<'a>(u64, &'a Order);

impl Drop for Witness<'_> {
    fn drop(&mut self) {
        if std::thread::panicking() {
            eprintln!("seed {}: {:?}", self.0, self.1);
        }
    }
}

#[test]
fn entries_add_up_and_leave_the_past_alone_in_any_history() {
    let (mut causes, mut edited_twice, mut assigned) = (Vec::new(), 0, 0);
    for seed in 0..12 {
        let (mut desk, mut random) = (Desk::new(), StdRng::seed_from_u64(seed));
        open_shop(&mut desk, seed % 2 == 0);
        for _ in 0..40 {
            let id = place(&mut desk, &mut random);
            let mut before = desk.order(id);
            for _ in 0..40 {
                desk.harness.pass_millis(random.random_range(1..600_000));
                let now = desk.harness.now();
                if desk.harness.run(command(&mut random, id, &before)).is_ok() {
                    let after = desk.order(id);
                    let witness = Witness(seed, &after);
                    check(&after);
                    check_past(&before, &after, now);
                    drop(witness);
                    before = after;
                }
            }
            causes.extend(
                before.refunds.iter().map(|refund| (refund.cause, refund.state == RefundState::Failed)),
            );
            edited_twice += usize::from(before.edits.len() > 1 && !before.refunds.is_empty());
            assigned +=
                before.refunds.iter().filter(|refund| refund.origin == RefundOrigin::Assigned).count();
            let _witness = Witness(seed, &before);
            check_without_purposes(&before);
        }
    }
    assert!(assigned >= 10, "only {assigned} refunds were assigned");
    assert!(edited_twice >= 20, "only {edited_twice} orders had several edits and a refund");
    for cause in [
        RefundCause::Requested,
        RefundCause::UnitsCanceled,
        RefundCause::OrderCanceled,
        RefundCause::PaidTwice,
    ] {
        assert!(
            causes.contains(&(cause, false)) && causes.contains(&(cause, true)),
            "no refund was {cause:?}"
        );
    }
}

/// Refunds from before active version 9 have no purpose, and take back the same money.
fn check_without_purposes(order: &Order) {
    let mut old = order.clone();
    old.refunds.iter_mut().for_each(|refund| refund.purpose = None);
    let total = |order: &Order| {
        ledger(order).map(|ledger| ledger.entries.iter().map(|entry| entry.figures.total).sum::<i64>())
    };
    if order.refunds.iter().all(|refund| refund.state != RefundState::Failed) {
        assert_eq!(total(&old), total(order));
    }
}

#[test]
fn the_rates_of_an_external_provider_are_refunded_in_proportion() {
    let mut desk = Desk::new();
    open_shop(&mut desk, false);
    let id = desk.place(order_to("DE/10115", &[("POT", 2)]));
    desk.pay(id);
    desk.harness.ok(RefundOrder { order: id, amount: Some(5_647), items: RefundItems::default() });
    let mut order = desk.order(id);
    assert_eq!((order.totals.total, order.totals.tax), (11_293, 1_803));
    let pricing = order.pricing.as_mut().unwrap();
    let tax = |name: &str, percent: &str, amount| TaxLine {
        name: name.into(),
        percent: percent.parse().unwrap(),
        area: "US-TX".parse().unwrap(),
        net: 9_490,
        amount,
    };
    pricing.taxes = vec![tax("state", "15", 1_423), tax("city", "4", 380)];
    pricing.tax_calculation = Some("taxcalc_1".into());
    pricing.lines[0].taxes.clear();
    let entries = ledger(&order).unwrap().entries;
    let taxes =
        |at: usize| entries[at].taxes.iter().map(|figures| (figures.net, figures.tax)).collect::<Vec<_>>();
    assert_eq!(taxes(0), [(9_490, 1_423), (9_490, 380)]);
    assert_eq!(taxes(1), [(-4_745, -712), (-4_745, -190)]);
}
