//! Exports: lists as CSV files, and the read model as an SQLite database.

use std::fs::File;
use std::io;
use std::sync::Arc;

use shop::Code;
use shop::catalog::Categories;
use shop::settings::settings;
use shopnode_api_types::catalog::ProductsQuery;
use shopnode_api_types::inventory::StockQuery;
use shopnode_api_types::order::OrdersQuery;
use shopnode_api_types::settings::time_zone;
use shopnode_api_types::user::CustomersQuery;
use shopnode_files::export::{self, Context, Csv, FieldColumns, Sheet};
use shopnode_gateway::{BodyWriter, Call, Problem, ReadResult};
use shopnode_sql::{Connection, Error, Lane, lists};
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

use crate::lists::{authorize_filters, authorize_stock_filters};
use crate::table_search::search_table;

/// A CSV file whose records are chosen, and that has yet to be written.
pub struct CsvExport {
    /// Such as `orders-2027-01-31.csv`.
    pub file_name: String,
    /// The log index at which the records were chosen.
    pub index: u64,
    /// Writes the file, with each record as it is now. Call it on a blocking thread.
    pub write: Box<dyn FnOnce(BodyWriter) -> io::Result<()> + Send>,
}

/// Begins an export of orders.
///
/// # Errors
/// `invalid_parameter`, and as [`export_csv`].
pub async fn export_orders(call: &Call, query: OrdersQuery) -> Result<CsvExport, Problem> {
    refuse_paging(query.limit.is_some() || query.cursor.is_some() || query.count.is_some())?;
    let query = crate::lists::with_shop_facts(call, query)?;
    export_csv(call, &export::ORDERS, move |db, add| lists::each_order(db, &query, add)).await
}

/// Begins an export of the lines of orders.
///
/// # Errors
/// `invalid_parameter`, and as [`export_csv`].
pub async fn export_order_lines(call: &Call, query: OrdersQuery) -> Result<CsvExport, Problem> {
    refuse_paging(query.limit.is_some() || query.cursor.is_some() || query.count.is_some())?;
    let query = crate::lists::with_shop_facts(call, query)?;
    export_csv(call, &export::ORDER_LINES, move |db, add| lists::each_order(db, &query, add)).await
}

/// Begins an export of customers.
///
/// # Errors
/// `invalid_parameter`, and as [`export_csv`].
pub async fn export_customers(call: &Call, query: CustomersQuery) -> Result<CsvExport, Problem> {
    refuse_paging(query.limit.is_some() || query.cursor.is_some() || query.count.is_some())?;
    export_csv(call, &export::CUSTOMERS, move |db, add| lists::each_customer(db, &query, add)).await
}

/// Begins an export of products.
///
/// # Errors
/// `invalid_parameter`, `forbidden`, and as [`export_csv`].
pub async fn export_products(call: &Call, query: ProductsQuery) -> Result<CsvExport, Problem> {
    refuse_paging(query.limit.is_some() || query.cursor.is_some() || query.count.is_some())?;
    authorize_filters(call, &query)?;
    export_csv(call, &export::PRODUCTS, move |db, add| lists::each_product(db, &query, add)).await
}

/// Begins an export of collections.
///
/// # Errors
/// `overloaded` if too many exports are running, and as [`Call::read`].
pub async fn export_collections(call: &Call) -> Result<CsvExport, Problem> {
    let place = take(&call.app.csv_exports, "this node is running too many exports")?;
    let index = call.read_records(|_| Ok(())).await?.index;
    let mut slugs = search_table::<Categories, _>(call, |_, slug, _| Ok(Some(slug))).await?;
    slugs.reverse();
    csv_of(call, &export::COLLECTIONS, ReadResult { value: slugs, index }, place)
}

/// Begins an export of stock.
///
/// # Errors
/// `invalid_parameter`, `forbidden`, and as [`export_csv`].
pub async fn export_stock(call: &Call, query: StockQuery) -> Result<CsvExport, Problem> {
    refuse_paging(query.limit.is_some() || query.cursor.is_some() || query.count.is_some())?;
    authorize_stock_filters(call, &query)?;
    export_csv(call, &export::STOCK, move |db, add| lists::each_stock(db, &query, add)).await
}

