//! Searches this node's files, in bounded time and memory.

use std::cell::LazyCell;
use std::collections::{BTreeMap, BinaryHeap};
use std::io::{self, Read};
use std::sync::Arc;
use std::time::{Duration, Instant};

use serde_json::{Map, Value};

use super::block::{self, Block, Times};
use super::query::{Condition, Count, Found, Matcher, Query, Wanted, text_of};
use super::{Store, lock};

/// After this time a search returns what it has found.
pub const SEARCH_LIMIT: Duration = Duration::from_secs(7);
/// The most that one node returns.
const FOUND_BYTES: usize = 6 << 20;
/// The memory of a count, besides its values.
const COUNT_BYTES: usize = 100;

impl Store {
    /// Searches off the async threads.
    ///
    /// # Errors
    /// Why there is no result, in words for an operator.
    pub async fn search(self: &Arc<Self>, query: Query) -> Result<Found, String> {
        let deadline = Instant::now() + SEARCH_LIMIT;
        let turn = tokio::time::timeout(SEARCH_LIMIT / 2, self.searches.clone().acquire_owned()).await;
        let turn = turn.map_err(|_| "is busy with other searches")?;
        let store = self.clone();
        let search = tokio::task::spawn_blocking(move || {
            let _turn = turn;
            store.search_until(&query, deadline)
        });
        let found = search.await.map_err(io::Error::other).flatten();
        found.map_err(|error| format!("cannot search its files: {error}"))
    }

    pub(super) fn search_until(&self, query: &Query, deadline: Instant) -> io::Result<Found> {
        let segments = &self.segments[query.kind as usize];
        let mut search = Search::new(query, deadline).map_err(io::Error::other)?;
        let mut listed = lock(segments).list()?;
        listed.sort_by_key(|segment| search.rank(segment.times));
        let mut bytes = Vec::new();
        let mut plain = Vec::new();
        for segment in listed {
            if !search.wants(segment.times) || search.is_over() {
                continue;
            }
            let Some(mut file) = lock(segments).open(segment.number)? else { continue };
            bytes.clear();
            file.read_to_end(&mut bytes)?;
            let mut blocks: Vec<Block<'_>> = block::blocks(&bytes).collect();
            blocks.sort_by_key(|block| search.rank(block.times));
            for block in blocks {
                let may_match = || search.matchers.iter().all(|matcher| matcher.may_be_in_block(&block));
                if search.wants(block.times) && may_match() && !search.is_over() {
                    block.read(&mut plain);
                    search.examine(&plain);
                }
            }
        }
        Ok(search.found())
    }
}

struct Search<'a> {
    query: &'a Query,
    matchers: Vec<Matcher<'a>>,
    deadline: Instant,
    /// The best records so far with their ranks and times, the worst on top.
    best: BinaryHeap<(u64, u64, String)>,
    limit: usize,
    counts: BTreeMap<(Vec<String>, u64), u64>,
    bytes: usize,
    is_cut: bool,
}

impl<'a> Search<'a> {
    fn new(query: &'a Query, deadline: Instant) -> Result<Self, String> {
        let matchers = query.conditions.iter().map(Condition::matcher).collect::<Result<_, _>>()?;
        let limit = match query.wanted {
            Wanted::Newest(limit) | Wanted::Oldest(limit) => limit,
            Wanted::Counts { .. } => usize::MAX,
        };
        let (best, counts, bytes, is_cut) = Default::default();
        Ok(Search { query, matchers, deadline, best, limit, counts, bytes, is_cut })
    }

    /// Returns the best rank that a record of these times has: the lower, the earlier in the result.
    fn rank(&self, times: Times) -> u64 {
        if matches!(self.query.wanted, Wanted::Oldest(_)) { times.first_us } else { !times.last_us }
    }

    /// Returns whether a record of these times could get into the result. The times of blocks overlap, because a span
    /// is written when it ends.
    fn wants(&self, times: Times) -> bool {
        let is_better = || self.best.peek().is_some_and(|(worst, ..)| self.rank(times) < *worst);
        times.last_us >= self.query.since_us
            && times.first_us < self.query.until_us
            && (self.best.len() < self.limit || is_better())
    }

    fn is_over(&mut self) -> bool {
        let is_over = self.bytes > FOUND_BYTES || Instant::now() >= self.deadline;
        self.is_cut |= is_over;
        is_over
    }

    fn may_be_in(&self, bytes: &[u8]) -> bool {
        let lower_case = LazyCell::new(|| bytes.to_ascii_lowercase());
        self.matchers.iter().all(|matcher| matcher.may_be_in(&lower_case))
    }

    fn examine(&mut self, plain: &[u8]) {
        if !self.may_be_in(plain) {
            return;
        }
        for (time_us, record) in block::records(plain) {
            if !self.wants(Times::at(time_us)) || !self.may_be_in(record) {
                continue;
            }
            if self.is_over() {
                return;
            }
            let Ok(record) = str::from_utf8(record) else { continue };
            let fields =
                LazyCell::new(|| serde_json::from_str::<Map<String, Value>>(record).unwrap_or_default());
            if !self.matchers.iter().all(|matcher| matcher.accepts_record(record, || &fields)) {
                continue;
            }
            match &self.query.wanted {
                Wanted::Counts { by, step_us } => {
                    let value =
                        |name: &String| fields.get(name).map(text_of).unwrap_or_default().into_owned();
                    self.count(
                        by.iter().map(value).collect(),
                        (time_us - self.query.since_us) / step_us.max(&1),
                    );
                }
                _ => self.keep(time_us, record),
            }
        }
    }

    fn count(&mut self, values: Vec<String>, step: u64) {
        let bytes = COUNT_BYTES + values.iter().map(String::len).sum::<usize>();
        let count = self.counts.entry((values, step)).or_default();
        self.bytes += if *count == 0 { bytes } else { 0 };
        *count += 1;
    }

    fn keep(&mut self, time_us: u64, record: &str) {
        self.best.push((self.rank(Times::at(time_us)), time_us, record.to_owned()));
        self.bytes += record.len();
        if self.best.len() > self.limit {
            self.bytes -= self.best.pop().map_or(0, |(.., worst)| worst.len());
        }
    }

    fn found(self) -> Found {
        let records = self.best.into_sorted_vec().into_iter().map(|(_, time_us, record)| (time_us, record));
        let counts = self.counts.into_iter().map(|((values, step), records)| Count { values, step, records });
        Found { records: records.collect(), counts: counts.collect(), is_cut: self.is_cut }
    }
}
