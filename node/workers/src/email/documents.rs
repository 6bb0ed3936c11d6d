//! Decides which email carries an invoice or a credit note, so that each reaches the customer once, in few emails.
//!
//! An order's new documents go with the first email that the same command causes for it. If the command causes none
//! but starts a refund, they wait for the end of that refund. Otherwise they get one email of their own.

use std::panic::{AssertUnwindSafe, catch_unwind};

use shop::email::{Item, Kind, Notification};
use shop::event::{Batch, Event};
use shop::ids::{InvoiceId, OrderId, RefundId};
use shop::invoice::{self, Ledgers};
use shop::{order, payment};
use shopnode_documents::{Document, Error, ReadPiece};
use shopnode_integrations::email::Attachment;
use storage::{Fault, Read, View};

use super::derive::{is_due, is_muted, notification};
use crate::outbox::Cause;

fn issued(events: &[Event], order: OrderId) -> Vec<InvoiceId> {
    let id = |event: &Event| match event {
        Event::Invoice(invoice::Event::Issued(issued)) if issued.order_id == order => Some(issued.invoice_id),
        _ => None,
    };
    events.iter().filter_map(id).collect()
}

/// Returns the refund that has succeeded, has failed or is canceled.
fn ended_refund(event: &Event) -> Option<RefundId> {
    match event {
        Event::Payment(
            payment::Event::RefundSucceeded { refund_id, .. }
            | payment::Event::RefundFailed { refund_id, .. }
            | payment::Event::RefundCanceled { refund_id, .. },
        ) => Some(*refund_id),
        _ => None,
    }
}

/// The way in which the documents of one command reach the customer.
#[derive(PartialEq)]
enum Carrier {
    /// Staff chose not to notify the customer.
    Nothing,
    /// The email that follows from the event at this position among the command's events.
    Email(usize),
    /// The email about the end of this refund.
    Refund(RefundId),
    Own,
}

fn carrier(view: &View<'_>, events: &[Event], order: OrderId) -> Result<Carrier, Fault> {
    if is_muted(view, Kind::Canceled, order, events)? {
        return Ok(Carrier::Nothing);
    }
    for (position, event) in events.iter().enumerate() {
        // Other kinds may go to somebody else, or not be sent at all.
        if let Some((kind, of)) = notification(event)
            && matches!(
                kind,
                Kind::Confirmed
                    | Kind::Shipped(_)
                    | Kind::Refunded(_)
                    | Kind::Canceled
                    | Kind::PartlyCanceled
                    | Kind::Edited(_)
                    | Kind::Adjusted
                    | Kind::Return(..)
            )
            && of == order
            && is_due(view, kind, order, events)?
        {
            return Ok(Carrier::Email(position));
        }
    }
    let started = events.iter().find_map(|event| match event {
        Event::Payment(payment::Event::RefundCreated { order_id, refund_id, .. }) if *order_id == order => {
            Some(*refund_id)
        }
        _ => None,
    });
    Ok(started.map_or(Carrier::Own, Carrier::Refund))
}

/// Returns whether a command has issued documents that get an email of their own.
pub(super) fn have_own_email(view: &View<'_>, events: &[Event], order: OrderId) -> Result<bool, Fault> {
    Ok(!issued(events, order).is_empty() && carrier(view, events, order)? == Carrier::Own)
}

/// Returns the documents that have waited for the event `seq`, which ends a refund. Only its first end counts: a bank
/// can return a refund that had succeeded.
fn waiting(view: &View<'_>, seq: u64, order: OrderId, refund: RefundId) -> Result<Vec<InvoiceId>, Fault> {
    let Some(found) = order::queries::get(view, order)? else { return Ok(Vec::new()) };
    let mut documents = Vec::new();
    for step in order::queries::timeline(view, order, &found)? {
        let events = Vec::from_iter(step.events.iter().map(|recorded| recorded.event.clone()));
        if carrier(view, &events, order)? == Carrier::Refund(refund) {
            documents = issued(&events, order);
        }
        if let Some(end) = step.events.iter().find(|recorded| ended_refund(&recorded.event) == Some(refund)) {
            return Ok(if end.seq == seq { documents } else { Vec::new() });
        }
    }
    Ok(Vec::new())
}

