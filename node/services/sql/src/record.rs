//! The way from a record of the state to its rows.

use rusqlite::types::Value;
use rusqlite::{Connection, params_from_iter};
use shop::catalog::Products;
use shopnode_base::terms::STORE;
use storage::key::successor;
use storage::{Digests, Direction, Fault, KeyRange, Raw, ReadBytes, TableId, Value as _, View};

use crate::Error;
use crate::schema::{Row, Rows, Table};
use crate::tables::{SOURCES, product_hashes};

/// The most records and bytes in one step of a scan.
const SCAN_RECORDS: usize = 256;
const SCAN_BYTES: usize = 256 << 10;

/// A table of the state whose records have rows. The rows depend on the record alone.
pub(crate) trait Projected: storage::Table {
    /// A record that has no row in the first table has no rows at all.
    const TABLES: &'static [&'static Table];

    /// Returns the values of the [`owner`](Table::owner) columns.
    fn owner(key: &Self::Key) -> Vec<Value>;

    fn rows(key: &Self::Key, record: &Self::Value, rows: &mut Rows);

    /// Adds further rows, which are slow to make and rarely change. If `stored_hash` shows that the database has them, it
    /// returns their tables instead.
    fn stable_rows(
        _key: &Self::Key,
        _record: Self::Value,
        _stored_hash: Option<i64>,
        _rows: &mut Rows,
    ) -> Result<Tables, Fault> {
        Ok(&[])
    }
}

pub(crate) type Tables = &'static [&'static Table];

/// A [`Projected`] table without its types.
pub(crate) struct Source {
    pub id: TableId,
    pub tables: &'static [&'static Table],
    project: Project,
}

/// Returns the owner, and the tables that it has left out.
type Project = fn(&[u8], Option<&Raw>, Option<i64>, &mut Rows) -> Result<(Vec<Value>, Tables), Fault>;

impl Source {
    pub const fn of<T: Projected>() -> Source {
        let project: Project = |key, value, stored_hash, rows| {
            let key = storage::key_of::<T>(key)?;
            let mut unchanged: Tables = &[];
            if let Some(value) = value {
                let record = T::Value::decode(value)?;
                T::rows(&key, &record, rows);
                unchanged = T::stable_rows(&key, record, stored_hash, rows)?;
            }
            Ok((T::owner(&key), unchanged))
        };
        Source { id: TableId::of::<T>(), tables: T::TABLES, project }
    }

    /// Returns the bytes with which all its whole keys start.
    pub fn head(&self) -> Vec<u8> {
        self.id.head(STORE)
    }

    /// Returns the lowest possible key after a whole key, or else of the table.
    pub fn start(&self, after: Option<&[u8]>) -> Vec<u8> {
        after.map_or_else(|| self.head(), |key| [key, &[0]].concat())
    }

    /// Returns the lowest key beyond the table.
    pub fn end(&self) -> Vec<u8> {
        successor(self.head()).unwrap_or_else(|| vec![u8::MAX])
    }

    /// Reads the next few records after the whole key `after`. The result is empty at the end of the table.
    pub fn scan(&self, view: &View<'_>, after: Option<&[u8]>) -> Result<Vec<(Raw, Raw)>, Fault> {
        let start = self.start(after);
        let end = self.end();
        let mut records = Vec::new();
        let mut bytes = 0;
        for record in view.scan_bytes(KeyRange { start, end: Some(end) }, Direction::Forward) {
            let (key, value) = record?;
            bytes += value.len();
            records.push((key, value));
            if records.len() == SCAN_RECORDS || bytes >= SCAN_BYTES {
                break;
            }
        }
        Ok(records)
    }
}

pub(crate) fn source_ids() -> Vec<TableId> {
    SOURCES.iter().map(|source| source.id).collect()
}

/// Returns the digests of the records that have rows, and of any that share a prefix with them.
pub(crate) fn digests(view: &View<'_>) -> Digests {
    view.digests().only(|prefix| SOURCES.iter().any(|source| source.id.prefix == prefix))
}

/// The rows that one record should have. A deleted record has none.
pub(crate) struct Record {
    pub source: &'static Source,
    pub owner: Vec<Value>,
    rows: Rows,
    /// The tables whose stored rows are right, and are missing in `rows`.
    unchanged: Tables,
}

