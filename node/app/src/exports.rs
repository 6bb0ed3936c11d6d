//! Exports: lists as CSV files, and the read model as an SQLite database.

use std::fs::File;
use std::io::{self, Write};
use std::sync::Arc;

use shop::Code;
use shop::settings::settings;
use shopnode_api_types::export::{Context, Csv, Sheet};
use shopnode_api_types::settings::time_zone;
use shopnode_gateway::{App, Call, Problem, ReadResult};
use shopnode_sql::{Connection, Error, Lane};
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

/// A CSV file whose records are chosen, and that has yet to be written.
pub struct CsvExport<K: 'static> {
    /// Such as `orders-2027-01-31.csv`.
    pub file_name: String,
    /// The log index at which the records were chosen.
    pub index: u64,
    sheet: &'static Sheet<K>,
    keys: Vec<K>,
    context: Context,
    app: App,
    _place: OwnedSemaphorePermit,
}

/// Begins an export of the records whose keys `each` passes on. Only the keys are kept, so a slow download holds no snapshot open.
///
/// # Errors
/// `overloaded` if too many exports are running, and as [`Call::query`].
pub async fn export_csv<K: Send + 'static>(
    call: &Call,
    sheet: &'static Sheet<K>,
    each: impl FnOnce(&Connection, &mut dyn FnMut(K) -> Result<(), Error>) -> Result<(), Error> + Send + 'static,
) -> Result<CsvExport<K>, Problem> {
    let place = take(&call.app.csv_exports, "this node is running too many exports")?;
    let chosen = call.query(Lane::Long, move |db| {
        let mut keys = Vec::new();
        each(db, &mut |key| {
            keys.push(key);
            Ok(())
        })?;
        Ok(keys)
    });
    let ReadResult { value: keys, index } = chosen.await?;
    let settings = call.app.read_now(|view| Ok(settings(view)?))?.value;
    let zone = time_zone(settings.time_zone.as_deref());
    let now = jiff::Timestamp::from_millisecond(call.app.clock.now().millis() as i64).unwrap_or_default();
    let file_name = format!("{}-{}.csv", sheet.name, zone.to_datetime(now).date());
    let context = Context { scopes: call.principal.scopes(), zone, currency: settings.currency };
    Ok(CsvExport { file_name, index, sheet, keys, context, app: call.app.clone(), _place: place })
}

impl<K> CsvExport<K> {
    /// Writes the file, with each record as it is now. Call it on a blocking thread.
    ///
    /// # Errors
    /// If `out` or the state fails.
    pub fn write(self, out: impl Write) -> io::Result<()> {
        let mut csv = Csv::new(out)?;
        csv.row(self.sheet.header(&self.context))?;
        for key in &self.keys {
            // The view ends before the rows are written, because commits wait for it.
            let rows = self.app.read_now(|view| Ok(self.sheet.rows(view, key, &self.context)?));
            for row in rows.map_err(|problem| io::Error::other(problem.code().as_str()))?.value {
                csv.row(row)?;
            }
        }
        csv.finish().map(drop)
    }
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
    let (model, rights, index, now) =
        (call.app.read_model.clone(), call.rights(), snapshot.index(), call.app.clock.now());
    let export = snapshot.run(call.deadline, move |db| {
        let file = model.copy(db, rights, index, now)?;
        Ok(SqliteExport { bytes: file.metadata()?.len(), file, place })
    });
    Ok(ReadResult { value: export.await?, index })
}

fn take(places: &Arc<Semaphore>, detail: &str) -> Result<OwnedSemaphorePermit, Problem> {
    places.clone().try_acquire_owned().map_err(|_| Problem::new(Code::Overloaded, detail).retry_after(10))
}
