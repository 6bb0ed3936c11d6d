//! Watches which members are alive. Each is asked regularly, and counts as gone once it has not responded for a while.
//!
//! This decides only how work and reads are shared, where a wrong guess costs little time. Raft alone decides which
//! nodes lead or vote.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use net::NodeId;
use tokio::sync::watch;
use tokio::time::Instant;

use super::Peers;
use super::status::{Condition, ExternalService, Report};

/// The time between two rounds of requests.
const ROUND: Duration = Duration::from_millis(500);
/// The time after which a silent member counts as gone. It allows for two lost requests, or for one lost and one late.
const GONE_AFTER: Duration = Duration::from_millis(1_500);

/// The members that are alive, as this node sees them.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct LiveMembers {
    /// Members that answer and do background work, and members whose report is still missing.
    pub workers: BTreeSet<NodeId>,
    /// The workers that can take more work: they do not drain, and were ready before. A node that still receives its
    /// copy of the state could not take a lease, and its share of the work would wait.
    pub willing: BTreeSet<NodeId>,
    /// For each outside service, the willing members that lack it.
    pub lacking: BTreeMap<ExternalService, BTreeSet<NodeId>>,
    /// The addresses of the members that serve Kafka consumers, and do not drain.
    pub kafka: BTreeMap<NodeId, String>,
}

impl LiveMembers {
    /// Returns the members that take work for this service: those that have it, or all willing ones if none has it.
    pub fn willing_with(&self, service: Option<ExternalService>) -> BTreeSet<NodeId> {
        let lacking = service.and_then(|service| self.lacking.get(&service));
        let able: BTreeSet<NodeId> = self
            .willing
            .iter()
            .filter(|node| lacking.is_none_or(|lacking| !lacking.contains(node)))
            .copied()
            .collect();
        if able.is_empty() { self.willing.clone() } else { able }
    }
}

/// The sender of updates, while a subscription exists.
#[derive(Debug, Default)]
pub(super) struct Watching(Mutex<Option<Arc<watch::Sender<LiveMembers>>>>);

impl Watching {
    fn lock(&self) -> MutexGuard<'_, Option<Arc<watch::Sender<LiveMembers>>>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Ends the watch if no subscription is left. The lock keeps a new subscription from starting meanwhile.
    fn is_over(&self, updates: &watch::Sender<LiveMembers>) -> bool {
        let mut watching = self.lock();
        let is_over = updates.is_closed();
        if is_over {
            *watching = None;
        }
        is_over
    }
}

/// The last observations of one member.
struct Observation {
    answered: Instant,
    report: Option<Report>,
    /// Whether the member was ready before. A node that is not ready for a moment, as during an election, keeps its
    /// work.
    has_served: bool,
}

impl Observation {
    fn now() -> Observation {
        Observation { answered: Instant::now(), report: None, has_served: false }
    }
}

impl Peers {
    /// Subscribes to changes of the live members. All subscriptions share one watch, which ends with the last of them.
    /// At first all members count as alive, because none was asked yet.
    pub fn watch(&self) -> watch::Receiver<LiveMembers> {
        let mut watching = self.0.watching.lock();
        if let Some(updates) = &*watching {
            return updates.subscribe();
        }
        let (updates, present) = watch::channel(LiveMembers::default());
        let updates = Arc::new(updates);
        *watching = Some(updates.clone());
        let peers = self.clone();
        let mut seen = BTreeMap::new();
        updates.send_replace(peers.present(&mut seen));
        tokio::spawn(async move {
            while !peers.0.watching.is_over(&updates) {
                let began = Instant::now();
                peers.round(&mut seen).await;
                let now = peers.present(&mut seen);
                updates.send_if_modified(|before| {
                    let changed = *before != now;
                    *before = now;
                    changed
                });
                tokio::time::sleep_until(began + ROUND).await;
            }
        });
        present
    }

    /// Asks every other member once, all at the same time.
    async fn round(&self, seen: &mut BTreeMap<NodeId, Observation>) {
        let own = self.node();
        let others: Vec<NodeId> = seen.keys().copied().filter(|id| *id != own).collect();
        let asked = others.into_iter().map(|node| async move { (node, self.brief_status(node).await) });
        for (node, answer) in futures::future::join_all(asked).await {
            if let (Ok(report), Some(seen)) = (answer, seen.get_mut(&node)) {
                self.0.loads.note(node, &report.condition);
                let has_served = seen.has_served || report.condition.unready.is_empty();
                *seen = Observation { answered: Instant::now(), report: Some(report), has_served };
            }
        }
    }

    /// Updates the list of members, and returns those that are alive.
    fn present(&self, seen: &mut BTreeMap<NodeId, Observation>) -> LiveMembers {
        let status = self.0.host.status();
        let members: BTreeSet<NodeId> = status.members.iter().map(|member| member.id).collect();
        seen.retain(|node, _| members.contains(node));
        self.0.loads.retain(|node| members.contains(&node));
        for node in members {
            seen.entry(node).or_insert_with(Observation::now);
        }
        let mut present = LiveMembers::default();
        for (node, seen) in seen.iter_mut() {
            let own = (*node == status.node).then(|| self.0.condition());
            seen.has_served |= own.as_ref().is_some_and(|condition| condition.unready.is_empty());
            let condition = own.as_ref().or_else(|| seen.report.as_ref().map(|report| &report.condition));
            if own.is_none() && seen.answered.elapsed() >= GONE_AFTER {
                continue;
            }
            // A stuck follower responds, but sees no new work. The others take over its queues.
            if status.leader != Some(*node) && condition.is_some_and(Condition::is_stuck) {
                continue;
            }
            let serving = condition.filter(|condition| !condition.draining && seen.has_served);
            present.kafka.extend(serving.and_then(|condition| Some((*node, condition.kafka.clone()?))));
            if condition.is_none_or(|condition| condition.works) {
                present.workers.insert(*node);
            }
            if condition.is_none_or(|condition| condition.works && !condition.draining && seen.has_served) {
                present.willing.insert(*node);
                for service in super::status::lacking(condition) {
                    present.lacking.entry(service).or_default().insert(*node);
                }
            }
        }
        present
    }
}
