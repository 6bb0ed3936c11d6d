//! Decides when an incident begins and ends, and what is due to be sent. It has no clock and no I/O.

use std::collections::{BTreeMap, BTreeSet};

use shop::Timestamp;
use shopnode_api_types::cluster::FindingView;
use shopnode_cluster::alerts::{Attempt, Delivered, Incident, Ledger};
use shopnode_integrations::email::templates::one_line;

const QUORUM_LOST: &str = "quorum_lost";
const UNREACHABLE: &str = "node_unreachable";
const OUTAGE: &str = "outage";
/// The findings that put sales, money or data at risk.
const URGENT: &[&str] = &[
    QUORUM_LOST,
    UNREACHABLE,
    "advice_skipped",
    "alert_undeliverable",
    "api_key_expiring",
    "archive_behind",
    "authorization_expires",
    "backup_directories_differ",
    "backup_failed",
    "backup_passphrases_differ",
    "certificate_ends",
    "clock_refused",
    "clock_stepped",
    "clocks_apart",
    "commits_stalled",
    "connection_failing",
    "connection_test_mode",
    "crash_loop",
    "digests_differ",
    "disk_low",
    "file_missing",
    "floating_address_failing",
    "floating_address_unassigned",
    "follower_stuck",
    "invoices_wait",
    "mail_failed",
    "mail_waits",
    "node_not_ready",
    "offline_method_unnamed",
    "one_stop_shop_threshold",
    "orders_held",
    "pay_later_open",
    "payment_unmatched",
    "payments_wait",
    "promotion_open_to_guests",
    "read_model_failed",
    "refund_failed",
    "restore_unproven",
    "shipping_undecided",
    "shop_rolled_back",
    "shop_runs_twice",
    "shop_time_ahead",
    "sms_waits",
    "store_api_open",
    "stripe_refused",
    "stripe_test_key",
    "tax_rate_missing",
    "tax_rates_outdated",
    "tax_undecided",
    "uk_parcels_undecided",
    "weight_missing",
];
/// The time for maintenance, or to catch up.
const MAINTENANCE_MS: u64 = 15 * 60_000;
const WARNING_MS: u64 = 5 * 60_000;
/// For each code, so that many findings of one kind cannot crowd out another.
const MAX_OPEN: usize = 50;
const MAX_TEXT_CHARS: usize = 500;
const MAX_PER_MESSAGE: usize = 20;
const FIRST_RETRY_MS: u64 = 5_000;
const MAX_RETRY_MS: u64 = 5 * 60_000;
/// Power Automate warns the owner of a workflow after 60 idle days.
const MAX_IDLE_MS: u64 = 45 * 24 * 60 * 60_000;

pub struct Observation {
    pub at: Timestamp,
    pub findings: Vec<FindingView>,
    pub drained: BTreeSet<u64>,
    pub destinations: BTreeSet<String>,
}

pub struct Observer {
    after_ms: u64,
    urgent_only: bool,
    /// Since when each finding has differed from the ledger, without a break.
    differences: BTreeMap<String, Timestamp>,
}

impl Observer {
    pub fn new(after_ms: u64, urgent_only: bool) -> Self {
        Self { after_ms, urgent_only, differences: BTreeMap::new() }
    }

    pub fn reset(&mut self) {
        self.differences.clear();
    }

    pub fn observe(&mut self, ledger: &mut Ledger, seen: &Observation) {
        let found = BTreeMap::from_iter(seen.findings.iter().map(|finding| (name_of(finding), finding)));
        let since = |name: &String| (name.clone(), self.differences.get(name).copied().unwrap_or(seen.at));
        self.differences = differences(ledger, &found).into_iter().map(since).collect();

        let remaining_ms = |name: &String, since: Timestamp| {
            self.delay_ms(found.get(name).copied(), &seen.drained).saturating_sub(seen.at.since(since))
        };
        if self.differences.iter().all(|(name, since)| remaining_ms(name, *since) > 0) {
            return;
        }
        // What is nearly due usually has the same cause, and goes into the same message.
        let mut due = self.differences.clone();
        due.retain(|name, since| remaining_ms(name, *since) <= self.after_ms / 4);
        for (name, since) in due {
            self.differences.remove(&name);
            if let Some(finding) = found.get(&name) {
                let alike = ledger.incidents.values().filter(|it| it.is_open() && it.code == finding.code);
                if alike.count() < MAX_OPEN {
                    ledger.begin(name, incident(finding, since, &seen.destinations));
                }
            } else if let Some(incident) = ledger.incidents.get_mut(&name) {
                incident.ended_at = Some(since);
            }
        }
    }

