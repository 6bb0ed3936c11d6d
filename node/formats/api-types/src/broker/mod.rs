//! Topics, events and consumer groups in the HTTP API.

mod event;
mod group;
mod topic;

pub use event::*;
pub use group::*;
pub use topic::*;