pub(crate) fn refuse_paging(is_paged: bool) -> Result<(), Problem> {
    let detail =
        "an export has all matching records, so it takes no limit, cursor or count: narrow it with a filter";
    if is_paged { Err(Problem::new(Code::InvalidParameter, detail)) } else { Ok(()) }
}

/// Begins an export of the records whose keys `each` passes on. Only the keys are kept, so a slow download holds no snapshot open.
///
/// # Errors
/// `overloaded` if too many exports are running, and as [`Call::query`].
pub async fn export_csv<K: Send + 'static>(
    call: &Call,
    sheet: &'static Sheet<K>,
    each: impl FnOnce(&Connection, &mut dyn FnMut(K) -> Result<(), Error>) -> Result<(), Error> + Send + 'static,
) -> Result<CsvExport, Problem> {
    let place = take(&call.app.csv_exports, "this node is running too many exports")?;
    let chosen = call.query(Lane::Long, move |db| {
        let mut keys = Vec::new();
        each(db, &mut |key| {
            keys.push(key);
            Ok(())
        })?;
        Ok(keys)
    });
    csv_of(call, sheet, chosen.await?, place)
}

/// Begins an export of the records with these keys.
pub(crate) fn csv_of<K: Send + 'static>(
    call: &Call,
    sheet: &'static Sheet<K>,
    ReadResult { value: keys, index }: ReadResult<Vec<K>>,
    place: OwnedSemaphorePermit,
) -> Result<CsvExport, Problem> {
    let settings = call.app.read_now(|view| Ok(settings(view)?))?.value;
    let zone = time_zone(settings.time_zone.as_deref());
    let now = jiff::Timestamp::from_millisecond(call.app.clock.now().millis() as i64).unwrap_or_default();
    let file_name = format!("{}-{}.csv", sheet.name, zone.to_datetime(now).date());
    let fields = match sheet.name == export::PRODUCTS.name {
        true => FieldColumns::of(call.app.read_now(|view| Ok(shop::catalog::fields(view)?))?.value),
        false => FieldColumns::default(),
    };
    let context = Context { scopes: call.principal.scopes(), zone, currency: settings.currency, fields };
    let app = call.app.clone();
    let write = move |out: BodyWriter| {
        let _place = place;
        let mut csv = Csv::new(out)?;
        csv.row(sheet.header(&context))?;
        for key in &keys {
            // The view ends before the rows are written, because it would expire while a slow client reads.
            let rows = app.read_now(|view| Ok(sheet.rows(view, key, &context)?));
            for row in rows.map_err(|problem| io::Error::other(problem.code().as_str()))?.value {
                csv.row(row)?;
            }
        }
        csv.finish().map(drop)
    };
    Ok(CsvExport { file_name, index, write: Box::new(write) })
}

/// A finished SQLite database.
pub struct SqliteExport {
    pub file: File,
    pub bytes: u64,
    /// Keep it for as long as the file, which takes disk space.
    pub place: OwnedSemaphorePermit,
}

/// Copies the tables and columns that the caller may read, from one snapshot.
///
/// # Errors
/// `overloaded` while another copy exists, `disk_full`, and as [`Call::snapshot`].
pub async fn export_sqlite(call: &Call) -> Result<ReadResult<SqliteExport>, Problem> {
    let place = take(&call.app.sqlite_exports, "this node is running another SQLite export")?;
    let snapshot = call.snapshot(Lane::Long).await?;
    let model = call.app.read_model.clone();
    let rights = call.rights();
    let index = snapshot.index();
    let now = call.app.clock.now();
    let export = snapshot.run(call.deadline, move |db| {
        let file = model.copy(db, rights, index, now)?;
        Ok(SqliteExport { bytes: file.metadata()?.len(), file, place })
    });
    Ok(ReadResult { value: export.await?, index })
}

pub(crate) fn take(places: &Arc<Semaphore>, detail: &str) -> Result<OwnedSemaphorePermit, Problem> {
    places.clone().try_acquire_owned().map_err(|_| Problem::new(Code::Overloaded, detail).retry_after(10))
}
