//! Seeded histories of orders. Their money, ledgers, documents, reports and books must agree to the cent.

use std::collections::BTreeMap;

use rand::rngs::StdRng;
use rand::seq::{IndexedRandom, SliceRandom};
use rand::{RngExt, SeedableRng};
use shop::VERSIONS;
use shop::ids::{OrderId, PaymentId, RefundId};
use shop::invoice::testing::settings;
use shop::invoice::{Invoice, IssueInvoice, IssueOn};
use shop::ledger::{Reason, entries};
use shop::order::testing::{Desk, dashboard_refund, edit};
use shop::order::{AdjustmentKind, CancelUnits, EraseOrders, ExemptionProof, FulfilOrder, Order, Status};
use shop::payment::{
    ClassifyRefund, DisputeStatus, Purpose, RefundClass, RefundItems, RefundOrder, RefundOrigin, RefundState,
    Report, is_to_send, still_owed,
};
use shop::pricing::SetTax;
use shop::pricing::tax::{Tax, TaxLine, TaxRate, TaxReason};
use shopnode_api_types::report::{SalesFigures, TaxBasis, TaxFigures};
use storage::Read;

use super::steps::{self, adjust, take_back};
use super::{Entry, Ledger};
use crate::books::tests::{Closed, close};
use crate::reports::tests::{by_invoice, open_shop, order_to};
use crate::testing::Bench;

fn ledger(order: &Order) -> Option<Ledger<'_>> {
    Ledger::of(order, &entries(order))
}

fn sum<const N: usize>(rows: impl Iterator<Item = [i64; N]>) -> [i64; N] {
    rows.fold([0; N], |sums, row| std::array::from_fn(|at| sums[at] + row[at]))
}

fn lost(order: &Order) -> i64 {
    order.disputes().filter(|dispute| dispute.status.is_lost()).map(|dispute| dispute.amount.amount).sum()
}

/// Returns the money that the shop has of an order.
fn held(order: &Order) -> i64 {
    let unsent: i64 =
        order.refunds.iter().filter(|refund| is_to_send(order, refund)).map(|refund| refund.amount).sum();
    order.captured() - order.refunding() + unsent - lost(order)
}

/// Returns what the buyer has paid in the end, once all that is due or owed has been sent.
/// It includes what has gone back at the provider without a credit.
fn price(order: &Order) -> i64 {
    let owed: i64 = still_owed(order).iter().map(Purpose::total).sum();
    let uncredited = if order.account.is_some() { order.uncredited() } else { 0 };
    (order.captured() - order.refunding() - owed - lost(order) + uncredited).max(0) + order.due().max(0)
}

