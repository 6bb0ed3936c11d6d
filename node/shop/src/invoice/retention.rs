//! The law makes a shop keep its invoices, so their buyers outlast the erasure of an order until `keep_until`.

use storage::Fault;

use crate::ctx::Ctx;
use crate::ids::{InvoiceId, OrderId};
use crate::invoice::{Invoice, queries};
use crate::table;
use crate::tables::Present;
use crate::time::Timestamp;

table!(
    /// The documents of erased orders, by the time from which their buyers are erased too.
    InvoicesToErase: (Timestamp, InvoiceId) => Present,
    audit: None, secrets: None, files: None, personal: None;
);

/// Lists the documents of an order that is being erased.
pub(crate) fn erase_later(ctx: &mut Ctx<'_, '_>, order: OrderId) -> Result<(), Fault> {
    queries::of_order(&*ctx.tx, order)?.iter().try_for_each(|(id, invoice)| list(ctx, *id, invoice))
}

pub(super) fn list(ctx: &mut Ctx<'_, '_>, id: InvoiceId, invoice: &Invoice) -> Result<(), Fault> {
    ctx.tx.put::<InvoicesToErase>(&(invoice.keep_until.over_at(), id), &Present).map(drop)
}
