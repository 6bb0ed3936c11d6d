//! Writes the files that merchants download: CSV that a spreadsheet shows as it is meant, and that the import reads back.

mod text;
mod writer;

pub use text::{protect, unprotect};
pub use writer::{CSV, Cell, Csv};
