//! The books: their summary, the accountant's export, and the figures for the one-stop shop.

use std::io::{self, Write};

use jiff::tz::TimeZone;
use shop::Currency;
use shop::invoice::{Invoicing, invoicing, queries};
use shop::pricing::tax::{Tax, TaxTable};
use shop::settings::settings;
use shop::user::Scope;
use shopnode_api_types::books::{
    BooksExportQuery, BooksFile, BooksQuery, BooksReport, Difference, DifferenceOrders,
    DifferenceOrdersQuery, OneStopShopQuery, OneStopShopReport, Quarter,
};
use shopnode_api_types::report::{Period, ReportFormat};
use shopnode_api_types::settings::time_zone;
use shopnode_files::books::Sheets;
use shopnode_files::export::CSV;
use shopnode_gateway::{App, BodyWriter, Call, Problem, ReadResult};
use shopnode_sql::Lane;
use shopnode_sql::books::{self, Books};
use zip::write::SimpleFileOptions;
use zip::{CompressionMethod, DateTime, ZipWriter};

use crate::exports::{CsvExport, take};
use crate::invoices::files::ZIP;

const FILES: [(BooksFile, &str); 4] = [
    (BooksFile::Summary, "summary"),
    (BooksFile::Invoices, "invoices"),
    (BooksFile::Payments, "payments"),
    (BooksFile::GiftCards, "gift-cards"),
];

/// Returns the summary of a period.
///
/// # Errors
/// `forbidden` without `orders:read`, `invalid_parameter`, and as [`Call::query`].
pub async fn summary(call: &Call, query: BooksQuery) -> Result<ReadResult<BooksReport>, Problem> {
    let (ReadResult { value, index }, _) = read(call, &query).await?;
    Ok(ReadResult { value: value.report, index })
}

/// Returns the orders behind the differences of a period.
///
/// # Errors
/// As [`summary`].
pub async fn difference_orders(
    call: &Call,
    query: DifferenceOrdersQuery,
) -> Result<ReadResult<DifferenceOrders>, Problem> {
    let call = call.linearizable();
    let (period, invoicing, _) = scope(&call, &query.days()).await?;
    let limit = ReportFormat::Json.rows(query.limit)?;
    let is_wanted = move |difference: Difference, currency: Currency| {
        query.difference.is_none_or(|it| it == difference) && query.currency.is_none_or(|it| it == currency)
    };
    call.query(Lane::Long, move |db| books::difference_orders(db, period, &invoicing, &is_wanted, limit))
        .await
}

/// Begins the accountant's export, and returns it with its media type.
///
/// # Errors
/// `overloaded` if too many exports are running, and as [`summary`].
pub async fn export(call: &Call, query: BooksExportQuery) -> Result<(&'static str, CsvExport), Problem> {
    let place = take(&call.app.csv_exports, "this node is running too many exports")?;
    let (ReadResult { value: books, index }, zone) = read(call, &query.days()).await?;
    let now = jiff::Timestamp::from_millisecond(call.app.clock.now().millis().cast_signed());
    let modified = zip_time(zone.to_datetime(now.unwrap_or_default()));
    let has_vat_ids = call.principal.has(Scope::CustomersRead);
    let sheets = Sheets { separator: query.separator.unwrap_or_default(), zone, has_vat_ids };
    let days = format!("{}-to-{}", books.report.period.from, books.report.period.to);
    let single = FILES.into_iter().find(|(file, _)| Some(*file) == query.file);
    let (media, file_name) = match single {
        Some((_, name)) => (CSV, format!("{name}-{days}.csv")),
        None => (ZIP, format!("books-{days}.zip")),
    };
    let app = call.app.clone();
    let write = move |mut out: BodyWriter| -> io::Result<()> {
        let _place = place;
        if let Some((file, _)) = single {
            return write_file(&app, &sheets, &books, file, out);
        }
        let options = SimpleFileOptions::default().compression_method(CompressionMethod::Deflated);
        let mut zip = ZipWriter::new_stream(&mut out);
        for (file, name) in FILES {
            zip.start_file(format!("{name}-{days}.csv"), options.last_modified_time(modified))?;
            write_file(&app, &sheets, &books, file, io::BufWriter::new(&mut zip))?;
        }
        zip.finish()?;
        out.flush()
    };
    Ok((media, CsvExport { file_name, index, write: Box::new(write) }))
}

