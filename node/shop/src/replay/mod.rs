//! What only old logs and old states need: the rules that later versions replaced, and the steps of a raise.
//!
//! A rule here never changes, because the tail of a log and an archive are executed again.

pub(crate) mod fold;
pub(crate) mod kept_price;
mod promotion_reach;
pub(crate) mod refunds;

use storage::{Fault, ReadBytes};

pub use self::promotion_reach::is_stand_in;
use crate::version::WHOLE_COLLECTIONS_SINCE;
use crate::{Command, cluster};

/// Returns the commands to apply, in their order, before the raise to version `to`. They keep the reach of stored rules.
///
/// Nobody may be served until the raise has followed. After an interruption, a second call returns what is left to do.
///
/// # Errors
/// When the state cannot be read.
pub fn before_raise(read: &dyn ReadBytes, to: u32) -> Result<Vec<Command>, Fault> {
    if to == WHOLE_COLLECTIONS_SINCE && cluster::raise(read, to)?.is_none() {
        return promotion_reach::commands(read);
    }
    Ok(Vec::new())
}
