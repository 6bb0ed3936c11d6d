//! The cluster's settings, in one record.

use serde::{Deserialize, Serialize};
use storage::Since;

use crate::codes::Code;
use crate::rejection::Rejection;
use crate::table;
use crate::time::Timestamp;

table!(
    /// The cluster's settings: one record.
    ClusterSettingsTable: () => ClusterSettings,
    audit: Whole(|()| "cluster/autopilot".into()), secrets: None, files: None, personal: None;
);

/// The cluster's settings. Until an operator sets them, the defaults apply.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ClusterSettings {
    pub autopilot: Autopilot,
    pub updated_at: Timestamp,
    /// The zones in which the leader should be, the best first.
    #[serde(with = "Since::<11>")]
    pub preferred_zones: Vec<String>,
}

storage::versioned!(ClusterSettings, 1);

/// The rules for automatically promoting learners to voters and replacing dead voters.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct Autopilot {
    pub enabled: bool,
    /// The maximum number of voters, 1 to 7. All other nodes remain learners.
    pub max_voters: u32,
    /// How long a learner must be healthy before it is promoted, in milliseconds. At most one hour.
    pub stable_ms: u64,
    /// The maximum number of log entries that a learner can be behind and still be promoted.
    pub max_lag: u64,
    /// How long a voter must be unreachable before a caught-up learner replaces it, in milliseconds; 0
    /// disables this.
    pub replace_dead_after_ms: u64,
}

impl Default for Autopilot {
    fn default() -> Self {
        Self { enabled: true, max_voters: 5, stable_ms: 10_000, max_lag: 1_000, replace_dead_after_ms: 0 }
    }
}

impl Autopilot {
    /// Rejects with `invalid_value` values outside of their bounds.
    pub fn check(&self) -> Result<(), Rejection> {
        let refuse = |pointer: &str, detail: &str| Err(Rejection::at(Code::InvalidValue, pointer, detail));
        if !(1..=7).contains(&self.max_voters) {
            return refuse("/max_voters", "must be between 1 and 7");
        }
        if self.stable_ms > 3_600_000 {
            return refuse("/stable_ms", "must be at most one hour");
        }
        if self.max_lag > 1_000_000 {
            return refuse("/max_lag", "must be at most 1000000");
        }
        let month_ms = 30 * 24 * 3_600_000;
        if self.replace_dead_after_ms != 0 && !(10_000..=month_ms).contains(&self.replace_dead_after_ms) {
            return refuse("/replace_dead_after_ms", "must be 0 (never), or between 10 seconds and 30 days");
        }
        Ok(())
    }
}