/// Returns the figures for the one-stop shop.
///
/// # Errors
/// `invalid_parameter`, and as [`Call::query`].
pub async fn one_stop_shop(
    call: &Call,
    query: &OneStopShopQuery,
) -> Result<ReadResult<OneStopShopReport>, Problem> {
    let call = call.linearizable();
    let now = call.app.clock.now();
    let (zone, invoicing, table) = current_settings(&call).await?;
    let quarter = Quarter::read(query.quarter.as_deref().unwrap_or("last"), &zone, now)?;
    call.query(Lane::Long, move |db| {
        books::one_stop_shop(db, (quarter, &zone), table.as_ref(), &invoicing, now)
    })
    .await
}

/// Returns the figures for the one-stop shop as a file.
///
/// # Errors
/// As [`one_stop_shop`].
pub async fn export_one_stop_shop(call: &Call, query: &OneStopShopQuery) -> Result<CsvExport, Problem> {
    let ReadResult { value: report, index } = one_stop_shop(call, query).await?;
    let sheets =
        Sheets { separator: query.separator.unwrap_or_default(), zone: TimeZone::UTC, has_vat_ids: false };
    let file_name = format!("one-stop-shop-{}.csv", report.quarter);
    Ok(CsvExport { file_name, index, write: Box::new(move |out| sheets.one_stop_shop(out, &report)) })
}

async fn read(call: &Call, query: &BooksQuery) -> Result<(ReadResult<Books>, TimeZone), Problem> {
    // Nothing in a file shows that it lacks the latest commits, so the caller cannot accept older data.
    let call = call.linearizable();
    let now = call.app.clock.now();
    let (period, invoicing, zone) = scope(&call, query).await?;
    Ok((call.query(Lane::Long, move |db| books::books(db, period, &invoicing, now)).await?, zone))
}

/// Returns the period and the settings of the books, to a caller who may read them.
async fn scope(call: &Call, query: &BooksQuery) -> Result<(Period, Invoicing, TimeZone), Problem> {
    call.require(Scope::OrdersRead)?;
    let (zone, invoicing, _) = current_settings(call).await?;
    Ok((query.period(&zone, call.app.clock.now())?, invoicing, zone))
}

async fn current_settings(call: &Call) -> Result<(TimeZone, Invoicing, Option<TaxTable>), Problem> {
    let read = call.read_records(|view| {
        let zone = time_zone(settings(view)?.time_zone.as_deref());
        Ok((zone, invoicing(view)?, storage::Read::get::<Tax>(view, &())?))
    });
    Ok(read.await?.value)
}

/// Each view ends before its rows are written, because it would expire while a slow client reads.
fn write_file(app: &App, sheets: &Sheets, books: &Books, file: BooksFile, out: impl Write) -> io::Result<()> {
    match file {
        BooksFile::Summary => sheets.summary(out, &books.report),
        BooksFile::GiftCards => sheets.gift_cards(out, &books.gift_cards),
        BooksFile::Invoices => {
            let mut csv = sheets.begin_invoices(out)?;
            for id in &books.documents {
                let invoice = found(app.read_now(|view| Ok(queries::invoice(view, *id)?)))?;
                let tax_date = books.tax_dates.get(id).map(String::as_str);
                sheets.invoice_rows(&invoice, tax_date).into_iter().try_for_each(|row| csv.row(row))?;
            }
            csv.finish().map(drop)
        }
        BooksFile::Payments => {
            let mut csv = sheets.begin_payments(out)?;
            for movement in &books.movements {
                csv.row(found(app.read_now(|view| Ok(sheets.payment_row(view, movement)?)))?)?;
            }
            csv.finish().map(drop)
        }
    }
}

/// Aborts the download rather than leaving a record out.
fn found<T>(read: Result<ReadResult<Option<T>>, Problem>) -> io::Result<T> {
    let read = read.map_err(|problem| io::Error::other(problem.code().as_str()))?;
    read.value.ok_or_else(|| io::Error::other("the state lacks a record of the read model"))
}

fn zip_time(at: jiff::civil::DateTime) -> DateTime {
    let [month, day, hour, minute] = [at.month(), at.day(), at.hour(), at.minute()].map(i8::cast_unsigned);
    DateTime::from_date_and_time(at.year().cast_unsigned(), month, day, hour, minute, 0).unwrap_or_default()
}
