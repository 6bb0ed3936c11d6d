//! Compares this node's clock with the other nodes' clocks. The leader's clock is the shop's time. If a leader's clock
//! is more than 5 s from the median of all clocks, the leader logs it and transfers leadership to a voter with a right
//! clock.
//!
//! If a clock is far ahead of the log, either the clock is wrong or the cluster was off. Raft cannot know which, and
//! refuses to stamp entries. If a majority of the voters' clocks agrees with this node's, this node confirms its clock
//! to raft. Otherwise it transfers leadership to a voter that agrees with the majority. Without such a majority, an
//! operator has to confirm a clock.
//!
//! This code never sets a clock, and never changes a stamped time.

mod clocks;
mod compare;

use std::time::Duration;

use net::NodeId;
use raft::{Role, Status};
use tokio::time::{Instant, sleep};

pub use self::clocks::Clocks;
pub use self::compare::MAX_OFFSET_MS;
use shopnode_base::clock::SystemClock;
use shopnode_telemetry::Metrics;

use self::compare::{Comparison, compare};
use crate::replica::Replica;

/// The time between two comparisons.
pub const CHECK_EVERY: Duration = Duration::from_secs(5);
/// The time between two comparisons while raft refuses this node's clock: the shop accepts no orders meanwhile.
const CHECK_AGAIN: Duration = Duration::from_millis(100);
/// The limit of one transfer of leadership.
const HAND_OVER_LIMIT: Duration = Duration::from_secs(2);
/// The number of consecutive comparisons that must find the clock wrong. A single one may come from a pause of this
/// process.
const WRONG_IN_A_ROW: u32 = 2;

/// The task of one node that compares clocks.
pub struct ClockSkewWatch {
    replica: Replica,
    clock: SystemClock,
    metrics: Metrics,
    /// The number of consecutive comparisons that found the clock wrong.
    wrong: u32,
    /// The last logged problem. A lasting problem is logged once.
    logged: Option<String>,
    /// Whether a step of the machine's clock was logged.
    logged_step: bool,
    /// Whether the current doubt about the time was logged.
    logged_doubt: bool,
}

impl ClockSkewWatch {
    pub fn new(replica: Replica, clock: SystemClock, metrics: Metrics) -> ClockSkewWatch {
        ClockSkewWatch {
            replica,
            clock,
            metrics,
            wrong: 0,
            logged: None,
            logged_step: false,
            logged_doubt: false,
        }
    }

    /// Compares the clocks every `interval` until dropped.
    pub async fn run(mut self, interval: Duration) {
        loop {
            self.check().await;
            let refused = self.replica.host.excessive_clock_skew().is_some();
            sleep(if refused { interval.min(CHECK_AGAIN) } else { interval }).await;
        }
    }

    async fn check(&mut self) {
        self.log_step();
        let status = self.replica.host.status();
        let clocks = Clocks::ask(&self.replica, &self.clock, &status).await;
        self.replica.host.set_clock_vouched(clocks.vouch_for_own());
        self.record_condition();
        let comparison = compare(&clocks.readings);
        let offset = comparison.as_ref().map(|comparison| comparison.ahead_ms);
        self.metrics.clock.compared(clocks.readings.len() + 1, offset);
        let doubt = self.replica.host.excessive_clock_skew();
        self.metrics.clock.refused(doubt.is_some());
        if let Some(ahead) = doubt {
            self.handle_ahead(ahead, &clocks).await;
            return;
        }
        match comparison {
            // A clock that an operator has confirmed counts as right, whatever the other clocks show.
            Some(comparison) if comparison.is_wrong && !self.replica.host.is_clock_confirmed() => {
                self.wrong = self.wrong.saturating_add(1);
                if self.wrong >= WRONG_IN_A_ROW {
                    self.handle_wrong(&comparison).await;
                }
            }
            comparison => {
                self.wrong = 0;
                if self.logged.take().is_some() && comparison.is_some() {
                    tracing::info!("this node's clock agrees with the other nodes' clocks again");
                }
            }
        }
    }

