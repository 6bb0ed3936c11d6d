//! Replacing an invoice does not move its sale. If an invoice of 30 December is replaced on 2 January, the credit note
//! that cancels it and the new invoice both have the tax date 30 December.

use std::collections::BTreeMap;

use rusqlite::Connection;
use shop::ids::InvoiceId;
use shopnode_api_types::report::Period;

use super::get;
use crate::Error;

/// Finds each credit note `n` that left nothing invoiced, the invoice `r` that followed in the same command, and the
/// latest invoice `c` that it canceled. Documents from before active version 10 have no other sign of a replacement.
const REPLACEMENTS: &str = "
    SELECT n.id, r.id, c.id, c.date FROM invoices n
    CROSS JOIN invoices r ON r.order_id = n.order_id AND r.issued_at = n.issued_at AND +r.id > n.id AND r.kind = 'invoice'
    CROSS JOIN invoices c ON c.id = (SELECT max(value) FROM json_each(n.corrects))
    WHERE n.order_id IN (SELECT order_id FROM invoices WHERE date BETWEEN ?1 AND ?2 AND kind = 'credit_note')
        AND n.kind = 'credit_note' AND (SELECT sum(total) FROM invoices WHERE order_id = n.order_id AND +id <= n.id) = 0
    ORDER BY +n.id";

/// Returns the tax date of both documents of each replacement, for the orders that have a credit note in a period.
pub(super) fn tax_dates(db: &Connection, period: &Period) -> Result<BTreeMap<InvoiceId, String>, Error> {
    let mut dates = BTreeMap::<InvoiceId, String>::new();
    let mut select = db.prepare(REPLACEMENTS)?;
    let mut rows = select.query([&period.from, &period.to])?;
    while let Some(row) = rows.next()? {
        let canceled: InvoiceId = get(row, 2)?;
        let date: String = row.get(3)?;
        let date = dates.get(&canceled).cloned().unwrap_or(date);
        dates.insert(get(row, 0)?, date.clone());
        dates.insert(get(row, 1)?, date);
    }
    Ok(dates)
}
