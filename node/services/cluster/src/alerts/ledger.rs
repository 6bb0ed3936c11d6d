//! The incidents, and who has heard of them. Nodes store and exchange this as JSON, so a new field needs a default.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use shop::Timestamp;

const MAX_ENDED: usize = 50;
const MAX_DESTINATIONS: usize = 500;

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Ledger {
    /// The latest incident of each name, such as `disk_low (node 2)`.
    pub incidents: BTreeMap<String, Incident>,
    /// The latest attempt for each destination.
    pub attempts: BTreeMap<String, Attempt>,
    /// When a node was last in touch with a quorum.
    pub quorum_at: Option<Timestamp>,
}

/// A finding that has lasted.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Incident {
    pub code: String,
    pub node: Option<u64>,
    pub cause: String,
    pub command: String,
    /// `None` if an earlier release has reported it.
    pub began_at: Option<Timestamp>,
    pub ended_at: Option<Timestamp>,
    /// By destination.
    pub delivered: BTreeMap<String, Delivered>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Delivered {
    Nothing,
    Beginning,
    End,
}

/// An attempt to send. The greater one is the later one.
#[derive(Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Attempt {
    pub number: u64,
    pub at: Timestamp,
    pub node: u64,
    /// Consecutive failures, including this one.
    pub failures: u32,
    pub error: Option<String>,
}

impl Incident {
    pub fn is_open(&self) -> bool {
        self.ended_at.is_none()
    }

    /// Returns what a message about it delivers.
    pub fn stage(&self) -> Delivered {
        if self.is_open() { Delivered::Beginning } else { Delivered::End }
    }

    /// A new destination does not hear of what has ended before.
    pub fn is_news_for(&self, destination: &str) -> bool {
        self.delivered.get(destination).map_or(self.is_open(), |delivered| *delivered < self.stage())
    }

    fn merge(&mut self, mut other: Incident) {
        if other.began_at > self.began_at {
            std::mem::swap(self, &mut other);
        }
        // An earlier one that looks open may be a stale copy, so its deliveries do not count for this one.
        if other.began_at == self.began_at {
            self.ended_at = self.ended_at.max(other.ended_at);
            keep_greater(&mut self.delivered, other.delivered);
        }
    }
}

impl Ledger {
    /// Ledgers can be merged in any order, and more than once.
    pub fn merge(&mut self, other: Ledger) {
        for (name, incident) in other.incidents {
            self.incidents.entry(name).or_insert_with(|| incident.clone()).merge(incident);
        }
        keep_greater(&mut self.attempts, other.attempts);
        self.quorum_at = self.quorum_at.max(other.quorum_at);
        self.trim();
    }

    pub fn is_open(&self, name: &str) -> bool {
        self.incidents.get(name).is_some_and(Incident::is_open)
    }

    pub fn begin(&mut self, name: String, mut incident: Incident) {
        // It must replace the previous one also if that was timed by a clock that is ahead.
        let previous = self.incidents.get(&name).and_then(|previous| previous.began_at);
        incident.began_at = incident.began_at.max(previous.map(|at| at.plus_millis(1)));
        self.incidents.insert(name, incident);
        self.trim();
    }

    pub fn record_delivery(&mut self, destination: &str, mut incidents: BTreeMap<String, Incident>) {
        for incident in incidents.values_mut() {
            incident.delivered.insert(destination.to_owned(), incident.stage());
        }
        self.merge(Ledger { incidents, ..Ledger::default() });
    }

    pub fn record_attempt(&mut self, destination: &str, node: u64, at: Timestamp, error: Option<String>) {
        let last = self.attempts.entry(destination.to_owned()).or_default();
        let failures = if error.is_some() { last.failures.saturating_add(1) } else { 0 };
        *last = Attempt { number: last.number.saturating_add(1), at, node, failures, error };
    }

    fn trim(&mut self) {
        keep_newest(&mut self.incidents, MAX_ENDED, |incident| incident.ended_at);
        keep_newest(&mut self.attempts, MAX_DESTINATIONS, |attempt| Some(attempt.at));
    }
}

fn keep_greater<T: Ord>(own: &mut BTreeMap<String, T>, others: BTreeMap<String, T>) {
    for (name, other) in others {
        if own.get(&name) < Some(&other) {
            own.insert(name, other);
        }
    }
}

/// Also keeps values without a time, and those as new as the last that counts.
fn keep_newest<T>(values: &mut BTreeMap<String, T>, count: usize, time: fn(&T) -> Option<Timestamp>) {
    let mut times = Vec::from_iter(values.values().filter_map(time));
    times.sort_unstable();
    if let Some(oldest) = times.into_iter().nth_back(count - 1) {
        values.retain(|_, value| time(value).is_none_or(|time| time >= oldest));
    }
}