/// Checks that the parts of each entry add up, and that all entries add up to the order's money.
fn check(order: &Order) {
    if !order.ledger.is_empty() {
        assert_eq!(
            order.ledger.iter().filter_map(|entry| entry.money).map(|money| money.amount).sum::<i64>(),
            held(order)
        );
    }
    let Some(Ledger { groups, entries }) = ledger(order) else {
        return assert!(!matches!(order.status, Status::Open | Status::Completed));
    };
    for Entry { figures, products, taxes, promotions, .. } in &entries {
        assert_eq!(sum(products.iter().map(|(_, figures)| figures.values()))[1..], figures.values()[1..]);
        // A swapped unit keeps its price reduction, as a discount without a promotion.
        if order.exchange_of.is_none() && (order.adjustments.is_empty() || order.edits.is_empty()) {
            assert_eq!(promotions.iter().map(|(_, discount)| discount).sum::<i64>(), figures.discounts);
        }
        assert_eq!(taxes.iter().map(|figures| figures.tax).sum::<i64>(), figures.tax);
        // British Columbia's tax comes on top of the federal one.
        let once = taxes.iter().zip(&groups).filter(|(_, group)| group.name.as_deref() != Some("PST"));
        let net = once.map(|(figures, _)| figures.net).sum::<i64>();
        assert_eq!(net, figures.net);
    }
    let all = SalesFigures::of(sum(entries.iter().map(|entry| entry.figures.values())));
    let of_group = |at: usize| TaxFigures::of(sum(entries.iter().map(|entry| entry.taxes[at].values())));
    assert_eq!(all.orders, 1);

    let sold = (0..)
        .zip(&order.lines)
        .map(|(at, line)| order.priced_units(line).saturating_sub(order.refunded_units(at)));
    let has_failure = order.refunds.iter().any(|refund| refund.state == RefundState::Failed);
    if order.status == Status::Canceled {
        assert_eq!((all.total, all.units - all.refunded_units), (0, 0));
    } else if !has_failure {
        assert_eq!(all.units - all.refunded_units, i64::from(sold.sum::<u32>()));
    }
    let is_contested = order.disputes().any(|dispute| dispute.status.is_open());
    // What a failed refund still owes is unknown while the bank holds the money, and below active version 10. There, the
    // sale also ignores disputes.
    let has_older_refund = order.refunds.iter().any(|refund| refund.repeats.is_none());
    let is_unknown = (has_failure && (is_contested || has_older_refund))
        || (order.ledger.is_empty() && order.disputes().next().is_some());
    if order.status != Status::Canceled && !order.cancel_wanted && !is_unknown {
        // What waits has lowered the sale, and has not gone back: for a dispute, or for the answer about an older refund.
        let mut outside = order.account.iter().flat_map(|account| &account.outside);
        let is_asked = outside.any(|refund| refund.is_booked && refund.answer.is_none());
        let waiting = if is_contested && order.account.is_some() || has_failure && is_asked {
            order.balance().waiting
        } else {
            0
        };
        let most = price(order);
        assert!((most - waiting..=most).contains(&all.total), "{} instead of {most}", all.total);
    }
    if all.total == order.totals.total && order.status != Status::Canceled {
        assert_eq!(all.tax, order.totals.tax);
    }
    assert!((0..groups.len()).map(of_group).all(|figures| figures.net >= 0 && figures.tax >= 0));
    let is_sale = |reason| matches!(reason, Reason::Sale | Reason::ItemsAdded | Reason::RateChange);
    // A change of rates moves only what credits have left, while the breakdown has the full prices.
    let mut since_credit =
        order.ledger.iter().skip_while(|entry| entry.postings.is_empty() || is_sale(entry.reason));
    let is_rerated_after_credit = since_credit.any(|entry| entry.reason == Reason::RateChange);
    if !is_rerated_after_credit && order.lines.iter().all(|line| order.priced_units(line) == line.quantity) {
        let mut recorded = shop::ledger::entries(order).into_owned();
        recorded.retain(|entry| is_sale(entry.reason));
        let sold = Ledger::of(order, &recorded).unwrap().entries;
        for (at, stored) in order.pricing.iter().flat_map(|pricing| &pricing.taxes).enumerate() {
            let figures = TaxFigures::of(sum(sold.iter().map(|entry| entry.taxes[at].values())));
            assert_eq!((figures.sales, figures.sales_tax), (stored.net, stored.amount));
        }
    }
}

