//! SMS messages: those that follow from events, and the result of each. A worker in the node writes and sends
//! the text; this slice holds what all replicas must agree on.
//!
//! An SMS message is sent at most once, unlike an email, because a phone shows a repetition as a second
//! message. So the state `sending` is committed before the worker sends any request. After that the message
//! is due again only in two cases: the provider provably did not accept it, or staff retry it. If a request
//! gets no response, the worker looks the message up.

mod commands;
mod event;
mod model;
pub mod queries;
#[cfg(test)]
mod tests;

pub use commands::*;
pub use event::Event;
pub use model::{Cursor, Kind, Message, Messages, MessagesByStatus, MessagesDue, State, Status};

use serde::{Deserialize, Serialize};

/// The queue whose lease the worker for SMS messages holds.
pub const QUEUE: &str = "sms";

/// The outcomes of the commands for SMS messages. Append-only.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Outcome {
    /// The messages, by sequence number, that the proposing worker may now send, each once. Its report names
    /// `attempt`.
    Begun { attempt: u64, seqs: Vec<u64> },
}
