//! Renders documents when they are asked for: one as PDF or XML, or many in a ZIP archive.

use std::collections::BTreeSet;
use std::io::{self, Write};

use shop::Code;
use shop::ids::{InvoiceId, OrderId};
use shop::invoice::{Invoice, Kind};
use shop::user::Scope;
use shopnode_api_types::Sort;
use shopnode_api_types::invoice::InvoicesQuery;
use shopnode_documents::{Document, Error, file_name};
use shopnode_gateway::{App, BodyWriter, Call, File, Problem, ReadResult};
use zip::write::SimpleFileOptions;
use zip::{CompressionMethod, DateTime, ZipWriter};

use super::list::Selection;
use super::{get, invoice_not_found, own_invoices};

pub const ZIP: &str = "application/zip";
/// An archive keeps the name of each file in memory until its end.
const MAX_ARCHIVED: usize = 50_000;
const DOCUMENTS_PER_READ: usize = 500;

/// Runs work on a blocking thread, once this node has a place for it.
pub(crate) async fn render<T: Send + 'static>(
    call: &Call,
    work: impl FnOnce() -> T + Send + 'static,
) -> Result<T, Problem> {
    let place = tokio::time::timeout_at(call.deadline.into(), call.app.renders.clone().acquire_owned());
    let busy = || Problem::new(Code::Overloaded, "this node is rendering too many documents").retry_after(1);
    let place = place.await.map_err(|_| busy())?.map_err(|_| busy())?;
    let done = tokio::task::spawn_blocking(move || {
        let _place = place;
        work()
    });
    done.await.map_err(not_rendered)
}

/// Adds the texts and the fonts that a record names. They never change, so any later state has them.
pub(super) fn document(app: &App, invoice: Invoice) -> Result<Document, Problem> {
    Ok(app.read_now(|view| Ok(Document::read(view, invoice)?))?.value)
}

pub(crate) fn not_rendered(error: impl std::fmt::Display) -> Problem {
    tracing::error!(%error, "a document cannot be rendered");
    Problem::new(Code::Internal, "the document cannot be rendered")
}

pub(super) fn problem(error: Error) -> Problem {
    match error {
        Error::NoXml(_) | Error::FontLost(_) => Problem::new(Code::Conflict, error.to_string()),
        Error::FontUnavailable(..) => Problem::new(Code::NotReady, error.to_string()).retry_after(1),
        Error::Pdf(_) => not_rendered(error),
    }
}

/// Renders a document that the caller may see.
///
/// # Errors
/// `overloaded`.
pub async fn pdf_of(call: &Call, found: ReadResult<Invoice>) -> Result<File, Problem> {
    let ReadResult { value: invoice, index } = found;
    let name = file_name(&invoice);
    let document = document(&call.app, invoice)?;
    let fonts = call.app.files.reader();
    let bytes = render(call, move || shopnode_documents::pdf(&document, &fonts)).await?.map_err(problem)?;
    Ok(File { content_type: "application/pdf", name, bytes, index })
}

/// Returns a document as PDF, for staff.
///
/// # Errors
/// `not_found`, `overloaded`, and as [`Call::read`].
pub async fn invoice_pdf(call: &Call, id: InvoiceId) -> Result<File, Problem> {
    pdf_of(call, call.read_records(|view| get(view, id)).await?).await
}

/// Returns one of [`own_invoices`] as PDF.
///
/// # Errors
/// As [`invoice_pdf`].
pub async fn own_invoice_pdf(call: &Call, order: OrderId, id: InvoiceId) -> Result<File, Problem> {
    let ReadResult { value: all, index } = own_invoices(call, order).await?;
    let (_, value) = all.into_iter().find(|(other, _)| *other == id).ok_or_else(invoice_not_found)?;
    pdf_of(call, ReadResult { value, index }).await
}

