use serde::{Deserialize, Serialize};

use super::trim_replies::trim;
use crate::command::Execute;
use crate::ctx::Ctx;
use crate::idempotency::RepliesByEpoch;
use crate::lease::Fence;
use crate::rejection::Halt;

/// As [`TrimReplies`](crate::idempotency::TrimReplies), for `RepliesByEpoch`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct TrimRepliesByEpoch {
    pub fence: Fence,
    /// Epoch and hash; at most [`MAX_TRIMMED_REPLIES`](crate::idempotency::MAX_TRIMMED_REPLIES).
    pub keys: Vec<(u64, [u8; 32])>,
}

impl Execute for TrimRepliesByEpoch {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<crate::Outcome, Halt> {
        trim::<RepliesByEpoch>(ctx, &self.fence, &self.keys)
    }
}
