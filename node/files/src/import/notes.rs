use shop::job::{JobError, MAX_JOB_ERRORS};

/// The errors and warnings of a part of the file.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Notes {
    /// The reasons why something is left out: the first [`MAX_JOB_ERRORS`].
    pub errors: Vec<JobError>,
    /// The number of all errors.
    pub error_count: u32,
    /// Fields that were read differently from how they are written: at most as many as errors.
    pub warnings: Vec<JobError>,
    /// The number of all warnings.
    pub warning_count: u32,
}

impl Notes {
    pub fn fail(&mut self, row: u32, column: &str, detail: impl Into<String>) {
        self.error_count = self.error_count.saturating_add(1);
        note(&mut self.errors, row, column, detail);
    }

    pub fn warn(&mut self, row: u32, column: &str, detail: impl Into<String>) {
        self.warning_count = self.warning_count.saturating_add(1);
        note(&mut self.warnings, row, column, detail);
    }

    pub fn add(&mut self, more: Self) {
        self.error_count = self.error_count.saturating_add(more.error_count);
        self.warning_count = self.warning_count.saturating_add(more.warning_count);
        for (notes, more) in [(&mut self.errors, more.errors), (&mut self.warnings, more.warnings)] {
            notes.extend(more);
            notes.truncate(MAX_JOB_ERRORS);
        }
    }
}

fn note(notes: &mut Vec<JobError>, row: u32, column: &str, detail: impl Into<String>) {
    if notes.len() < MAX_JOB_ERRORS {
        notes.push(JobError { row, column: column.to_owned(), detail: detail.into() });
    }
}
