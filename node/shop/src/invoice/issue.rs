//! Issues the documents that bring what is invoiced of an order to what is billable.

use std::collections::BTreeMap;

use storage::{Fault, Read, ReadBytes};

use crate::calendar::{Date, UtcOffsets};
use crate::ctx::Ctx;
use crate::ids::{InvoiceId, OrderId};
use crate::invoice::billable::billable;
use crate::invoice::{
    Event, Fonts, Invoice, InvoiceSettings, Invoiced, Invoices, InvoicesByNumber, InvoicingTable, IssueOn,
    Issued, Kind, Ledgers, LineKind, Missing, Reference, Rendering, Series, WaitingInvoices, content,
    local_tax, retention, settings, translation,
};
use crate::ledger::{self, Posting, Reason, Subject};
use crate::order::{Order, Status};
use crate::payment::receivable::invoice_due_at;
use crate::storefront::{invoice_language, invoice_texts};
use crate::time::Timestamp;
use crate::version::{
    INVOICE_DETAILS_SINCE, INVOICES_SINCE, LEDGER_SINCE, PROMPT_INVOICES_SINCE, TRANSLATED_INVOICES_SINCE,
    WAITING_INVOICES_SINCE,
};

/// Issues what a change of an order calls for. It never rejects, because the change may be a fact, such as a payment.
pub(crate) fn reconcile(ctx: &mut Ctx<'_, '_>, id: OrderId, order: &Order) -> Result<(), Fault> {
    if ctx.active_version < INVOICES_SINCE {
        return Ok(());
    }
    let Some(invoicing) = ctx.tx.get::<InvoicingTable>(&())? else { return Ok(()) };
    let settings = &invoicing.settings;
    let mut invoiced = match ctx.tx.get::<Ledgers>(&id)? {
        Some(invoiced) => invoiced,
        None if settings.issue_on == IssueOn::Never || order.created_at < invoicing.since => return Ok(()),
        None => Invoiced::new(settings, order),
    };
    let is_confirmed = matches!(order.status, Status::Open | Status::Completed);
    let has_shipped = order.lines.iter().skip(invoiced.whole_lines.into()).any(|line| line.shipped() > 0);
    let is_due = !invoiced.by_shipment && (order.is_paid() || has_shipped);
    let cannot_wait = ctx.active_version >= PROMPT_INVOICES_SINCE
        && (order.awaits_payment_to_deliver() || has_swapped(order, &invoiced));
    if is_confirmed && (is_due || cannot_wait) {
        invoiced.whole_lines = order.lines.len() as u16;
    }
    match (Issuer { id, order, settings }).catch_up(ctx, &mut invoiced)? {
        Some(missing) => ctx.tx.put::<WaitingInvoices>(&id, &missing)?,
        None if ctx.active_version >= WAITING_INVOICES_SINCE
            && ctx.tx.contains::<WaitingInvoices>(&id)? =>
        {
            ctx.tx.delete::<WaitingInvoices>(&id)?;
        }
        None => {}
    }
    Ok(())
}

/// Returns whether invoiced items were removed while added ones have no invoice. Their money has paid for those, so a credit
/// note alone would say that it goes back.
fn has_swapped(order: &Order, invoiced: &Invoiced) -> bool {
    let mut later = order.edits.iter().filter(|edit| edit.added.end > invoiced.whole_lines);
    later.any(|edit| edit.removed.iter().any(|removed| removed.line < invoiced.whole_lines))
}

/// Returns whether the postings are only for downloads, of which none is a pre-order.
fn are_released_downloads(order: &Order, postings: &[Posting]) -> bool {
    postings.iter().all(|posting| {
        let Subject::Item(position) = posting.subject else { return false };
        let line = order.lines.get(usize::from(position));
        line.is_some_and(|line| line.is_download() && line.ships_from.is_none())
    })
}

pub(super) struct Issuer<'a> {
    pub id: OrderId,
    pub order: &'a Order,
    pub settings: &'a InvoiceSettings,
}

