//! Plays random histories of an order, and checks after each step that its documents agree with its money.

use std::collections::BTreeMap;

use proptest::collection::vec;
use proptest::option;
use proptest::prelude::{Just, Strategy, any, prop_oneof};
use proptest::test_runner::{Config, RngAlgorithm, TestRng, TestRunner};
use storage::{Read, Span};

use super::tests::{by_hand, german_tax, sell, shop, to_berlin};
use super::{Invoice, Invoices, IssueInvoice, IssueOn, Kind, LineKind, TaxGroup};
use crate::Command;
use crate::actor::Caller;
use crate::ids::{OrderId, ReturnId};
use crate::ledger::Reason;
use crate::order::properties::check_stock;
use crate::order::testing::{Desk, edit, refund};
use crate::order::{self, CancelOrder, CancelUnits, FulfilOrder, Order, Orders, Status};
use crate::payment::gift_card::GiftCode;
use crate::payment::{IssueRefund, MarkPaid, RefundItems, RefundOrder};
use crate::pricing::half_up;
use crate::returns::{CloseReturn, CreateReturn, Exchange, NewGiftCard, Receipt, ReturnRefund, WantedLine};

/// At 7 %, 19 %, 19 % and without tax.
const SKUS: [&str; 4] = ["COFFEE", "MUG", "SPOON", "COURSE"];

type Units = (u16, u32);

#[derive(Debug, Clone)]
enum Step {
    Ship(Option<Units>),
    Cancel,
    CancelUnits(Units),
    Edit(Option<(usize, u32)>, Option<Units>),
    Refund { shipped: Option<Units>, unshipped: Option<Units>, shipping: i64, restock: Option<bool> },
    Goodwill(Option<i64>),
    Return { units: Units, restock: bool, shipping: i64, deduction: i64, back: Back },
    PayByHand,
    Replace,
}

/// Where the value of a return goes.
#[derive(Debug, Clone)]
enum Back {
    Payment,
    GiftCard,
    Exchange(usize, u32),
}

impl Step {
    fn name(&self) -> &'static str {
        match self {
            Self::Ship(_) => "ship",
            Self::Cancel => "cancel",
            Self::CancelUnits(_) => "cancel units",
            Self::Edit(..) => "edit",
            Self::Refund { .. } => "refund",
            Self::Goodwill(_) => "goodwill",
            Self::Return { back: Back::Payment, .. } => "return",
            Self::Return { back: Back::GiftCard, .. } => "return to a gift card",
            Self::Return { back: Back::Exchange(..), .. } => "exchange",
            Self::PayByHand => "pay by hand",
            Self::Replace => "replace",
        }
    }
}

fn step() -> impl Strategy<Value = Step> {
    let units = || (0..3u16, 1..3u32);
    let often_zero = |most| prop_oneof![2 => Just(0), 1 => 1..most];
    let back = prop_oneof![
        Just(Back::Payment),
        Just(Back::GiftCard),
        (0..SKUS.len(), 1..3u32).prop_map(|(sku, units)| Back::Exchange(sku, units)),
    ];
    prop_oneof![
        6 => option::of(units()).prop_map(Step::Ship),
        1 => Just(Step::Cancel),
        3 => units().prop_map(Step::CancelUnits),
        6 => (option::of((0..SKUS.len(), 1..3u32)), option::of(units())).prop_map(|(add, remove)| Step::Edit(add, remove)),
        4 => (option::of(units()), option::weighted(0.3, units()), often_zero(490i64), any::<Option<bool>>())
            .prop_map(|(shipped, unshipped, shipping, restock)| Step::Refund { shipped, unshipped, shipping, restock }),
        2 => option::weighted(0.8, 1..3_000i64).prop_map(Step::Goodwill),
        8 => (units(), any::<bool>(), often_zero(490i64), often_zero(300i64), back)
            .prop_map(|(units, restock, shipping, deduction, back)| Step::Return { units, restock, shipping, deduction, back }),
        2 => Just(Step::PayByHand),
        1 => Just(Step::Replace),
    ]
}

