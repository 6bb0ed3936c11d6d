//! Moves a frozen sled into runs, and merges runs.
//!
//! A merge takes the newest runs of a table. It rewrites only small segments and those in whose range another
//! of these runs has a key. So old orders are not written again and again while new ones are appended.

use std::sync::atomic::Ordering;
use std::sync::{Arc, Mutex, MutexGuard, TryLockError};
use std::time::{Duration, Instant};

use crate::engine::{Direction, Engine, KeyRange, Raw, Throttle};
use crate::fault::Fault;

use super::SegmentPolicy;
use super::layers::{scan_runs, table_of};
use super::run::{Run, RunWriter, Sizes};
use super::segment::Segment;
use super::tree::Tree;

/// A run is merged once the newer runs together are this many times as large. The number of runs then grows
/// with the logarithm of the table's size.
const SIZE_RATIO: u64 = 2;
/// The most runs of a table before its newer half is merged whatever the sizes are.
const MAX_RUNS: usize = 16;
/// All runs of a table are merged once one in this many records is deleted or replaced.
const GARBAGE_RATIO: u64 = 5;
/// The work pauses after this many bytes of records.
const PIECE_BYTES: usize = 256 << 10;
/// How often a wait for another thread checks again.
const POLL: Duration = Duration::from_millis(5);

impl Tree {
    /// Moves the records of the frozen sled into one new run for each table, and removes the sled. Returns
    /// `false` if there is none.
    pub(super) fn move_frozen(&self, policy: &SegmentPolicy, throttle: Throttle<'_>) -> Result<bool, Fault> {
        let mut pace = Pace::new(throttle);
        let _moving = pace.lock(&self.moving)?;
        let Some(frozen) = self.layers().frozen.clone() else { return Ok(false) };
        let mut writer = RunWriter::new(&self.files, Sizes::beside(policy.recent_bytes));
        self.check_room(policy, frozen.engine.size_bytes()? / 2)?;
        let mut runs = Vec::new();
        let mut records = frozen.engine.scan(KeyRange::everything(), Direction::Forward).peekable();
        while let Some(first) = records.next() {
            let first = first?;
            let table = table_of(&first.0);
            let older = self.layers().runs(table).to_vec();
            let mut hides = 0;
            let mut next = Some(first);
            while let Some((key, value)) = next {
                hides += u64::from(value.is_empty() || may_contain(&older, &key)?);
                writer.push(&key, &value)?;
                pace.advance(key.len() + value.len())?;
                let is_other = |(key, _): &(Raw, _)| table_of(key) != table;
                next = records.next_if(|record| !record.as_ref().is_ok_and(is_other)).transpose()?;
            }
            runs.push((table, writer.end_run(hides)?));
        }
        drop(records);
        writer.keep_files();
        self.update(|layers| {
            layers.frozen = None;
            runs.into_iter().for_each(|(table, run)| layers.tables.entry(table).or_default().push(run));
        })?;
        self.is_behind.store(false, Ordering::Relaxed);
        // Closing sled takes time, which no reader should spend. Readers hold it for one lookup or chunk.
        while Arc::strong_count(&frozen) > 1 {
            std::thread::sleep(POLL);
        }
        let number = frozen.number;
        drop(frozen);
        self.files.remove_sled(number)?;
        Ok(true)
    }

    /// Merges the runs that are due and smallest. Returns `false` if none are due.
    pub(super) fn merge_next(&self, policy: &SegmentPolicy, throttle: Throttle<'_>) -> Result<bool, Fault> {
        let mut pace = Pace::new(throttle);
        let _merging = pace.lock(&self.merging)?;
        let due = |(table, runs): (&u8, &Vec<Run>)| {
            let from = first_to_merge(runs)?;
            Some((runs[from..].iter().map(Run::size_bytes).sum::<u64>(), *table, from))
        };
        let Some((_, table, from)) = self.layers().tables.iter().filter_map(due).min() else {
            return Ok(false);
        };
        self.merge(table, from, policy, &mut pace)?;
        Ok(true)
    }

    /// Removes every record that was deleted or replaced before the call from the files.
    pub(super) fn purge(&self, policy: &SegmentPolicy, throttle: Throttle<'_>) -> Result<(), Fault> {
        self.move_frozen(policy, throttle)?;
        self.freeze()?;
        self.move_frozen(policy, throttle)?;
        let mut pace = Pace::new(throttle);
        let tables: Vec<u8> = self.layers().tables.keys().copied().collect();
        for table in tables {
            // The lock is taken for each table, so that other merges need not wait for all of them.
            let _merging = pace.lock(&self.merging)?;
            if self.layers().runs(table).iter().any(|run| run.hides > 0) {
                self.merge(table, 0, policy, &mut pace)?;
            }
        }
        Ok(())
    }