/// Checks that the documents have the reports' net amount and tax at each rate.
fn check_documents(order: &Order, documents: &[Invoice]) {
    let mut differences = BTreeMap::<i64, [i64; 2]>::new();
    let mut add = |rate: i64, net: i64, tax: i64| {
        let sums = differences.entry(rate).or_default();
        *sums = [sums[0] + net, sums[1] + tax];
    };
    for (document, sign) in documents.iter().map(|document| (document, document.kind.sign())) {
        assert!((0..=document.total().amount).contains(&document.open_amount()), "{document:?}");
        for group in &document.groups {
            add(0, sign * group.net * i64::from(group.taxes.is_empty()), 0);
            group
                .taxes
                .iter()
                .for_each(|tax| add(tax.percent.millionths(), sign * group.net, sign * tax.amount));
        }
    }
    if let Some(Ledger { groups, entries }) = ledger(order) {
        for (group, figures) in entries.iter().flat_map(|entry| groups.iter().zip(&entry.taxes)) {
            add(group.percent.millionths(), -figures.net, -figures.tax);
        }
    }
    assert!(differences.values().all(|sums| *sums == [0, 0]), "{differences:?}");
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

/// Plays the history of a new order and of its exchanges, and checks each step. It begins at the active version
/// `oldest`, and is upgraded at step 30.
fn play(desk: &mut Desk, random: &mut StdRng, seed: u64, oldest: u32) -> BTreeMap<OrderId, Order> {
    desk.harness.active_version = oldest;
    let first = steps::place(desk, random);
    let mut orders = BTreeMap::from([(first, desk.order(first))]);
    for step in 0..50 {
        desk.harness.pass_millis(random.random_range(1..600_000));
        if step == 30 {
            desk.harness.active_version = VERSIONS.most;
        }
        let id = **Vec::from_iter(orders.keys()).choose(random).unwrap();
        let command = steps::command(random, id, &orders[&id]);
        if shop::apply::not_to_be_proposed(&command, desk.harness.active_version).is_some()
            || desk.harness.run(command).is_err()
        {
            continue;
        }
        for new in desk.order(id).returns.iter().filter_map(|one| one.settlement.as_ref()?.exchange) {
            orders.entry(new).or_insert_with(|| desk.order(new));
        }
        for (id, before) in &mut orders {
            let after = desk.order(*id);
            let witness = Witness(seed, &after);
            assert!(after.ledger.starts_with(&before.ledger));
            if after.revision > before.revision {
                check(&after);
                check_without_purposes(&after);
                // Only the documents of an older order know at which rates they have credited goodwill.
                let has_goodwill = shop::ledger::balance(&entries(&after)).iter().any(|sum| sum.net < 0);
                if after.all_shipped() && !(after.ledger.is_empty() && has_goodwill) {
                    check_documents(&after, &desk.documents(*id));
                }
            }
            drop(witness);
            *before = after;
        }
    }
    orders
}

/// The rates at which SQL has other sums for an order than for its documents.
const DISAGREEMENTS: &str = "SELECT count(*) FROM (SELECT 1 FROM (
    SELECT order_id, percent, net, tax FROM order_taxes
    UNION ALL SELECT order_id, percent, -t.net, -t.tax FROM invoice_taxes t JOIN invoices ON id = invoice_id
) GROUP BY order_id, percent HAVING sum(net) != 0 OR sum(tax) != 0)";

