//! Promotions, price rules, tax rates and shipping methods as spreadsheets: a row for each, and a column for
//! each field.

mod cell;
mod compare;
mod date;
mod rows;
mod stored;
#[cfg(test)]
mod tests;

use std::io::{self, Cursor};

use csv::StringRecord;
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

pub use self::cell::{Kind, money};
pub use self::compare::{History, differing, overwritten};
pub use self::date::DateOrder;
pub(crate) use self::date::Dates;
pub use self::rows::PriceRow;
use shop::input;
use shop::rejection::Rejection;
use shopnode_api_types::pricing::ShopZone;
use shopnode_api_types::{Checks, from_value};

use self::stored::Stored;
use crate::spreadsheet::{Encoding, Spreadsheet, Unreadable};
use crate::stamp::hash;

/// The maximum number of errors reported for a file.
const MAX_ERRORS: usize = 50;
/// A spreadsheet takes a cell that begins with one of these for a formula, or drops the sign.
const SPECIAL: [char; 5] = ['=', '+', '-', '@', '\''];

/// The last column of an export, which tells the import whether the shop still has the exported records.
const STAMP: &str = "export_stamp";

/// A record that a row describes.
pub trait Row: Serialize + DeserializeOwned {
    /// Each column's name, the JSON Pointer to its field, and how it is written.
    const COLUMNS: &'static [Column];
    /// The columns that name a record. Every file has them.
    const KEY: &'static [&'static str];
    /// The columns that tell records with the same key apart. Of an amount, its currency does.
    const CONDITIONS: &'static [&'static str];

    fn check(&mut self, checks: &mut Checks);
}

pub type Column = (&'static str, &'static str, Kind);

/// Writes a file that [`read`] reads back.
pub fn write<T: Row>(rows: &[T], zone: &ShopZone) -> Result<String, csv::Error> {
    let mut out = csv::Writer::from_writer(Vec::new());
    out.write_record(T::COLUMNS.iter().map(|column| column.0).chain([STAMP]))?;
    let stamp = stamp(rows);
    for row in rows {
        out.write_record(
            cells(row, zone)
                .into_iter()
                .map(|text| if text.starts_with(SPECIAL) { format!("'{text}") } else { text })
                .chain([stamp.clone()]),
        )?;
    }
    out.flush()?;
    Ok(String::from_utf8_lossy(out.get_ref()).into_owned())
}

/// Identifies all records together, because a file also removes those that it omits. Their order does not count.
fn stamp<'a, T: Row + 'a>(records: impl IntoIterator<Item = &'a T>) -> String {
    let zone = ShopZone::default();
    let mut rows = Vec::from_iter(records.into_iter().map(|record| cells(record, &zone)));
    rows.sort();
    format!("s{}", hash(json!(rows).to_string().as_bytes()))
}

/// Empties the column of stamps, and returns those that it had.
fn take_stamps(header: &mut StringRecord, records: &mut Vec<(u32, StringRecord)>) -> Vec<String> {
    let Some(place) = header.iter().position(|name| name.trim().eq_ignore_ascii_case(STAMP)) else {
        return Vec::new();
    };
    let emptied = |record: &StringRecord| -> StringRecord {
        record.iter().enumerate().map(|(at, text)| if at == place { "" } else { text }).collect()
    };
    *header = emptied(header);
    let mut stamps = Vec::new();
    for (_, record) in records.iter_mut() {
        stamps.extend(record.get(place).filter(|stamp| !stamp.is_empty()).map(str::to_owned));
        *record = emptied(record);
    }
    records.retain(|(_, record)| record.iter().any(|text| !text.is_empty()));
    stamps
}

/// Returns the text of each column.
pub fn cells<T: Row>(row: &T, zone: &ShopZone) -> Vec<String> {
    let row = json!(row);
    let text = |(_, pointer, kind): &Column| {
        let text = row.pointer(pointer).map(|value| kind.write(value)).unwrap_or_default();
        if kind.is_time() { text.parse().map_or(text, |time| zone.show(time)) } else { text }
    };
    T::COLUMNS.iter().map(text).collect()
}

/// How to read a file where it does not say so itself.
#[derive(Debug, Clone, Default)]
pub struct Hints {
    pub encoding: Option<Encoding>,
    pub date_order: Option<DateOrder>,
    pub zone: ShopZone,
}

/// The records of a file.
#[derive(Debug)]
pub struct Sheet<T> {
    /// Each with the number of its row.
    pub rows: Vec<(u32, T)>,
    /// The keys of the shop's records that the file does not have.
    pub unlisted: Vec<String>,
    /// The keys for which the file has only some of the shop's records.
    pub shortened: Vec<String>,
    /// Whether the file was exported from the records that the shop has now, so that its author has seen them all.
    pub is_current_export: bool,
    /// What was assumed in reading the file, for people.
    pub notes: Vec<String>,
    /// Whether the file would undo changes that were made since it was exported.
    pub is_outdated: bool,
    /// Whether the file has a stamp. Without one, only its time tells what it may undo.
    pub is_export: bool,
}