impl Issuer<'_> {
    /// Issues what is due, or returns what it has to wait for.
    pub fn catch_up(&self, ctx: &mut Ctx<'_, '_>, invoiced: &mut Invoiced) -> Result<Option<Missing>, Fault> {
        // Tax is owed as long as an invoice shows it (Directive 2006/112/EC, Article 203), so a tax correction replaces that.
        if invoiced
            .postings
            .iter()
            .any(|posting| posting.tax() != 0 && self.order.exemption(posting.subject).is_some())
        {
            self.cancel_all(ctx, invoiced)?;
        }
        let billable = billable(self.order, invoiced, ctx.active_version);
        self.bring_to(ctx, invoiced, billable)
    }

    /// Issues a credit note for all that is invoiced. The next invoice replaces the earlier ones.
    pub fn cancel_all(&self, ctx: &mut Ctx<'_, '_>, invoiced: &mut Invoiced) -> Result<(), Fault> {
        let count = invoiced.documents.len();
        self.bring_to(ctx, invoiced, Vec::new())?;
        if invoiced.documents.len() > count || ctx.active_version < LEDGER_SINCE {
            invoiced.replaced = invoiced.documents.len() as u16;
        }
        Ok(())
    }

    /// Issues an invoice for what `target` has more than is invoiced, and a credit note for what it has less.
    fn bring_to(
        &self,
        ctx: &mut Ctx<'_, '_>,
        invoiced: &mut Invoiced,
        target: Vec<Posting>,
    ) -> Result<Option<Missing>, Fault> {
        let changes = ledger::difference(&invoiced.postings, target);
        let has_ledger = ctx.active_version >= LEDGER_SINCE;
        if has_ledger && !invoiced.documents.is_empty() && only_names_items(&changes) {
            changes.iter().for_each(|posting| ledger::post(&mut invoiced.postings, posting, 1));
            invoiced.refunds = self.order.refunds.len() as u8;
            ctx.tx.put::<Ledgers>(&self.id, invoiced)?;
            return Ok(None);
        }
        let (goodwill, sales): (Vec<_>, Vec<_>) =
            changes.into_iter().partition(|posting| posting.subject == Subject::Goodwill);
        // The parts of shipping stay together, even if rounding moves one of them the other way.
        let shipping: i64 =
            sales.iter().filter(|posting| posting.subject == Subject::Shipping).map(Posting::total).sum();
        let (mut added, mut credited): (Vec<_>, Vec<_>) =
            sales.into_iter().partition(|posting| match posting.subject {
                Subject::Shipping => shipping > 0,
                Subject::Item(_) | Subject::Goodwill => (posting.total(), posting.units) > (0, 0),
            });
        // A replacement takes earlier goodwill along, so that all of it stays in the period of the sale.
        let is_replacement =
            has_ledger && invoiced.replaced > 0 && invoiced.documents.len() == usize::from(invoiced.replaced);
        // No document has a negative total.
        let is_credit = !is_replacement && ledger::total(&credited) + ledger::total(&goodwill) <= 0;
        if is_credit { &mut credited } else { &mut added }.extend(goodwill);

        let count = invoiced.documents.len();
        let others = ledger::total(&invoiced.postings) + ledger::total(&credited);
        for (kind, postings) in [(Kind::Invoice, added), (Kind::CreditNote, credited)] {
            // Free items wait for a document that has an amount.
            let is_due =
                postings.iter().any(|posting| posting.total() != 0 || (has_ledger && posting.has_amount()));
            // The credit note may refer to the invoice, so it waits too.
            if is_due && let Some(missing) = self.issue(ctx, invoiced, kind, &postings, others)? {
                return Ok(Some(missing));
            }
        }
        if invoiced.documents.len() > count {
            invoiced.refunds = self.order.refunds.len() as u8;
            ctx.tx.put::<Ledgers>(&self.id, invoiced)?;
        }
        Ok(None)
    }

    /// `others` is what the order's other documents add up to. If an invoice lacks a rate or a number, this changes nothing, and
    /// returns which.
    fn issue(
        &self,
        ctx: &mut Ctx<'_, '_>,
        invoiced: &mut Invoiced,
        kind: Kind,
        changes: &[Posting],
        others: i64,
    ) -> Result<Option<Missing>, Fault> {
        let order = self.order;
        let earlier = invoices(&*ctx.tx, invoiced)?;
        let last = earlier.last().map(|(_, invoice)| invoice);
        // The seller can be incomplete only while invoices are off.
        let Some((seller, shop_language)) = settings::seller(&*ctx.tx, self.settings)?
            .ok()
            .or_else(|| last.map(|last| (last.seller.clone(), last.language.clone())))
        else {
            return Ok(None);
        };
        let personal = order.personal.as_ref().map(|personal| personal.reveal());
        // A credit note goes to the buyer of its invoice, even if the order's address has changed since.
        let (mut buyer, destination) = match (personal, last) {
            (Some(personal), _) if kind == Kind::Invoice => content::buyer(personal),
            (_, Some(last)) => (last.buyer.clone(), last.destination.clone()),
            (_, None) => (None, None),
        };
        let language = personal.and_then(|personal| personal.details.language.clone());
        let language = language.or(last.map(|last| last.language.clone())).unwrap_or(shop_language);
        let postings = Vec::from_iter(changes.iter().map(|posting| posting.times(kind.sign())));
        let total = ledger::total(&postings);
        let offsets = UtcOffsets::read(&*ctx.tx)?;
        let date = offsets.date(ctx.now);
        let groups = ledger::by_class(&postings, Subject::Goodwill);
        let has_details = ctx.active_version >= INVOICE_DETAILS_SINCE;
        let language = if has_details { invoice_language(&*ctx.tx, &language)? } else { language };
        let mut lines = Vec::new();
        let mut line_fields = BTreeMap::new();
        for posting in &postings {
            if let Subject::Item(position) = posting.subject
                && !order.line_fields(position).is_empty()
            {
                line_fields.insert(lines.len() as u16, order.line_fields(position).to_vec());
            }
            let mut posted = match has_details {
                true => content::lines(ctx, order, kind, posting, &invoiced.postings, &groups),
                false => vec![content::line(order, posting, &groups)],
            };
            if ctx.active_version >= TRANSLATED_INVOICES_SINCE {
                translation::translate(&*ctx.tx, order, posting, &language, &mut posted)?;
            }
            lines.extend(posted);
        }
        if let Some(buyer) = &mut buyer {
            buyer.0.line_fields = line_fields;
        }
        let mut invoice = Invoice {
            kind,
            number: String::new(),
            is_test: invoiced.is_test,
            issued_at: ctx.now,
            date,
            order: self.id,
            order_number: order.number,
            ordered_on: offsets.date(order.created_at),
            supplied_on: order.shipments().last().map(|(_, shipment)| offsets.date(shipment.shipped_at)),
            corrects: Vec::new(),
            language,
            buyer,
            keep_until: Date {
                year: date.year + u16::from(self.settings.retention_years),
                month: 12,
                day: 31,
            },
            destination,
            currency: order.currency,
            prices_include_tax: order.pricing.as_ref().is_some_and(|pricing| pricing.prices_include_tax),
            lines,
            groups: groups.iter().map(|sum| content::group(order, &seller, sum)).collect(),
            seller,
            settled: match kind {
                Kind::Invoice => content::paid(order, others, total),
                Kind::CreditNote => content::refunded(order, invoiced.refunds.into(), total),
            },
            due_on: None,
            payment_instructions: None,
            authorized: 0,
            payment_means: None,
            replaces: Vec::new(),
            exchange_rate: None,
            prepaid_on: None,
            rendering: Rendering::at(ctx.active_version),
            texts: Vec::new(),
            notes: Vec::new(),
            fonts: Fonts::read(&*ctx.tx)?.hashes(),
            warnings: Vec::new(),
            reason: reason(order, ctx.now, total),
        };
        if kind == Kind::CreditNote {
            invoice.corrects = corrected(&earlier, &invoice);
        } else if invoice.open_amount() > 0 {
            let (deadline, instructions) = content::terms(&*ctx.tx, order)?;
            invoice.due_on = deadline.map(|at| offsets.date(at));
            invoice.payment_instructions = instructions;
        }
        if has_details && kind == Kind::Invoice {
            invoice.authorized = content::authorized(order, others, invoice.open_amount());
            invoice.payment_means = Some(content::payment_means(order));
            invoice.replaces = replaced(&*ctx.tx, invoiced)?;
            let due_at = invoice_due_at(ctx, order, &invoice)?.filter(|_| invoice.open_amount() > 0);
            invoice.due_on = due_at.map(|at| offsets.date(at)).or(invoice.due_on).or(Some(date));
        }
        if has_details {
            let original = match invoice.corrects.last().or(invoice.replaces.last()) {
                Some(reference) => ctx.tx.get::<Invoices>(&reference.id)?,
                None => None,
            };
            let original = original.as_ref();
            let first_date = original.map_or(date, |original| original.date);
            invoice.supplied_on =
                match original.and_then(|original| original.supplied_on).or(invoice.supplied_on) {
                    None => content::supplied_without_shipment(&*ctx.tx, order, &offsets, first_date)?,
                    known => known,
                };
            if ctx.active_version >= PROMPT_INVOICES_SINCE && are_released_downloads(order, changes) {
                invoice.supplied_on.get_or_insert(first_date);
            }
            if kind == Kind::Invoice && invoice.supplied_on.is_none() && !invoice.settled.is_empty() {
                let payments = order
                    .ledger
                    .iter()
                    .filter(|entry| entry.reason == Reason::Payment && entry.money.is_some());
                invoice.prepaid_on = payments.map(|entry| entry.at).max().map(|at| offsets.date(at));
            }
            invoice.texts = invoice_texts(&*ctx.tx, &invoice.language)?;
            let rules = ctx.rules.get(&*ctx.tx)?;
            let rate =
                local_tax::add(&mut invoice, original, rules.tax.as_ref(), &self.settings.exchange_rates);
            let is_business = invoice.buyer.as_ref().is_some_and(|buyer| buyer.reveal().is_business());
            invoice.add_national(is_business, || content::supply(&*ctx.tx, order, changes))?;
            let missing = Missing::of(rate, &invoice.warnings);
            if missing.is_some() && kind == Kind::Invoice && ctx.active_version >= WAITING_INVOICES_SINCE {
                return Ok(missing);
            }
        }
        invoice.number = Series::of(self.settings, kind, date, invoiced.is_test).take(ctx)?;

        changes.iter().for_each(|posting| ledger::post(&mut invoiced.postings, posting, 1));
        for change in ledger::difference(&invoiced.services, ledger::services(order, &invoiced.postings)) {
            if let Some(at) = groups.iter().position(|group| group.class == change.class) {
                ledger::post(&mut invoiced.services, &change, 1);
                let Posting { net, taxes, .. } = change.times(kind.sign());
                invoice.groups[at].services = (net, taxes);
            }
        }

        let id = InvoiceId::of(ctx.now, ctx.next_seq());
        ctx.tx.insert::<Invoices>(&id, &invoice)?;
        ctx.tx.insert::<InvoicesByNumber>(&invoice.number, &id)?;
        if personal.is_none() {
            retention::list(ctx, id, &invoice)?;
        }
        invoiced.documents.push(id);
        let issued = Issued {
            invoice_id: id,
            order_id: self.id,
            kind,
            total: invoice.total(),
            number: invoice.number,
        };
        ctx.emit(crate::Event::Invoice(Event::Issued(issued)));
        Ok(None)
    }
}