/// Returns the documents that are due with an event, oldest first.
fn due(view: &View<'_>, cause: Cause<'_>, order: OrderId) -> Result<Vec<InvoiceId>, Fault> {
    let Cause { seq, position, event, batch: Batch { events, .. } } = cause;
    if !view.contains::<Ledgers>(&order)? {
        return Ok(Vec::new());
    }
    let mut documents = match ended_refund(event) {
        Some(refund) => waiting(view, seq, order, refund)?,
        None => Vec::new(),
    };
    let new = issued(events, order);
    let carries = match (carrier(view, events, order)?, event) {
        (Carrier::Email(first), _) => first == position,
        (Carrier::Own, Event::Invoice(invoice::Event::Issued(last))) => new.last() == Some(&last.invoice_id),
        _ => false,
    };
    if carries {
        for id in new {
            if invoice::queries::invoice(view, id)?.is_some_and(|document| !document.is_internal()) {
                documents.push(id);
            }
        }
    }
    Ok(documents)
}

/// Returns the email for documents that are due with an event from which no other email follows.
pub(super) fn own_email(view: &View<'_>, cause: Cause<'_>) -> Result<Option<Item>, Fault> {
    let order = match cause.event {
        Event::Invoice(invoice::Event::Issued(issued)) => issued.order_id,
        Event::Payment(
            payment::Event::RefundSucceeded { order_id, .. }
            | payment::Event::RefundFailed { order_id, .. }
            | payment::Event::RefundCanceled { order_id, .. },
        ) => *order_id,
        _ => return Ok(None),
    };
    let mut documents = due(view, cause, order)?;
    let Some(id) = documents.pop() else { return Ok(None) };
    let found = view.get::<Ledgers>(&order)?.zip(invoice::queries::invoice(view, id)?);
    // A credit note over nothing only names the items of an earlier one.
    let found = found.filter(|(_, last)| {
        last.kind != invoice::Kind::CreditNote || last.total().amount != 0 || !documents.is_empty()
    });
    let kind = found.and_then(|(ledger, invoice)| Kind::of_document(&ledger, id, invoice.kind));
    Ok(kind.map(|kind| Item { seq: cause.seq, kind, order }))
}

/// Returns the documents of an email, oldest first. `batch` has the event `seq`, which caused its first copy.
pub(super) fn attached(
    view: &View<'_>,
    seq: u64,
    batch: Option<&(u64, Batch)>,
    email: &Notification,
) -> Result<Vec<Document>, Fault> {
    let Some(ledger) = view.get::<Ledgers>(&email.order)? else { return Ok(Vec::new()) };
    let mut ids = Vec::new();
    if let Some((first, batch)) = batch
        && let Some(cause) = Cause::all(*first, batch).find(|cause| cause.seq == seq)
    {
        ids = due(view, cause, email.order)?;
    }
    if let Kind::Invoice(position) | Kind::CreditNote(position) = email.kind
        && ids.is_empty()
    {
        ids.extend(ledger.documents.get(usize::from(position)));
    }
    let found = ids.into_iter().filter_map(|id| invoice::queries::invoice(view, id).transpose());
    found.map(|invoice| Document::read(view, invoice?)).collect()
}

/// Renders the documents, which blocks.
pub(super) fn render(documents: &[Document], fonts: &ReadPiece) -> Result<Vec<Attachment>, Error> {
    let attach = |document: &Document| {
        let invoice = &document.invoice;
        let pdf = shopnode_documents::pdf(document, fonts).inspect_err(
            |error| tracing::error!(%error, number = invoice.number, "a document cannot be rendered"),
        );
        Ok(Attachment { file_name: shopnode_documents::file_name(invoice), pdf: pdf? })
    };
    // A panic would also interrupt the emails behind this one, at every try.
    catch_unwind(AssertUnwindSafe(|| documents.iter().map(attach).collect()))
        .unwrap_or_else(|_| Err(Error::Pdf("its writer has panicked".into())))
}
