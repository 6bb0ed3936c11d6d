use shop::Detail;
use shop::job::{JobError, MAX_JOB_ERRORS};

/// More than a job lists, because it names the rows of the others.
const MAX_WARNINGS: usize = 5_000;

/// The errors and warnings of a part of the file.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Notes {
    /// The reasons why something is left out: the first [`MAX_JOB_ERRORS`].
    pub errors: Vec<JobError>,
    /// The number of all errors.
    pub error_count: u32,
    /// Fields that were read differently from how they are written: the first 5,000.
    pub warnings: Vec<JobError>,
    /// The number of all warnings.
    pub warning_count: u32,
}

impl Notes {
    pub fn fail(&mut self, row: u32, column: &str, detail: impl Into<Detail>) {
        self.error_count = self.error_count.saturating_add(1);
        note(&mut self.errors, MAX_JOB_ERRORS, row, column, detail);
    }

    pub fn warn(&mut self, row: u32, column: &str, detail: impl Into<Detail>) {
        self.warning_count = self.warning_count.saturating_add(1);
        note(&mut self.warnings, MAX_WARNINGS, row, column, detail);
    }

    /// Withdraws all warnings after the first `count`.
    pub fn keep_first_warnings(&mut self, count: u32) {
        self.warning_count = self.warning_count.min(count);
        self.warnings.truncate(count as usize);
    }

    pub fn add(&mut self, more: Self) {
        self.error_count = self.error_count.saturating_add(more.error_count);
        self.warning_count = self.warning_count.saturating_add(more.warning_count);
        for (notes, more, limit) in [
            (&mut self.errors, more.errors, MAX_JOB_ERRORS),
            (&mut self.warnings, more.warnings, MAX_WARNINGS),
        ] {
            notes.extend(more);
            notes.truncate(limit);
        }
    }
}

fn note(notes: &mut Vec<JobError>, limit: usize, row: u32, column: &str, detail: impl Into<Detail>) {
    if notes.len() < limit {
        notes.push(JobError { row, column: column.to_owned(), detail: detail.into() });
    }
}
