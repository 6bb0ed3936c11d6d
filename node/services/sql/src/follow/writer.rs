//! The one connection that writes.

use std::collections::BTreeMap;
use std::path::Path;
use std::time::{Duration, Instant};

use rusqlite::types::Value;
use rusqlite::{Connection, OpenFlags, OptionalExtension, params, params_from_iter};
use storage::Raw;

use super::position::Position;
use super::{erasure, hashes};
use crate::derived::{self, Changes};
use crate::difference::Difference;
use crate::record::{Record, Statements};
use crate::reports::daily;
use crate::schema::{self, Row, Table};
use crate::search::derived::Written;
use crate::tables::lists::ADMIN_PRODUCT_WORDS;
use crate::tables::{EXTRA, REVISION};
use crate::{Error, checksums, search};

/// For every connection that writes. `secure_delete` overwrites deleted content.
const SETTINGS: &str = "PRAGMA secure_delete = ON; PRAGMA synchronous = NORMAL;";
/// A rebuild mostly appends, so its cache is 4 MiB. Sorting an index takes as much again.
const BUILDING: &str = "PRAGMA journal_mode = OFF; PRAGMA cache_size = -4096;";
/// Lets readers work beside the writer. The cache has 16 MiB, and the journal is cut back to that size.
const FOLLOWING: &str =
    "PRAGMA journal_mode = WAL; PRAGMA cache_size = -16384; PRAGMA journal_size_limit = 16777216;";
/// The journal is copied into the file at this many pages, 1 MiB. The log's writes, and so orders, wait while the disk takes it.
const CHECKPOINT_PAGES: u32 = 256;
/// The same in a backlog, where pages that change often should be copied rarely.
const BACKLOG_CHECKPOINT_PAGES: u32 = 4096;
/// How long a purge waits for readers, and the time until the next attempt.
const PURGE_WAIT: Duration = Duration::from_millis(250);
const PURGE_AGAIN: Duration = Duration::from_secs(2);
/// The longest time between two purges. Rows can lose a part of their personal data, which asks for none.
const MAX_PURGE_PAUSE: Duration = Duration::from_secs(3_600);

pub(super) struct Writer {
    pub db: Connection,
    statements: BTreeMap<&'static str, Statements>,
    /// When to empty the journal, if it may hold erased data.
    purge_at: Instant,
    /// That of the daily sums, once it is known. An idle follower then reads no file.
    zone: Option<String>,
}

/// New rows for full-text tables, by table and `rowid`. FTS5 writes a segment whenever a `rowid` is lower than the last, so
/// they are written together and in order.
type FullText = BTreeMap<(&'static str, i64), (Vec<Row>, Age)>;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Age {
    New,
    Stored,
}

impl Writer {
    pub fn open(file: &Path) -> Result<Writer, Error> {
        let writer = Writer::connect(file)?;
        writer.db.execute_batch(FOLLOWING)?;
        Ok(writer)
    }

    /// Creates a database without indexes and without a journal, for [`Writer::load`].
    pub fn create(file: &Path) -> Result<Writer, Error> {
        let writer = Writer::connect(file)?;
        checksums::reserve(&writer.db)?;
        let tables: String = schema::tables().map(Table::create).collect();
        writer.db.execute_batch(&format!(
            "{BUILDING} BEGIN; {tables}
             CREATE TABLE position (layout TEXT, log_index INTEGER, newest INTEGER, digest TEXT) STRICT;"
        ))?;
        writer.db.execute_batch(hashes::CREATE)?;
        Ok(writer)
    }

    fn connect(file: &Path) -> Result<Writer, Error> {
        let db = checksums::open(file, OpenFlags::default())?;
        db.execute_batch(SETTINGS)?;
        db.busy_timeout(PURGE_WAIT)?;
        db.set_prepared_statement_cache_capacity(256);
        let statements = schema::tables().map(|table| (table.name, Statements::of(table))).collect();
        // The last run may have ended between an erasure and its purge.
        Ok(Writer { db, statements, purge_at: Instant::now(), zone: None })
    }

