//! The report of the last restore, and the comparison with the card processors that follows it.

use serde::{Deserialize, Serialize};
use storage::Read;

use crate::command::Execute;
use crate::payment::Provider;
use crate::{Ctx, Halt, Outcome, Timestamp, table};

pub const PROCESSORS: [Provider; 2] = [Provider::Sandbox, Provider::Stripe];
/// A Checkout Session of a lost order can be paid for 24 hours, so a second comparison follows after this time.
const SECOND_LOOK_MILLIS: u64 = 25 * 60 * 60 * 1_000;

table!(
    /// One record, if the shop was ever restored.
    LastRestore: () => Restore,
    audit: None, secrets: None, files: None, personal: None;

    /// The comparisons that are still to be made, by the name of the processor.
    Reconciliations: String => Reconciliation,
    audit: None, secrets: None, files: None, personal: None;
);

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Restore {
    pub at: Timestamp,
    /// The moment that was restored.
    pub moment: Timestamp,
    /// Text without personal data.
    pub report: String,
}

storage::versioned!(Restore, 1);

impl Restore {
    /// Returns whether the time for comparing payments with the providers still runs.
    pub fn is_recent(&self, now: Timestamp) -> bool {
        now < self.at.plus_millis(SECOND_LOOK_MILLIS)
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Reconciliation {
    /// The shop may lack the payments and refunds from this time on.
    pub since: Timestamp,
    pub due_at: Timestamp,
}

storage::versioned!(Reconciliation, 1);

/// Records a restore, and queues a comparison with each processor.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RecordRestore {
    pub moment: Timestamp,
    pub report: String,
}

impl Execute for RecordRestore {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        let Self { moment, report } = self.clone();
        ctx.tx.put::<LastRestore>(&(), &Restore { at: ctx.now, moment, report })?;
        for name in PROCESSORS.map(|processor| processor.as_str().to_owned()) {
            let since = ctx.tx.get::<Reconciliations>(&name)?.map_or(moment, |open| open.since.min(moment));
            ctx.tx.put::<Reconciliations>(&name, &Reconciliation { since, due_at: ctx.now })?;
        }
        Ok(Outcome::Done)
    }
}

/// Reports that the shop has seen all payments and refunds that a processor had at `began_at`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReportReconciled {
    pub processor: Provider,
    pub began_at: Timestamp,
}

impl Execute for ReportReconciled {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        let name = self.processor.as_str().to_owned();
        let second_look =
            ctx.tx.get::<LastRestore>(&())?.map(|restore| restore.at.plus_millis(SECOND_LOOK_MILLIS));
        // It covers the same time again, because a payment that was declined at the first look may have succeeded since.
        match second_look.filter(|due_at| self.began_at < *due_at).zip(ctx.tx.get::<Reconciliations>(&name)?)
        {
            Some((due_at, open)) => {
                ctx.tx.put::<Reconciliations>(&name, &Reconciliation { due_at, ..open })?
            }
            None => _ = ctx.tx.delete::<Reconciliations>(&name)?,
        }
        Ok(Outcome::Done)
    }
}
