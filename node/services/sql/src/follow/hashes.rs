//! The key and a hash of every record that has been written. They commit with the rows, so after any crash they tell which
//! records have changed since.

use std::collections::BTreeMap;

use rusqlite::{Connection, params};
use shop::inventory::Stock;
use storage::{Raw, Table};
use xxhash_rust::xxh3::xxh3_64;

use super::Batch;
use crate::record::Source;

pub(super) const CREATE: &str =
    "CREATE TABLE record_hashes (key BLOB PRIMARY KEY, hash INTEGER) STRICT, WITHOUT ROWID;";
/// The most hashes that are read at once. Tests reach it with few records.
const PAGE: usize = if cfg!(test) { 8 } else { 1_024 };

/// Stock has only its key here, and always counts as changed. Otherwise each order would write to several more pages.
pub(super) fn is_hashed(key: &[u8]) -> bool {
    key.first() != Some(&Stock::PREFIX)
}

fn hash(key: &[u8], value: &[u8]) -> Option<i64> {
    is_hashed(key).then(|| xxh3_64(value).cast_signed())
}

/// Notes a record or its deletion, and returns whether the record is new.
pub(super) fn note(db: &Connection, key: &[u8], value: Option<&Raw>) -> rusqlite::Result<bool> {
    let Some(value) = value else {
        db.prepare_cached("DELETE FROM record_hashes WHERE key = ?")?.execute([key])?;
        return Ok(false);
    };
    let hash = hash(key, value);
    let is_new = db
        .prepare_cached("INSERT OR IGNORE INTO record_hashes VALUES (?, ?)")?
        .execute(params![key, hash])?
        == 1;
    if !is_new {
        db.prepare_cached("UPDATE record_hashes SET hash = ? WHERE key = ?")?.execute(params![hash, key])?;
    }
    Ok(is_new)
}

pub(super) fn count(db: &Connection) -> rusqlite::Result<u64> {
    db.query_one("SELECT count(*) FROM record_hashes", [], |row| row.get(0))
}

/// Compares `records`, which a scan of `source` has found `after` a key, with their hashes. Returns the changed and the
/// deleted records, and the last key that was compared unless the table has ended.
pub(super) fn compare(
    db: &Connection,
    source: &Source,
    after: Option<&[u8]>,
    records: Vec<(Raw, Raw)>,
) -> rusqlite::Result<(Batch, Option<Vec<u8>>)> {
    let mut last = records.last().map(|(key, _)| key.to_vec());
    let end = if last.is_some() { source.start(last.as_deref()) } else { source.end() };
    let mut select =
        db.prepare_cached("SELECT key, hash FROM record_hashes WHERE key >= ? AND key < ? ORDER BY key")?;
    let rows = select.query_map([source.start(after), end], |row| Ok((row.get(0)?, row.get(1)?)))?;
    let mut stored = rows.take(PAGE).collect::<rusqlite::Result<BTreeMap<Vec<u8>, Option<i64>>>>()?;
    if stored.len() == PAGE {
        last = stored.keys().next_back().cloned();
    }
    let mut changed = Batch::new();
    for (key, value) in records.into_iter().take_while(|(key, _)| Some(&key[..]) <= last.as_deref()) {
        let before = stored.remove(&key[..]).flatten();
        if before.is_none() || before != hash(&key, &value) {
            changed.insert(key.to_vec(), Some(value));
        }
    }
    changed.extend(stored.into_keys().map(|key| (key, None)));
    Ok((changed, last))
}