/// Plays one history for each of the oldest `versions` in a new shop, and counts in `seen` what has happened.
async fn check_shop(seed: u64, versions: &[u32], prepare: fn(&mut Desk), seen: &mut BTreeMap<String, u32>) {
    let mut bench = Bench::new();
    let mut random = StdRng::seed_from_u64(seed);
    let desk = &mut bench.desk;
    let separates_tests = seed & 4 != 0;
    open_shop(desk, seed & 1 != 0);
    let issue_on = if seed & 2 == 0 { IssueOn::Payment } else { IssueOn::Shipment };
    desk.issue_invoices(issue_on);
    desk.harness.ok(settings(|it| {
        it.issue_on = issue_on;
        it.separate_test_orders = separates_tests;
    }));
    let mut money = 0;
    for &oldest in versions {
        prepare(desk);
        for (id, order) in play(desk, &mut random, seed, oldest) {
            // Whatever has not shipped is invoiced now, if anything is left of it.
            _ = (order.status == Status::Open)
                .then(|| desk.harness.run(IssueInvoice { order: id, replace: false }));
            desk.harness.ok(EraseOrders { orders: vec![id] });
            let order = desk.order(id);
            let documents = desk.documents(id);
            let _witness = Witness(seed, &order);
            check_documents(&order, &documents);
            let is_test = documents.first().map_or(separates_tests && order.is_test(), |first| first.is_test);
            money += if is_test { 0 } else { held(&order) };
            let reasons = order
                .ledger
                .iter()
                .filter(|entry| entry.money.is_none())
                .map(|entry| format!("{:?}", entry.reason));
            let origins = order.refunds.iter().map(|refund| format!("{:?}", refund.origin));
            let causes = order.refunds.iter().map(|refund| format!("{:?} {:?}", refund.cause, refund.state));
            let marks = [
                ("test", is_test),
                ("withdrawal", order.has_withdrawal),
                ("part payment", order.attempts.iter().any(|it| it.is_rest)),
            ];
            let marks = marks.into_iter().filter(|(_, is_so)| *is_so).map(|(name, _)| name.to_owned());
            reasons
                .chain(origins)
                .chain(causes)
                .chain(marks)
                .for_each(|name| *seen.entry(name).or_default() += 1);
        }
    }
    let disagreements = bench.read(|db| {
            let mismarked = "SELECT count(*) FROM order_taxes JOIN orders ON id = order_id WHERE is_test_order IS NOT is_test";
            assert_eq!(db.query_one(mismarked, [], |row| row.get::<_, i64>(0))?, 0);
            Ok(db.query_one(DISAGREEMENTS, [], |row| row.get::<_, i64>(0))?)
        });
    let disagreements = disagreements.await.unwrap();
    let Closed { books, sales, .. } = close(&bench, "2026-01-01", "2026-12-31").await.unwrap();
    assert_eq!(
        (disagreements, books.documents.total, books.documents.tax, books.money.total),
        (0, sales.total, sales.tax, money),
        "seed {seed}"
    );
    // The histories take about eight days, and some of them cross midnight.
    for day in (1..=9).map(|day| format!("2026-01-0{day}")) {
        let Some(Closed { books, tax, basis, .. }) = close(&bench, &day, &day).await else { continue };
        assert_eq!(
            (tax.tax, tax.net + tax.tax, basis),
            (books.documents.tax, books.documents.total, TaxBasis::Documents),
            "seed {seed}, {day}"
        );
    }
}

#[tokio::test]
async fn money_documents_reports_and_books_agree_in_any_history() {
    let mut seen = BTreeMap::<String, u32>::new();
    let first: u64 = std::env::var("SHOP_FIRST_SEED").map_or(0, |seed| seed.parse().unwrap());
    for seed in first..first + 8 {
        check_shop(seed, &[VERSIONS.most, VERSIONS.most, 9, 11].repeat(12), |_| {}, &mut seen).await;
    }
    let kinds = "ItemsAdded, Cancellation, Return, PriceReduction, TaxCorrection, WriteOff, Refund, Dispute, Provider, Assigned, Exchange, \
    Requested Failed, UnitsCanceled Failed, OrderCanceled Failed, PaidTwice Pending, test, withdrawal, part payment";
    assert!(kinds.split(", ").all(|kind| seen.get(kind) >= Some(&10)), "some steps hardly happen: {seen:?}");
}

/// Replaces the scheduled rates with ones that begin just after the next order. One rises and two fall.
fn schedule_rates(desk: &mut Desk) {
    let mut table = desk.harness.view().get::<Tax>(&()).unwrap().unwrap();
    table.revision = None;
    table.rates.retain(|rate| rate.from.is_none());
    let from = Some(desk.harness.now().plus_millis(10));
    for (at, percent) in ["21", "5.5", "18"].into_iter().enumerate() {
        let next = TaxRate { percent: percent.parse().unwrap(), from, ..table.rates[at].clone() };
        table.rates.push(next);
    }
    desk.harness.ok(SetTax { table: Some(table) });
}

#[tokio::test]
async fn they_also_agree_when_tax_rates_change() {
    let mut seen = BTreeMap::new();
    // The first shop has net prices and invoices payments. The second has gross prices and invoices shipments.
    for seed in [0, 3] {
        check_shop(seed, &[VERSIONS.most; 16], schedule_rates, &mut seen).await;
    }
    assert!(seen.get("RateChange") >= Some(&3), "rates hardly change: {seen:?}");
}

