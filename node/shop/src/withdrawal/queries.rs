//! Reads withdrawals.

use storage::{Fault, Read, ReadBytes, Span};

use super::model::{DAY_MILLIS, OPEN, TO_DELETE};
use crate::ids::{OrderId, WithdrawalId};
use crate::pagination::Found;
use crate::time::Timestamp;
use crate::user::is_same_email;
use crate::withdrawal::{OrderWithdrawals, Withdrawal, WithdrawalQueues, Withdrawals};

/// How long after its declaration a resolved withdrawal without an order is kept.
const KEPT_MILLIS: u64 = 180 * DAY_MILLIS;

pub type Entry = (WithdrawalId, Withdrawal);

pub fn get(read: &dyn ReadBytes, id: WithdrawalId) -> Result<Option<Withdrawal>, Fault> {
    read.get::<Withdrawals>(&id)
}

fn load(read: &dyn ReadBytes, id: WithdrawalId) -> Result<Entry, Fault> {
    let missing = || Fault::corrupt("an index of withdrawals", format!("{id} has no record"));
    Ok((id, get(read, id)?.ok_or_else(missing)?))
}

/// Returns the withdrawals that name an order, whether or not they are matched to it.
pub fn of_order(read: &dyn ReadBytes, order: OrderId) -> Result<Vec<Entry>, Fault> {
    let ids = read.get::<OrderWithdrawals>(&order)?.unwrap_or_default().0;
    ids.into_iter().map(|id| load(read, id)).collect()
}

/// Returns a page of all withdrawals, newest first.
pub fn list(
    read: &dyn ReadBytes,
    after: Option<WithdrawalId>,
    limit: usize,
) -> Result<Found<Entry, WithdrawalId>, Fault> {
    let mut span = Span::<Withdrawals>::all().reversed();
    if let Some(after) = after {
        span = span.resume_after(&after);
    }
    Found::of(read.scan(span), limit)
}

/// Returns a page of the open withdrawals, oldest first.
pub fn open(
    read: &dyn ReadBytes,
    after: Option<WithdrawalId>,
    limit: usize,
) -> Result<Found<Entry, WithdrawalId>, Fault> {
    let mut span = Span::<WithdrawalQueues>::prefix(&OPEN);
    if let Some(after) = after {
        span = span.resume_after(&(OPEN, after));
    }
    let ids = read.scan(span).map(|entry| entry.map(|((_, id), _)| (id, ())));
    Found::of(ids, limit)?.try_map(|(id, ())| load(read, id))
}

/// Returns the ids of the oldest open withdrawals.
pub fn open_ids(read: &dyn ReadBytes, limit: usize) -> Result<Vec<WithdrawalId>, Fault> {
    queued(read, OPEN, limit)
}

/// Returns some of the withdrawals that are due to be deleted.
pub fn expired(read: &dyn ReadBytes, now: Timestamp) -> Result<Vec<WithdrawalId>, Fault> {
    let mut ids = queued(read, TO_DELETE, 200)?;
    ids.retain(|id| now.since(id.created_at()) >= KEPT_MILLIS);
    Ok(ids)
}

/// Returns whether a withdrawal was declared with this normalised email address.
pub fn is_declared_by(withdrawal: &Withdrawal, email: &str) -> bool {
    withdrawal.declaration.as_ref().is_some_and(|declared| is_same_email(&declared.reveal().email, email))
}

fn queued(read: &dyn ReadBytes, queue: u8, limit: usize) -> Result<Vec<WithdrawalId>, Fault> {
    let entries = read.scan(Span::<WithdrawalQueues>::prefix(&queue)).take(limit);
    entries.map(|entry| entry.map(|((_, id), _)| id)).collect()
}