    /// Returns the stored position, unless the database has another layout.
    pub fn position(&self) -> Result<Option<Position>, Error> {
        let read = |row: &rusqlite::Row<'_>| {
            Ok(Position { index: row.get(0)?, newest: row.get(1)?, digest: row.get(2)? })
        };
        let select = "SELECT log_index, newest, digest FROM position WHERE layout = ?";
        Ok(self.db.query_one(select, [layout()], read).optional()?)
    }

    /// Adds records to a new database.
    pub fn load(&mut self, records: &[(Raw, Raw)]) -> Result<(), Error> {
        self.write(records.iter().map(|(key, value)| (&**key, Some(value))), Age::New).map(drop)
    }

    /// As [`Writer::load`], for a database that gets no changes and that only shoppers search.
    pub fn load_for_search(&mut self, records: &[(Raw, Raw)]) -> Result<(), Error> {
        let mut full_text = FullText::new();
        for (key, value) in records {
            let Some(record) = Record::of(key, Some(value))? else { continue };
            self.write_record(record, Age::New, &mut full_text, &mut None)?;
        }
        full_text.retain(|(table, _), _| *table != ADMIN_PRODUCT_WORDS.name);
        self.write_full_text(full_text, &mut None)
    }

    /// Writes what was loaded to the disk. Doing that often keeps the log's own writes from waiting behind it.
    pub fn flush(&self) -> Result<(), Error> {
        Ok(self.db.execute_batch("COMMIT; BEGIN")?)
    }

    pub fn create_indexes(&self, table: &Table) -> Result<(), Error> {
        Ok(self.db.execute_batch(&table.create_indexes())?)
    }

    /// Completes and closes a new database.
    pub fn finish(self, position: &Position) -> Result<(), Error> {
        self.db.execute_batch(&EXTRA.concat())?;
        derived::fill(&self.db)?;
        self.complete(position)
    }

    /// As [`Writer::finish`], after [`Writer::load_for_search`].
    pub fn finish_for_search(self, position: &Position) -> Result<(), Error> {
        self.db.execute_batch(&EXTRA.concat())?;
        search::derived::fill(&self.db)?;
        self.complete(position)
    }

    fn complete(self, position: &Position) -> Result<(), Error> {
        // There is no journal yet, so a power cut could otherwise keep the position and lose rows.
        self.flush()?;
        let values = params![layout(), position.index, position.newest, position.digest];
        self.db.execute("INSERT INTO position VALUES (?, ?, ?, ?)", values)?;
        Ok(self.db.execute_batch("COMMIT")?)
    }

    /// Replaces the rows of records, and the position, in one transaction.
    pub fn update<'a>(
        &mut self,
        records: impl Iterator<Item = (&'a [u8], Option<&'a Raw>)>,
        position: &Position,
    ) -> Result<Written, Error> {
        self.db.execute_batch("BEGIN IMMEDIATE")?;
        let written = self.write(records, Age::Stored).and_then(|written| {
            let update = "UPDATE position SET log_index = ?, newest = ?, digest = ?";
            self.db.prepare_cached(update)?.execute(params![
                position.index,
                position.newest,
                position.digest
            ])?;
            self.db.execute_batch("COMMIT")?;
            Ok(written)
        });
        if !self.db.is_autocommit() {
            self.db.execute_batch("ROLLBACK")?;
        }
        written
    }

    /// Sets how much the next updates gather in the journal.
    pub fn pace_checkpoints(&self, has_backlog: bool) -> Result<(), Error> {
        let pages = if has_backlog { BACKLOG_CHECKPOINT_PAGES } else { CHECKPOINT_PAGES };
        Ok(self.db.pragma_update(None, "wal_autocheckpoint", pages)?)
    }

    /// Makes the daily sums follow a time zone.
    pub fn set_zone(&mut self, zone: &str) -> Result<(), Error> {
        if self.zone.as_deref() != Some(zone) && daily::zone(&self.db)?.as_deref() != Some(zone) {
            let transaction = self.db.transaction()?;
            daily::fill(&transaction, zone)?;
            transaction.commit()?;
        }
        self.zone = Some(zone.to_owned());
        Ok(())
    }

    /// Empties the journal after an erasure and once an hour, because it holds earlier versions of pages.
    pub fn purge(&mut self) -> Result<(), Error> {
        if self.purge_at <= Instant::now() {
            let is_blocked: bool =
                self.db.query_one("PRAGMA wal_checkpoint(TRUNCATE)", [], |row| row.get(0))?;
            self.purge_at = Instant::now() + if is_blocked { PURGE_AGAIN } else { MAX_PURGE_PAUSE };
        }
        Ok(())
    }

    pub fn free_memory(&self) -> Result<(), Error> {
        Ok(self.db.execute_batch("PRAGMA shrink_memory")?)
    }

    fn write<'a>(
        &mut self,
        records: impl Iterator<Item = (&'a [u8], Option<&'a Raw>)>,
        age: Age,
    ) -> Result<Written, Error> {
        let mut full_text = FullText::new();
        // A new database gets its derived tables at the end.
        let mut changes = match age {
            Age::New => None,
            Age::Stored => Some(Changes::new(&self.db)?),
        };
        for (key, value) in records {
            let Some(record) = Record::of_change(&self.db, key, value)? else { continue };
            if hashes::is_hashed(key) || value.is_none() {
                let age = if hashes::note(&self.db, key, value)? { Age::New } else { age };
                self.write_record(record, age, &mut full_text, &mut changes)?;
            } else if self.write_record(record, age, &mut full_text, &mut changes)? == Age::New {
                hashes::note(&self.db, key, value)?;
            }
        }
        self.write_full_text(full_text, &mut changes)?;
        changes.map_or_else(|| Ok(Written::default()), |changes| changes.apply(&self.db))
    }

    fn write_full_text(&self, full_text: FullText, changes: &mut Option<Changes>) -> Result<(), Error> {
        let mut by_table = BTreeMap::<&str, Vec<_>>::new();
        for ((table, rowid), (rows, age)) in full_text {
            let statements = &self.statements[table];
            let owner = [Value::Integer(rowid)];
            let stored = if age == Age::New { Vec::new() } else { statements.stored(&self.db, &owner)? };
            if stored == rows {
                continue;
            }
            if let Some(changes) = changes {
                changes.note(statements.table, &stored, &rows, &Difference::of(&stored, &rows))?;
            }
            by_table.entry(table).or_default().push((owner, stored, rows));
        }
        for (table, records) in by_table {
            let statements = &self.statements[table];
            let deletions = records.iter().filter(|(_, stored, _)| !stored.is_empty()).count();
            erasure::with_deletions(&self.db, statements.table, deletions, || {
                for (owner, stored, rows) in &records {
                    replace(&self.db, statements, owner, stored, &Difference::of(stored, rows))?;
                }
                Ok(())
            })?;
        }
        Ok(())
    }

    /// Returns whether the record had rows before.
    fn write_record(
        &mut self,
        mut record: Record,
        mut age: Age,
        full_text: &mut FullText,
        changes: &mut Option<Changes>,
    ) -> Result<Age, Error> {
        let db = &self.db;
        let tables = record.source.tables;
        let mut rowid = None;
        for (position, table) in tables.iter().enumerate() {
            if record.is_unchanged(table) {
                continue;
            }
            let statements = &self.statements[table.name];
            let rows = record.take(table);
            if table.is_full_text() {
                // SQLite reuses the `rowid` of a deleted row, also within a batch.
                if let Some(rowid) = rowid {
                    full_text.entry((table.name, rowid)).or_insert((Vec::new(), age)).0 = rows;
                }
                continue;
            }
            let stored = if age == Age::New { Vec::new() } else { statements.stored(db, &record.owner)? };
            if position == 0 && stored.is_empty() {
                age = Age::New;
            } else if position == 0 && tables.iter().any(|table| table.is_full_text()) {
                rowid = statements.rowid(db, &record.owner)?;
            }
            let difference = Difference::of(&stored, &rows);
            replace(db, statements, &record.owner, &stored, &difference)?;
            if position == 0 && age == Age::New && !rows.is_empty() {
                rowid = Some(db.last_insert_rowid());
            }
            if let Some(changes) = changes {
                changes.note(table, &stored, &rows, &difference)?;
            }
            if has_personal_data(table, &stored) && !has_personal_data(table, &rows) {
                // A purge that readers have blocked keeps its time, so that no batch waits for them again.
                let now = Instant::now();
                if self.purge_at > now + PURGE_AGAIN {
                    self.purge_at = now;
                }
            }
        }
        Ok(age)
    }
}