/// Returns whether the changes only say which items earlier goodwill was for, as when goods come back after a lost dispute.
/// No amount at any rate changes, so the earlier credit note is enough.
fn only_names_items(changes: &[Posting]) -> bool {
    changes.iter().any(|posting| posting.subject == Subject::Goodwill && posting.total() > 0)
        && !ledger::by_class(changes, Subject::Goodwill).iter().any(Posting::has_amount)
}

/// Returns why the sale has changed, if it has just done so. `total` is that of the document.
fn reason(order: &Order, now: Timestamp, total: i64) -> Option<Reason> {
    let latest = order
        .ledger
        .iter()
        .rfind(|entry| !entry.postings.is_empty() && entry.reason != Reason::RateChange)?;
    // Goods that come back after a loss may only move that loss between tax rates, which does not concern the buyer.
    let moves_loss = total == 0 && matches!(latest.reason, Reason::Return | Reason::Cancellation);
    let is_written_off = order.adjustments.iter().any(|adjustment| adjustment.reason == Reason::WriteOff);
    let reason = if moves_loss && is_written_off {
        Reason::WriteOff
    } else if moves_loss && order.disputes().any(|dispute| dispute.status.is_lost()) {
        Reason::Dispute
    } else {
        latest.reason
    };
    (latest.at == now && reason != Reason::Sale).then_some(reason)
}

