use shop::actor::Caller;
use shop::ids::PaymentId;
use shop::invoice::{IssueOn, invoicing};
use shop::order::testing::{dashboard_refund, edit};
use shop::order::{AdjustmentKind, CancelOrder, FulfilOrder, PlaceOrder};
use shop::payment::{MarkPaid, Report};
use shopnode_api_types::books::{BooksTotals, DifferenceLine};
use shopnode_api_types::report::{SalesFigures, SalesGrouping, TaxBasis, TaxFigures};

use crate::ledger::steps::{adjust, observe, take_back};
use crate::reports::tests::{at, by_invoice, days, open_shop, order_to};
use crate::testing::Bench;

/// All figures of a period in a shop with one currency.
#[derive(Debug, PartialEq)]
pub(crate) struct Closed {
    pub books: BooksTotals,
    pub sales: SalesFigures,
    pub tax: TaxFigures,
    pub basis: TaxBasis,
    /// Each difference, with the numbers of its orders and their amounts.
    pub lines: Vec<String>,
}

/// Checks that the books of these days add up, and agree with the reports and with the orders behind them. Returns `None` if
/// nothing has happened.
pub(crate) async fn close(bench: &Bench, first: &str, last: &str) -> Option<Closed> {
    let invoicing = invoicing(&bench.desk.harness.view()).unwrap();
    let now = bench.desk.harness.now();
    let days = days(Some(first), Some(last), None).unwrap();
    let read = bench.read(move |db| {
        let period = days.period.clone();
        Ok((
            super::books(db, period.clone(), &invoicing, now)?.report,
            super::difference_orders(db, period.clone(), &invoicing, &|_, _| true, usize::MAX)?.data,
            crate::reports::tax(db, &invoicing, period, 100)?,
            crate::reports::sales(db, &invoicing, days, SalesGrouping::Day, 1)?,
        ))
    });
    let (mut report, orders, tax, sales) = read.await.unwrap();
    let books = report.data.pop()?;
    let sales = sales.totals.first().map(|total| total.figures).unwrap_or_default();
    let (basis, tax) = (tax.basis, tax.totals.first().map(|total| total.figures).unwrap_or_default());

    let way = &books.reconciliation;
    let sum = |lines: &[DifferenceLine]| lines.iter().map(|line| line.amount).sum::<i64>();
    assert_eq!(way.sales, sales.total, "{first}");
    assert_eq!(way.sales + sum(&way.to_documents), books.documents.total, "{first}");
    assert_eq!(books.documents.total + sum(&way.to_money), books.money.received, "{first}");
    assert_eq!(books.difference.total, books.documents.total - books.money.total, "{first}");
    assert_eq!((books.tax.owed, report.tax_basis), (tax.tax, basis), "{first}");
    let mut lines = Vec::new();
    for line in way.to_documents.iter().chain(&way.to_money) {
        let behind = Vec::from_iter(orders.iter().filter(|order| order.difference == line.difference));
        let amount: i64 = behind.iter().map(|order| order.amount).sum();
        assert_eq!((amount, behind.len() as u64), (line.amount, line.orders), "{first}");
        let name = line.difference.as_str();
        assert_eq!(serde_json::json!(line.difference), name);
        lines.extend(behind.iter().map(|order| format!("{name} {} {}", order.order_number, order.amount)));
    }
    Some(Closed { books, sales, tax, basis, lines })
}

/// A pot with shipping costs 49.90.
fn pot() -> PlaceOrder {
    order_to("DE/10115", &[("POT", 1)])
}

fn unpaid_pot() -> PlaceOrder {
    PlaceOrder { payment: Some(by_invoice()), ..pot() }
}