    /// Replaces the runs of a table from position `from` on by one. The caller holds `merging`.
    pub(super) fn merge(
        &self,
        table: u8,
        from: usize,
        policy: &SegmentPolicy,
        pace: &mut Pace<'_>,
    ) -> Result<(), Fault> {
        let runs = self.layers().runs(table)[from..].to_vec();
        // Without an older run, tombstones have nothing left to hide.
        let is_oldest = from == 0;
        let sizes = Sizes::beside(policy.recent_bytes);
        let mut reused = Vec::new();
        let mut obsolete = Vec::new();
        for (position, run) in runs.iter().enumerate() {
            for segment in &run.segments {
                let is_fit = segment.size_bytes() >= sizes.segment / 4
                    && !(is_oldest && segment.summary.tombstones > 0);
                let others =
                    runs.iter().enumerate().filter(|(other, _)| *other != position).map(|(_, run)| run);
                let list = if is_fit && !is_touched(segment, others)? { &mut reused } else { &mut obsolete };
                list.push(segment.clone());
            }
        }
        reused.sort_by(|left, right| left.first_key().cmp(right.first_key()));
        self.check_room(policy, obsolete.iter().map(|segment| segment.size_bytes()).sum())?;
        let mut writer = RunWriter::new(&self.files, sizes);
        let mut start = Vec::new();
        for next in reused.into_iter().map(Some).chain([None]) {
            let between = KeyRange { start, end: next.as_ref().map(|segment| segment.first_key().to_vec()) };
            for record in scan_runs(&runs, &between, Direction::Forward) {
                let (key, value) = record?;
                if !(is_oldest && value.is_empty()) {
                    writer.push(&key, &value)?;
                }
                pace.advance(key.len() + value.len())?;
            }
            let Some(segment) = next else { break };
            start = [segment.last_key(), &[0]].concat();
            writer.reuse(segment)?;
        }
        let merged = writer.end_run(if is_oldest { 0 } else { runs.iter().map(|run| run.hides).sum() })?;
        writer.keep_files();
        self.update(|layers| {
            // Newer runs may have been added meanwhile.
            let merged = Some(merged).filter(|run| !run.segments.is_empty());
            layers.tables.entry(table).or_default().splice(from..from + runs.len(), merged);
        })?;
        drop(runs);
        for segment in obsolete {
            segment.keep_open()?;
            // Closing the file frees its blocks. Many at once would delay the log, which is on the same disk.
            self.files.remove_segment(segment.number);
            let bytes = segment.size_bytes() as usize;
            drop(segment);
            // The merge is complete, so there is nothing left to cancel.
            let _ = pace.advance(bytes);
        }
        Ok(())
    }

    fn check_room(&self, policy: &SegmentPolicy, bytes: u64) -> Result<(), Fault> {
        if (policy.has_room)(self.files.path(), bytes) {
            return Ok(());
        }
        Err(Fault::NotRebuilt { detail: format!("the disk has no room for {} MiB of segments", bytes >> 20) })
    }
}

/// Returns the position from which the runs of a table are due for a merge, if any are.
fn first_to_merge(runs: &[Run]) -> Option<usize> {
    let hides: u64 = runs.iter().map(|run| run.hides).sum();
    if hides > 0 && hides * GARBAGE_RATIO >= runs.iter().map(Run::records).sum() {
        return Some(0);
    }
    let sizes: Vec<u64> = runs.iter().map(Run::size_bytes).collect();
    let is_outgrown = |from: &usize| sizes[from + 1..].iter().sum::<u64>() >= sizes[*from] * SIZE_RATIO;
    (0..runs.len()).find(is_outgrown).or((runs.len() > MAX_RUNS).then_some(MAX_RUNS / 2))
}

/// Returns `false` only if none of the runs has the key.
fn may_contain(runs: &[Run], key: &[u8]) -> Result<bool, Fault> {
    for segment in runs.iter().filter_map(|run| run.segment_of(key)) {
        if segment.block_of(key)?.is_some() {
            return Ok(true);
        }
    }
    Ok(false)
}

/// Returns whether one of the runs has a key in the range of the segment.
fn is_touched<'a>(segment: &Segment, runs: impl Iterator<Item = &'a Run>) -> Result<bool, Fault> {
    let range =
        KeyRange { start: segment.first_key().to_vec(), end: Some([segment.last_key(), &[0]].concat()) };
    for run in runs {
        if run.scan(&range, Direction::Forward).next().transpose()?.is_some() {
            return Ok(true);
        }
    }
    Ok(false)
}

/// Calls the throttle after each piece of work.
pub(super) struct Pace<'a> {
    throttle: Throttle<'a>,
    bytes: usize,
    began: Instant,
}

impl<'a> Pace<'a> {
    pub(super) fn new(throttle: Throttle<'a>) -> Pace<'a> {
        Pace { throttle, bytes: 0, began: Instant::now() }
    }

    fn advance(&mut self, bytes: usize) -> Result<(), Fault> {
        self.bytes += bytes;
        if self.bytes < PIECE_BYTES { Ok(()) } else { self.pause(self.began.elapsed()) }
    }

    fn pause(&mut self, took: Duration) -> Result<(), Fault> {
        let next = (self.throttle)(took);
        self.bytes = 0;
        self.began = Instant::now();
        if next.is_break() { Err(Fault::BrokenOff) } else { Ok(()) }
    }

    /// Takes a lock that another thread may hold for minutes. The throttle can cancel the wait.
    fn lock<'m>(&mut self, mutex: &'m Mutex<()>) -> Result<MutexGuard<'m, ()>, Fault> {
        loop {
            self.pause(Duration::ZERO)?;
            match mutex.try_lock() {
                Ok(guard) => return Ok(guard),
                Err(TryLockError::Poisoned(poisoned)) => return Ok(poisoned.into_inner()),
                Err(TryLockError::WouldBlock) => std::thread::sleep(POLL),
            }
        }
    }
}
