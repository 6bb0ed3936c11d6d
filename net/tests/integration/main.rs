//! Tests of the transport, joining and gossip through the public interface.

#![allow(clippy::unwrap_used, clippy::panic, reason = "the helpers of a test fail it")]

mod datagrams;
mod join;
mod links;
mod quic;
mod sim;
mod swim;
