//! Names the rows of the warnings that a job has no room to list one by one.

use std::collections::BTreeSet;

use shop::job::JobError;

/// Further kinds share one entry for each column.
const MAX_KINDS: usize = 20;
/// The rows of all entries must fit into one command.
const MAX_ROWS: usize = 10_000;
const OTHER_KINDS: &str = "this row has a warning that is not listed: import it separately to see it";

/// The first warning of each kind, and the rows of that kind.
#[derive(Debug, Default)]
pub(super) struct Repeated(Vec<(JobError, BTreeSet<u32>)>);

impl Repeated {
    pub fn add(&mut self, warning: &JobError) {
        if self.0.iter().map(|(_, rows)| rows.len()).sum::<usize>() >= MAX_ROWS {
            return;
        }
        let is_full = self.0.len() >= MAX_KINDS;
        let known = self.0.iter().position(|(first, _)| {
            first.column == warning.column
                && (first.detail == OTHER_KINDS || first.detail.is_like(&warning.detail))
        });
        if let Some(at) = known {
            self.0[at].1.insert(warning.row);
        } else {
            let detail = if is_full { OTHER_KINDS.into() } else { warning.detail.clone() };
            self.0.push((JobError { detail, ..warning.clone() }, BTreeSet::from([warning.row])));
        }
    }

    /// Returns one warning for each kind. They belong in the last report, because the shop ignores one without progress.
    pub fn take(&mut self) -> Vec<JobError> {
        let mut warnings = Vec::new();
        for (mut first, rows) in std::mem::take(&mut self.0) {
            let rows = Vec::from_iter(rows.into_iter().filter(|row| *row != first.row));
            let ranges =
                Vec::from_iter(rows.chunk_by(|row, next| row + 1 == *next).map(|range| match range {
                    [from, .., to] => format!("{from} to {to}"),
                    _ => range[0].to_string(),
                }));
            if !ranges.is_empty() {
                first.detail =
                    format!("{}; similar warnings follow (rows {})", first.detail, ranges.join(", ")).into();
            }
            warnings.push(first.into_warning());
        }
        warnings
    }
}
