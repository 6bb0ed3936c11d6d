//! Reads, issues and sends invoices and credit notes. The state machine issues most of them by itself.

pub mod files;
pub mod fonts;
pub mod list;
pub mod retention;
pub mod settings;

use shop::actor::Caller;
use shop::ids::{InvoiceId, OrderId};
use shop::invoice::{self, Invoice, IssueInvoice, queries};
use shop::order::ResendInvoice;
use shop::user::Scope;
use shop::{Code, Outcome, detail};
use shopnode_api_types::invoice::{InvoiceView, IssueInvoiceInput};
use shopnode_gateway::{Call, CommandResult, Problem, ReadResult, unexpected};
use storage::{Fault, View};

use self::files::{document, render};
use crate::names::Nameable;
use crate::orders::{caller, is_buyer_hidden, order_not_found};

fn invoice_not_found() -> Problem {
    Problem::new(Code::NotFound, "no invoice or credit note has this id or number")
}

fn get(view: &View<'_>, id: InvoiceId) -> Result<Invoice, Problem> {
    queries::invoice(view, id)?.ok_or_else(invoice_not_found)
}

impl Nameable for InvoiceId {
    fn named(view: &View<'_>, name: &str) -> Result<Vec<Self>, Fault> {
        // No number is this long, and a key has a limit.
        if name.len() > 64 {
            return Ok(Vec::new());
        }
        Ok(Vec::from_iter(match queries::by_number(view, name)? {
            None => queries::by_number(view, &name.to_ascii_uppercase())?,
            found => found,
        }))
    }
}

/// Returns the documents with the characters that their PDFs lack. Those are unknown while a font cannot be read.
async fn checked(
    call: &Call,
    found: ReadResult<Vec<(InvoiceId, Invoice)>>,
) -> Result<ReadResult<Vec<InvoiceView>>, Problem> {
    let ReadResult { value: documents, index } = found;
    if documents.is_empty() {
        return Ok(ReadResult { value: Vec::new(), index });
    }
    let with_texts = |(id, invoice)| Ok((id, document(&call.app, invoice)?));
    let documents = documents.into_iter().map(with_texts).collect::<Result<Vec<_>, Problem>>()?;
    let fonts = call.app.files.reader();
    let view = move |(id, document): (InvoiceId, shopnode_documents::Document)| {
        let missing = shopnode_documents::missing_characters(&document, &fonts).ok();
        let missing_characters = missing.map(|missing| missing.into_iter().map(String::from).collect());
        InvoiceView { missing_characters, ..InvoiceView::of(id, &document.invoice) }
    };
    Ok(ReadResult { value: render(call, move || documents.into_iter().map(view).collect()).await?, index })
}

/// Returns a document, for staff.
///
/// # Errors
/// `not_found`, and as [`Call::read`].
pub async fn find_invoice(call: &Call, id: InvoiceId) -> Result<ReadResult<InvoiceView>, Problem> {
    let found = call.read_records(|view| Ok(vec![(id, get(view, id)?)])).await?;
    let ReadResult { mut value, index } = checked(call, found).await?;
    Ok(ReadResult { value: value.pop().ok_or_else(invoice_not_found)?, index })
}

/// Returns an order's documents, oldest first, for staff.
///
/// # Errors
/// As [`Call::read`].
pub async fn invoices_of_order(call: &Call, order: OrderId) -> Result<ReadResult<Vec<InvoiceView>>, Problem> {
    checked(call, call.read(move |view| Ok(queries::of_order(view, order)?)).await?).await
}

/// Returns the documents of an order that the caller may see, oldest first. An erased order has none: they are kept for
/// the tax office, and not for whoever still has the order's link.
///
/// # Errors
/// `not_found`, and as [`Call::read`].
pub async fn own_invoices(
    call: &Call,
    id: OrderId,
) -> Result<ReadResult<Vec<(InvoiceId, Invoice)>>, Problem> {
    let caller = caller(call, id, Scope::OrdersView).await?;
    let is_hidden = is_buyer_hidden(call, id).await?;
    let found = call.read(move |view| {
        let documents = documents_for(view, id, caller)?;
        Ok(if is_hidden { Vec::new() } else { documents })
    });
    found.await
}

/// As [`own_invoices`], for a caller who is known.
///
/// # Errors
/// `not_found`.
pub fn documents_for(
    view: &View<'_>,
    id: OrderId,
    caller: Caller,
) -> Result<Vec<(InvoiceId, Invoice)>, Problem> {
    let order = shop::order::queries::get(view, id)?.filter(|order| caller.may_touch(order.owner));
    match order.ok_or_else(order_not_found)?.personal {
        Some(_) => Ok(queries::of_order(view, id)?.into_iter().filter(|(_, it)| !it.is_internal()).collect()),
        None => Ok(Vec::new()),
    }
}

/// Invoices all of an order now, and returns the new documents.
///
/// # Errors
/// `not_found`, `conflict`, `limit_reached`, and as [`Call::execute`].
pub async fn issue_invoice(
    call: &Call,
    order: OrderId,
    input: IssueInvoiceInput,
    fingerprint: [u8; 32],
) -> Result<(CommandResult, Vec<InvoiceView>), Problem> {
    let done = call.execute(IssueInvoice { order, replace: input.replace }, fingerprint).await?;
    let Outcome::Invoice(invoice::Outcome::Issued(ids)) = done.outcome.clone() else {
        return Err(unexpected(&done.outcome));
    };
    let found =
        call.read_after(done.index, move |view| ids.into_iter().map(|id| Ok((id, get(view, id)?))).collect());
    let views = checked(call, found.await?).await?.value;
    Ok((done, views))
}

/// Emails a document to the address that its order has now.
///
/// # Errors
/// `not_found`, `conflict` if the order is erased or the shop has no mail server, and as [`Call::execute`].
pub async fn resend_invoice(
    call: &Call,
    invoice: InvoiceId,
    fingerprint: [u8; 32],
) -> Result<CommandResult, Problem> {
    if call.read_records(|view| Ok(call.app.mailer(view)?)).await?.value.is_none() {
        return Err(Problem::new(
            Code::Conflict,
            detail!("the shop has no mail server: set one in the email settings"),
        ));
    }
    call.execute(ResendInvoice { invoice }, fingerprint).await
}
