use serde::{Deserialize, Serialize};

use crate::certificate::{OrderTries, PendingChallenges, Tries, queries};
use crate::command::Execute;
use crate::lease::Fence;
use crate::{Ctx, Halt, Outcome};

const MINUTE_MILLIS: u64 = 60 * 1_000;
/// How long the next order waits after one, two, three and more failures. Let's Encrypt recommends these times
/// (<https://letsencrypt.org/docs/integration-guide/#retrying-failures>). They stay below its limits.
const WAITS_MILLIS: [u64; 4] =
    [MINUTE_MILLIS, 10 * MINUTE_MILLIS, 100 * MINUTE_MILLIS, 24 * 60 * MINUTE_MILLIS];

/// Counts an order before the worker sends it. So a node that dies again and again orders no more than the
/// authority allows.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct BeginOrder {
    pub fence: Fence,
}

impl Execute for BeginOrder {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        self.fence.check(ctx.tx)?;
        let failed = queries::tries(ctx.tx)?.map_or(0, |tries| tries.begun);
        let wait = WAITS_MILLIS[(failed as usize).min(WAITS_MILLIS.len() - 1)];
        let tries = OrderTries {
            begun: failed.saturating_add(1),
            last_at: ctx.now,
            next_at: ctx.now.plus_millis(wait),
        };
        ctx.tx.put::<Tries>(&(), &tries)?;
        ctx.tx.delete::<PendingChallenges>(&())?;
        Ok(Outcome::Done)
    }
}

#[cfg(test)]
mod tests {
    use super::{MINUTE_MILLIS, WAITS_MILLIS};
    use crate::certificate::commands::fixtures::{begin, harness};
    use crate::certificate::{BeginOrder, QUEUE, queries};
    use crate::codes::Code;
    use crate::lease::Fence;

    #[test]
    fn each_failure_makes_the_next_order_wait_longer_up_to_a_day() {
        let mut harness = harness();
        let mut waits = Vec::new();
        for _ in 0..5 {
            harness.ok(begin());
            let tries = queries::tries(&harness.view()).unwrap().unwrap();
            waits.push(tries.next_at.since(tries.last_at));
            harness.pass_millis(WAITS_MILLIS[3]);
        }
        assert_eq!(waits, [1, 10, 100, 1_440, 1_440].map(|minutes| minutes * MINUTE_MILLIS));
    }

    #[test]
    fn only_the_holder_of_the_lease_orders() {
        let stale = BeginOrder { fence: Fence { queue: QUEUE.into(), epoch: 7 } };
        assert_eq!(harness().refused(stale).code, Code::StaleEpoch);
    }
}