/// Writes the difference to the `stored` rows of one record in one table.
fn replace(
    db: &Connection,
    statements: &Statements,
    owner: &[Value],
    stored: &[Row],
    difference: &Difference<'_>,
) -> rusqlite::Result<()> {
    let table = statements.table;
    if difference.is_empty() {
        return Ok(());
    }
    let Difference { removed, added } = difference;
    if let ([_], &[before], &[after]) = (stored, removed.as_slice(), added.as_slice()) {
        // An update keeps the `rowid`, and leaves the indexes of other columns alone.
        let changed = || table.columns.iter().zip(after).zip(before).filter(|((_, new), old)| new != old);
        let mut update = String::with_capacity(256);
        update.extend(["UPDATE ", table.name]);
        for (at, ((column, _), _)) in changed().enumerate() {
            update.extend([if at == 0 { " SET " } else { ", " }, column.name, " = ? "]);
        }
        update.push_str(&statements.of_owner);
        db.prepare_cached(&update)?
            .execute(params_from_iter(changed().map(|((_, new), _)| new).chain(owner)))?;
        return Ok(());
    }
    if removed.len() < stored.len() {
        removed.iter().try_for_each(|row| statements.delete_row(db, row))?;
    } else if !stored.is_empty() {
        db.prepare_cached(&statements.delete)?.execute(params_from_iter(owner))?;
    }
    let mut insert = db.prepare_cached(&statements.insert)?;
    let rowid = if table.is_full_text() { owner } else { &[] };
    added.iter().try_for_each(|&row| insert.execute(params_from_iter(rowid.iter().chain(row))).map(drop))
}

