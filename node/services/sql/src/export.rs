//! Copies the documented tables into a database that other programs can open, and lists the records of exports that have
//! no list query of their own.

use std::fs::{self, File};
use std::io::{self, ErrorKind};
use std::os::unix::fs::OpenOptionsExt;
use std::path::Path;
use std::str::FromStr;

use rusqlite::{Connection, Params, params};
use shop::ids::{GiftCardId, PaymentId};
use shop::payment::State;
use shop::{Code, Timestamp};
use shopnode_base::disk_space::FileSystem;

use crate::schema::{Rights, Table, documented};
use crate::{Error, ReadModel};

/// The free space is checked after this many rows.
const ROWS_PER_CHECK: u64 = 10_000;

/// Calls `each` for the payments, newest order first.
pub fn each_payment(
    db: &Connection,
    status: Option<State>,
    each: impl FnMut(PaymentId) -> Result<(), Error>,
) -> Result<(), Error> {
    let select = "SELECT id FROM payments WHERE ?1 IS NULL OR status = ?1 ORDER BY order_id DESC, id DESC";
    each_id(db, select, [status.map(|status| status.as_str())], each)
}

/// Calls `each` for the gift cards, oldest first.
pub fn each_gift_card(
    db: &Connection,
    each: impl FnMut(GiftCardId) -> Result<(), Error>,
) -> Result<(), Error> {
    each_id(db, "SELECT id FROM gift_cards ORDER BY id", [], each)
}

fn each_id<T: FromStr>(
    db: &Connection,
    select: &str,
    parameters: impl Params,
    mut each: impl FnMut(T) -> Result<(), Error>,
) -> Result<(), Error> {
    for id in db.prepare(select)?.query_map(parameters, |row| row.get::<_, String>(0))? {
        each(id?.parse().map_err(|_| io::Error::other("the read model has an invalid id"))?)?;
    }
    Ok(())
}

impl ReadModel {
    /// Copies what `rights` allow from a snapshot's connection into a new database, which records `index` and `now`. The
    /// file has no name, so it is gone once it is closed, also by a crash. Only one copy may begin at a time.
    ///
    /// # Errors
    /// `disk_full` if the copy would take the space that the shop needs.
    pub fn copy(
        &self,
        source: &Connection,
        rights: Rights,
        index: u64,
        now: Timestamp,
    ) -> Result<File, Error> {
        let directory = &self.shared.directory;
        let has_room = &*self.shared.replica.has_room;
        // The copy has no indexes, so it is smaller than the read model.
        if !has_room() || FileSystem::of(directory)?.free_bytes < fs::metadata(self.shared.file())?.len() {
            return Err(no_room());
        }
        let (file, target) = create_nameless(&directory.join("export.db"))?;
        target.execute_batch("BEGIN; CREATE TABLE export_info (log_index INTEGER, exported_at TEXT)")?;
        target.execute("INSERT INTO export_info VALUES (?, ?)", params![index, now.to_string()])?;
        for table in documented().filter(|table| rights.allow_table(table)) {
            copy_table(source, &target, table, rights, has_room)?;
        }
        target.execute_batch("COMMIT")?;
        Ok(file)
    }
}

fn no_room() -> Error {
    let detail =
        "this node's disk has no room for a copy of the read model: free up space, or ask another node";
    Error::rejected(Code::DiskFull, detail)
}

fn create_nameless(path: &Path) -> Result<(File, Connection), Error> {
    // A crash within this function leaves an empty file.
    match fs::remove_file(path) {
        Err(error) if error.kind() != ErrorKind::NotFound => return Err(error.into()),
        _ => {}
    }
    let file = File::options().read(true).write(true).create_new(true).mode(0o600).open(path)?;
    let db = Connection::open(path)?;
    // Without a journal, SQLite writes to a file that has lost its name.
    db.execute_batch("PRAGMA journal_mode = OFF; PRAGMA synchronous = OFF")?;
    fs::remove_file(path)?;
    Ok((file, db))
}

/// The table gets no keys and no options, so that every reader of SQLite files can open it.
fn copy_table(
    source: &Connection,
    target: &Connection,
    table: &Table,
    rights: Rights,
    has_room: &dyn Fn() -> bool,
) -> Result<(), Error> {
    let columns: Vec<_> = table.columns.iter().filter(|column| rights.allow_column(column)).collect();
    let names: Vec<_> = columns.iter().map(|column| column.name).collect();
    let typed: Vec<_> = columns.iter().map(|column| format!("{} {}", column.name, column.sql_type)).collect();
    target.execute_batch(&format!("CREATE TABLE {} ({})", table.name, typed.join(", ")))?;
    let mut insert = target.prepare(&format!(
        "INSERT INTO {} VALUES ({})",
        table.name,
        vec!["?"; names.len()].join(", ")
    ))?;
    let mut select = source.prepare(&format!("SELECT {} FROM {}", names.join(", "), table.name))?;
    let mut rows = select.query([])?;
    let mut count = 0_u64;
    while let Some(row) = rows.next()? {
        for at in 0..names.len() {
            insert.raw_bind_parameter(at + 1, row.get_ref(at)?)?;
        }
        insert.raw_execute()?;
        count += 1;
        if count.is_multiple_of(ROWS_PER_CHECK) && !has_room() {
            return Err(no_room());
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use std::io::Read;

    use shop::order::testing::lines;
    use shop::user::{Scope, Scopes};

    use super::*;
    use crate::Lane;
    use crate::testing::{Bench, patience};

    #[tokio::test]
    async fn a_copy_has_only_what_the_caller_may_read_and_leaves_no_file() {
        let mut bench = Bench::new();
        let id = bench.desk.place(lines(&[("TEA-1", 2)]));
        let email = bench.desk.order(id).personal.unwrap().reveal().email.clone();
        bench.catch_up().await;
        let source = Connection::open(bench.model.shared.file()).unwrap();
        let index = bench.model.snapshot(Lane::Long, patience()).await.unwrap().index();
        for (scopes, sees_people) in [(Scopes::of(&[Scope::OrdersRead]), false), (Scopes::EVERY, true)] {
            let rights = Rights { scopes, is_staff: true };
            let mut bytes = Vec::new();
            bench
                .model
                .copy(&source, rights, index, Timestamp::from_millis(0))
                .unwrap()
                .read_to_end(&mut bytes)
                .unwrap();
            assert!(!bench.model.shared.directory.join("export.db").exists());
            assert_eq!(bytes.windows(email.len()).any(|part| part == email.as_bytes()), sees_people);

            let path = bench.directory.path().join(format!("{sees_people}.db"));
            fs::write(&path, bytes).unwrap();
            let copy = Connection::open(path).unwrap();
            let text = |select: &str| copy.query_one(select, [], |row| row.get::<_, String>(0)).unwrap();
            let allowed = documented().filter(|table| rights.allow_table(table)).map(|table| table.name);
            assert_eq!(
                text("SELECT group_concat(name) FROM sqlite_schema"),
                ["export_info"].into_iter().chain(allowed).collect::<Vec<_>>().join(",")
            );
            assert_eq!(text("PRAGMA integrity_check"), "ok");
            assert_eq!(
                text("SELECT total || ' ' || log_index FROM orders, export_info"),
                format!("1998 {index}")
            );
        }
        let mut payments = 0;
        let count = |payment: PaymentId| {
            payments += usize::from(payment.order() == id);
            Ok(())
        };
        each_payment(&source, None, count).unwrap();
        assert_eq!(payments, bench.desk.order(id).attempts.len());
    }
}
