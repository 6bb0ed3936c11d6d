//! Leads from a period's sales to its documents, and on to its money, and lists the orders behind each difference.

use std::collections::BTreeMap;

use rusqlite::Connection;
use shop::Currency;
use shop::invoice::Invoicing;
use shopnode_api_types::books::{
    BooksReport, Difference, DifferenceFigures, DifferenceLine, DifferenceOrder, DifferenceOrders,
    Reconciliation,
};
use shopnode_api_types::report::Period;

use super::account::{self, History};
use super::{OrderFacts, Totals, add, differences};
use crate::Error;
use crate::reports::entries::{self, Head, Sold, currency};

const NUMBER: &str = "SELECT coalesce(
    (SELECT CAST(number AS TEXT) FROM orders WHERE id = ?1), (SELECT number FROM past_orders WHERE id = ?1), '')";

pub(super) fn reconcile(
    orders: &OrderFacts<'_>,
    report: &mut BooksReport,
    totals: &mut Totals,
) -> Result<(), Error> {
    for (currency, sales) in imported(orders, &report.period)?.into_values() {
        let sums = &mut totals.of(currency).reconciliation;
        add(&mut sums.sales, sales)?;
        add_line(sums, Difference::Imported, -sales)?;
    }
    account::each(orders, &report.period, &mut |history| {
        let sums = totals.of(history.currency);
        report.orders_without_invoice += u64::from(history.is_without_invoice && history.during.money != 0);
        add(&mut sums.reconciliation.sales, history.during.goods)?;
        for (difference, amount) in differences::of(history) {
            add_line(&mut sums.reconciliation, difference, amount)?;
        }
        add_in_short(&mut sums.difference, history)
    })
}

/// Returns the orders behind the differences of a period, at most `limit`.
///
/// # Errors
/// When the database cannot be read.
pub fn difference_orders(
    db: &Connection,
    period: Period,
    invoicing: &Invoicing,
    is_wanted: &dyn Fn(Difference, Currency) -> bool,
    limit: usize,
) -> Result<DifferenceOrders, Error> {
    let orders = OrderFacts { db, invoicing };
    let mut number = db.prepare(NUMBER)?;
    let mut data = Vec::new();
    let mut has_more = false;
    let mut list =
        |order_id: String, currency: Currency, difference: Difference, amount: i64| -> Result<(), Error> {
            if !is_wanted(difference, currency) {
                return Ok(());
            }
            has_more = data.len() >= limit;
            if !has_more {
                let order_number = number.query_one([order_id.as_str()], |row| row.get(0))?;
                data.push(DifferenceOrder { difference, order_id, order_number, currency, amount });
            }
            Ok(())
        };
    for (order, (currency, sales)) in imported(&orders, &period)? {
        list(order, currency, Difference::Imported, -sales)?;
    }
    account::each(&orders, &period, &mut |history| {
        differences::of(history).try_for_each(|(difference, amount)| {
            list(history.order.to_string(), history.currency, difference, amount)
        })
    })?;
    Ok(DifferenceOrders { period, data, has_more })
}

/// Returns the sales of each order from another system. This shop has neither their documents nor their money.
fn imported(orders: &OrderFacts<'_>, period: &Period) -> Result<BTreeMap<String, (Currency, i64)>, Error> {
    let mut sales = BTreeMap::<String, (Currency, i64)>::new();
    entries::each(orders.db, period, Sold::Imported, orders.invoicing, "x''", |entry| {
        let head = Head::unpack(entry.figures)?;
        let (_, sum) = sales.entry(entry.order_id.to_owned()).or_insert((currency(head.currency)?, 0));
        add(sum, head.figures.total)
    })?;
    sales.retain(|_, (_, sum)| *sum != 0);
    Ok(sales)
}

fn add_line(sums: &mut Reconciliation, difference: Difference, amount: i64) -> Result<(), Error> {
    let lines = if difference.leads_to_documents() { &mut sums.to_documents } else { &mut sums.to_money };
    let at = lines.partition_point(|line| line.difference < difference);
    if lines.get(at).is_none_or(|line| line.difference != difference) {
        lines.insert(at, DifferenceLine { difference, amount: 0, orders: 0 });
    }
    lines[at].orders += 1;
    add(&mut lines[at].amount, amount)
}

/// Divides an order's documents less its money between what the buyer owes, and what the shop holds without a document.
fn add_in_short(sums: &mut DifferenceFigures, history: &History) -> Result<(), Error> {
    let change = history.during.documents - history.during.money;
    add(&mut sums.total, change)?;
    if history.is_without_invoice {
        return add(&mut sums.orders_without_invoice, change);
    }
    let before = history.before.documents - history.before.money;
    let after = before + change;
    let owed = after.max(0) - before.max(0);
    let held = after.min(0) - before.min(0);
    add(if owed > 0 { &mut sums.invoiced_not_paid } else { &mut sums.earlier_invoices_settled }, owed)?;
    let has_credit_note = history.during.documents < history.during.invoices;
    let sum = match (held > 0, has_credit_note) {
        (true, _) => &mut sums.earlier_payments_settled,
        (false, true) => &mut sums.credited_not_refunded,
        (false, false) => &mut sums.paid_not_invoiced,
    };
    add(sum, held)
}