/// Returns the Factur-X data of a document, for staff.
///
/// # Errors
/// `conflict` if EN 16931 cannot express it, and as [`invoice_pdf`].
pub async fn invoice_xml(call: &Call, id: InvoiceId) -> Result<File, Problem> {
    let ReadResult { value: invoice, index } = call.read_records(|view| get(view, id)).await?;
    let name = format!("{}.xml", file_name(&invoice).trim_end_matches(".pdf"));
    let document = document(&call.app, invoice)?;
    let xml = render(call, move || shopnode_documents::xml(&document)).await?.map_err(problem)?;
    Ok(File { content_type: "application/xml", name, bytes: xml.into_bytes(), index })
}

/// A ZIP archive whose documents are chosen, and that has yet to be written.
pub struct Archive {
    pub file_name: String,
    pub index: u64,
    /// Renders and writes one PDF after the other. Call it on a blocking thread.
    pub write: Box<dyn FnOnce(BodyWriter) -> io::Result<()> + Send>,
}

/// Begins an archive of the documents that match a query. Like other exports of personal data, it takes `customers:read`.
///
/// # Errors
/// `forbidden`, `invalid_parameter`, `overloaded` while this node writes another archive, and as [`Call::read`].
pub async fn export_invoices(call: &Call, query: &InvoicesQuery) -> Result<Archive, Problem> {
    call.require(Scope::CustomersRead)?;
    crate::exports::refuse_paging(query.limit.is_some() || query.cursor.is_some())?;
    let selection = Selection::of(call, query).await?;
    let place = crate::exports::take(&call.app.archives, "this node is writing another archive")?;
    let mut ids = Vec::new();
    let mut after = None;
    let index = loop {
        let selection = selection.clone();
        let page =
            call.read(move |view| Ok(selection.page(view, Sort::OldestFirst, after, DOCUMENTS_PER_READ)?));
        let ReadResult { value: found, index } = page.await?;
        ids.extend(found.items.iter().map(|(id, _)| *id));
        if ids.len() > MAX_ARCHIVED {
            let detail = format!("an archive has at most {MAX_ARCHIVED} documents: choose a shorter period");
            return Err(Problem::new(Code::InvalidParameter, detail));
        }
        after = found.next;
        if after.is_none() {
            break index;
        }
    };
    let period = [&query.month, &query.from, &query.to].into_iter().flatten();
    let file_name = period.fold("invoices".to_owned(), |name, part| format!("{name}-{part}")) + ".zip";
    let app = call.app.clone();
    let write = move |out: BodyWriter| {
        let _place = place;
        write_archive(&app, &ids, out)
    };
    Ok(Archive { file_name, index, write: Box::new(write) })
}

fn write_archive(app: &App, ids: &[InvoiceId], out: BodyWriter) -> io::Result<()> {
    let mut archive = ZipWriter::new_stream(out);
    let mut names = BTreeSet::new();
    for id in ids {
        let found = app.read_now(|view| Ok(Document::read(view, get(view, *id)?)?));
        let document = found.map_err(|problem| io::Error::other(problem.code().as_str()))?.value;
        let invoice = &document.invoice;
        let folder = match (invoice.is_test, invoice.kind) {
            (true, _) => "test",
            (false, Kind::Invoice) => "invoices",
            (false, Kind::CreditNote) => "credit-notes",
        };
        let mut name = format!("{folder}/{}", file_name(invoice));
        // `A/1` and `A.1` have the same file name, and many file systems ignore case.
        if !names.insert(name.to_lowercase()) {
            name = format!("{folder}/{id}-{}", file_name(invoice));
        }
        let day = invoice.date;
        let time = DateTime::from_date_and_time(day.year, day.month, day.day, 12, 0, 0).unwrap_or_default();
        // Some readers cannot find the end of a streamed file unless it is deflated.
        let options = SimpleFileOptions::default().compression_method(CompressionMethod::Deflated);
        archive.start_file(name, options.last_modified_time(time))?;
        archive
            .write_all(&shopnode_documents::pdf(&document, &app.files.reader()).map_err(io::Error::other)?)?;
    }
    archive.finish()?.into_inner().flush()
}
