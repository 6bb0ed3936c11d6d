//! Connections: accepts them, limits what a client may send before its request is complete, and closes idle ones.

pub(crate) mod framing;
pub(crate) mod head_guard;
pub(crate) mod idle;
pub(crate) mod listener;
mod proxy_protocol;
mod repoll;
pub mod serve;
pub mod tls;
