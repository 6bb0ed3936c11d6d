//! A reader's scan over an export.

use std::cmp::Reverse;
use std::collections::BinaryHeap;
use std::iter::Peekable;
use std::sync::Arc;
use std::vec::IntoIter;

use crate::engine::{Direction, KeyRange, Raw};
use crate::fault::Fault;
use crate::key::{FIRST_REPLICATED_PREFIX, LAST_REPLICATED_PREFIX};
use crate::snapshot::export::Shared;
use crate::snapshot::run::{PreImage, RunCursor};

/// Records of the export in key order, a chunk at a time.
pub(crate) struct ExportScan {
    export: Arc<Shared>,
    /// The first key of the next chunk; `None` at the end.
    from: Option<Vec<u8>>,
    runs: Vec<RunCursor>,
    /// The heads of the runs, by key; for equal keys, the oldest run comes first.
    heads: BinaryHeap<Reverse<(Raw, usize)>>,
}

/// A segment as the engine had it, at some time between the moment of the export and now.
pub(super) struct Segment {
    stored: Vec<(Raw, Raw)>,
    /// The last key of the segment; `None` if it extends to the end.
    to: Option<Vec<u8>>,
}

impl ExportScan {
    pub(crate) fn new(export: Arc<Shared>, after: Option<&[u8]>) -> ExportScan {
        let from = match after {
            Some(key) => just_after(key),
            None => vec![FIRST_REPLICATED_PREFIX],
        };
        ExportScan { export, from: Some(from), runs: Vec::new(), heads: BinaryHeap::new() }
    }

    /// Returns the next records; `None` at the end. A chunk in between may be empty.
    pub(crate) fn next_chunk(&mut self) -> Result<Option<Vec<(Raw, Raw)>>, Fault> {
        match self.read_segment()? {
            Some(segment) => self.merge(segment).map(Some),
            None => Ok(None),
        }
    }

    /// Runs the first half of a step: reads the engine. The pre-images must be read after this, never before.
    /// That order makes the export consistent.
    pub(super) fn read_segment(&self) -> Result<Option<Segment>, Fault> {
        let Some(from) = &self.from else { return Ok(None) };
        let range = KeyRange { start: from.clone(), end: Some(vec![LAST_REPLICATED_PREFIX + 1]) };
        let mut stored = Vec::new();
        let mut bytes = 0;
        let mut to = None;
        for record in self.export.engine.scan(range, Direction::Forward) {
            let (key, value) = record?;
            bytes += key.len() + value.len();
            stored.push((key.clone(), value));
            if stored.len() >= self.export.limits.chunk_keys || bytes >= self.export.limits.chunk_bytes {
                to = Some(key.to_vec());
                break;
            }
        }
        Ok(Some(Segment { stored, to }))
    }

    /// Runs the second half of a step: merges the pre-images, which restores the segment as of the export.
    pub(super) fn merge(&mut self, segment: Segment) -> Result<Vec<(Raw, Raw)>, Fault> {
        let Some(from) = self.from.take() else { return Ok(Vec::new()) };
        let limit = self.export.limits.chunk_keys;
        let (new_runs, newest) =
            self.export.pre_images().range(self.runs.len(), &from, segment.to.as_deref(), limit)?;
        for run in new_runs {
            self.runs.push(RunCursor::seek(run, &from)?);
            self.push_head(self.runs.len() - 1);
        }
        // If the limit cut off pre-images, the segment ends at the last one taken.
        let to = if newest.len() < limit { segment.to } else { newest.last().map(|(key, _)| key.to_vec()) };
        let mut sources =
            Sources { stored: segment.stored.into_iter().peekable(), newest: newest.into_iter().peekable() };
        let mut records = Vec::new();
        let mut bytes = 0;
        while let Some(key) = self.next_key(&mut sources, to.as_deref()) {
            if let Some(value) = self.take(&mut sources, &key)? {
                bytes += key.len() + value.len();
                records.push((key.clone(), value));
            }
            if bytes >= self.export.limits.chunk_bytes {
                // The scan reads the records after this key again. They may change meanwhile, but their
                // pre-images are kept.
                self.from = Some(just_after(&key));
                return Ok(records);
            }
        }
        self.from = to.map(|to| just_after(&to));
        Ok(records)
    }

    /// Returns the smallest key of all sources, unless it lies after the segment.
    fn next_key(&self, sources: &mut Sources, to: Option<&[u8]>) -> Option<Raw> {
        let stored = sources.stored.peek().map(|(key, _)| key);
        let newest = sources.newest.peek().map(|(key, _)| key);
        let spilled = self.heads.peek().map(|Reverse((key, _))| key);
        let smallest = [stored, newest, spilled].into_iter().flatten().min()?;
        to.is_none_or(|to| **smallest <= *to).then(|| smallest.clone())
    }

    /// Takes `key` from all sources. Returns its value at the moment of the export, if it had one.
    fn take(&mut self, sources: &mut Sources, key: &Raw) -> Result<Option<Raw>, Fault> {
        let mut spilled: Option<PreImage> = None;
        while let Some(Reverse((head, run))) = self.heads.peek()
            && head == key
        {
            let run = *run;
            self.heads.pop();
            let taken = self.runs[run].advance()?;
            self.push_head(run);
            spilled = spilled.or(taken);
        }
        let newest = sources.newest.next_if(|(at, _)| at == key);
        let stored = sources.stored.next_if(|(at, _)| at == key);
        Ok(match spilled.or(newest) {
            Some((_, pre_image)) => pre_image,
            None => stored.map(|(_, value)| value),
        })
    }

    fn push_head(&mut self, run: usize) {
        if let Some(key) = self.runs[run].head() {
            self.heads.push(Reverse((key.clone(), run)));
        }
    }
}

/// The sources of a merge, besides the spilled runs.
struct Sources {
    stored: Peekable<IntoIter<(Raw, Raw)>>,
    newest: Peekable<IntoIter<PreImage>>,
}

fn just_after(key: &[u8]) -> Vec<u8> {
    [key, &[0]].concat()
}
