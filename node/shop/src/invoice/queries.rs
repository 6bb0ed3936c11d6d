//! Reads invoices and credit notes.

use storage::{Fault, Read, ReadBytes};

use crate::ids::{InvoiceId, OrderId};
use crate::invoice::{Invoice, Invoices, InvoicesByNumber, Kind, Ledgers, content};
use crate::order::Order;
use crate::private::Private;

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

/// Returns whether an invoice that is not replaced has another address or purchase order number than a new one would.
pub fn is_outdated(read: &dyn ReadBytes, id: OrderId, order: &Order) -> Result<bool, Fault> {
    let Some(invoiced) = read.get::<Ledgers>(&id)? else { return Ok(false) };
    let buyer = order.personal.as_ref().and_then(|personal| content::buyer(personal.reveal()).0);
    let Some(Private(current)) = buyer else { return Ok(false) };
    for document in invoiced.documents.iter().skip(invoiced.replaced.into()) {
        let found = invoice(read, *document)?.filter(|it| it.kind == Kind::Invoice && !it.is_internal());
        let Some(Private(named)) = found.and_then(|it| it.buyer) else { continue };
        if named.address != current.address
            || named.shipping_address != current.shipping_address
            || named.purchase_order != current.purchase_order
        {
            return Ok(true);
        }
    }
    Ok(false)
}
