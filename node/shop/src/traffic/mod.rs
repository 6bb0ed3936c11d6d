//! The daily counts of the traffic report.
//!
//! Each node counts by itself, and commits its running totals of a day. They only grow, so a repeated or a late command
//! changes nothing.

mod record;

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::table;

/// Enough to compare a month with that of the year before.
pub const KEPT_MILLIS: u64 = 400 * 24 * 60 * 60 * 1_000;

table!(
    /// By a date such as `2026-11-01`, and the id of a node's counters.
    TrafficDays: (String, u64) => TrafficDay,
    audit: None, secrets: None, files: None, personal: None;
);

/// The visits, carts, checkouts and orders of each source. The node limits the sources.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct TrafficDay(pub BTreeMap<String, [u64; 4]>);

storage::versioned!(TrafficDay, 1);

impl TrafficDay {
    /// Of two totals of the same counters and day, the later one is larger.
    pub fn is_later_than(&self, other: &TrafficDay) -> bool {
        self.steps() > other.steps()
    }

    fn steps(&self) -> u128 {
        self.0.values().flatten().copied().map(u128::from).sum()
    }
}

crate::commands! {
    "traffic":
    "record" => record::RecordTraffic { adds_data: true, audited: false, restore: Discard, since: 12 },
}
