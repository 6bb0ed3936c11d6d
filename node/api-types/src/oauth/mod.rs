//! Apps in the HTTP API.

mod app;

pub use app::*;