#[tokio::test]
async fn a_month_closes_and_stays_closed() {
    let mut bench = Bench::new();
    let desk = &mut bench.desk;
    open_shop(desk, true);
    desk.issue_invoices(IssueOn::Shipment);
    at(desk, "2026-11-30T12:00:00Z");
    let [early, swapped, exchanged, refunded] = [(); 4].map(|()| {
        let order = desk.place(pot());
        desk.pay(order);
        order
    });
    let [lapsed, owing, lost] = [(); 3].map(|()| desk.place(unpaid_pot()));
    for order in [exchanged, refunded, owing, lost] {
        desk.harness.ok(FulfilOrder::new(order, Vec::new()));
    }
    let november = close(&bench, "2026-11-01", "2026-11-30").await.unwrap();
    let expected = [
        "sold_not_invoiced 1001 -4990",
        "sold_not_invoiced 1002 -4990",
        "sold_not_invoiced 1005 -4990",
        "not_paid 1006 -4990",
        "not_paid 1007 -4990",
        "paid_in_advance 1001 4990",
        "paid_in_advance 1002 4990",
    ];
    assert_eq!(november.lines, expected);
    assert_eq!((november.sales.total, november.books.documents.total), (7 * 4_990, 4 * 4_990));
    assert_eq!((november.tax.tax, november.basis), (november.books.documents.tax, TaxBasis::Documents));

    let desk = &mut bench.desk;
    at(desk, "2026-12-02T12:00:00Z");
    desk.harness.ok(FulfilOrder::new(early, Vec::new()));
    desk.harness.ok(edit(swapped, &[("POT", 1)], &[(0, 1)]));
    desk.harness.ok(take_back(exchanged, 0, 0, Some("POT")));
    desk.harness.ok(observe(Report::Refund(dashboard_refund(PaymentId::of(refunded, 1), "re_1", 700))));
    desk.harness.ok(CancelOrder { order: lapsed, caller: Caller::Staff });
    desk.harness.ok(MarkPaid { order: owing });
    desk.harness.ok(adjust(lost, AdjustmentKind::WriteOff));
    let december = close(&bench, "2026-12-01", "2026-12-31").await.unwrap();
    let expected = [
        "sold_not_invoiced 1008 -4500",
        "earlier_sales_invoiced 1001 4990",
        "earlier_sales_canceled 1005 4990",
        "earlier_debts_paid 1006 4990",
        "earlier_debts_written_off 1007 4990",
        "paid_in_advance 1008 4500",
        "earlier_advances_settled 1001 -4990",
        "unexplained_refunds 1004 -700",
        "store_credit 1003 4500",
        "store_credit 1008 -4500",
    ];
    assert_eq!(december.lines, expected);
    let Closed { books, sales, tax, .. } = december;
    assert_eq!((sales.refunds, sales.refunded_units, tax.refunds, tax.refunds_tax), (0, 0, 0, 0));
    assert_eq!((books.money.payments, books.money.refunds), (4_990, -700));
    assert_eq!((tax.tax, tax.net + tax.tax), (books.documents.tax, books.documents.total));
    assert_eq!(close(&bench, "2026-11-01", "2026-11-30").await, Some(november));
}

#[tokio::test]
async fn without_invoices_tax_is_owed_once_an_order_is_paid_or_shipped() {
    let mut bench = Bench::new();
    let desk = &mut bench.desk;
    open_shop(desk, true);
    at(desk, "2026-11-30T12:00:00Z");
    let [paid, shipped, lapsed] = [(); 3].map(|()| desk.place(unpaid_pot()));
    desk.harness.ok(FulfilOrder::new(shipped, Vec::new()));
    at(desk, "2026-12-02T12:00:00Z");
    desk.harness.ok(MarkPaid { order: paid });
    desk.harness.ok(MarkPaid { order: shipped });
    desk.harness.ok(CancelOrder { order: lapsed, caller: Caller::Staff });
    let one_pot = desk.order(paid).totals.tax;
    for (first, last) in [("2026-11-01", "2026-11-30"), ("2026-12-01", "2026-12-31")] {
        let Closed { books, sales, basis, .. } = close(&bench, first, last).await.unwrap();
        assert_eq!((books.tax.owed, books.tax.without_invoice, basis), (one_pot, one_pot, TaxBasis::Orders));
        assert_eq!(sales.refunds, 0);
    }
}
