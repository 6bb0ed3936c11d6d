//! The integration tests of this crate. They are one binary, so that openraft's generic code is compiled once.
#![allow(clippy::unwrap_used, clippy::panic, reason = "the helpers of a test fail it")]

mod across_sites;
mod one_voter;
mod over_quic;
mod three_nodes;
