//! Lists and sums the documents and the money of a period.

use rusqlite::params;
use shop::Currency;
use shop::ids::OrderId;
use shopnode_api_types::books::{Movement, MovementKind};

use super::{Books, OrderFacts, Totals, add, get};
use crate::Error;

/// The money in the ledgers. The disputes of an older order are missing there until its ledger is opened.
pub(super) const MOVEMENTS: &str = "
    SELECT order_id, reason, id, at, currency, amount, is_store_credit, source FROM movements
    UNION ALL SELECT order_id, 'dispute', payment_id, decided_at, currency, -amount, 0, 'dispute' FROM dispute_losses d
    WHERE NOT EXISTS (SELECT 1 FROM movements m WHERE m.order_id = d.order_id AND m.reason = 'dispute')";

pub(super) fn list(orders: &OrderFacts<'_>, books: &mut Books, totals: &mut Totals) -> Result<(), Error> {
    let db = orders.db;
    let period = books.report.period.clone();
    let times = [period.starts_at, period.ends_at].map(|at| at.to_string());

    let mut select = db.prepare(
        "SELECT id, currency, is_test, kind = 'credit_note', total, tax FROM invoices WHERE date BETWEEN ? AND ?",
    )?;
    let mut rows = select.query([&period.from, &period.to])?;
    while let Some(row) = rows.next()? {
        if row.get(2)? {
            books.report.test_records += 1;
            continue;
        }
        let currency: Currency = get(row, 1)?;
        let is_credit_note: bool = row.get(3)?;
        let total: i64 = row.get(4)?;
        let sums = &mut totals.of(currency).documents;
        add(if is_credit_note { &mut sums.credit_notes } else { &mut sums.invoices }, total)?;
        add(&mut sums.total, total)?;
        add(&mut sums.tax, row.get(5)?)?;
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
        let kind = match row.get_ref(1)?.as_str().unwrap_or_default() {
            "payment" => MovementKind::Payment(get(row, 2)?),
            "refund" if amount < 0 || is_store_credit => MovementKind::Refund(get(row, 2)?),
            "refund" => MovementKind::FailedRefund(get(row, 2)?),
            _ => MovementKind::Dispute(get(row, 2)?),
        };
        let sum = match row.get_ref(7)?.as_str().unwrap_or_default() {
            "payment" => &mut sums.payments,
            "dispute" => &mut sums.lost_disputes,
            _ => &mut sums.refunds,
        };
        add(sum, amount)?;
        add(if is_store_credit { &mut sums.store_credit } else { &mut sums.received }, amount)?;
        add(&mut sums.total, amount)?;
        books.movements.push(Movement { at: get(row, 3)?, kind, amount });
    }
    books.documents.sort_unstable();
    books.movements.sort_unstable_by_key(|movement| (movement.at, movement.kind));
    Ok(())
}
