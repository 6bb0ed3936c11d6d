//! Compares every row with the state, while both keep changing.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::ControlFlow;
use std::time::{Duration, Instant};

use rusqlite::Connection;
use rusqlite::types::Value;
use shop::Code;
use storage::{Raw, Watch};

use crate::difference::are_same;
use crate::record::{self, Record, Statements};
use crate::reports::daily;
use crate::tables::SOURCES;
use crate::{Error, Lane, ReadModel, Replica, Snapshot, derived, schema};

/// The memory for the keys that change during a check.
const WATCH_BYTES: usize = 16 << 20;
/// The most differences that a report names.
const MAX_EXAMPLES: usize = 20;
const MAX_DURATION: Duration = Duration::from_secs(3_600);

/// The result of a check, or how far it has got.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Report {
    /// The records that were compared, and those that the state had at the start.
    pub records: u64,
    pub total: u64,
    /// The records that changed during the check, and so could not be compared.
    pub changed: u64,
    /// The records whose rows differ, and the rows without a record.
    pub differences: u64,
    /// The first differences. They name tables and keys, never values.
    pub examples: Vec<String>,
}

/// A check that is ready to run.
pub struct Check {
    snapshot: Snapshot,
    replica: Replica,
    /// Has every key that may be newer in the state than in the snapshot.
    watch: Watch,
}

impl ReadModel {
    /// Prepares a check. It waits for the rows to catch up until `deadline`.
    ///
    /// # Errors
    /// As [`ReadModel::reach`] and [`ReadModel::snapshot`].
    pub async fn check(&self, deadline: Instant) -> Result<Check, Error> {
        let replica = self.shared.replica.clone();
        let (watch, index) = {
            let (view, watch) = replica.store.watch(&record::source_ids(), WATCH_BYTES);
            (watch, (replica.index_of)(&view)?)
        };
        self.reach(index, deadline).await?;
        Ok(Check { snapshot: self.snapshot(Lane::Long, deadline).await?, replica, watch })
    }
}

impl Check {
    pub fn index(&self) -> u64 {
        self.snapshot.index()
    }

    /// Runs the check. `progress` is called often, on a blocking thread, and can cancel it.
    ///
    /// # Errors
    /// When the database cannot be read, or the state changes too quickly.
    pub async fn run(
        self,
        progress: impl FnMut(&Report) -> ControlFlow<()> + Send + 'static,
    ) -> Result<Report, Error> {
        let Check { snapshot, replica, watch } = self;
        let statements = schema::tables().map(|table| (table.name, Statements::of(table))).collect();
        let compare = move |db: &mut Connection| {
            let (report, changed, explained) = Default::default();
            Comparison { db, replica, watch, statements, report, changed, explained }.run(progress)
        };
        snapshot.run(Instant::now() + MAX_DURATION, compare).await
    }
}

struct Comparison<'a> {
    db: &'a Connection,
    replica: Replica,
    watch: Watch,
    statements: BTreeMap<&'static str, Statements>,
    report: Report,
    /// The keys that changed before the scan reached them.
    changed: BTreeSet<Vec<u8>>,
    /// The rows of each table that belong to a record.
    explained: BTreeMap<&'static str, u64>,
}

impl Comparison<'_> {
    fn run(mut self, mut progress: impl FnMut(&Report) -> ControlFlow<()>) -> Result<Report, Error> {
        let store = self.replica.store.clone();
        self.report.total = record::digests(&store.view()).count();
        for (at, source) in SOURCES.iter().enumerate() {
            let mut after: Option<Raw> = None;
            loop {
                let (records, noted) = {
                    let (view, position) = store.view_with(&self.watch);
                    (source.scan(&view, after.as_deref())?, position.noted)
                };
                let is_compared = |key: &[u8]| {
                    let is_passed =
                        source.id.has_whole_key(key) && after.as_deref().is_some_and(|after| key <= after);
                    is_passed || SOURCES[..at].iter().any(|finished| finished.id.has_whole_key(key))
                };
                self.take_changes(noted, is_compared)?;
                let Some((last, _)) = records.last() else { break };
                after = Some(last.clone());
                for (key, value) in &records {
                    if !self.changed.contains(&**key) {
                        self.compare(key, Some(value))?;
                    }
                }
                if progress(&self.report).is_break() {
                    return Err(Error::rejected(Code::NotReady, "the check was canceled"));
                }
            }
        }
        for key in std::mem::take(&mut self.changed) {
            self.compare(&key, None)?;
        }
        self.find_strays()?;
        Ok(self.report)
    }

    fn take_changes(&mut self, noted: u64, is_compared: impl Fn(&[u8]) -> bool) -> Result<(), Error> {
        while self.watch.position().taken < noted {
            self.changed.extend(self.watch.take().filter(|key| !is_compared(key)));
        }
        if self.watch.position().has_gap || self.changed.len() > WATCH_BYTES / 32 {
            return Err(Error::rejected(
                Code::Overloaded,
                "the shop changes too quickly for a check: retry later",
            ));
        }
        Ok(())
    }

    /// Compares the rows of a record. Without its value, they are only counted.
    fn compare(&mut self, key: &[u8], value: Option<&Raw>) -> Result<(), Error> {
        let Some(mut record) = Record::of(key, value)? else { return Ok(()) };
        let mut differs = None;
        for table in record.source.tables {
            let statements = &self.statements[table.name];
            let stored = if table.is_full_text() {
                let rowid = self.statements[record.source.tables[0].name].rowid(self.db, &record.owner)?;
                statements.stored(self.db, &[rowid.map_or(Value::Null, Value::Integer)])?
            } else {
                statements.stored(self.db, &record.owner)?
            };
            *self.explained.entry(table.name).or_default() += stored.len() as u64;
            if !are_same(&stored, &record.take(table)) {
                differs.get_or_insert(table.name);
            }
        }
        *if value.is_some() { &mut self.report.records } else { &mut self.report.changed } += 1;
        if let Some(table) = differs.filter(|_| value.is_some()) {
            let owner = record.owner.iter().map(|value| match value {
                Value::Text(text) => text.clone(),
                Value::Integer(number) => number.to_string(),
                other => format!("{other:?}"),
            });
            self.note(1, format!("{table}: the rows of {} differ", owner.collect::<Vec<_>>().join(" ")));
        }
        Ok(())
    }

    /// Finds rows that belong to no record, and indexes that do not match their tables.
    fn find_strays(&mut self) -> Result<(), Error> {
        for table in schema::tables() {
            let rows: u64 =
                self.db.query_one(&format!("SELECT count(*) FROM {}", table.name), [], |row| row.get(0))?;
            let strays = rows.saturating_sub(self.explained.get(table.name).copied().unwrap_or(0));
            if strays > 0 {
                self.note(strays, format!("{}: {strays} rows belong to no record", table.name));
            }
        }
        for (table, rows) in derived::differences(self.db)?.into_iter().filter(|(_, rows)| *rows > 0) {
            self.note(
                rows,
                format!("{table}: {rows} rows differ from the tables that they are derived from"),
            );
        }
        if !daily::are_right(self.db)? {
            self.note(1, "ledger_days: the sums differ from the ledger".to_owned());
        }
        let verdict: String = self.db.query_one("PRAGMA integrity_check(1)", [], |row| row.get(0))?;
        if verdict != "ok" {
            self.note(1, format!("the file is damaged: {verdict}"));
        }
        Ok(())
    }

    fn note(&mut self, differences: u64, example: String) {
        self.report.differences += differences;
        if self.report.examples.len() < MAX_EXAMPLES {
            self.report.examples.push(example);
        }
    }
}