/// Returns whether the shop accepted the step.
fn play(desk: &mut Desk, order: OrderId, step: &Step) -> bool {
    let command: Command = match step.clone() {
        Step::Ship(units) => FulfilOrder::new(order, Vec::from_iter(units)).into(),
        Step::Cancel => CancelOrder { order, caller: Caller::Staff }.into(),
        Step::CancelUnits(units) => CancelUnits { order, lines: vec![units] }.into(),
        Step::Edit(add, remove) => {
            edit(order, add.map(|(sku, units)| (SKUS[sku], units)).as_slice(), remove.as_slice()).into()
        }
        Step::Refund { shipped, unshipped, shipping, restock } => {
            let mut command =
                IssueRefund { restock, ..refund(order, shipped.as_slice(), unshipped.as_slice()) };
            command.refund.items.shipping = shipping;
            command.into()
        }
        Step::Goodwill(amount) => RefundOrder { order, amount, items: RefundItems::default() }.into(),
        Step::Return { units: (line, quantity), restock, shipping, deduction, back } => {
            let lines = vec![WantedLine { line, quantity, reason: None, note: None }];
            let receipt = Some(Receipt { lines: Vec::new(), restock, location: None });
            if desk.harness.run(CreateReturn { order, lines, receipt, refund: None, message: None }).is_err()
            {
                return false;
            }
            let refund = ReturnRefund { shipping: Some(shipping), deduction, ..ReturnRefund::default() };
            close(desk, order, refund, &back).into()
        }
        Step::PayByHand => MarkPaid { order }.into(),
        Step::Replace => IssueInvoice { order, replace: true }.into(),
    };
    desk.harness.run(command).is_ok()
}

/// Makes the command that closes the order's latest return.
fn close(desk: &Desk, id: OrderId, mut refund: ReturnRefund, back: &Back) -> CloseReturn {
    let order = desk.order(id);
    let id = ReturnId::of(id, order.returns.len() as u8);
    match *back {
        Back::Payment => {}
        Back::GiftCard => {
            let amount = crate::returns::Plan::of(&order, id, &refund, 0, desk.harness.active_version)
                .map_or(0, |plan| plan.refund());
            let code = GiftCode { hash: id.to_string(), ending: "ABCD".into() };
            refund.gift_card = Some(NewGiftCard { code, amount, mail: None });
        }
        Back::Exchange(sku, quantity) => {
            let line =
                serde_json::from_value(serde_json::json!({"sku": SKUS[sku], "quantity": quantity})).unwrap();
            refund.exchange = Some(Exchange {
                lines: vec![line],
                shipping: 0,
                settlement: order::Settlement::Paid,
                expected_total: None,
                vat_check: None,
                outside_tax: None,
            });
        }
    }
    CloseReturn { id, refund: Some(refund), message: None }
}

/// Returns a group's rate in millionths.
fn rate(group: &TaxGroup) -> i64 {
    group.taxes.iter().map(|tax| tax.percent.millionths()).sum()
}

/// Returns invoices minus credit notes by rate, as amount with tax and tax, of the lines that `counts` selects.
fn by_rate(documents: &[Invoice], counts: impl Fn(LineKind) -> bool) -> BTreeMap<i64, (i64, i64)> {
    let subject = |kind| if kind == LineKind::Deduction { LineKind::Item } else { kind };
    let mut sums: BTreeMap<i64, (i64, i64)> = BTreeMap::new();
    for document in documents {
        for line in document.lines.iter().filter(|line| counts(subject(line.kind))) {
            let sum = sums.entry(rate(&document.groups[usize::from(line.group)])).or_default();
            sum.0 += (line.net + line.tax) * document.kind.sign();
            sum.1 += line.tax * document.kind.sign();
        }
    }
    sums.retain(|_, sum| *sum != (0, 0));
    sums
}