/// Reads a file as people and spreadsheets save it: all rows, or the errors with row and column. A row keeps what its
/// record in `stored` has in the columns that the file lacks.
pub fn read<T: Row>(bytes: &[u8], hints: Hints, stored: &[T]) -> Result<Sheet<T>, Vec<String>> {
    let (mut file, mut records) =
        records::<T>(bytes, hints.encoding).map_err(|error| match error.downcast() {
            Ok(Unreadable { row: 0, detail }) => vec![String::from(detail)],
            Ok(Unreadable { row, detail }) => vec![format!("row {row}: {detail}")],
            Err(error) => vec![error.to_string()],
        })?;
    let stamps = take_stamps(&mut file.header, &mut records);
    let current = stamp(stored);
    let is_old = stamps.iter().any(|stamp| *stamp != current);
    let columns = columns::<T>(&file.header)
        .map_err(|error| file.read_as.iter().map(ToString::to_string).chain([error]).collect::<Vec<_>>())?;
    let is_time = |at: &usize| columns.get(*at).copied().flatten().is_some_and(|column| column.2.is_time());
    let cells = records.iter().flat_map(|(_, record)| record.iter().enumerate());
    let mut dates =
        Dates::of(hints.date_order, hints.zone, cells.filter(|(at, _)| is_time(at)).map(|(_, text)| text));
    let objects: Vec<_> = records.iter().map(|(_, record)| object(&columns, record, &mut dates)).collect();

    let stored = Stored::of(stored, &columns, objects.iter().flatten());
    let mut rows = Vec::new();
    let mut errors = Vec::new();
    for ((number, _), object) in records.iter().zip(objects) {
        match object.and_then(|object| record(stored.complete(object)?, &columns)) {
            Ok(row) => rows.push((*number, row)),
            Err(error) if errors.len() < MAX_ERRORS => errors.push(format!("row {number}{error}")),
            Err(_) => break,
        }
    }
    let notes = file.read_as.into_iter().map(String::from).chain(dates.note()).collect();
    if !errors.is_empty() {
        return Err(errors);
    }
    // Importing the same file again changes nothing.
    let is_outdated = is_old && stamp(rows.iter().map(|(_, row)| row)) != current;
    let is_current_export = !stamps.is_empty() && !is_old;
    Ok(Sheet {
        rows,
        unlisted: stored.unlisted(),
        shortened: stored.shortened(),
        is_current_export,
        notes,
        is_outdated,
        is_export: !stamps.is_empty(),
    })
}

fn known<T: Row>(name: &str) -> Option<&'static Column> {
    T::COLUMNS.iter().find(|column| column.0.eq_ignore_ascii_case(&input::line(name).replace(' ', "_")))
}

fn records<T: Row>(
    bytes: &[u8],
    encoding: Option<Encoding>,
) -> io::Result<(Spreadsheet, Vec<(u32, StringRecord)>)> {
    let rank = |header: &StringRecord| header.iter().filter_map(known::<T>).count();
    let file = Spreadsheet::open(&mut Cursor::new(bytes), encoding, None, rank)?;
    let mut rows = file.rows(bytes)?;
    let mut records = Vec::new();
    while rows.advance()? {
        // Files that were joined repeat the header.
        if !rows.record.iter().map(known::<T>).eq(file.header.iter().map(known::<T>)) {
            rows.record.trim();
            records.push((rows.number, rows.record.clone()));
        }
    }
    Ok((file, records))
}

/// Returns the column at each place. An unknown one is an error, because a condition that is left out would give a
/// discount to everybody.
fn columns<T: Row>(header: &StringRecord) -> Result<Vec<Option<&'static Column>>, String> {
    let all = || T::COLUMNS.iter().map(|column| column.0).collect::<Vec<_>>().join(", ");
    let columns: Vec<_> = header.iter().map(known::<T>).collect();
    let named = header.iter().filter(|name| !name.trim().is_empty()).count();
    if named < 2 || columns.iter().all(Option::is_none) {
        return Err(format!("there is no header: the columns are {}", all()));
    }
    for (at, name) in header.iter().enumerate().filter(|(_, name)| !name.trim().is_empty()) {
        if columns[at].is_none() || columns[..at].contains(&columns[at]) {
            return Err(format!("the column {name:?} is unknown or duplicated: the columns are {}", all()));
        }
    }
    match T::KEY.iter().find(|name| !columns.contains(&known::<T>(name))) {
        Some(name) => Err(format!("the file needs the column {name}")),
        None => Ok(columns),
    }
}

/// Returns the JSON of a row's cells that are not empty.
fn object(columns: &[Option<&Column>], record: &StringRecord, dates: &mut Dates) -> Result<Value, String> {
    let mut object = Value::Null;
    for (at, text) in record.iter().enumerate().filter(|(_, text)| !text.is_empty()) {
        let (name, pointer, kind) = columns
            .get(at)
            .copied()
            .flatten()
            .ok_or(": a cell has no column header: check for an unquoted comma")?;
        let value =
            kind.read(text.trim_prefix('\''), dates).map_err(|error| format!(", column {name}: {error}"))?;
        put(&mut object, pointer, value);
    }
    Ok(object)
}

fn put(object: &mut Value, pointer: &str, value: Value) {
    *pointer.split('/').skip(1).fold(object, |object, member| &mut object[member]) = value;
}

/// Checks a row's JSON.
fn record<T: Row>(object: Value, columns: &[Option<&Column>]) -> Result<T, String> {
    let place = |rejection: Rejection| {
        let Some(at) = rejection.errors.first() else { return format!(": {}", rejection.detail) };
        let column = T::COLUMNS
            .iter()
            .filter(|column| at.pointer.starts_with(column.1))
            .max_by_key(|column| column.1.len());
        match column {
            None => format!(": {}", at.detail),
            Some(column) if columns.contains(&Some(column)) => {
                format!(", column {}: {}", column.0, at.detail)
            }
            Some(column) => {
                format!(", column {}: {}; add that column to change or clear it", column.0, at.detail)
            }
        }
    };
    let mut row: T = from_value(object).map_err(place)?;
    let mut checks = Checks::new();
    row.check(&mut checks);
    checks.finish().map(|()| row).map_err(place)
}
