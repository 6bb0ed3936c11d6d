//! Remembers since when each member has been healthy or silent. Only the leader keeps it, and a new leader starts
//! without history.

use std::collections::BTreeMap;
use std::time::Duration;

use raft::NodeId;
use tokio::time::Instant;

/// The start of each member's healthy or silent period.
#[derive(Debug, Default)]
pub struct HealthHistory {
    well_since: BTreeMap<NodeId, Instant>,
    silent_since: BTreeMap<NodeId, Instant>,
}

impl HealthHistory {
    /// Records the current health of `id`. Returns for how long it has been healthy, and for how long silent.
    pub fn note(&mut self, id: NodeId, answers: bool, caught_up: bool, now: Instant) -> (Duration, Duration) {
        let well = since(&mut self.well_since, id, answers && caught_up, now);
        let silent = since(&mut self.silent_since, id, !answers, now);
        (well, silent)
    }

    /// Clears the history when this node no longer leads.
    pub fn forget(&mut self) {
        *self = HealthHistory::default();
    }

    /// Removes members that are not `known`.
    pub fn keep(&mut self, known: impl Fn(NodeId) -> bool) {
        self.well_since.retain(|id, _| known(*id));
        self.silent_since.retain(|id, _| known(*id));
    }
}

fn since(times: &mut BTreeMap<NodeId, Instant>, id: NodeId, holds: bool, now: Instant) -> Duration {
    if !holds {
        times.remove(&id);
        return Duration::ZERO;
    }
    now.saturating_duration_since(*times.entry(id).or_insert(now))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_lapse_starts_the_count_anew() {
        let start = Instant::now();
        let mut history = HealthHistory::default();
        let ms = Duration::from_millis;
        let mut note = |at, answers, caught_up| {
            let (well, silent) = history.note(2, answers, caught_up, start + ms(at));
            (well.as_millis(), silent.as_millis())
        };
        assert_eq!(note(0, true, true), (0, 0));
        assert_eq!(note(500, true, true), (500, 0));
        assert_eq!(note(600, true, false), (0, 0));
        assert_eq!(note(700, true, true), (0, 0));
        assert_eq!(note(900, false, true), (0, 0));
        assert_eq!(note(2_900, false, false), (0, 2_000));
        assert_eq!(note(3_000, true, true), (0, 0));
    }
}