fn check_document(document: &Invoice) {
    for (at, group) in (0..).zip(&document.groups) {
        let lines = || document.lines.iter().filter(move |line| line.group == at);
        assert_eq!(
            (lines().map(|line| line.net).sum(), lines().map(|line| line.tax).sum()),
            (group.net, group.tax())
        );
    }
    assert!((0..=document.total().amount).contains(&document.open_amount()), "{document:?}");
    assert_eq!(document.corrects.is_empty(), document.kind == Kind::Invoice, "{document:?}");
}

fn is_rerated(order: &Order) -> bool {
    order.ledger.iter().any(|entry| entry.reason == Reason::RateChange)
}

/// Returns whether everything of the order is due to be invoiced, so that its money was compared.
fn check_order(order: &Order, documents: &[Invoice], issue_on: IssueOn) -> bool {
    documents.iter().for_each(check_document);
    let all = by_rate(documents, |_| true);
    let invoiced: i64 = all.values().map(|sum| sum.0).sum();
    let kept = order.captured() - order.refunding() + order.due().max(0);
    for (rate, (amount, tax)) in &all {
        // Each line of the order and each document rounds once.
        let slack = (order.lines.len() + documents.len()) as i64;
        assert!(*amount >= 0 && (tax - half_up(*amount, *rate, 1_000_000 + rate)).abs() <= slack, "{all:?}");
    }
    if order.status == Status::Canceled {
        assert_eq!(all, BTreeMap::new());
        return true;
    }
    if !(order.all_shipped() || issue_on == IssueOn::Payment && order.is_paid()) {
        assert!(invoiced <= kept, "{invoiced} is invoiced, and only {kept} is kept");
        return false;
    }
    assert_eq!(invoiced, kept);

    // By rate: the items are what the order has kept of its lines, and shipping and goodwill explain the rest.
    let pricing = order.pricing.as_ref().unwrap();
    let mut items: BTreeMap<i64, i64> = BTreeMap::new();
    for ((position, line), priced) in (0..).zip(&order.lines).zip(&pricing.lines) {
        let rate =
            priced.taxes.iter().map(|share| pricing.taxes[usize::from(share.tax)].percent.millionths());
        *items.entry(rate.sum()).or_default() += (line.total - order.refunded_amount(position)).max(0);
    }
    items.retain(|_, amount| *amount != 0);
    let amounts =
        |kind| by_rate(documents, |found| found == kind).into_iter().map(|(rate, sum)| (rate, sum.0));
    if kept > 0 {
        assert_eq!(BTreeMap::from_iter(amounts(LineKind::Item)), items);
        assert_eq!(
            amounts(LineKind::Shipping).map(|(_, amount)| amount).sum::<i64>(),
            order.refundable_shipping()
        );
    }
    if order.refunds.is_empty() && order.returns.is_empty() {
        assert_eq!(all.values().map(|sum| sum.1).sum::<i64>(), order.totals.tax);
        if order.lines.iter().all(|line| order.canceled_units(line) == 0) {
            let charged = pricing
                .taxes
                .iter()
                // A replaced rate keeps its position, with nothing in it.
                .filter(|tax| !is_rerated(order) || (tax.net, tax.amount) != (0, 0))
                .map(|tax| (tax.percent.millionths(), (tax.net + tax.amount, tax.amount)));
            assert_eq!(BTreeMap::from_iter(all.into_iter().filter(|(rate, _)| *rate > 0)), charged.collect());
        }
    }
    true
}

/// Checks that no document has changed, and that each series counts from 1 in the order of issue.
fn check_numbers(desk: &Desk, known: &mut Vec<Invoice>) {
    let now = Vec::from_iter(desk.harness.view().scan(Span::<Invoices>::all()).map(|found| found.unwrap().1));
    assert_eq!(now[..known.len()], known[..]);
    for (kind, prefix) in [(Kind::Invoice, "INV"), (Kind::CreditNote, "CN")] {
        for (count, document) in (1..).zip(now.iter().filter(|document| document.kind == kind)) {
            assert_eq!(document.number, format!("{prefix}-2026-{count:06}"));
        }
    }
    *known = now;
}

