//! The data that requests share: the node, jobs, uploads and cached responses. All of it is bounded.

pub(crate) mod app;
pub mod jobs;
pub(crate) mod origins;
pub mod polls;
pub(crate) mod private_files;
mod providers;
pub mod spool;
