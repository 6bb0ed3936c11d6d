//! The audit trail: what staff and API clients have changed, from active version 8 on.
//!
//! Apply writes an entry in the transaction of the command itself, so no change is without one. The commands of one
//! request that have the same name, such as the steps of an import, share an entry. It keeps the first records that they
//! changed, as they were before and after, and counts the others. Of those it also keeps the ones that leave no record with a
//! time: deletions and redirects. Imports need them, so that they bring nothing back. And it keeps the products that staff have
//! changed, for the history of each.
//!
//! Some changes are not commands, such as a leadership transfer. The node that performs one records it in the
//! trail with [`TellOperation`].
//!
//! The trail never holds personal data, secrets or hashes. It says that a personal field has changed, and not
//! its value. So nothing has to be removed from it when a customer is erased. The address that a request came
//! from is truncated after 90 days. No command edits an entry, and only [`TrimTrail`] deletes one.

mod commands;
pub mod fields;
pub mod kept;
mod model;
pub mod queries;
mod record;
#[cfg(any(test, feature = "testing"))]
pub mod testing;
#[cfg(test)]
mod tests;

pub use commands::*;
pub use model::{
    ADDRESS_MILLIS, Change, Changes, DEFAULT_DAYS, Entry, FurtherChanges, Kept, MAX_CHANGES, Retention,
    RetentionTable, Subject, Trail, TrailBySubject,
};
pub use record::is_recorded;
pub(crate) use record::record;
