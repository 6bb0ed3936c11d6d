//! The record of the shop's time being set back, after a clock that was ahead.

mod orders;
mod waits;

use serde::{Deserialize, Serialize};
use storage::{Fault, Read, ReadBytes};

use crate::ctx::Ctx;
use crate::payment::gift_card_history;
use crate::rejection::Halt;
use crate::time::Timestamp;
use crate::{label, staff, table, user};

/// More records than one command may change. A rewind that finds as many fails as a whole.
const MAX_RECORDS: usize = 20_001;

table!(
    /// The rewind that left the latest time.
    FurthestRewind: () => Rewind,
    audit: None, secrets: None, files: None, personal: None;
);

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Rewind {
    /// The wrong time.
    pub from: Timestamp,
    /// The real time.
    pub to: Timestamp,
}

storage::versioned!(Rewind, 1);

/// Returns the latest time that the shop has been set back from. Records up to then are not in the order of their times.
pub fn rewound_from(read: &dyn ReadBytes) -> Result<Option<Timestamp>, Fault> {
    Ok(read.get::<FurthestRewind>(&())?.map(|rewind| rewind.from))
}

impl Rewind {
    /// Moves a time in the future back as far as the shop's time, so that an age or a pause keeps its length.
    pub(crate) fn shift(self, time: &mut Timestamp) {
        if *time > self.to {
            *time = time.minus_millis(self.from.since(self.to));
        }
    }

    /// Moves back whatever would otherwise wait, or stay valid, until the wrong date.
    pub(super) fn carry_out(self, ctx: &mut Ctx<'_, '_>) -> Result<(), Halt> {
        orders::rewind(ctx, self)?;
        label::rewind(ctx, self)?;
        waits::rewind(ctx, self)?;
        gift_card_history::rewind(ctx)?;
        staff::rewind(ctx.tx, self.to)?;
        user::remove_codes_after(ctx.tx, self.to)?;
        if rewound_from(&*ctx.tx)? < Some(self.from) {
            ctx.tx.put::<FurthestRewind>(&(), &self)?;
        }
        Ok(())
    }
}
