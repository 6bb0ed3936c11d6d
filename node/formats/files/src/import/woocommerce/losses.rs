//! Collects the values that do not arrive as they are. A job reports only its first warnings, so each kind of loss is one
//! warning that lists its rows.

use std::collections::{BTreeMap, BTreeSet};

use super::line::Line;
use crate::import::Notes;

/// The most ranges of rows in one warning. All warnings together must fit into a command.
const MAX_RANGES: usize = 200;

/// The index and the line of each row.
type Rows = BTreeSet<(usize, u32)>;

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct Losses(BTreeMap<(&'static str, &'static str), Rows>);

impl Losses {
    pub fn add(&mut self, line: &Line<'_>, column: &'static str, detail: &'static str) {
        self.0.entry((column, detail)).or_default().insert((line.index, line.number));
    }

    pub fn report(self, notes: &mut Notes) {
        for ((column, detail), rows) in self.0 {
            let rows = Vec::from_iter(rows);
            let mut ranges = rows.chunk_by(|row, next| row.0 + 1 == next.0);
            let mut listed = Vec::from_iter(ranges.by_ref().take(MAX_RANGES).map(|range| match range {
                [first, .., last] => format!("{} to {}", first.1, last.1),
                _ => range[0].1.to_string(),
            }));
            let more = ranges.flatten().count();
            listed.extend((more > 0).then(|| format!("and {more} more")));
            let all = if rows.len() > 1 { format!(" (rows {})", listed.join(", ")) } else { String::new() };
            notes.warn(rows[0].1, column, format!("{detail}{all}"));
        }
    }
}