impl Record {
    /// Returns `None` for a whole key that belongs to no source.
    pub fn of(key: &[u8], value: Option<&Raw>) -> Result<Option<Record>, Fault> {
        Self::project(key, value, None)
    }

    /// As [`Record::of`], but it may leave out the rows of tables that are [unchanged](Record::is_unchanged) in `db`.
    pub fn of_change(db: &Connection, key: &[u8], value: Option<&Raw>) -> Result<Option<Record>, Error> {
        let mut stored_hash = None;
        if TableId::of::<Products>().has_whole_key(key)
            && let Some(product) = Self::of(key, None)?
        {
            stored_hash = product_hashes::stored(db, &product.owner)?;
        }
        Ok(Self::project(key, value, stored_hash)?)
    }

    pub fn is_unchanged(&self, table: &Table) -> bool {
        self.unchanged.iter().any(|other| other.name == table.name)
    }

    fn project(key: &[u8], value: Option<&Raw>, stored_hash: Option<i64>) -> Result<Option<Record>, Fault> {
        let Some(source) = SOURCES.iter().find(|source| source.id.has_whole_key(key)) else {
            return Ok(None);
        };
        let Some(key) = key[1..].strip_prefix(&STORE.0.to_be_bytes()[..]) else { return Ok(None) };
        let mut rows = Rows::default();
        let (owner, unchanged) = (source.project)(key, value, stored_hash, &mut rows)?;
        Ok(Some(Record { source, owner, rows, unchanged }))
    }

    /// Removes and returns the rows of one table.
    pub fn take(&mut self, table: &Table) -> Vec<Row> {
        self.rows.0.extract_if(.., |(other, _)| other.name == table.name).map(|(_, row)| row).collect()
    }
}

/// The statements that read and write the rows of one record in one table.
pub(crate) struct Statements {
    pub table: &'static Table,
    /// The `WHERE` clause for the rows of one record.
    pub of_owner: String,
    select: String,
    select_rowid: String,
    pub insert: String,
    pub delete: String,
    delete_row: String,
}

impl Statements {
    pub fn of(table: &'static Table) -> Statements {
        let name = table.name;
        let columns = table.column_names();
        let owner = if table.is_full_text() { &["rowid"] } else { table.owner };
        let conditions = owner.iter().map(|column| format!("{column} = ?")).collect::<Vec<_>>();
        let of_owner =
            if owner.is_empty() { String::new() } else { format!("WHERE {}", conditions.join(" AND ")) };
        let key = table.key.iter().map(|column| format!("{column} = ?")).collect::<Vec<_>>();
        let values = vec!["?"; table.columns.len()].join(", ");
        Statements {
            table,
            select: format!("SELECT * FROM {name} {of_owner}"),
            select_rowid: format!("SELECT rowid FROM {name} {of_owner}"),
            insert: match table.is_full_text() {
                true => format!("INSERT INTO {name} (rowid, {columns}) VALUES (?, {values})"),
                false => format!("INSERT INTO {name} VALUES ({values})"),
            },
            delete: format!("DELETE FROM {name} {of_owner}"),
            delete_row: format!("DELETE FROM {name} WHERE {}", key.join(" AND ")),
            of_owner,
        }
    }

    /// Returns the rows that are stored for a record.
    pub fn stored(&self, db: &Connection, owner: &[Value]) -> rusqlite::Result<Vec<Row>> {
        let values = |row: &rusqlite::Row<'_>| (0..self.table.columns.len()).map(|at| row.get(at)).collect();
        db.prepare_cached(&self.select)?.query_map(params_from_iter(owner), values)?.collect()
    }

    /// Deletes one stored row by its key, which a full-text table does not have.
    pub fn delete_row(&self, db: &Connection, row: &[Value]) -> rusqlite::Result<()> {
        let cell = |name: &&str| row.get(self.table.columns.iter().position(|column| column.name == *name)?);
        let key = self.table.key.iter().filter_map(cell);
        db.prepare_cached(&self.delete_row)?.execute(params_from_iter(key)).map(drop)
    }

    /// Returns the `rowid` of a record's row.
    pub fn rowid(&self, db: &Connection, owner: &[Value]) -> rusqlite::Result<Option<i64>> {
        let mut select = db.prepare_cached(&self.select_rowid)?;
        select.query_map(params_from_iter(owner), |row| row.get(0))?.next().transpose()
    }
}
