//! A scan over pending changes and the inner engine, as one map.

use crate::engine::{Direction, KeyRange, Raw, Scan};
use crate::fault::Fault;
use crate::overlay::Merge;

use super::pending::Change;
use super::writer::Shared;

/// The number of pending changes read at a time.
const CHUNK: usize = 256;
/// The same at the start of a reverse scan. Most of them want only the last record.
const FIRST_REVERSE_CHUNK: usize = 4;

type Segment<'a> = Merge<'a, std::vec::IntoIter<Change>>;

/// Scans segment by segment. It reads the pending changes of a segment first, and then the inner engine. A
/// change that is written meanwhile is therefore found twice, never missed, and the pending change wins.
pub(super) struct MergedScan<'a> {
    shared: &'a Shared,
    /// The range that is left after the current segment.
    rest: Option<KeyRange>,
    direction: Direction,
    segment: Option<Segment<'a>>,
}

impl<'a> MergedScan<'a> {
    pub(super) fn new(shared: &'a Shared, range: KeyRange, direction: Direction) -> MergedScan<'a> {
        MergedScan { shared, rest: Some(range), direction, segment: None }
    }

    /// Begins the next segment. It ends at the last of the pending changes that were read, or at the end of
    /// the range.
    fn next_segment(&mut self) -> Option<Segment<'a>> {
        let mut segment = self.rest.take()?;
        let is_first_reverse = self.segment.is_none() && matches!(self.direction, Direction::Reverse);
        let limit = if is_first_reverse { FIRST_REVERSE_CHUNK } else { CHUNK };
        let changes = self.shared.pending().chunk(&segment, self.direction, limit);
        if changes.len() == limit
            && let Some((last, _)) = changes.last()
        {
            let mut rest = segment.clone();
            match self.direction {
                Direction::Forward => {
                    rest.start = [last, &[0][..]].concat();
                    segment.end = Some(rest.start.clone());
                }
                Direction::Reverse => {
                    rest.end = Some(last.to_vec());
                    segment.start = last.to_vec();
                }
            }
            self.rest = Some(rest);
        }
        let stored: Scan<'a> = self.shared.engine.scan(segment, self.direction);
        Some(Merge::new(changes.into_iter(), self.direction, stored))
    }
}

impl Iterator for MergedScan<'_> {
    type Item = Result<(Raw, Raw), Fault>;

    fn next(&mut self) -> Option<Self::Item> {
        loop {
            if let Some(record) = self.segment.as_mut().and_then(Iterator::next) {
                return Some(record);
            }
            self.segment = Some(self.next_segment()?);
        }
    }
}
