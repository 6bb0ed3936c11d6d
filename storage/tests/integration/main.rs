//! Tests of the store through its public interface. `kill.rs` is a program of its own, because its child processes would
//! inherit the locks on these tests' directories for a moment.

#![allow(clippy::unwrap_used, reason = "the helpers of a test fail it")]

#[path = "../common/mod.rs"]
mod common;
mod directory;
mod engines_agree;
mod install;
mod rebuild;
mod segments;
mod views;
