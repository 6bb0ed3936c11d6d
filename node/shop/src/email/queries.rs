//! Reads notifications. The worker's queries are in [`outbox`].

use storage::{Fault, Read};

use super::{Notification, Status};
use crate::outbox;
use crate::pagination::Found;

/// Returns notifications, newest first. `before` is the sequence number of the last one on the previous page.
pub fn list(
    read: &impl Read,
    status: Option<Status>,
    before: Option<u64>,
    limit: usize,
) -> Result<Found<(u64, Notification), u64>, Fault> {
    outbox::list(read, status.map(Status::key), before, limit)
}
