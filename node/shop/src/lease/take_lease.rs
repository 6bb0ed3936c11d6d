use serde::{Deserialize, Serialize};
use storage::Read;

use super::acquire_lease::check_queue;
use crate::broker;
use crate::codes::Code;
use crate::command::Execute;
use crate::lease::{Lease, Leases};
use crate::rejection::Rejection;
use crate::{Ctx, Halt, Outcome};

/// Gives the lease of a queue to a node, or to none, if its epoch is still the one that the proposing node
/// saw. When two nodes take over from a third one, the second is rejected with `stale_epoch`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct TakeLease {
    pub queue: String,
    /// The node that gets the lease; 0 for none: the lease is released.
    pub holder: u64,
    /// The epoch of the lease that this one replaces; 0 if there is none.
    pub after_epoch: u64,
}

impl Execute for TakeLease {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        check_queue(&self.queue)?;
        let current = ctx.tx.get::<Leases>(&self.queue)?.map_or(0, |lease| lease.epoch);
        if current != self.after_epoch {
            let detail = format!("queue {} is at epoch {current}, not at {}", self.queue, self.after_epoch);
            return Err(Rejection::new(Code::StaleEpoch, detail).into());
        }
        let lease = Lease { holder: self.holder, epoch: current + 1, acquired_at: ctx.now };
        ctx.tx.put::<Leases>(&self.queue, &lease)?;
        Ok(Outcome::Broker(broker::Outcome::Lease(lease.epoch)))
    }
}

#[cfg(test)]
mod tests {
    use crate::Code;
    use crate::broker::Outcome;
    use crate::lease::{Fence, TakeLease};
    use crate::testing::Harness;

    fn take(holder: u64, after_epoch: u64) -> TakeLease {
        TakeLease { queue: "mail".into(), holder, after_epoch }
    }

    #[test]
    fn of_two_who_take_over_one_is_refused() {
        let mut harness = Harness::new();
        let granted = |epoch| crate::Outcome::Broker(Outcome::Lease(epoch));
        assert_eq!(harness.ok(take(1, 0)), granted(1));
        assert_eq!(harness.ok(take(2, 1)), granted(2));
        assert_eq!(harness.refused(take(3, 1)).code, Code::StaleEpoch);
        let lease = crate::lease::lease(&harness.view(), "mail").unwrap().unwrap();
        assert_eq!((lease.holder, lease.epoch), (2, 2));
    }

    #[test]
    fn who_gave_its_lease_back_acts_no_more() {
        let mut harness = Harness::new();
        harness.ok(take(1, 0));
        harness.ok(take(0, 1));
        let fence = Fence { queue: "mail".into(), epoch: 1 };
        assert!(fence.check(&harness.view()).is_err());
        assert_eq!(crate::lease::lease(&harness.view(), "mail").unwrap().unwrap().holder, 0);
    }
}
