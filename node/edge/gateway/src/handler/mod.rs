//! What the handler of a route uses: the authorized call, its body and query, reads, responses and problems.

pub(crate) mod body;
pub(crate) mod call;
pub(crate) mod conditional;
pub mod cookies;
pub mod erased;
pub(crate) mod file_body;
pub(crate) mod host;
pub mod json;
pub(crate) mod own_writes;
pub(crate) mod pieces;
pub(crate) mod problem;
pub(crate) mod query;
pub(crate) mod range;
pub(crate) mod read;
mod read_model;
pub(crate) mod reader;
pub(crate) mod reading;
pub(crate) mod response;
pub(crate) mod standing;
pub(crate) mod stream;
