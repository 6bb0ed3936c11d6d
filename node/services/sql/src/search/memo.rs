//! Keeps what searches have read of the full-text indexes and the sales, because SQLite returns it one row at a time.
//!
//! `catalog_versions` has a random version for each of the two, which changes in the same transaction. As in
//! [`listings`](super::listings), a search uses a result only if its own snapshot has that version.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use rusqlite::Connection;

use super::vocabulary::Vocabulary;
use super::{ByNumber, derived};

/// A memo that would grow beyond this starts again.
const MAX_BYTES: usize = 8 << 20;
/// What an entry takes besides the contents of its key and its value, roughly.
const ENTRY_BYTES: usize = 160;

#[derive(Default)]
pub(super) struct Memos {
    matches: Memo<Vec<u32>>,
    terms: Memo<String>,
    vocabulary: Memo<Vocabulary>,
    sales: Memo<ByNumber<i64>>,
}

impl Memos {
    /// Returns the units sold, by [`derived::sales_key`].
    pub fn sales(&self, db: &Connection) -> rusqlite::Result<Arc<ByNumber<i64>>> {
        self.sales.get(version(db, "SELECT sales FROM catalog_versions")?, String::new(), &|| {
            let sales = derived::stored_sales(db)?;
            Ok((sales.capacity() * size_of::<(u64, i64)>(), sales))
        })
    }

    pub fn indexes<'a>(&'a self, db: &'a Connection) -> rusqlite::Result<Indexes<'a>> {
        Ok(Indexes { db, memos: self, version: version(db, "SELECT words FROM catalog_versions")? })
    }
}

fn version(db: &Connection, select: &str) -> rusqlite::Result<i64> {
    db.prepare_cached(select)?.query_one([], |row| row.get(0))
}

/// The full-text indexes of one snapshot.
#[derive(Clone, Copy)]
pub(super) struct Indexes<'a> {
    db: &'a Connection,
    memos: &'a Memos,
    version: i64,
}

impl Indexes<'_> {
    /// Returns the `rowid` of each product that matches an FTS5 query.
    pub fn matches(self, table: &str, query: &str) -> rusqlite::Result<Arc<Vec<u32>>> {
        self.memos.matches.get(self.version, format!("{table} {query}"), &|| {
            let select = format!("SELECT rowid FROM {table} WHERE {table} MATCH ?");
            let mut select = self.db.prepare_cached(&select)?;
            let rows = select.query_map([query], |row| row.get::<_, u32>(0))?;
            let mut products = rows.collect::<rusqlite::Result<Vec<u32>>>()?;
            products.shrink_to_fit();
            Ok((size_of_val(products.as_slice()), products))
        })
    }

    pub fn vocabulary(self) -> rusqlite::Result<Arc<Vocabulary>> {
        self.memos.vocabulary.get(self.version, String::new(), &|| {
            let vocabulary = Vocabulary::read(self.db)?;
            Ok((vocabulary.size(), vocabulary))
        })
    }

    /// Returns up to `most` of the longer words that start with `prefix`, with spaces between them.
    pub fn longer_words(self, table: &str, prefix: &str, most: u32) -> rusqlite::Result<Arc<String>> {
        self.memos.terms.get(self.version, format!("{table} {most} {prefix}"), &|| {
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

#[derive(Default)]
struct Memo<T>(Mutex<Kept<T>>);

#[derive(Default)]
struct Kept<T> {
    version: i64,
    values: BTreeMap<String, Arc<T>>,
    bytes: usize,
}

impl<T> Memo<T> {
    /// `read` returns the size of a value, and the value. An empty one is cheap to read, so it is not kept.
    fn get(
        &self,
        version: i64,
        key: String,
        read: &dyn Fn() -> rusqlite::Result<(usize, T)>,
    ) -> rusqlite::Result<Arc<T>> {
        let kept = self.kept();
        if let Some(value) = kept.values.get(&key).filter(|_| kept.version == version) {
            return Ok(Arc::clone(value));
        }
        drop(kept);
        let (size, value) = read()?;
        let bytes = size + key.capacity() + ENTRY_BYTES;
        let value = Arc::new(value);
        if size > 0 && bytes <= MAX_BYTES {
            let mut kept = self.kept();
            if kept.version != version || kept.bytes + bytes > MAX_BYTES {
                *kept = Kept { version, values: BTreeMap::new(), bytes: 0 };
            }
            kept.bytes += bytes;
            kept.values.insert(key, Arc::clone(&value));
        }
        Ok(value)
    }

    fn kept(&self) -> MutexGuard<'_, Kept<T>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use super::{MAX_BYTES, Memo};

    #[test]
    fn a_value_is_kept_for_its_version_while_there_is_room() {
        let memo = Memo::<u8>::default();
        let get = |version: i64, key: &str, stored: u8| {
            *memo.get(version, key.to_owned(), &|| Ok((MAX_BYTES / 3, stored))).unwrap()
        };
        assert_eq!([get(1, "a", 1), get(1, "b", 2), get(1, "a", 3)], [1, 2, 1]);
        assert_eq!([get(2, "a", 4), get(2, "b", 5)], [4, 5]);
        assert_eq!([get(2, "c", 6), get(2, "a", 7)], [6, 7]);
    }
}