fn has_personal_data(table: &Table, rows: &[Row]) -> bool {
    let mut cells = rows.iter().flat_map(|row| table.columns.iter().zip(row));
    cells.any(|(column, value)| *value != Value::Null && column.is_personal())
}

/// Names the tables and the code that fills them. A node rebuilds a database of any other layout.
fn layout() -> String {
    let tables: String = schema::tables().map(|table| table.create() + &table.create_indexes()).collect();
    let hash = xxhash_rust::xxh3::xxh3_64((tables + hashes::CREATE + &EXTRA.concat()).as_bytes());
    format!("{} {REVISION} {hash:016x}", env!("CARGO_PKG_VERSION"))
}

#[cfg(test)]
mod tests {
    use shop::catalog::fixtures::{create, with_variants};
    use shop::catalog::{Products, UpdateProduct};
    use shop::inventory::{CreateLocation, SetStock, Stock};
    use shop::money::Money;
    use shop::testing::Harness;
    use shop::user::fixtures::create_customer;
    use shop::user::{Customers, EraseCustomer};
    use storage::{Direction, KeyRange, Raw, ReadBytes, TableId};

    use super::{Position, Writer, erasure};
    use crate::derived;

    fn records(harness: &Harness, table: TableId) -> Vec<(Raw, Raw)> {
        let view = harness.view();
        let all = view.scan_bytes(KeyRange::everything(), Direction::Forward).map(Result::unwrap);
        all.filter(|(key, _)| table.has_whole_key(key)).collect()
    }

