//! Keeps what searches have read of the full-text indexes and the sales, because SQLite returns it one row at a time.
//!
//! `catalog_versions` has the version of each of these tables, as [`Memory`] needs it.

use std::any::Any;
use std::sync::Arc;

use rusqlite::Connection;

use super::ByNumber;
use super::derived::{self, SALES, SalesChange, version};
use super::matching::SHORT_FIELDS;
use super::memory::Memory;
use super::vocabulary::Vocabulary;

const MAX_BYTES: usize = 32 << 20;

pub(super) struct Memos {
    pub memory: Memory<String>,
}

impl Default for Memos {
    fn default() -> Memos {
        Memos { memory: Memory::new(MAX_BYTES) }
    }
}

impl Memos {
    /// Returns the units sold, by [`derived::sales_key`].
    pub fn sales(&self, db: &Connection) -> rusqlite::Result<Arc<ByNumber<i64>>> {
        self.get(SALES.to_owned(), version(db, SALES)?, &|| {
            let sales = derived::stored_sales(db)?;
            Ok((sales_bytes(&sales), sales))
        })
    }

    /// Applies a committed change to the units sold, if they are kept. Otherwise each order would cost a read of them all.
    pub fn add_sales(&self, change: &SalesChange) {
        let key = SALES.to_owned();
        let Some(before) = self.memory.find::<ByNumber<i64>>(&key, change.version_before) else { return };
        let mut sales = Arc::unwrap_or_clone(before);
        for (product, units) in &change.units {
            *sales.entry(*product).or_default() += units;
        }
        self.memory.keep(key, change.version_after, sales_bytes(&sales), sales);
    }

    pub fn indexes<'a>(&'a self, db: &'a Connection) -> Indexes<'a> {
        Indexes { db, memos: self }
    }

    /// `read` returns the size of a value, and the value.
    fn get<T: Any + Send + Sync>(
        &self,
        key: String,
        version: i64,
        read: &dyn Fn() -> rusqlite::Result<(usize, T)>,
    ) -> rusqlite::Result<Arc<T>> {
        if let Some(value) = self.memory.find::<T>(&key, version) {
            return Ok(value);
        }
        let (size, value) = read()?;
        let bytes = size + key.capacity();
        Ok(self.memory.keep(key, version, bytes, value))
    }
}

fn sales_bytes(sales: &ByNumber<i64>) -> usize {
    sales.capacity() * size_of::<(u64, i64)>()
}

/// The full-text indexes of one snapshot.
#[derive(Clone, Copy)]
pub(super) struct Indexes<'a> {
    db: &'a Connection,
    memos: &'a Memos,
}

impl Indexes<'_> {
    /// Returns the `rowid` of each product that matches an FTS5 query.
    pub fn matches(self, table: &str, query: &str) -> rusqlite::Result<Arc<Vec<u32>>> {
        self.memos.get(format!("matches {table} {query}"), version(self.db, table)?, &|| {
            let select = format!("SELECT rowid FROM {table} WHERE {table} MATCH ?");
            let mut select = self.db.prepare_cached(&select)?;
            let rows = select.query_map([query], |row| row.get::<_, u32>(0))?;
            let mut products = rows.collect::<rusqlite::Result<Vec<u32>>>()?;
            products.shrink_to_fit();
            Ok((size_of_val(products.as_slice()), products))
        })
    }

    pub fn vocabulary(self) -> rusqlite::Result<Arc<Vocabulary>> {
        let mut versions = 0;
        for (table, _) in SHORT_FIELDS {
            versions ^= version(self.db, table)?;
        }
        self.memos.get("vocabulary".to_owned(), versions, &|| {
            let vocabulary = Vocabulary::read(self.db)?;
            Ok((vocabulary.size(), vocabulary))
        })
    }

    /// Returns up to `most` of the longer words that start with `prefix`, with spaces between them.
    pub fn longer_words(self, table: &str, prefix: &str, most: u32) -> rusqlite::Result<Arc<String>> {
        self.memos.get(format!("words {table} {most} {prefix}"), version(self.db, table)?, &|| {
            let select = format!(
                "SELECT coalesce(group_concat(term, ' '), '')
                 FROM (SELECT term FROM {table}_words WHERE term >= ? AND term <= ? LIMIT {most})"
            );
            let range = [format!("{prefix} "), format!("{prefix}{}", char::MAX)];
            let words: String = self.db.prepare_cached(&select)?.query_one(range, |row| row.get(0))?;
            Ok((words.len(), words))
        })
    }
}
