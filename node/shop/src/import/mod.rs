//! What the shop keeps of imports besides their jobs: previews, files that wait for their import, and the values that an
//! undo restores.
//!
//! The node reads the file and decides what to write. It wraps each write in a [`Step`], which stores the records as they were
//! before and after in the same transaction. So no write of an import is without its previous value. The exception is
//! personal data: see [`ImportPeople`].

mod commands;
mod model;
pub mod queries;
#[cfg(test)]
mod tests;

pub use commands::*;
pub use model::{
    IMPORT_KEPT_MILLIS, Import, Imports, ImportsByExpiry, Item, Items, PREVIEW_KEPT_MILLIS, Part, Written,
    WrittenKey,
};
