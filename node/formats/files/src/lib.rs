//! Reads the files that merchants upload, and writes those that they download. See the crate's README.

#[cfg(not(feature = "schemas"))]
extern crate shopnode_no_schema as utoipa;

pub mod books;
pub mod export;
pub mod import;
mod product_columns;
pub mod reports;
pub mod rule_sheet;
pub mod spreadsheet;
mod stamp;
mod tracking_list;

pub use tracking_list::{tracking_list, tracking_list_as_written};
