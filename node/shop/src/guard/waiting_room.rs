use serde::{Deserialize, Serialize};
use storage::Since;
use storage::since::is_omitted;

use crate::time::Timestamp;

/// How long before its start a waiting room takes effect. It holds up all buyers, so this is short.
pub const PRE_QUEUE_MILLIS: u64 = 15 * 60 * 1_000;

/// The waiting room of a sale.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct WaitingRoom {
    /// How many visitors a minute may begin to buy, at all nodes together.
    pub admitted_per_minute: u32,
    /// Tells this queue from earlier ones.
    pub opened_at: Timestamp,
    #[serde(default, with = "Since::<10>", skip_serializing_if = "is_omitted")]
    pub start: Option<SaleStart>,
}

/// When the first visitor is admitted, and the draw among those who wait for that.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct SaleStart {
    pub at: Timestamp,
    /// The number of tickets in the draw.
    pub entrants: u32,
    /// The rate at the start. A later change must not move the times that were drawn.
    pub admitted_per_minute: u32,
}

impl WaitingRoom {
    pub fn is_in_effect(&self, now: Timestamp) -> bool {
        self.start.is_none_or(|start| start.at.since(now) <= PRE_QUEUE_MILLIS)
    }
}

impl SaleStart {
    /// Returns when the entrant with this random number is admitted. A lower number never comes later, also on a node that
    /// has not counted the last entrants yet.
    pub fn drawn(&self, number: u32) -> Timestamp {
        self.after((u64::from(number) * u64::from(self.entrants)) >> 32)
    }

    /// Returns when the first visitor behind the entrants is admitted.
    pub fn end_of_draw(&self) -> Timestamp {
        self.after(self.entrants.into())
    }

    fn after(&self, visitors: u64) -> Timestamp {
        self.at.plus_millis(visitors * 60_000 / u64::from(self.admitted_per_minute.max(1)))
    }
}
