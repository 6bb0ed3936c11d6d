//! Keeps the ledger's sums for each day of the shop's time zone. They change in the same transaction as its entries.
//!
//! Test orders are not in them, because whether those count depends on their invoices and on a setting.

use std::collections::HashMap;
use std::ops::Range;

use foldhash::fast::RandomState;
use jiff::tz::TimeZone;
use rusqlite::types::Value;
use rusqlite::{Connection, OptionalExtension, params};
use shop::Timestamp;
use shopnode_api_types::report::Period;
use shopnode_api_types::settings::time_zone;
use smallvec::SmallVec;
use xxhash_rust::xxh3::xxh3_64;

use super::entries::{blob, damaged};
use super::sums::{Figures, Item, Part};
use super::too_large;
use crate::schema::{Row, Table};
use crate::{Error, packed};

/// A key has the part, the day's first moment, the currency and the item's key. `ledger_zone` is empty until there are sums.
pub(crate) const CREATE: &str = "
    CREATE TABLE ledger_days (key BLOB PRIMARY KEY, sums BLOB, order_id TEXT) STRICT, WITHOUT ROWID;
    CREATE TABLE ledger_zone (name TEXT) STRICT;";

/// Both tables begin with these columns.
const ENTRIES: &str = "
    SELECT order_id, entry, at, figures, products, taxes, promotions FROM ledger WHERE NOT is_test UNION ALL
    SELECT order_id, entry, at, figures, products, taxes, promotions FROM past_ledger";
/// The most sums that a scan of the whole ledger holds in memory.
const MAX_HELD: usize = 100_000;

/// The number of items, their size, and their figures. Sums wrap, so that no order can stop the follower. The size adds up
/// the upper half of each item's largest figure, and so tells a report whether they may have.
type Stored = [i64; 12];
const MAX_SIZE: i64 = 1 << 30;

type Key = SmallVec<u8, 32>;

/// What entries add to the stored sums.
pub(crate) struct Changes {
    zone: TimeZone,
    /// The last entry's day, in Unix milliseconds.
    day: Range<i64>,
    /// With one of the orders in each.
    sums: HashMap<Key, (Stored, String), RandomState>,
}

impl Changes {
    /// Returns `None` if the database has no sums yet.
    pub fn new(db: &Connection) -> Result<Option<Self>, Error> {
        Ok(zone(db)?.map(|name| Self { zone: time_zone(Some(&name)), day: 0..0, sums: HashMap::default() }))
    }

    /// Notes the rows that one record has in one table, before and after the batch.
    pub fn note(&mut self, table: &Table, before: &[Row], after: &[Row]) -> Result<(), Error> {
        if !matches!(table.name, "ledger" | "past_ledger") || before == after {
            return Ok(());
        }
        let is_test = table.columns.iter().position(|column| column.name == "is_test");
        for (rows, sign) in [(before, -1), (after, 1)] {
            let mut counted = rows.iter().filter(|row| is_test.is_none_or(|at| row[at] == Value::Integer(0)));
            counted.try_for_each(|row| self.add(row, sign))?;
        }
        Ok(())
    }

    fn add(&mut self, entry: &[Value], sign: i64) -> Result<(), Error> {
        use Value::{Blob, Integer, Text};
        let [Text(order), _, Integer(at), Blob(figures), Blob(products), _, Blob(promotions), ..] = entry
        else {
            return Err(damaged());
        };
        if !self.day.contains(at) {
            // No report reaches a time that the calendar lacks.
            let Some(day) = day_of(*at, &self.zone) else { return Ok(()) };
            self.day = day;
        }
        let parts: [(Part, &[u8]); 3] =
            [(Part::Country, &[]), (Part::Product, products), (Part::Promotion, promotions)];
        for (part, items) in parts {
            part.split(figures, items, |currency, name, figures| {
                let mut key = first_key(part, self.day.start.max(0).cast_unsigned());
                key.extend(currency);
                key.extend(name);
                let size = figures.iter().map(|figure| (figure.unsigned_abs() >> 32).cast_signed()).max();
                let values = [1, size.unwrap_or(0)].into_iter().chain(figures);
                add_times(
                    &mut self.sums.entry(key).or_insert_with(|| ([0; _], order.clone())).0,
                    values,
                    sign,
                );
                Ok(())
            })?;
        }
        Ok(())
    }

