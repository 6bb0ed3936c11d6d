//! Reads invoices and credit notes.

use storage::{Fault, Read, ReadBytes};

use crate::ids::{InvoiceId, OrderId};
use crate::invoice::{Invoice, Invoices, InvoicesByNumber, Ledgers};

pub fn invoice(read: &dyn ReadBytes, id: InvoiceId) -> Result<Option<Invoice>, Fault> {
    read.get::<Invoices>(&id)
}

pub fn by_number(read: &dyn ReadBytes, number: &str) -> Result<Option<InvoiceId>, Fault> {
    read.get::<InvoicesByNumber>(&number.to_owned())
}

/// Returns the invoices and credit notes of an order, oldest first.
pub fn of_order(read: &dyn ReadBytes, order: OrderId) -> Result<Vec<(InvoiceId, Invoice)>, Fault> {
    let ids = read.get::<Ledgers>(&order)?.map(|invoiced| invoiced.documents).unwrap_or_default();
    let found = ids.into_iter().map(|id| Ok(invoice(read, id)?.map(|invoice| (id, invoice))));
    found.filter_map(Result::transpose).collect()
}
