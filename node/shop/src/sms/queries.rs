//! Reads SMS messages. The worker's queries are in [`outbox`].

use storage::{Fault, ReadBytes};

use super::{Message, Status};
use crate::outbox;
use crate::pagination::Found;

/// Returns SMS messages, newest first. `before` is the sequence number of the last one on the previous page.
pub fn list(
    read: &dyn ReadBytes,
    status: Option<Status>,
    before: Option<u64>,
    limit: usize,
) -> Result<Found<(u64, Message), u64>, Fault> {
    outbox::list(read, status.map(Status::key), before, limit)
}
