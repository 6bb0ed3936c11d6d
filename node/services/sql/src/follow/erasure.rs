//! Removes personal words from a full-text index.
//!
//! FTS5's `secure-delete` searches every segment for each word of each row, which takes milliseconds for a row. For many
//! rows, it is faster to build the index again. Merging it would be faster still, but can keep the words in delete markers.

use rusqlite::Connection;

use crate::schema::Table;

/// About this many rows can be indexed in the time that one secure deletion takes.
const ROWS_PER_DELETION: usize = 256;
/// Fewer deletions are fast enough in any index.
pub(super) const MIN_DELETIONS: usize = 64;

/// Runs `write`, which deletes or replaces this many rows of a full-text table. It must be within a transaction.
pub(super) fn with_deletions(
    db: &Connection,
    table: &Table,
    deletions: usize,
    write: impl FnOnce() -> rusqlite::Result<()>,
) -> rusqlite::Result<()> {
    let name = table.name;
    if !table.has_personal_data() || deletions < MIN_DELETIONS {
        return write();
    }
    // Counting the rows would read them all.
    let last = format!("SELECT rowid FROM {name} ORDER BY rowid DESC LIMIT 1");
    let rows: usize = db.query_one(&last, [], |row| row.get(0))?;
    if deletions * ROWS_PER_DELETION < rows {
        return write();
    }
    db.execute_batch(&format!("INSERT INTO {name}({name}, rank) VALUES ('secure-delete', 0)"))?;
    write()?;
    db.execute_batch(&format!(
        "INSERT INTO {name}({name}) VALUES ('rebuild'); INSERT INTO {name}({name}, rank) VALUES ('secure-delete', 1)"
    ))
}