/// With `changes_rates`, both rates are replaced a second after the test begins.
fn tax_table(is_gross: bool, changes_rates: bool) -> serde_json::Value {
    let mut table = german_tax(is_gross);
    for (category, percent) in [(None, "21"), (Some("reduced"), "5")].into_iter().filter(|_| changes_rates) {
        let from = "2026-01-01T00:00:01Z";
        let rate = serde_json::json!({"area": "DE", "name": "VAT", "category": category, "percent": percent, "from": from});
        table["rates"].as_array_mut().unwrap().push(rate);
    }
    table
}

#[test]
fn invoices_minus_credit_notes_equal_the_money_kept() {
    let cart = vec((0..SKUS.len(), 1..5u32), 1..4);
    let histories = (any::<[bool; 5]>(), cart, vec((0..3usize, step()), 1..25));
    let config = Config { cases: 400, failure_persistence: None, ..Config::default() };
    let mut runner = TestRunner::new_with_rng(config, TestRng::deterministic_rng(RngAlgorithm::ChaCha));
    let seen = std::cell::RefCell::new(BTreeMap::<&str, u32>::new());
    let result = runner.run(
        &histories,
        |([is_gross, by_shipment, has_code, pays_later, has_ledger], mut cart, steps)| {
            let issue_on = if by_shipment { IssueOn::Shipment } else { IssueOn::Payment };
            let changes_rates = pays_later && has_ledger && steps.len().is_multiple_of(2);
            let mut desk = shop(issue_on, tax_table(is_gross, changes_rates));
            desk.harness.active_version = if has_ledger { crate::VERSIONS.most } else { 9 };
            sell(&mut desk, "SPOON", 333, None);
            sell(&mut desk, "COURSE", 2501, Some("exempt"));
            cart.sort_unstable();
            cart.dedup_by_key(|(sku, _)| *sku);
            let mut command =
                to_berlin(&Vec::from_iter(cart.iter().map(|(sku, units)| (SKUS[*sku], *units))));
            command.checkout.codes.extend(has_code.then(|| "TEN".to_owned()));
            command.payment = if pays_later { by_hand() } else { command.payment };
            let first = desk.place(command);
            if !pays_later {
                desk.pay(first);
            }
            if changes_rates {
                desk.harness.pass_millis(1_000);
            }
            let mut known = Vec::new();
            let mut latest = first;
            for (choice, step) in steps {
                let is_accepted = play(&mut desk, if choice == 0 { latest } else { first }, &step);
                let orders: BTreeMap<OrderId, Order> =
                    desk.harness.view().scan(Span::<Orders>::all()).map(Result::unwrap).collect();
                check_stock(&desk.harness, &orders);
                check_numbers(&desk, &mut known);
                let compared =
                    orders.iter().filter(|(id, order)| check_order(order, &desk.documents(**id), issue_on));
                *seen.borrow_mut().entry(step.name()).or_default() +=
                    u32::from(compared.count() > 0 && is_accepted);
                *seen.borrow_mut().entry("after a rate change").or_default() +=
                    u32::from(is_accepted && is_rerated(&orders[&first]));
                if is_rerated(&orders[&first]) {
                    let rates = by_rate(&known, |_| true);
                    assert!(rates.keys().all(|rate| [0, 50_000, 210_000].contains(rate)), "{rates:?}");
                }
                latest = orders.iter().max_by_key(|(_, order)| order.number).map_or(first, |(id, _)| *id);
            }
            Ok(())
        },
    );
    result.unwrap_or_else(|failure| panic!("{failure}"));
    let seen = seen.into_inner();
    assert!(
        seen.len() == 12 && seen.values().all(|count| *count >= 10),
        "some steps hardly happen: {seen:?}"
    );
}
