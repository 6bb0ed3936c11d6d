//! Stored responses to requests that clients may retry, by idempotency key or request id.

mod expired;
mod model;
pub(crate) mod replies;
mod trim_replies;
mod trim_replies_by_epoch;

pub use expired::{expired_replies, expired_replies_by_epoch};
pub use model::{Replies, RepliesByEpoch, StoredOutcome, StoredReply};
pub use trim_replies::{MAX_TRIMMED_REPLIES, TrimReplies};
pub use trim_replies_by_epoch::TrimRepliesByEpoch;
