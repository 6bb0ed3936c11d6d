//! Reads notifications. The worker's queries are in [`outbox`].

use storage::{Fault, Read, ReadBytes, Span};

use super::{Notification, PaymentReminders, Status};
use crate::ids::OrderId;
use crate::outbox;
use crate::pagination::Found;
use crate::time::Timestamp;

/// The most reminders that one command takes.
const MAX_REMINDERS: usize = 100;

/// Returns the payment reminders that are due, longest waiting first.
pub fn due_reminders(read: &dyn ReadBytes, now: Timestamp) -> Result<Vec<(Timestamp, OrderId)>, Fault> {
    let due = Span::all().until(&(now.plus_millis(1), OrderId([0; 16])));
    read.scan::<PaymentReminders>(due).take(MAX_REMINDERS).map(|entry| Ok(entry?.0)).collect()
}

/// Returns notifications, newest first. `before` is the sequence number of the last one on the previous page.
pub fn list(
    read: &dyn ReadBytes,
    status: Option<Status>,
    before: Option<u64>,
    limit: usize,
) -> Result<Found<(u64, Notification), u64>, Fault> {
    outbox::list(read, status.map(Status::key), before, limit)
}
