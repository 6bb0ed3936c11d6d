//! Finds what the kept imports have written to a record.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::{Range, RangeInclusive};

use serde::Deserialize;
use shop::Timestamp;
use shop::ids::JobId;
use shop::import::{self, IMPORT_KEPT_MILLIS, Import, Imports, Item, Part, Written};
use shop::job::job;
use storage::{Fault, Read, ReadBytes, Span};

use super::subject::Subject;

/// The writes beyond these limits count as unexplained.
const MAX_IMPORTS: usize = 10_000;
const MAX_WRITES: usize = 500_000;

/// An index of the writes of imports. Filling it reads the key of every record that they have written, so that waits for the first question.
#[derive(Debug, Default)]
pub(super) struct ImportedWrites {
    /// The number of each import's writes that were read.
    counts: BTreeMap<JobId, u32>,
    /// The writes by object, each as its import and its number.
    writes: BTreeMap<String, BTreeSet<(JobId, u32)>>,
    total: usize,
    /// The imports that were read in this batch.
    reach: Option<Reach>,
}

/// The imports that a question needs. A later one includes the earlier one.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Reach {
    /// Those that had not ended when the file was made.
    SinceFile,
    All,
}

/// The import that has made a change.
#[derive(Debug, Clone)]
pub(super) struct Source {
    pub is_newer: bool,
    pub is_list: bool,
    pub overwrites: bool,
    /// When the undo ran that has passed this change.
    pub undo: Option<RangeInclusive<Timestamp>>,
}

/// What the options of an import say about its file.
#[derive(Default, Deserialize)]
#[serde(default)]
struct Options {
    made_at: Option<Timestamp>,
    is_list: bool,
}

impl ImportedWrites {
    pub fn begin_batch(&mut self) {
        self.reach = None;
    }

    /// Reads the writes that the index lacks, once in each batch.
    pub fn catch_up(&mut self, read: &dyn ReadBytes, reach: Reach, made_at: Timestamp) -> Result<(), Fault> {
        if self.reach >= Some(reach) {
            return Ok(());
        }
        for row in read.scan::<Imports>(Span::all().reversed()).take(MAX_IMPORTS) {
            let (id, import) = row?;
            if reach == Reach::SinceFile && has_ended_before(read, id, made_at)? {
                continue;
            }
            let first = self.counts.insert(id, import.written).unwrap_or(0);
            let count = (first..import.written).len().min(MAX_WRITES - self.total);
            if count > 0 {
                self.add(read, id, first..first + count as u32)?;
                self.total += count;
            }
        }
        self.reach = Some(reach);
        Ok(())
    }

    fn add(&mut self, read: &dyn ReadBytes, id: JobId, numbers: Range<u32>) -> Result<(), Fault> {
        for row in import::queries::written_keys(read, id, numbers) {
            if let (number, Some(written)) = row?
                && let Some(subject) = Subject::of(written.table, &written.key)?
                && subject.has_times()
            {
                self.writes.entry(subject.object().1).or_default().insert((id, number));
            }
        }
        Ok(())
    }

    /// Returns the latest writes of an object, as a file of this time sees them.
    pub fn of(
        &self,
        read: &dyn ReadBytes,
        object: &str,
        made_at: Timestamp,
        most: usize,
    ) -> Result<Vec<(Source, Written)>, Fault> {
        let mut found = Vec::new();
        for &(id, number) in self.writes.get(object).into_iter().flatten().rev().take(most) {
            if let Some(import) = import::queries::import(read, id)?
                && let Some(Item::Written(written)) = import::queries::item(read, id, Part::Changes, number)?
            {
                found.push((Source::of(read, &import, number, made_at)?, written));
            }
        }
        Ok(found)
    }
}

impl Source {
    fn of(read: &dyn ReadBytes, import: &Import, number: u32, made_at: Timestamp) -> Result<Self, Fault> {
        let undo = match import.next {
            Some(id) if number >= import.left => job(read, id)?,
            _ => None,
        };
        let options = options(import);
        Ok(Self {
            is_newer: has_newer_file(import, made_at),
            is_list: options.is_list,
            overwrites: options.made_at.is_none(),
            undo: undo.map(|undo| undo.created_at..=undo.finished_at.unwrap_or(undo.updated_at)),
        })
    }
}

fn has_ended_before(read: &dyn ReadBytes, id: JobId, time: Timestamp) -> Result<bool, Fault> {
    Ok(job(read, id)?.and_then(|job| job.finished_at).is_some_and(|at| at < time))
}

/// Returns whether an import's file was made after a time. One that has overwritten the shop counts as made at its start.
pub(super) fn has_newer_file(import: &Import, than: Timestamp) -> bool {
    let started_at = import.expires_at.minus_millis(IMPORT_KEPT_MILLIS);
    started_at > than && options(import).made_at.is_none_or(|made_at| made_at > than)
}

pub(super) fn is_of_list(import: &Import) -> bool {
    options(import).is_list
}

fn options(import: &Import) -> Options {
    serde_json::from_str(&import.options).unwrap_or_default()
}
