//! Searches the logs, traces and samples of all nodes. A search needs no quorum, and lists each node whose results are
//! missing.

pub mod logs;
pub mod metrics;
pub mod nodes;
pub mod parameters;
pub mod traces;
pub mod tree;
