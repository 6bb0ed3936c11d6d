//! Runs shopctl as its users do, against a fake shop with canned answers.

// A test that cannot be set up can only stop.
#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic)]

mod api;
mod bodies;
mod changes;
mod content;
mod edits;
mod jobs;
mod profiles;
mod reads;
mod records;
mod sheets;
mod sql;
mod support;
mod tail;
mod themes;
mod upgrade;
