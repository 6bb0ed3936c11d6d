//! Changes of records as merchants see them, and how to take them back. Previews of imports, imports and the audit trail all
//! use it.
//!
//! A record is compared as a JSON document of what its author sets. A product's variants are keyed by SKU there, so a change of
//! one does not depend on the others.

mod difference;
mod later;
mod later_history;
mod later_imports;
mod later_redirects;
mod later_stock;
mod later_trail;
mod later_writes;
mod preview;
mod product;
mod subject;
#[cfg(test)]
mod tests;
mod undo;

pub use difference::{FieldChange, RecordChange};
pub use later::{FileAge, UndoneEdit, undone_edit};
pub use later_redirects::RedirectEdits;
pub use later_stock::{is_used_quantity, units_moved_since};
pub use later_writes::{Deletion, LaterWrites};
pub use preview::preview;
pub use undo::{Undo, undo_entry, undo_written};