    /// Returns how many rows a change of one price writes.
    fn rows_written(variants: usize) -> u64 {
        let mut harness = Harness::new();
        harness.ok(CreateLocation { name: "Main".into() });
        let mut content = with_variants(variants);
        for variant in &mut content.variants {
            variant.prices.push(Money::new(500, "CHF".parse().unwrap()));
        }
        let (id, product) = create(&mut harness, content.clone());
        for variant in product.variants {
            harness.ok(SetStock { sku: variant.sku, location: None, on_hand: 3, if_on_hand: None });
        }
        let directory = tempfile::tempdir().unwrap();
        let file = directory.path().join("model");
        let position = Position { index: 1, newest: 1, digest: None };
        let mut writer = Writer::create(&file).unwrap();
        for table in [TableId::of::<Products>(), TableId::of::<Stock>()] {
            writer.load(&records(&harness, table)).unwrap();
        }
        writer.finish(&position).unwrap();

        content.variants[1].prices[0].amount = 1;
        harness.ok(UpdateProduct { id, if_revision: 1, content });
        let changed = records(&harness, TableId::of::<Products>());
        let mut writer = Writer::open(&file).unwrap();
        writer.update(changed.iter().map(|(key, value)| (&**key, Some(value))), &position).unwrap();
        let cheap: u64 = writer
            .db
            .query_one("SELECT count(*) FROM prices WHERE amount = 1", [], |row| row.get(0))
            .unwrap();
        assert_eq!(cheap, 1);
        assert!(derived::differences(&writer.db).unwrap().iter().all(|(_, rows)| *rows == 0));
        writer.db.total_changes()
    }

    #[test]
    fn a_change_of_one_price_does_not_write_the_rows_of_other_variants() {
        assert!(rows_written(100) < 2 * rows_written(3));
    }

    #[test]
    fn a_large_erasure_builds_the_index_again_and_leaves_no_word() {
        let mut harness = Harness::new();
        create_customer(&mut harness, None, "sancho@example.com");
        let emails = (0..erasure::MIN_DELETIONS).map(|number| format!("quixote-{number}@example.com"));
        let erased = Vec::from_iter(emails.map(|email| create_customer(&mut harness, None, &email)));
        let directory = tempfile::tempdir().unwrap();
        let file = directory.path().join("model");
        let position = Position { index: 1, newest: 1, digest: None };
        let mut writer = Writer::create(&file).unwrap();
        writer.load(&records(&harness, TableId::of::<Customers>())).unwrap();
        writer.finish(&position).unwrap();
        let has_word = || std::fs::read(&file).unwrap().windows(6).any(|bytes| bytes == b"uixote");
        assert!(has_word());

        for id in erased {
            harness.ok(EraseCustomer { id, client: None, orders_after: None });
        }
        let changed = records(&harness, TableId::of::<Customers>());
        let mut writer = Writer::open(&file).unwrap();
        writer.update(changed.iter().map(|(key, value)| (&**key, Some(value))), &position).unwrap();
        writer.purge().unwrap();
        let number = |select: &str| -> u64 { writer.db.query_one(select, [], |row| row.get(0)).unwrap() };
        assert_eq!(number("SELECT count(*) FROM customer_words WHERE customer_words MATCH 'example'"), 1);
        assert_eq!(number("SELECT v FROM customer_words_config WHERE k = 'secure-delete'"), 1);
        // A secure deletion would have raised the format to 5.
        assert_eq!(number("SELECT v FROM customer_words_config WHERE k = 'version'"), 4);
        assert!(!has_word());
    }
}