#[test]
fn the_buyer_pays_the_same_in_any_order_of_steps() {
    for is_gross in [false, true] {
        let mut desk = Desk::new();
        let mut random = StdRng::seed_from_u64(is_gross.into());
        open_shop(&mut desk, is_gross);
        for case in 0..24 {
            // An amount that staff name includes tax only until the tax is corrected, so a case has one or the other.
            let is_by_card = case & 1 == 0;
            let corrects_tax = case % 6 < 2;
            let mut chosen =
                Vec::from_iter((0..if corrects_tax { 7 } else { 11 }).filter(|_| random.random_ratio(3, 4)));
            let amount = random.random_range(1..700);
            let prices = [(); 4].map(|()| {
                let mut order = order_to("DE/10115", &[("POT", 3), ("BOOK", 3), ("TEA", 2)]);
                order.checkout.codes = vec!["TEN".into()];
                order.payment = if is_by_card { order.payment } else { Some(by_invoice()) };
                let id = desk.place(order);
                let payment = PaymentId::of(id, 1);
                if is_by_card {
                    desk.pay(id);
                }
                desk.harness.ok(FulfilOrder::new(id, vec![(0, 2), (1, 2)]));
                chosen.shuffle(&mut random);
                // A lost dispute covers the credits after it, but cannot take back the refunds before it.
                chosen.sort_by_key(|step| is_by_card && *step == 10);
                for step in &chosen {
                    desk.harness.ok(match step {
                        0 => take_back(id, 0, 0, None),
                        1 => take_back(id, 0, 0, Some("POT")),
                        2 => take_back(id, 1, if corrects_tax { 0 } else { 150 }, None),
                        3 => CancelUnits { order: id, lines: vec![(1, 1)] }.into(),
                        4 => edit(id, &[], &[(2, 1)]).into(),
                        5 if is_by_card => CancelUnits { order: id, lines: vec![(0, 1)] }.into(),
                        5 => steps::receive(id, 20 * amount),
                        6 if corrects_tax => {
                            adjust(id, AdjustmentKind::TaxCorrection(ExemptionProof::Certificate))
                        }
                        6 => adjust(id, AdjustmentKind::PriceReduction { line: Some(1), amount }),
                        8 if is_by_card => {
                            RefundOrder { order: id, amount: Some(111), items: RefundItems::default() }.into()
                        }
                        9 if is_by_card => steps::observe(Report::Refund(dashboard_refund(
                            payment,
                            &format!("re_{id}"),
                            701,
                        ))),
                        10 if is_by_card => steps::dispute(payment, 222, DisputeStatus::Lost),
                        _ => adjust(id, AdjustmentKind::PriceReduction { line: None, amount: 99 }),
                    });
                }
                let refunds = desk.order(id).refunds;
                if let Some(at) = refunds.iter().position(|it| it.origin == RefundOrigin::Provider) {
                    let refund = RefundId::of(id, at as u8 + 1);
                    desk.harness.ok(ClassifyRefund { refund, class: RefundClass::Goodwill });
                }
                check(&desk.order(id));
                price(&desk.order(id))
            });
            assert_eq!(prices, [prices[0]; 4], "case {case}: {chosen:?}");
        }
    }
}

/// Refunds from before active version 9 have no purpose, and take back the same money.
fn check_without_purposes(order: &Order) {
    let mut old = order.clone();
    old.refunds.iter_mut().for_each(|refund| refund.purpose = None);
    let total = |order: &Order| {
        ledger(order).map(|ledger| ledger.entries.iter().map(|entry| entry.figures.total).sum::<i64>())
    };
    let is_as_old = order.ledger.is_empty() && order.disputes().next().is_none();
    if is_as_old && order.refunds.iter().all(|refund| refund.state != RefundState::Failed) {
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
    pricing.lines[0].tax_reason = Some(TaxReason::OutsideProvider);
    order.ledger.clear();
    let entries = ledger(&order).unwrap().entries;
    let taxes =
        |at: usize| entries[at].taxes.iter().map(|figures| (figures.net, figures.tax)).collect::<Vec<_>>();
    assert_eq!(taxes(0), [(9_490, 1_423), (9_490, 380)]);
    assert_eq!(taxes(1), [(-4_745, -712), (-4_745, -190)]);
}
