//! The read model: an SQLite database that each node derives from its replica, for lists, search, reports and SQL.
//!
//! The replicated state stays the only truth. No command reads this database, and a node rebuilds it at any time.

pub mod books;
pub mod check;
mod checksums;
mod derived;
mod difference;
mod error;
pub mod export;
mod follow;
mod ledger;
pub mod lists;
pub mod mirror;
mod model;
mod packed;
pub mod query;
mod record;
pub mod reports;
pub mod schema;
pub mod search;
mod snapshot;
mod tables;
#[cfg(test)]
mod testing;
pub mod words;

pub use error::Error;
pub use model::{Phase, ReadModel, Replica, Status};
pub use rusqlite::Connection;
pub use snapshot::{Lane, Snapshot};