    pub fn apply(&mut self, db: &Connection) -> Result<(), Error> {
        let upsert =
            "INSERT INTO ledger_days VALUES (?, ?, ?) ON CONFLICT DO UPDATE SET sums = excluded.sums";
        let mut upsert = db.prepare_cached(upsert)?;
        let mut select = db.prepare_cached("SELECT sums FROM ledger_days WHERE key = ?")?;
        let mut changed =
            Vec::from_iter(self.sums.drain().filter(|(_, (sums, _))| *sums != Stored::default()));
        // In this order, each page is read once.
        changed.sort_unstable_by(|one, other| one.0.cmp(&other.0));
        for (key, (mut sums, order)) in changed {
            if let Some(row) = select.query([&key[..]])?.next()? {
                add_times(&mut sums, unpack(blob(row, 0)?)?, 1);
            }
            if sums[0] == 0 {
                db.prepare_cached("DELETE FROM ledger_days WHERE key = ?")?.execute([&key[..]])?;
            } else {
                upsert.execute(params![&key[..], packed::pack([("", sums)]), order])?;
            }
        }
        Ok(())
    }
}

fn add_times(sums: &mut Stored, values: impl IntoIterator<Item = i64>, factor: i64) {
    sums.iter_mut().zip(values).for_each(|(sum, value)| *sum = sum.wrapping_add(value.wrapping_mul(factor)));
}

fn unpack(mut bytes: &[u8]) -> Result<Stored, Error> {
    Ok(packed::take(&mut bytes).ok_or_else(damaged)?.1)
}

fn first_key(part: Part, millis: u64) -> Key {
    [part as u8].into_iter().chain(millis.to_be_bytes()).collect()
}

fn day_of(millis: i64, zone: &TimeZone) -> Option<Range<i64>> {
    let start = |date: jiff::civil::Date| {
        Some(date.to_zoned_datetime(zone.clone()).ok()?.timestamp().as_millisecond())
    };
    let date = zone.to_datetime(jiff::Timestamp::from_millisecond(millis).ok()?).date();
    Some(start(date)?..start(date.tomorrow().ok()?)?)
}

/// Returns the time zone of the stored days.
pub(crate) fn zone(db: &Connection) -> Result<Option<String>, Error> {
    Ok(db.prepare_cached("SELECT name FROM ledger_zone")?.query_one([], |row| row.get(0)).optional()?)
}

/// Sums the whole ledger again, by the days of this time zone.
pub(crate) fn fill(db: &Connection, zone: &str) -> Result<(), Error> {
    db.execute_batch("DELETE FROM ledger_days; DELETE FROM ledger_zone")?;
    db.execute("INSERT INTO ledger_zone VALUES (?)", [zone])?;
    scan(db, |changes| changes.apply(db))
}

/// Sums the whole ledger in portions, which `take` must empty.
fn scan(db: &Connection, mut take: impl FnMut(&mut Changes) -> Result<(), Error>) -> Result<(), Error> {
    let Some(mut changes) = Changes::new(db)? else { return Ok(()) };
    let mut select = db.prepare(ENTRIES)?;
    let columns = select.column_count();
    for entry in select.query_map([], |row| (0..columns).map(|at| row.get(at)).collect::<Result<Row, _>>())? {
        changes.add(&entry?, 1)?;
        if changes.sums.len() >= MAX_HELD {
            take(&mut changes)?;
        }
    }
    take(&mut changes)
}

/// Returns whether the sums are those of the ledger. Weighted by the hashes of their keys, both must have the same total.
pub(crate) fn are_right(db: &Connection) -> Result<bool, Error> {
    let mut total = Stored::default();
    let weight = |key: &[u8]| xxh3_64(key).cast_signed() | 1;
    scan(db, |changes| {
        changes.sums.drain().for_each(|(key, (sums, _))| add_times(&mut total, sums, weight(&key)));
        Ok(())
    })?;
    let mut select = db.prepare("SELECT key, sums FROM ledger_days")?;
    let mut rows = select.query([])?;
    while let Some(row) = rows.next()? {
        add_times(&mut total, unpack(blob(row, 1)?)?, -weight(blob(row, 0)?));
    }
    Ok(total == Stored::default())
}

/// Calls `visit` with the sums of a period, which must be in their time zone.
pub(super) fn each(
    db: &Connection,
    period: &Period,
    part: Part,
    mut visit: impl FnMut(Item<'_>) -> Result<(), Error>,
) -> Result<(), Error> {
    let [first, end] = [period.starts_at, period.ends_at].map(|at| first_key(part, at.millis()));
    let mut select = db.prepare("SELECT key, sums, order_id FROM ledger_days WHERE key >= ? AND key < ?")?;
    let mut rows = select.query([&first[..], &end[..]])?;
    while let Some(row) = rows.next()? {
        let (&[_, day @ ..], rest) = blob(row, 0)?.split_first_chunk::<9>().ok_or_else(damaged)?;
        let (&currency, key) = rest.split_first_chunk().ok_or_else(damaged)?;
        let [_, size, figures @ ..] = unpack(blob(row, 1)?)?;
        let figures: Figures = if size < MAX_SIZE { figures } else { return Err(too_large()) };
        let at = Timestamp::from_millis(u64::from_be_bytes(day));
        visit(Item { at, currency, key, figures, order_id: blob(row, 2)? })?;
    }
    Ok(())
}