/// Returns the order's invoices that were not replaced, oldest first.
pub(super) fn invoices(
    read: &dyn ReadBytes,
    invoiced: &Invoiced,
) -> Result<Vec<(InvoiceId, Invoice)>, Fault> {
    let mut invoices = Vec::new();
    for id in invoiced.documents.iter().skip(invoiced.replaced.into()) {
        let invoice = read.get::<Invoices>(id)?.filter(|invoice| invoice.kind == Kind::Invoice);
        invoices.extend(invoice.map(|invoice| (*id, invoice)));
    }
    Ok(invoices)
}

/// Returns the invoices that the next one replaces: those that the last document has canceled.
fn replaced(read: &dyn ReadBytes, invoiced: &Invoiced) -> Result<Vec<Reference>, Fault> {
    match invoiced.documents.last().filter(|_| invoiced.documents.len() == usize::from(invoiced.replaced)) {
        Some(id) => Ok(read.get::<Invoices>(id)?.map(|note| note.corrects).unwrap_or_default()),
        None => Ok(Vec::new()),
    }
}

/// Returns the invoices that have something of a credit note. Goodwill concerns all.
fn corrected(invoices: &[(InvoiceId, Invoice)], note: &Invoice) -> Vec<Reference> {
    let subject = |kind: LineKind| if kind == LineKind::Deduction { LineKind::Item } else { kind };
    let concerns = |invoice: &Invoice| {
        note.lines.iter().any(|line| {
            let is_same =
                |other: &super::Line| (subject(other.kind), &other.sku) == (subject(line.kind), &line.sku);
            line.kind == LineKind::Goodwill || invoice.lines.iter().any(is_same)
        })
    };
    let concerned = invoices.iter().filter(|(_, invoice)| concerns(invoice));
    concerned
        .map(|(id, invoice)| Reference { id: *id, number: invoice.number.clone(), date: invoice.date })
        .collect()
}