    fn delay_ms(&self, finding: Option<&FindingView>, drained: &BTreeSet<u64>) -> u64 {
        let Some(finding) = finding.filter(|_| self.urgent_only) else { return self.after_ms };
        let at_least = match finding.code.as_str() {
            "node_not_ready" => MAINTENANCE_MS,
            UNREACHABLE if finding.node.is_some_and(|node| drained.contains(&node)) => MAINTENANCE_MS,
            code if is_urgent(code) => 0,
            _ => WARNING_MS,
        };
        self.after_ms.max(at_least)
    }
}

fn is_urgent(code: &str) -> bool {
    code == OUTAGE || URGENT.contains(&code)
}

/// Returns the names of the findings that are new, and of the incidents that are over.
fn differences<'a>(ledger: &'a Ledger, found: &'a BTreeMap<String, &FindingView>) -> Vec<&'a String> {
    let new = found.keys().filter(|name| !ledger.is_open(name));
    if found.contains_key(QUORUM_LOST) {
        // The other findings follow from this one, or rest on a state that may be old.
        return new.filter(|name| *name == QUORUM_LOST).collect();
    }
    // Nobody knows what is over on a node that does not respond.
    let over = ledger.incidents.iter().filter(|(key, incident)| {
        incident.is_open()
            && !found.contains_key(*key)
            && !found.contains_key(&name(UNREACHABLE, incident.node))
    });
    new.chain(over.map(|(name, _)| name)).collect()
}

fn name(topic: &str, node: Option<u64>) -> String {
    node.map_or_else(|| line(topic), |node| format!("{} (node {node})", line(topic)))
}

fn name_of(finding: &FindingView) -> String {
    name(&format!("{} {}", finding.code, finding.subject.as_deref().unwrap_or_default()), finding.node)
}

fn line(text: &str) -> String {
    one_line(text).chars().take(MAX_TEXT_CHARS).collect()
}

fn incident(finding: &FindingView, since: Timestamp, destinations: &BTreeSet<String>) -> Incident {
    Incident {
        code: finding.code.clone(),
        node: finding.node,
        cause: line(finding.cause.as_str()),
        command: line(&finding.command),
        ..undelivered(since, destinations)
    }
}

fn undelivered(since: Timestamp, destinations: &BTreeSet<String>) -> Incident {
    let delivered = destinations.iter().map(|name| (name.clone(), Delivered::Nothing)).collect();
    Incident { began_at: Some(since), delivered, ..Incident::default() }
}

/// Returns when the cluster last had a quorum, if that was more than `limit_ms` ago.
pub fn outage_since(ledger: &Ledger, now: Timestamp, limit_ms: u64) -> Option<Timestamp> {
    ledger.quorum_at.filter(|at| now.since(*at) > limit_ms)
}

pub fn record_outage(ledger: &mut Ledger, since: Timestamp, now: Timestamp, to: &BTreeSet<String>) {
    let outage = Incident {
        code: OUTAGE.to_owned(),
        cause: "no node has a record that the shop was running with a quorum".to_owned(),
        ended_at: Some(now),
        ..undelivered(since, to)
    };
    ledger.begin(OUTAGE.to_owned(), outage);
}

/// Returns the incidents for the next message. An outage goes out together with the end of its lost quorum.
pub fn news(ledger: &Ledger, destination: &str, urgent_only: bool) -> BTreeMap<String, Incident> {
    let due = ledger.incidents.iter().filter(|(name, incident)| {
        let waits = *name == OUTAGE && ledger.is_open(QUORUM_LOST);
        let is_wanted = !urgent_only || is_urgent(&incident.code);
        is_wanted && incident.is_news_for(destination) && !waits
    });
    due.take(MAX_PER_MESSAGE).map(|(name, incident)| (name.clone(), incident.clone())).collect()
}

/// Returns the pause after an attempt.
pub fn pause_ms(last: &Attempt) -> u64 {
    match last.failures {
        0 => 0,
        failures => FIRST_RETRY_MS.saturating_mul(2_u64.saturating_pow(failures - 1)).min(MAX_RETRY_MS),
    }
}

/// Returns whether a destination that expires when it is idle needs a message.
pub fn is_idle(last: Option<&Attempt>, now: Timestamp) -> bool {
    last.is_none_or(|last| now.since(last.at) >= MAX_IDLE_MS)
}

#[cfg(test)]
mod tests;
