//! Webhook endpoints. Each reads the event feed from a position of its own, so it misses nothing while events are retained.
//!
//! A worker sends one [`Round`] of events at a time, and reports it in one command. An event that fails waits in the
//! endpoint's retries, so that it holds up no other. An endpoint that fails altogether gets one event after each pause.

mod commands;
mod model;
mod queries;
#[cfg(test)]
mod tests;

pub use commands::*;
pub use model::{
    Deliveries, Delivery, DeliveryRound, Endpoint, Endpoints, Failure, Header, Progress, Progresses, Retry,
    matches, short_type,
};
pub use queries::{Due, Round, deliveries, endpoint, endpoints, missed_events_at, oldest_undelivered, round};

/// The lease under which a node delivers.
pub const QUEUE: &str = "webhooks";
/// The place for which signing secrets are sealed.
pub const SECRET_PLACE: &str = "webhook secret";
/// The place for which the values of headers are sealed.
pub const HEADER_PLACE: &str = "webhook header";
pub const MAX_ENDPOINTS: usize = 50;
/// With this many events in its retries, an endpoint gets no new ones. They wait in the feed.
pub const MAX_RETRIES: usize = 1_000;
/// The delivery log has this many rounds. One command must be able to delete them all.
pub const LOGGED_ROUNDS: u64 = 800;
