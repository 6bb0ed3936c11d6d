use serde::{Deserialize, Serialize};
use storage::Read;

use crate::command::Execute;
use crate::lease::Fence;
use crate::sms::{self, Message, Messages, State};
use crate::{Ctx, Halt, Outcome, outbox};

/// The maximum number of SMS messages that one command begins to send.
pub const MAX_BEGUN: usize = 50;
/// The time from the begin of a try to its first look-up. A running worker reports earlier.
const FIRST_LOOK_UP_MILLIS: u64 = 5_000;

/// Marks SMS messages as being sent, before any request to the provider. The worker may send only the
/// messages in the outcome. So a worker that does not see its own earlier command yet does not send those
/// messages again.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct BeginMessages {
    pub fence: Fence,
    /// The messages, by the event's sequence number. Those beyond [`MAX_BEGUN`] wait for the next command.
    pub seqs: Vec<u64>,
}

impl Execute for BeginMessages {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        self.fence.check(ctx.tx)?;
        let attempt = ctx.index;
        let since = ctx.now;
        let mut begun = Vec::new();
        for seq in self.seqs.iter().take(MAX_BEGUN) {
            let Some(message) = ctx.tx.get::<Messages>(seq)? else { continue };
            let State::Pending { .. } = message.state else { continue };
            let look_up_at = since.plus_millis(FIRST_LOOK_UP_MILLIS);
            let state = State::Sending { attempt, since, look_up_at, look_ups: 0 };
            outbox::replace(ctx, *seq, &message, &Message { state, ..message })?;
            begun.push(*seq);
        }
        Ok(Outcome::Sms(sms::Outcome::Begun { attempt, seqs: begun }))
    }
}
