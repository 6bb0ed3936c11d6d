//! Finds the stored responses that have expired.

use storage::{Fault, Read, ReadBytes, Span, Table};

use super::{MAX_TRIMMED_REPLIES, Replies, RepliesByEpoch, StoredReply};
use crate::time::Timestamp;

/// The maximum number of stored replies that one search for expired ones reads.
pub const MAX_REPLIES_EXAMINED: usize = 450;

const _: () =
    assert!(2 * MAX_REPLIES_EXAMINED <= MAX_TRIMMED_REPLIES, "what is found is trimmed by one command");

/// Keys of expired replies, and the last key that was read if more follow.
pub type ExpiredReplies<K> = (Vec<K>, Option<K>);

/// Returns the keys of replies that have expired at `now`, out of the next [`MAX_REPLIES_EXAMINED`] after
/// `after`. The second value is the key from which to continue; `None` at the end.
pub fn expired_replies(
    read: &dyn ReadBytes,
    now: Timestamp,
    after: Option<[u8; 32]>,
) -> Result<ExpiredReplies<[u8; 32]>, Fault> {
    expired::<Replies>(read, now, after, |_, _| false)
}

/// As [`expired_replies`], for those by epoch. It stops after the first epoch that has a reply which is still
/// valid: all later replies are younger.
pub fn expired_replies_by_epoch(
    read: &dyn ReadBytes,
    now: Timestamp,
    after: Option<(u64, [u8; 32])>,
) -> Result<ExpiredReplies<(u64, [u8; 32])>, Fault> {
    expired::<RepliesByEpoch>(read, now, after, |young, next| young.0 < next.0)
}

/// Searches a table for expired replies. `is_end(young, next)` says whether the search can stop at `next`,
/// after `young`, which is still valid.
fn expired<T: Table<Key: Copy, Value = StoredReply>>(
    read: &dyn ReadBytes,
    now: Timestamp,
    after: Option<T::Key>,
    is_end: impl Fn(&T::Key, &T::Key) -> bool,
) -> Result<ExpiredReplies<T::Key>, Fault> {
    let span = after.map_or_else(Span::all, |after| Span::after(&after));
    let mut expired = Vec::new();
    let mut young = None;
    let mut last = None;
    let mut examined = 0;
    for record in read.scan::<T>(span).take(MAX_REPLIES_EXAMINED) {
        let (key, stored) = record?;
        if young.is_some_and(|young| is_end(&young, &key)) {
            return Ok((expired, None));
        }
        if now.since(stored.at) >= stored.kept_millis {
            expired.push(key);
        } else {
            young = Some(key);
        }
        last = Some(key);
        examined += 1;
    }
    Ok((expired, last.filter(|_| examined == MAX_REPLIES_EXAMINED)))
}
