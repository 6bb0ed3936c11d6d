//! Finds the credit notes among the invoices, of which there may be many more. Ids sort by time.

use std::ops::Range;

use rusqlite::{Connection, Row, params};
use shop::ids::InvoiceId;
use shop::pagination::Found;
use shopnode_api_types::Sort;

use super::parse;
use crate::Error;
use crate::schema::Cell;

/// Returns a page of the credit notes in a range of ids. `after` is the `next` of the previous page.
pub fn credit_notes(
    db: &Connection,
    mut ids: Range<InvoiceId>,
    sort: Sort,
    after: Option<InvoiceId>,
    limit: usize,
) -> Result<Found<InvoiceId, InvoiceId>, Error> {
    let direction = match sort {
        Sort::OldestFirst => {
            ids.start = ids.start.max(after.unwrap_or(ids.start));
            "ASC"
        }
        Sort::NewestFirst => {
            ids.end = ids.end.min(after.unwrap_or(ids.end));
            "DESC"
        }
    };
    let mut select = db.prepare_cached(&format!(
        "SELECT id FROM invoices INDEXED BY invoices_2 WHERE kind = 'credit_note' AND id >= ? AND id < ? AND id IS NOT ?
         ORDER BY id {direction} LIMIT ? + 1"
    ))?;
    let values = params![ids.start.cell(), ids.end.cell(), after.cell(), limit.cell()];
    let id = |row: &Row<'_>| -> Result<InvoiceId, Error> { parse(Some(&row.get(0)?)) };
    let found = select.query_and_then(values, id)?.collect::<Result<Vec<_>, _>>()?;
    Ok(Found::of(found.into_iter().map(|id| Ok((id, ()))), limit)?.map(|(id, ())| id))
}