    fn record_condition(&mut self) {
        let condition = self.replica.peers.own_clock_condition();
        if condition.is_doubted && !condition.is_refused && !self.logged_doubt {
            tracing::warn!(
                "the time has leaped by days, and no clock is synchronized with it: nothing is canceled or \
                 deleted for a day. Run `shopctl clock list`, and confirm a clock that is correct"
            );
        }
        self.logged_doubt = condition.is_doubted && !condition.is_refused;
        let metrics = &self.metrics.clock;
        metrics.synchronized(condition.is_synchronized);
        metrics.doubted(condition.is_doubted);
        metrics.stepped(condition.stepped_ms);
        metrics.behind_shop(self.replica.host.log_time_ms().saturating_sub(self.clock.now_ms()));
    }

    /// Logs a step of the machine's wall clock. The node's own clock does not follow such a step.
    fn log_step(&mut self) {
        let stepped_ms = self.clock.stepped_ms();
        let is_off = stepped_ms.unsigned_abs() > MAX_OFFSET_MS;
        if is_off && !self.logged_step {
            tracing::warn!(
                stepped_ms,
                "this machine's clock was changed, or the machine was suspended, after the node started: \
                 restart the node so that it uses the new time"
            );
        }
        self.logged_step = is_off;
    }

    /// Handles a clock that is so far ahead of the log that raft refuses to stamp with it. Either the cluster was off,
    /// or the clock is wrong.
    async fn handle_ahead(&mut self, ahead: Duration, clocks: &Clocks) {
        let ahead_s = ahead.as_secs();
        if clocks.agreed.contains(&clocks.own) {
            self.replica.host.confirm_clock_by_majority();
            self.metrics.clock.refused(false);
            self.logged = None;
            tracing::info!(ahead_s, voters = ?clocks.agreed, "the last log entry is old, but the voters' clocks agree: assuming that the cluster was \
                 shut down and the clock is correct");
            return;
        }
        let status = self.replica.host.status();
        if clocks.agreed.is_empty() {
            self.log_once("no majority", || {
                tracing::error!(
                    ahead_s,
                    "this node's clock is far ahead of the log, and nothing confirms \
                     it: this node accepts no commands. Run `shopctl clock list`, and confirm \
                     a clock that is correct"
                );
            });
            return;
        }
        self.log_once("ahead", || {
            tracing::warn!(ahead_s, right = ?clocks.agreed, "this node's clock is ahead of most voters' clocks: correct the clock and restart the node");
        });
        if status.role == Role::Leader {
            self.hand_over(able(&status, &clocks.agreed)).await;
        }
    }

    async fn handle_wrong(&mut self, comparison: &Comparison) {
        let ahead_ms = comparison.ahead_ms;
        let status = self.replica.host.status();
        if status.role != Role::Leader {
            self.log_once("a wrong clock", || {
                tracing::warn!(
                    ahead_ms,
                    "this node's clock differs from the other nodes' clocks: correct the clock"
                )
            });
            return;
        }
        let successors = able(&status, &comparison.right);
        if successors.is_empty() {
            self.log_once("nobody", || {
                tracing::error!(
                    ahead_ms,
                    "this node is the leader, its clock differs from the other nodes' clocks, and no voter \
                     with a correct clock responds: correct this node's clock and restart the node"
                );
            });
            return;
        }
        tracing::warn!(
            ahead_ms,
            "this node's clock differs from the other nodes' clocks: transferring leadership"
        );
        if self.hand_over(successors).await {
            self.logged = Some("handed over".to_owned());
        }
    }

    /// Tries to transfer leadership to each node in turn. Returns whether one of them leads.
    async fn hand_over(&self, successors: Vec<NodeId>) -> bool {
        for to in successors {
            match self.replica.host.transfer_leader(to, Instant::now() + HAND_OVER_LIMIT).await {
                Ok(()) => {
                    tracing::info!(to, "leadership transferred to a voter with a correct clock");
                    return true;
                }
                Err(error) => tracing::warn!(to, %error, code = error.code(), "leadership transfer failed"),
            }
        }
        false
    }

    fn log_once(&mut self, what: &str, say: impl FnOnce()) {
        if self.logged.as_deref() != Some(what) {
            say();
            self.logged = Some(what.to_owned());
        }
    }
}

/// Returns the nodes of `right` that vote and answer, in the same order.
fn able(status: &Status, right: &[NodeId]) -> Vec<NodeId> {
    let can_lead =
        |id: &NodeId| status.members.iter().any(|member| member.id == *id && member.voter && member.answers);
    right.iter().copied().filter(|id| *id != status.node).filter(can_lead).collect()
}
