//! Chooses the node that holds the floating address. A separate, privileged process puts it on the interface.

mod holder;
pub mod lease;
pub mod service;

pub use holder::{Holder, Readiness};
