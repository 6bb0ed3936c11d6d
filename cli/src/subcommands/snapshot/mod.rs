//! `shopctl dump`, `diff` and `apply`: a shop's set-up as a directory.
//!
//! Records stay JSON values, and the node's own OpenAPI document says which fields can be written. So the fields of
//! a newer node survive.

mod apply;
mod compare;
mod diff;
mod directory;
mod dump;
mod dumped;
mod edits;
mod json;
pub mod media;
mod plan;
mod remote;
mod resources;
mod schema;

pub use apply::APPLY;
pub use diff::DIFF;
pub use dump::DUMP;
pub use remote::found;
