//! Documents and money, and why their totals differ.

use std::collections::BTreeMap;

use rusqlite::params;
use shop::Currency;
use shop::ids::OrderId;
use shopnode_api_types::books::{DifferenceFigures, Movement, MovementKind};

use super::{Books, OrderFacts, Totals, add, get};
use crate::Error;

/// The money in the ledgers. The disputes of an older order are missing there until its ledger is opened.
const MOVEMENTS: &str = "
    SELECT order_id, reason, id, at, currency, amount, is_store_credit FROM movements
    UNION ALL SELECT order_id, 'dispute', payment_id, decided_at, currency, -amount, 0 FROM dispute_losses d
    WHERE NOT EXISTS (SELECT 1 FROM movements m WHERE m.order_id = d.order_id AND m.reason = 'dispute')";

/// What happened to an order in the period.
struct Change {
    currency: Currency,
    /// Documents less money.
    amount: i64,
    has_credit_note: bool,
}

pub(super) fn reconcile(
    orders: &OrderFacts<'_>,
    books: &mut Books,
    totals: &mut Totals,
) -> Result<(), Error> {
    let db = orders.db;
    let period = books.report.period.clone();
    let times = [period.starts_at, period.ends_at].map(|at| at.to_string());
    let mut changes = BTreeMap::<OrderId, Change>::new();
    let mut note = |order: OrderId, currency: Currency, amount: i64, is_credit_note: bool| {
        let change = changes.entry(order).or_insert(Change { currency, amount: 0, has_credit_note: false });
        change.has_credit_note |= is_credit_note;
        add(&mut change.amount, amount)
    };

    let mut select = db.prepare(
        "SELECT id, order_id, currency, is_test, kind = 'credit_note', total, tax FROM invoices WHERE date BETWEEN ? AND ?",
    )?;
    let mut rows = select.query([&period.from, &period.to])?;
    while let Some(row) = rows.next()? {
        if row.get(3)? {
            books.report.test_records += 1;
            continue;
        }
        let currency: Currency = get(row, 2)?;
        let is_credit_note: bool = row.get(4)?;
        let total: i64 = row.get(5)?;
        let sums = &mut totals.of(currency).documents;
        add(if is_credit_note { &mut sums.credit_notes } else { &mut sums.invoices }, total)?;
        add(&mut sums.total, total)?;
        add(&mut sums.tax, row.get(6)?)?;
        note(get(row, 1)?, currency, total, is_credit_note)?;
        books.documents.push(get(row, 0)?);
    }

    let mut select = db.prepare(&format!("SELECT * FROM ({MOVEMENTS}) WHERE at >= ? AND at < ?"))?;
    let mut rows = select.query(params![times[0], times[1]])?;
    while let Some(row) = rows.next()? {
        let order: OrderId = get(row, 0)?;
        let currency: Currency = get(row, 4)?;
        let amount: i64 = row.get(5)?;
        if orders.is_test(order)? {
            books.report.test_records += 1;
            continue;
        }
        let sums = &mut totals.of(currency).money;
        let is_store_credit: bool = row.get(6)?;
        let (kind, sum) = match row.get_ref(1)?.as_str().unwrap_or_default() {
            "payment" => (MovementKind::Payment(get(row, 2)?), &mut sums.payments),
            "refund" if amount < 0 || is_store_credit => {
                (MovementKind::Refund(get(row, 2)?), &mut sums.refunds)
            }
            "refund" => (MovementKind::FailedRefund(get(row, 2)?), &mut sums.refunds),
            _ => (MovementKind::Dispute(get(row, 2)?), &mut sums.lost_disputes),
        };
        add(sum, amount)?;
        add(if is_store_credit { &mut sums.store_credit } else { &mut sums.received }, amount)?;
        add(&mut sums.total, amount)?;
        note(order, currency, -amount, false)?;
        books.movements.push(Movement { at: get(row, 3)?, kind, amount });
    }
    books.documents.sort_unstable();
    books.movements.sort_unstable_by_key(|movement| (movement.at, movement.kind));

    let mut open_before = db.prepare(&format!(
        "SELECT (SELECT coalesce(sum(total), 0) FROM invoices WHERE order_id = ?1 AND +date < ?2 AND NOT is_test)
            - (SELECT coalesce(sum(amount), 0) FROM ({MOVEMENTS}) WHERE order_id = ?1 AND +at < ?3)"
    ))?;
    for (order, change) in changes.into_iter().filter(|(_, change)| change.amount != 0) {
        let sums = &mut totals.of(change.currency).difference;
        add(&mut sums.total, change.amount)?;
        if !orders.gets_invoice(order) && orders.first_document_at(order)?.is_none() {
            books.report.orders_without_invoice += 1;
            add(&mut sums.orders_without_invoice, change.amount)?;
        } else {
            let before =
                open_before.query_one(params![order.to_string(), period.from, times[0]], |row| row.get(0))?;
            explain(sums, before, &change)?;
        }
    }
    Ok(())
}

/// Divides an order's change between what the buyer owes, and what the shop holds without a document.
fn explain(sums: &mut DifferenceFigures, before: i64, change: &Change) -> Result<(), Error> {
    let after = before + change.amount;
    let owed = after.max(0) - before.max(0);
    let held = after.min(0) - before.min(0);
    add(if owed > 0 { &mut sums.invoiced_not_paid } else { &mut sums.earlier_invoices_settled }, owed)?;
    let sum = match (held > 0, change.has_credit_note) {
        (true, _) => &mut sums.earlier_payments_settled,
        (false, true) => &mut sums.credited_not_refunded,
        (false, false) => &mut sums.paid_not_invoiced,
    };
    add(sum, held)
}
